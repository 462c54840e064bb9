using ActorHa.Cli.Procedures;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests.Procedures;

public sealed class SelfTestTests
{
    /// <summary>Without a terminal and without --yes, a test that is allowed ends at its question.</summary>
    private const string Test = "selftest --storage nas", Allowed = "no terminal to ask";

    [Theory]
    [InlineData("", false, false, "rainbowdash runs blogs")]
    [InlineData(" --move-guests", false, false, Allowed)]
    [InlineData(" --move-guests", true, false, "rainbowdash runs blogs")]
    [InlineData(" --move-guests", false, true, "rainbowdash runs build")]
    [InlineData(" --host applejack", false, false, "cannot cut this machine's power")]
    public async Task No_other_guest_may_stay_on_the_target_or_restart(string options, bool restarts, bool hasUnmanaged, string answer)
    {
        await using var site = await ScriptedSite.StartAsync();
        site.Plans.Add(new("blogs", "applejack", restarts, ""));
        var build = new UnmanagedGuestDto("libvirt", "build", "build", hasUnmanaged) { Ignored = true };
        site.Members["rainbowdash"] = site.Members["rainbowdash"] with { Unmanaged = [build] };
        Assert.Contains(answer, (await site.RunAsync(Test + options)).Error);
        Assert.Empty(site.Acts);
    }

