namespace ActorHa.Agent.Composition;

/// <summary>
/// Detects a stalled decision loop from checks one second apart. A single check is not enough:
/// 1. The whole process is paused, and resumes.
/// 2. The check runs before the decision loop does, and finds its last run too old.
/// 3. The agent would exit although nothing is blocked.
/// So three checks in a row must fail. They begin early, so that a real stall is still detected on time.
/// </summary>
/// <param name="stuckAfter">The time without a run after which the decision loop counts as stalled.</param>
public sealed class StallDetector(TimeSpan stuckAfter)
{
    private const int Checks = 3;
    private readonly TimeSpan _oldAfter = stuckAfter - TimeSpan.FromSeconds(Checks - 1);
    private int _failedChecks;

    /// <summary>Takes the time since the decision loop last ran. Returns true if it was too long in three checks in a row.</summary>
    public bool IsStuck(TimeSpan age)
    {
        _failedChecks = age < _oldAfter ? 0 : _failedChecks + 1;
        return _failedChecks >= Checks;
    }
}
