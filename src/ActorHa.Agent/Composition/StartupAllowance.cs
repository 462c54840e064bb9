namespace ActorHa.Agent.Composition;

/// <summary>
/// How long the decision loop has been stalled. A starting agent needs seconds of processor time before and during its first turns. On a
/// host where it gets little, ending it would only begin that work again, for ever: so in its first minutes the time in which it waited
/// for a processor does not count. A loop that is blocked waits for none, and is ended as early as ever.
/// </summary>
/// <param name="waitedForProcessor">How long the process has waited for a processor since this was last asked.</param>
public sealed class StartupAllowance(Func<TimeSpan> waitedForProcessor)
{
    private static readonly TimeSpan Startup = TimeSpan.FromMinutes(10);

    private TimeSpan _looked;
    private TimeSpan _waited;

    /// <summary>The stall that counts.</summary>
    /// <param name="uptime">Since the agent started.</param>
    /// <param name="age">Since the loop's last turn; <see cref="TimeSpan.MaxValue"/> before its first.</param>
    public TimeSpan Stalled(TimeSpan uptime, TimeSpan age)
    {
        if (uptime >= Startup) return age;
        var passed = uptime - _looked;
        _looked = uptime;
        // Only the waits since its last turn excuse it.
        _waited = age < passed ? TimeSpan.Zero : _waited + Min(waitedForProcessor(), passed);
        var stalled = Min(age, uptime);
        return stalled - Min(_waited, stalled);
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
