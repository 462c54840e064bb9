namespace ActorHa.Core;

/// <summary>
/// Whether a device has shown a host running when this member cut its power. Only then was it ActorHa that turned the host off.
/// </summary>
internal sealed class RunningBeforeCut
{
    /// <summary>The newest reading of a level that can show the host running.</summary>
    private PowerRead? _newest;
    private Epoch _request;
    private bool _wasCommandSent;

    /// <summary>The answer for the current request.</summary>
    public bool WasRunning { get; private set; }

    /// <summary>
    /// Whether the power must be read before the first command. A silent host's has been read already, so its failover does not wait for
    /// that. A witness has not read it, and nobody reads a host that is heard.
    /// </summary>
    public bool NeedsReading(FenceTarget target, int level, PeerView peer, DeviceSpeed speed, Instant now)
    {
        if (!target.LevelsThatShowHost.Contains(level)) return false;
        return !IsRecent(target.Timers, speed, now) || peer.HeardAt >= _newest!.Asked;
    }

    public void BeginAttempt(Epoch request)
    {
        if (request == _request) return;
        _request = request;
        _wasCommandSent = false;
        WasRunning = false;
    }

    public void NoteReading(FenceTarget target, PowerRead read)
    {
        if (!target.LevelsThatShowHost.Contains(read.Level)) return;
        _newest = read;
        WasRunning |= _wasCommandSent && read.Reading.Power == Power.On;
    }

    public void NoteCommand(Timers timers, DeviceSpeed speed, Instant now)
    {
        _wasCommandSent = true;
        WasRunning |= IsRecent(timers, speed, now) && _newest!.Reading.Power == Power.On;
    }

    private bool IsRecent(Timers timers, DeviceSpeed speed, Instant now) =>
        now - _newest?.Asked < timers.SuspectAfter + (speed.Call(timers) * 2);
}
