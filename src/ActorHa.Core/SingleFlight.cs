namespace ActorHa.Core;

/// <summary>
/// Tracks an actor's background operation. Invariant: at most one run is in progress, and all requests that arrive during a run
/// lead to a single repeat.
/// </summary>
public sealed class SingleFlight
{
    private bool _isRunning;
    private bool _mustRepeat;

    /// <summary>Returns true if the caller may begin a run. Otherwise it requests a repeat of the current one.</summary>
    public bool TryBegin()
    {
        if (_isRunning)
        {
            RequestRepeat();
            return false;
        }
        _isRunning = true;
        _mustRepeat = false;
        return true;
    }

    /// <summary>Has the current run repeated.</summary>
    public void RequestRepeat() => _mustRepeat = true;

    /// <summary>Ends the run, and returns whether the caller must begin another.</summary>
    public bool End()
    {
        var mustRepeat = _mustRepeat;
        _isRunning = false;
        _mustRepeat = false;
        return mustRepeat;
    }
}
