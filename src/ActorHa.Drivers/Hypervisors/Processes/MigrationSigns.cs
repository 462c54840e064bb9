using System.Text.Json;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Whether a QEMU process may have handed its guest to another one, by what its QMP line showed. QEMU sends MIGRATION events only on
/// request, but it always stops the guest before a migration completes: a guest that ran until its process ended has not moved.
/// </summary>
internal sealed class MigrationSigns
{
    private readonly Lock _gate = new();
    private bool _isKnown;
    private bool _isLost;
    private bool _isStopped;
    private bool _isMigrating;
    private bool _hasShutDown;
    private bool _isSentByOthers;
    private bool _wasStopHeard;
    private bool _isOwn;
    private volatile int _resumes;

    /// <summary>How many RESUME events have been heard.</summary>
    internal int Resumes => _resumes;

    /// <summary>True unless the line rules a migration out.</summary>
    internal bool MayHaveMoved
    {
        get
        {
            lock (_gate)
            {
                if (_hasShutDown) return false;
                if (!_isKnown || _isLost) return true;
                return _isStopped || _isMigrating;
            }
        }
    }

    /// <summary>Somebody else has completed a migration, by a monitor of their own, and the guest has not resumed since.</summary>
    internal bool WasMigrated
    {
        get
        {
            lock (_gate) return _isSentByOthers;
        }
    }

    /// <summary>ActorHa begins a migration, or has aborted it.</summary>
    internal void NoteOwn(bool isUnderWay)
    {
        lock (_gate) _isOwn = isUnderWay;
    }

    /// <summary>The line was opened before the guest's first instruction: no event is missing.</summary>
    internal void HearFromStart()
    {
        lock (_gate) _isKnown = true;
    }

    /// <summary>The line has ended while the process lives.</summary>
    internal void LoseLine()
    {
        lock (_gate) _isLost = true;
    }

    /// <summary>Takes in the answer to <c>query-status</c>, which stands in for the events from before the line was opened.</summary>
    /// <param name="status">The answer.</param>
    /// <param name="resumes"><see cref="Resumes"/> when the question was sent.</param>
    internal void HearStatus(string? status, int resumes)
    {
        lock (_gate)
        {
            // The answer may be handled after events that followed it. So it never undoes a STOP, and after a RESUME the events decide.
            if (resumes == _resumes && status is not ("running" or "prelaunch" or "suspended")) _isStopped = true;
            // A guest that was found in this state may have been sent by an earlier agent.
            if (resumes == _resumes && status == "postmigrate" && _wasStopHeard && !_isOwn) _isSentByOthers = true;
            _isKnown = true;
        }
    }

    /// <summary>Takes in an event.</summary>
    internal void HearEvent(string name, JsonElement data)
    {
        lock (_gate)
        {
            switch (name)
            {
                case "STOP":
                    (_isStopped, _wasStopHeard) = (true, true);
                    break;
                case "RESUME":
                    (_isStopped, _hasShutDown, _isSentByOthers) = (false, false, false);
                    _resumes++;
                    break;
                case "MIGRATION":
                    _isMigrating = Text(data, "status") is not ("failed" or "cancelled");
                    break;
                case "SHUTDOWN":
                    _hasShutDown = Text(data, "reason") is "guest-shutdown" or "guest-reset" or "guest-panic";
                    break;
            }
        }
    }

    private static string? Text(JsonElement data, string key)
    {
        if (data.ValueKind != JsonValueKind.Object || !data.TryGetProperty(key, out var value)) return null;
        return value.ValueKind == JsonValueKind.String ? value.GetString() : null;
    }
}
