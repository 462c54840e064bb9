namespace ActorHa.Agent.Composition;

/// <summary>
/// Detects a stalled decision loop from checks about one second apart. It counts only the time in which that loop could have run,
/// because a new agent needs far more processor time than the old one, and would not get it either.
/// </summary>
/// <param name="stuckAfter">The time without a run after which the decision loop counts as stalled.</param>
public sealed class StallDetector(TimeSpan stuckAfter)
{
    /// <summary>
    /// The most that one check counts, because of this race:
    /// 1. The whole process is paused, and resumes.
    /// 2. The check runs before the decision loop does, and finds its last run too old.
    /// 3. The agent would exit although nothing is blocked.
    /// </summary>
    private static readonly TimeSpan MostPerCheck = TimeSpan.FromSeconds(2);

    private TimeSpan _stalled;

    /// <summary>Whether the decision loop has not run for too long, although it could have.</summary>
    /// <param name="age">Since the loop's last run; <see cref="TimeSpan.MaxValue"/> before its first.</param>
    /// <param name="passed">Since the previous check.</param>
    /// <param name="starved">The part of <paramref name="passed"/> in which the agent was short of a processor.</param>
    public bool IsStuck(TimeSpan age, TimeSpan passed, TimeSpan starved)
    {
        var usable = Min(passed - starved, MostPerCheck);
        var hasRun = age < passed;
        _stalled = hasRun ? Min(age, usable) : _stalled + usable;
        return _stalled >= stuckAfter;
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
