using ActorHa.Agent.Composition;
using ActorHa.Agent.Os;
using ActorHa.Agent.Tests.Os;
using ActorHa.Agent.Watching;

namespace ActorHa.Agent.Tests.Composition;

/// <summary>An agent that gets little processor time is slow, and says so. One that wants none is stalled.</summary>
public sealed class StallDetectorTests
{
    private readonly StallDetector _detector = new(TimeSpan.FromSeconds(10));
    private readonly ProcessorShortage _processor = new(new("applejack"));

    [Theory]
    [InlineData(0.0, 0, 10)]
    [InlineData(0.0, 30, 40)]
    [InlineData(0.4, 30, 40)]
    [InlineData(0.5, 30, 50)]
    [InlineData(1.0, 0, null)]
    [InlineData(1.0, 700, null)]
    public void Only_the_time_in_which_the_decision_loop_could_have_run_counts(double waits, int runsUntil, int? stuckAt)
    {
        var seconds = Enumerable.Range(1, 3600).Select(second => (int?)second);
        Assert.Equal(stuckAt, seconds.FirstOrDefault(second => IsStuck(Math.Max(0, second!.Value - runsUntil), passed: 1, waits)));
    }

    /// <summary>Case 55 on a busy machine: the agent slept for 12 s, and was ended at the first look after that.</summary>
    [Fact]
    public void A_decision_loop_that_runs_soon_after_a_pause_of_the_process_is_not_stalled()
    {
        (double Age, double Passed)[] checks = [(12, 12), (13, 1), (0.1, 1), (12, 12), (13, 1)];
        Assert.All(checks, check => Assert.False(IsStuck(check.Age, check.Passed, waited: 0)));
    }

    [Fact]
    public void A_shortage_of_ten_seconds_raises_an_alarm_that_ends_a_minute_after_it()
    {
        Wait(0.4, seconds: 100);
        Assert.False(_processor.IsRecent);
        Wait(0.9, seconds: 9);
        Assert.True(_processor.IsRecent);
        Assert.Empty(_processor.Alarms);
        Wait(0.9, seconds: 1);
        Wait(0, seconds: 59);
        Assert.Contains("applejack waits for a processor", Assert.Single(_processor.Alarms).Because);
        Wait(0, seconds: 1);
        Assert.Empty(_processor.Alarms);
    }

    [Fact]
    public void A_shortage_raises_the_alarm_only_after_the_agents_first_minute()
    {
        Wait(0.9, seconds: 60);
        Assert.Empty(_processor.Alarms);
        Wait(0.9, seconds: 1);
        Assert.NotEmpty(_processor.Alarms);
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

    private bool IsStuck(double age, double passed, double waited)
    {
        var starved = _processor.Note(TimeSpan.FromSeconds(passed), TimeSpan.FromSeconds(waited));
        return _detector.IsStuck(TimeSpan.FromSeconds(age), TimeSpan.FromSeconds(passed), starved);
    }

    private void Wait(double share, int seconds)
    {
        for (var second = 0; second < seconds; second++) _processor.Note(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(share));
    }
}