    [Theory]
    [InlineData(false, false, true, "first stop all guests: mail")]
    [InlineData(false, false, false, Allowed)]
    [InlineData(true, false, true, Allowed)]
    [InlineData(false, true, true, Allowed)]
    public async Task A_plug_that_may_be_swapped_needs_all_guests_stopped(bool identifies, bool isDrilled, bool mailRuns, string answer)
    {
        await using var site = await ScriptedSite.StartAsync();
        site.DevicesIdentifyHosts = identifies;
        site.Members["rainbowdash"] = site.Members["rainbowdash"] with { Protection = new(true, "", 0) { IsDrilled = isDrilled } };
        site.Vms.Remove("blogs");
        if (!mailRuns) site.Vms.Remove("mail");
        Assert.Contains(answer, (await site.RunAsync(Test)).Error);
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, "applejack has not checked the fence device of rainbowdash yet")]
    public void A_fence_waits_for_the_first_check_of_a_host_that_has_just_booted(bool hasChecked, string? reason)
    {
        FenceCheckDto[] checks = hasChecked ? [new("rainbowdash", true, "", 0, 0)] : [];
        var site = new SiteDto(true, "", [new("applejack", "0.8.0", "", new("0.8.0", 0, [], checks, null, null, []))], []);
        Assert.Equal(reason, SelfTestGuards.WhyUnchecked(site, ["applejack", "rainbowdash"], "rainbowdash"));
    }

    [Theory]
    [InlineData("rainbowdash", "no drill", true, Allowed)]
    [InlineData("rainbowdash", null, false, Allowed)]
    [InlineData("applejack", "no drill", false, "no drill")]
    public async Task An_undrilled_watchdog_is_no_obstacle_if_the_test_drills_it(string host, string? whyNot, bool drills, string answer)
    {
        await using var site = await ScriptedSite.StartAsync();
        site.Members[host] = site.Members[host] with { Protection = WatchdogAlone(whyNot) };
        var (_, plan, error) = await site.RunAsync($"{Test} --move-guests --pull-cord");
        Assert.Contains(answer, error);
        Assert.Equal(drills, plan.Contains($"the watchdog of {host} is drilled", StringComparison.Ordinal));
        Assert.Empty(site.Acts);
    }

    [Theory]
    [InlineData(true, false, Allowed)]
    [InlineData(true, true, "first stop all guests: mail")]
    [InlineData(false, false, "no drill")]
    public async Task A_new_plug_is_drilled_first_if_it_has_answered_and_no_guest_runs(bool hasAnswered, bool mailRuns, string answer)
    {
        await using var site = await ScriptedSite.StartAsync();
        site.DevicesIdentifyHosts = false;
        // An earlier drill was that of another device.
        var protection = new ProtectionDto(false, "no drill", 0, 0, Drill: "good")
        {
            Levels = [NewOutlet with { AwaitsDrill = hasAnswered }],
        };
        site.Members["rainbowdash"] = site.Members["rainbowdash"] with { Protection = protection };
        site.Vms.Remove("blogs");
        if (!mailRuns) site.Vms.Remove("mail");
        var (_, plan, error) = await site.RunAsync(Test);
        Assert.Contains(answer, error);
        Assert.Equal(answer == Allowed, plan.Contains("the fence device of rainbowdash is drilled", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_drill_that_does_not_pass_ends_the_test_and_the_guests_return()
    {
        await using var site = await ScriptedSite.StartAsync();
        site.Members["rainbowdash"] = site.Members["rainbowdash"] with { Protection = WatchdogAlone("no drill") };
        var (code, printed, _) = await site.RunAsync($"{Test} --move-guests --pull-cord --yes");
        Assert.Equal(ExitCodes.Refused, code);
        Assert.Matches("watchdog drill of rainbowdash .* FAILED", printed);
        Assert.Equal(
            ["move blogs applejack", "refuse drill rainbowdash", "Delete", "Delete", "Delete", "move blogs rainbowdash"], site.Acts);
    }

    [Theory]
    [InlineData("local is neither shared nor a ZFS pool", false, "rainbowdash cannot test this storage: local is neither")]
    [InlineData(null, true, "rainbowdash cannot test ZFS replication: upgrade it first")]
    public async Task Storage_that_cannot_be_tested_is_refused_before_any_drill(string? obstacle, bool isReplicated, string answer)
    {
        await using var site = await ScriptedSite.StartAsync();
        site.Members["rainbowdash"] = site.Members["rainbowdash"] with { Protection = WatchdogAlone("no drill") };
        site.Storage = host => host == "applejack" ? new() { IsReplicated = isReplicated } : new() { Obstacle = obstacle };
        var (code, _, error) = await site.RunAsync($"{Test} --move-guests --pull-cord --yes");
        Assert.Equal(ExitCodes.Refused, code);
        Assert.Contains(answer, error);
        Assert.Empty(site.Acts);
    }

    /// <summary>The guest needs at least 20 s for 366 writes.</summary>
    [Theory]
    [InlineData(366, 21.0, 1800, null)]
    [InlineData(0, 0.0, 1800, null)]
    [InlineData(366, 19.0, 1800, "at least 20 s, but at most 19 s were stated")]
    [InlineData(366, 21.0, 10, "more than max-data-loss")]
    [InlineData(366, null, 1800, "does not state a loss")]
    public void A_replica_may_lack_only_what_was_stated(int lost, double? stated, double bound, string? why)
    {
        var verdict = SelfTestReplicaCheck.WhyWrong(new(lost, Doubled: 0), stated, bound);
        if (why is null) Assert.Null(verdict);
        else Assert.Contains(why, verdict);
    }

    [Fact]
    public async Task A_witness_that_checks_no_device_awaits_a_hosts_first_check_of_a_slow_plug()
    {
        await using var site = await ScriptedSite.StartAsync();
        var host = site.Members["rainbowdash"];
        var waiting = new ProtectionDto(false, "no drill", AgeMs: null) { Levels = [NewOutlet with { AwaitsDrill = false }] };
        site.Members[host.Name] = host with { Protection = waiting };
        var answers = 0;
        site.AfterStatus = () =>
        {
            if (++answers == 3) site.Members[host.Name] = host with { Protection = waiting with { Levels = [NewOutlet] } };
        };
        site.Vms.Clear();

        var (_, plan, _) = await site.RunAsync(Test);

        Assert.Contains("the fence device of rainbowdash is drilled", plan);
    }

    [Fact]
    public async Task A_later_level_that_awaits_its_drill_is_drilled_under_the_test_guest()
    {
        await using var site = await ScriptedSite.StartAsync();
        FenceLevelDto[] levels = [new("level 1 (ipmi)", IsDrilled: false), NewOutlet with { Name = "level 2 (fence_raritan)" }];
        site.Members["rainbowdash"] = site.Members["rainbowdash"] with { Protection = new(true, "", 0, 0) { Levels = levels } };
        site.Alarms.Add(new("not-protected", "rainbowdash: its fence level 2 counts only after a drill"));
        site.Vms.Clear();

        var (_, plan, error) = await site.RunAsync(Test);

        Assert.Contains(Allowed, error);
        Assert.Contains("CUT under the test guest by level 2", plan);
        Assert.DoesNotContain("First", plan);
    }

    private static FenceLevelDto NewOutlet => new("level 1 (shelly)", IsDrilled: false) { AwaitsDrill = true };

    private static ProtectionDto WatchdogAlone(string? whyNot) =>
        new(whyNot is null, whyNot ?? "", 0) { Watchdog = new(IsOnlyFence: true, "/dev/watchdog0", 36, whyNot, Drill: null) };

    /// <summary>A record is a letter for its boot and its number. Three writes of boot a were seen before the disk is read.</summary>
    [Theory]
    [InlineData("a1 a2 a3 a4 b1 b2", 0, 0)]
    [InlineData("a1 b1 b2 b3", 2, 0)]
    [InlineData("a1 a3 a4", 1, 0)]
    [InlineData("", 3, 0)]
    [InlineData("a1 a2 a3 b1 a4 b2 a5", 0, 2)]
    [InlineData("a1 a2 a3 a3 a4 a4", 0, 2)]
    public void Lost_and_doubled_writes_are_counted(string disk, int lost, int doubled)
    {
        var words = disk.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var records = words.Select((word, sector) => new TestRecordDto(sector, word[0], word[1] - '0'));
        Assert.Equal(new(lost, doubled), SelfTestWriteCheck.Of(new Dictionary<long, long> { ['a'] = 3 }, [.. records]));
    }
}
