using ActorHa.Cli.Recovery;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>The files are those of the kernel's Documentation/ABI/testing/sysfs-class-watchdog.</summary>
public sealed class RunningWatchdogCheckTests
{
    [Theory]
    [InlineData("active", "1", false, true)]
    [InlineData("active", "1", true, true)]
    [InlineData("active", "0", false, true)]
    [InlineData("active", "0", true, false)]
    [InlineData("inactive", "1", false, false)]
    public void A_host_does_not_leave_while_its_timer_would_reset_it(string timer, string nowayout, bool areOthersOff, bool isRefused) =>
        Assert.Equal(isRefused, WhyNot(Site("watchdog {}"), timer, nowayout, areOthersOff) is not null);

    [Fact]
    public void Without_a_journal_any_timer_that_cannot_be_stopped_counts() =>
        Assert.Contains("reboot this host", WhyNot(ClusterState.Empty));

    [Fact]
    public void The_timer_of_another_program_is_no_obstacle()
    {
        Assert.Null(WhyNot(Site("")));
        Assert.Null(WhyNot(Site("watchdog {}") with { Observation = new(1) { WasProtected = false } }));
    }

    [Theory]
    [InlineData("active", true, true)]
    [InlineData("active", false, false)]
    [InlineData("inactive", true, false)]
    public void A_host_whose_watchdog_has_left_the_configuration_is_removed_only_after_its_reboot(string timer, bool isFed, bool isRefused)
    {
        using var machine = new TestMachine();
        machine.With("/sys/class/watchdog/watchdog0/state", timer).With("/sys/class/watchdog/watchdog0/nowayout", "1");
        if (isFed) machine.With("/run/actorha/idle-watchdog", "/dev/watchdog0");
        Assert.Equal(isRefused, RunningWatchdogCheck.WhyNotRemove(machine.Host, configured: null, "/run/actorha") is not null);
    }

    private static ClusterState Site(string keys) => ClusterState.Empty with
    {
        ConfigNumber = 1,
        Config = ClusterConfigReader.Parse($$"""
            cluster { name = office, witnesses = [w], hosts.a { memory = 1G, fencing = [] }, hosts.b { memory = 1G, fencing = [] } }
            cluster.hosts.a { {{keys}} }
            """).Whole(),
    };

    private static string? WhyNot(ClusterState state, string timer = "active", string nowayout = "1", bool areOthersOff = false)
    {
        using var machine = new TestMachine();
        machine.With("/sys/class/watchdog/watchdog0/state", timer).With("/sys/class/watchdog/watchdog0/nowayout", nowayout);
        return RunningWatchdogCheck.WhyNotLeave(machine.Host, state, new("a"), areOthersOff);
    }
}
