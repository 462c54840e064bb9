using ActorHa.Ports;

namespace ActorHa.Agent.Observing;

/// <summary>A watchdog that is not started unless the gate is open. One that runs must still be fed or disabled.</summary>
internal sealed class GatedWatchdog(IWatchdogDevice inner, ActionGate gate, bool hasInheritedDeadline) : IWatchdogDevice
{
    public WatchdogFacts Look() => inner.Look();

    public WatchdogFacts Open() => gate.IsOpen || MayBeOurs(inner.Look()) ? inner.Open() : throw new WatchdogException(ActionGate.Refusal);

    public TimeSpan ReadTimeout() => inner.ReadTimeout();

    public void SetTimeout(TimeSpan timeout) => inner.SetTimeout(timeout);

    public bool ClearPretimeout() => inner.ClearPretimeout();

    public void Feed() => inner.Feed();

    public bool Release() => inner.Release();

    public void Dispose() => inner.Dispose();

    /// <summary>A timer that an earlier agent left running, and that cannot be disabled, would reset the host.</summary>
    private bool MayBeOurs(WatchdogFacts facts)
    {
        var mayHaveBeenArmed = gate.WasProtected || hasInheritedDeadline;
        return facts.IsIdle || (mayHaveBeenArmed && facts.Running);
    }
}
