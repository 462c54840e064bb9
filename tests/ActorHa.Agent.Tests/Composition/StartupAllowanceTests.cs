using ActorHa.Agent.Composition;
using ActorHa.Agent.Os;
using ActorHa.Agent.Tests.Os;

namespace ActorHa.Agent.Tests.Composition;

/// <summary>A starting agent that gets little processor time is slow; one that wants none is stalled.</summary>
public sealed class StartupAllowanceTests
{
    [Theory]
    [InlineData(0.0, 0, 10)]
    [InlineData(0.5, 0, 18)]
    [InlineData(1.0, 0, 602)]
    [InlineData(0.0, 30, 40)]
    [InlineData(1.0, 700, 710)]
    public void Only_the_time_in_which_a_starting_agent_could_have_run_counts(double waits, int turnsUntil, int stuckAt)
    {
        var (guard, allowance) = (new StallDetector(TimeSpan.FromSeconds(10)), new StartupStallAllowance(() => TimeSpan.FromSeconds(waits)));
        TimeSpan Age(int second) => turnsUntil == 0 ? TimeSpan.MaxValue : TimeSpan.FromSeconds(Math.Max(0, second - turnsUntil));
        var first = Enumerable.Range(1, 1000).First(second => guard.IsStuck(allowance.Stalled(TimeSpan.FromSeconds(second), Age(second))));
        Assert.Equal(stuckAt, first);
    }

    [Fact]
    public void The_wait_is_that_of_the_thread_that_waited_longest()
    {
        using var threads = new TempFolder();
        var wait = new CpuWaitMeter(threads.Path);
        Assert.Equal(TimeSpan.Zero, wait.SinceLastCall());
        threads.File("7/schedstat", "5 9000000000 1\n");
        threads.File("8/schedstat", "5 1000000000 1\n");
        threads.File("9/comm", "it has no statistics");
        Assert.Equal(TimeSpan.FromSeconds(9), wait.SinceLastCall());
        threads.File("8/schedstat", "5 1500000000 2\n");
        Assert.Equal(TimeSpan.FromSeconds(0.5), wait.SinceLastCall());
    }
}
