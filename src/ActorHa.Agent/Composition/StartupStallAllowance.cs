namespace ActorHa.Agent.Composition;

/// <summary>
/// Discounts the time spent waiting for a processor from a stall during the agent's first minutes. A start needs seconds of processor
/// time, so on an overloaded host the agent would otherwise be restarted for ever. A blocked loop waits for no processor, and is detected
/// as usual.
/// </summary>
/// <param name="waitedForProcessor">How long the process has waited for a processor since this was last asked.</param>
public sealed class StartupStallAllowance(Func<TimeSpan> waitedForProcessor)
{
    private static readonly TimeSpan Startup = TimeSpan.FromMinutes(10);

    private TimeSpan _looked;
    private TimeSpan _waited;

    /// <summary>Returns the length of the stall after the discount.</summary>
    /// <param name="uptime">Since the agent started.</param>
    /// <param name="age">Since the loop's last turn; <see cref="TimeSpan.MaxValue"/> before its first.</param>
    public TimeSpan Stalled(TimeSpan uptime, TimeSpan age)
    {
        if (uptime >= Startup) return age;
        var passed = uptime - _looked;
        _looked = uptime;
        // Only waits since the loop's last run are discounted.
        _waited = age < passed ? TimeSpan.Zero : _waited + Min(waitedForProcessor(), passed);
        var stalled = Min(age, uptime);
        return stalled - Min(_waited, stalled);
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
