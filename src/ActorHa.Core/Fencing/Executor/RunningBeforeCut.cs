namespace ActorHa.Core;

/// <summary>
/// Whether a device has shown a host running when this member cut its power. Only then was it ActorHa that turned the host off. The
/// caller passes only readings of levels that can show that.
/// </summary>
internal sealed class RunningBeforeCut
{
    private PowerRead? _newest;
    private Epoch _request;
    private bool _wasCommandSent;

    /// <summary>The answer for the current request.</summary>
    public bool WasRunning { get; private set; }

    /// <summary>Whether the power was read after this time, with whatever result.</summary>
    public bool WasReadAfter(Instant time) => _newest?.Asked > time;

    public void BeginAttempt(Epoch request)
    {
        if (request == _request) return;
        _request = request;
        _wasCommandSent = false;
        WasRunning = false;
    }

    public void NoteReading(PowerRead read)
    {
        _newest = read;
        WasRunning |= _wasCommandSent && read.Reading.Power == Power.On;
    }

    /// <summary>A power-off command is sent. Readings from before <paramref name="recent"/> say nothing about it.</summary>
    public void NoteCommand(Instant recent)
    {
        _wasCommandSent = true;
        WasRunning |= WasReadAfter(recent) && _newest!.Reading.Power == Power.On;
    }
}
