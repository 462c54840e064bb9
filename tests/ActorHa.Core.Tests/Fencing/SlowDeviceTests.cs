using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A fence device that takes seconds for a call. The whole fence is in the scenario slow-fence-agent.</summary>
public sealed class SlowDeviceTests
{
    [Fact]
    public void Each_step_is_due_within_twice_the_measured_call()
    {
        var walk = Ordered(measured: 7);
        Assert.Equal(walk.Now + Sec(14), walk.Reports.Single().NextStepBy);
        walk.Later(9).Answered();
        Assert.Equal(walk.Now + Sec(18), walk.Reports.Last().NextStepBy);
        walk.Later(7).Off(walk.Now - Sec(7));
        Assert.Equal(walk.Now + Sec(18), walk.Reports.Last().NextStepBy);
    }

    [Fact]
    public void A_fast_device_reports_no_progress() => Assert.Empty(Ordered(measured: 0.3).Later(0.3).Answered().Off().Reports);

    [Fact]
    public void A_command_without_an_answer_and_a_host_that_stays_on_are_no_progress() =>
        Assert.Single(Ordered(measured: 7).Later(20).Unanswered().Later(7).Reads(Power.On).Reports);

    [Theory]
    [InlineData(0.3, 21, true)]
    [InlineData(7, 41, false)]
    [InlineData(7, 43, true)]
    [InlineData(600, 181, true)]
    public void A_level_has_six_calls_but_no_more_than_set_lifetime(double measured, double seconds, bool hasFailed)
    {
        var walk = Ordered(measured).Answered().Later(seconds).Reads(Power.On);
        Assert.Equal(hasFailed, walk.Said is [{ Outcome: FencerOutcome.LevelFailed }]);
    }

    private static ExecutorBench Ordered(double measured) =>
        new ExecutorBench().Hear(new DeviceMeasured(Sec(measured))).Hear(new FenceOrdered(ExecutorBench.Order()));
}
