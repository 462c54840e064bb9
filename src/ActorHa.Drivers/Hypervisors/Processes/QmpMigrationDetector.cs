using System.Text.Json;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Infers from QMP events whether a QEMU process may have migrated its guest. QEMU sends MIGRATION events only on request, but it always
/// pauses the guest before a migration completes. So a guest that ran until its process exited has not moved.
/// </summary>
internal sealed class QmpMigrationDetector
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

    /// <summary>True unless the QMP events rule a migration out.</summary>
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

    /// <summary>Notes that QMP was connected before the guest's first instruction, so no event is missing.</summary>
    internal void NoteConnectedFromStart()
    {
        lock (_gate) _isKnown = true;
    }

    /// <summary>Notes that the QMP connection was lost while the process was still running.</summary>
    internal void NoteConnectionLost()
    {
        lock (_gate) _isLost = true;
    }

    /// <summary>Applies the answer to <c>query-status</c>, which replaces the events from before QMP was connected.</summary>
    /// <param name="status">The answer.</param>
    /// <param name="resumes"><see cref="Resumes"/> when the question was sent.</param>
    internal void OnStatus(string? status, int resumes)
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

    /// <summary>Applies a QMP event.</summary>
    internal void OnEvent(string name, JsonElement data)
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
