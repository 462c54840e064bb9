using ActorHa.Agent.Composition;

namespace ActorHa.Agent.Tests.Composition;

public sealed class StallDetectorTests
{
    private static bool[] Looks(params double[] ages)
    {
        var guard = new StallDetector(TimeSpan.FromSeconds(10));
        return [.. ages.Select(a => guard.IsStuck(TimeSpan.FromSeconds(a)))];
    }

    [Fact]
    public void A_decision_loop_that_is_late_in_three_checks_is_stalled() =>
        Assert.Equal([false, false, false, true, true], Looks(7.5, 8.5, 9.5, 10.5, 11.5));

    /// <summary>Case 55 on a busy machine: the agent slept for 12 s, and was ended at the first look after that.</summary>
    [Fact]
    public void A_decision_loop_that_runs_after_the_first_check_is_not_stalled() =>
        Assert.Equal([false, false, false, false, false], Looks(12, 13, 0.1, 12, 13));
}
