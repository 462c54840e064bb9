using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The promise of a host about its watchdog, and what its word is worth to another.</summary>
public sealed partial class WatchdogRuleTests
{
    private static readonly WatchdogConfig Dog = new("/dev/watchdog0", Sec(10), false, true);
    private static readonly WatchdogReport Live = new(WatchdogCondition.Live, Sec(10), "iTCO_wdt, 10 s") { Identity = "iTCO_wdt" };

    /// <summary>(6 s + 3 × 10 s) + 1 %.</summary>
    private const double Wait = 36.36;

    private static WatchdogArmed Arms(MemberName host, int life = 1) =>
        new(host, I(life), Sec(10), Sec(6), "iTCO_wdt, 10 s") { OtherHosts = [host == A ? B : A] };

    private static WatchdogSuspended IsLast(MemberName host) => new(host, I(1), "no other host could take its VMs");

    private static Case WithDogs(bool two = false) => Undrilled(two).With(s => Drilled(Drilled(s, A), B));

    private static ClusterState Drilled(ClusterState s, MemberName host, int set = 10, int within = 10, double measured = 10) =>
        s.With(host, h => h with { WatchdogDrilled = new(new(Dog.Device, "iTCO_wdt", Sec(set), Sec(within), h.Macs), Sec(measured), 1) });

    private static Case WithThirdHost()
    {
        var (c, third) = (WithDogs(), new MemberName("twilight"));
        var config = c.State.Config with { Hosts = c.State.Config.Hosts.Add(third, c.State.Config.Hosts[A]) };
        c.And(new ConfigurationApplied(2, "sha2", "text 2", config, "operator"), Joins(third), Admits(third));
        return c.Sees(v => v with { VoterEvidence = v.VoterEvidence.SetItems(SoundVoters(c.State)) });
    }

    private static Case Undrilled(bool two = false) => TheSite(b =>
    {
        foreach (var host in b.Hosts.Keys.ToList()) b.Hosts[host] = b.Hosts[host] with { Watchdog = Dog };
        b.Policies = b.Policies with { RequireTwoProofs = two };
    });

    /// <summary>Applejack promised and is silent; rainbowdash is well.</summary>
    private static Case Silent(bool two = false, bool promised = true)
    {
        var c = WithDogs(two);
        if (promised) c.And(Arms(A));
        return c.AndMine(IsLast(B)).And(Asks(A, B)).AndMine(Switches(A, B)).Sees(A, Verdict.Silent, 100);
    }

    [Fact]
    public void An_append_that_is_sent_again_gives_the_right_to_feed_from_its_first_sending()
    {
        var line = new JournalLine().Add(B, Configures(b => b.Hosts[A] = b.Hosts[A] with { Watchdog = Dog }));
        Event[] past = [Joins(A), Admits(A), Joins(B), Admits(B), new AgentStarted(A, RunOf(A), "1"), .. PassesWatchdogDrill(A), Arms(A)];
        foreach (var e in past) line.Add(B, e);
        var bench = new EngineBench(line, A).SeesSoundVoters().Quorate().Reads();
        if (bench.Sent is not null) bench.Commits();
        bench.Hear(new CommandReceived(1, new WantVm(Mail, false, "operator")), 3);
        var first = bench.Now;
        Assert.NotNull(bench.Sent);
        bench.Unknown().Hear(new TailRead(bench.Journal.Head, []), 2);
        Assert.NotNull(bench.Sent);
        bench.Commits();
        Assert.Equal(first + Sec(6), bench.Effects.OfType<HoldWatchdog>().Last().Order.Until);
    }

    private static Case ThatSeesAgain(Case c, Verdict verdict = Verdict.Silent) => c.Sees(A, verdict, 100);

    [Fact]
    public void A_host_that_is_to_get_vms_arms_before_it_takes_them()
    {
        var c = WithDogs().And(new StandbyBegan(A, "operator"), new VmReleased(Mail, E(1), false));
        c.Decides().ThenRecordsNo<WatchdogArmed>();
        c.Sees(v => v with { Watchdog = Live }).Decides().ThenBecause("the watchdog of rainbowdash is armed: iTCO_wdt").ThenRecords<WatchdogArmed>(a => a is { Timeout.TotalSeconds: 10, FeedFor.TotalSeconds: 6 } && a.Incarnation == I(1));
    }

    [Fact]
    public void An_unarmed_host_takes_and_starts_nothing_and_says_why()
    {
        var free = WithDogs().And(new StandbyBegan(A, "operator"), new VmReleased(Mail, E(1), false));
        Assert.DoesNotContain(free.Settle(), e => e is VmAssigned or VmStarting);
        free.Decides().ThenNothing("rainbowdash takes and starts no VM yet: the watchdog of rainbowdash is not armed");
        free.Sees(v => v with { Watchdog = new(WatchdogCondition.Failed, default, "there is no /dev/watchdog0") })
            .Decides().ThenRecords<WatchdogSuspended>()
            .ThenSays("rainbowdash cannot be fenced by its watchdog: there is no /dev/watchdog0");
        free.Sees(v => v with { Watchdog = Live }).AndMine(Arms(B))
            .Decides().ThenRecords<VmAssigned>().ThenRecords<VmStarting>();
        free.Sees(v => v with { Watchdog = WatchdogReport.Closed }).Decides().ThenNothing("the watchdog of rainbowdash is not fed");
    }

    [Fact]
    public void A_start_on_an_unarmed_host_breaks_an_invariant()
    {
        var s = WithDogs().And(new VmReleased(Mail, E(1), false)).State;
        Assert.Contains("whose watchdog is not armed", Breach(s, new VmAssigned(Mail, B, I(1), E(9))), StringComparison.Ordinal);
        Assert.Contains("whose watchdog is not armed", Breach(WithDogs().State, new VmStarting(Mail, E(1), I(1), RunOf(A))), StringComparison.Ordinal);
        Assert.Null(Breach(WithDogs().And(Arms(A)).State, new VmStarting(Mail, E(1), I(1), RunOf(A))));
    }

    [Fact]
    public void Without_vms_the_promise_is_taken_back_and_with_them_only_when_the_device_fails_or_the_agent_stops()
    {
        WithDogs().And(Arms(B)).Sees(v => v with { Watchdog = Live }).Decides().ThenBecause("no VM is on rainbowdash").ThenRecords<WatchdogDisarmed>();
        var busy = WithDogs().And(Arms(A)).As(A).Sees(v => v with { Watchdog = Live });
        busy.Decides().ThenQuiet();
        busy.Sees(v => v with { Watchdog = new(WatchdogCondition.Failed, default, "takes no feeding") }).Decides().ThenBecause("is not armed: takes no feeding").ThenRecords<WatchdogSuspended>();
        busy.Sees(v => v with { Watchdog = Live, Stopping = true }).Decides().ThenBecause("the agent of applejack stops: its watchdog is disarmed");
    }

    [Fact]
    public void A_process_that_was_not_examined_yet_may_be_a_vm() =>
        WithDogs().And(Arms(B)).Sees(v => v with { Watchdog = Live, Vms = v.Vms.Clear() }).Decides().ThenRecordsNo<WatchdogDisarmed>();

    [Fact]
    public void A_promise_is_of_one_boot()
    {
        var c = WithDogs().And(Arms(A));
        Assert.NotNull(c.State.Host(A).Watchdog);
        Assert.Null(c.And(Joins(A, 2)).State.Host(A).Watchdog);
        Assert.Null(c.And(Arms(A, 1)).State.Host(A).Watchdog);
        Assert.NotNull(c.And(Arms(A, 2)).And(new WatchdogDisarmed(A, I(1), "late")).State.Host(A).Watchdog);
    }

    [Fact]
    public void After_the_wait_its_boot_has_ended_and_its_vms_are_taken_in_the_same_entry()
    {
        var c = Silent();
        ThatSeesAgain(c.Later(Wait - 0.01)).Decides().ThenNothing("applejack is reset by its watchdog within 36.4 s of request e5: waiting");
        ThatSeesAgain(c.Later(0.02)).Decides().ThenBecause("applejack has been reset by its watchdog: mail → rainbowdash")
            .ThenRecords<HostFenced>(f => f.Proof.Method == "watchdog" && f.Incarnation == I(1)).ThenRecords<VmStarting>(s => s.Vm == Mail);
    }

    [Fact]
    public void The_wait_counts_from_the_promise_too()
    {
        var c = Silent(promised: false).Later(30).And(Arms(A)).Later(30);
        ThatSeesAgain(c).Decides().ThenRecordsNo<HostFenced>();
        ThatSeesAgain(c.Later(7)).Decides().ThenRecords<HostFenced>();
    }

    [Fact]
    public void The_wait_goes_by_what_was_promised_and_not_by_the_newest_configuration()
    {
        var c = WithDogs().And(new WatchdogArmed(A, I(1), Sec(60), Sec(12), "slow")).AndMine(IsLast(B)).And(Asks(A, B)).AndMine(Switches(A, B));
        ThatSeesAgain(c.Later(193)).Decides().ThenRecordsNo<HostFenced>();
        ThatSeesAgain(c.Later(1.5)).Decides().ThenRecords<HostFenced>();
    }

    [Fact]
    public void A_boot_that_never_promised_is_never_proven_off_by_time()
    {
        ThatSeesAgain(Silent(promised: false).Later(1000)).Decides().ThenRecordsNo<HostFenced>().ThenNothing("applejack cannot be fenced by its watchdog: it was not armed");
        Assert.Contains("that was not armed", Breach(Silent(promised: false).State, new HostFenced(E(5), A, I(1), new("watchdog", []))), StringComparison.Ordinal);
    }

    [Fact]
    public void A_witness_proves_nothing_by_its_clock() =>
        Silent().Later(1000).As(W).Sees(A, Verdict.Silent, 100).Decides().ThenRecordsNo<HostFenced>();

    [Theory]
    [InlineData(Verdict.Alive)]
    [InlineData(Verdict.Degraded)]
    [InlineData(Verdict.AgentSilent)]
    [InlineData(Verdict.Contradiction)]
    public void A_host_that_still_gives_a_sign_is_no_proof_of_its_watchdog(Verdict verdict) =>
        ThatSeesAgain(Silent().Later(1000), verdict).Decides().ThenRecordsNo<HostFenced>().ThenNothing("its watchdog is not trusted");

    [Fact]
    public void Under_maintenance_and_from_a_host_with_a_fence_pending_it_proves_nothing()
    {
        ThatSeesAgain(Silent().And(new MaintenanceBegan("operator", null)).Later(1000)).Decides()
            .ThenRecordsNo<HostFenced>().ThenSays("its watchdog does not count as proof during maintenance");
        ThatSeesAgain(Silent().And(Joins(B, 2)).Sees(v => v with { Boot = BootOf(B, 2) }).Later(1000)).Decides().ThenRecordsNo<HostFenced>();
    }

    [Fact]
    public void Where_two_proofs_are_required_neither_alone_is_enough()
    {
        var clock = ThatSeesAgain(Silent(two: true).Later(1000));
        clock.Decides().ThenRecordsNo<HostFenced>().ThenNothing("two proofs are required, the device has not proven it off");

        var device = WithDogs(two: true).And(Arms(A)).AndMine(IsLast(B)).And(Asks(A, B)).AndMine(Switches(A, B)).Sees(A, Verdict.PoweredOff);
        device.Sees(A, Reports(device.Index, FencerOutcome.Proven)).Decides().ThenBecause("the first of two proofs").ThenRecordsNo<HostFenced>().ThenRecords<FenceHalfProven>();
        Assert.Contains("two are required", Breach(device.State, Fenced(A)), StringComparison.Ordinal);
    }

    [Fact]
    public void Two_proofs_are_put_together_by_whoever_waits_also_when_another_held_the_first()
    {
        var c = Silent(two: true).And(new FenceHalfProven(E(5), A, I(1), AProof));
        Assert.True(c.State.IsOwned(Mail));
        ThatSeesAgain(c.Later(30)).Decides().ThenRecordsNo<FenceSwitching>().ThenNothing("waiting");
        ThatSeesAgain(c.Later(7)).Decides().ThenRecords<HostFenced>(f => f.Proof.Method == "modular-server and watchdog" && f.Proof.Says.Contains("power LED 0")).ThenRecords<VmAssigned>();
    }

    [Fact]
    public void Two_proofs_keep_the_delay_that_the_device_has_shown()
    {
        var delay = TimeSpan.FromSeconds(3);
        var c = Silent(two: true).And(new FenceHalfProven(E(5), A, I(1), AProof with { Visible = delay }));
        ThatSeesAgain(c.Later(37)).Decides().ThenRecords<HostFenced>(f => f.Proof.Visible == delay);
    }

    [Fact]
    public void A_host_that_owns_nothing_needs_no_second_proof()
    {
        var c = WithDogs(two: true).And(Arms(A)).And(Asks(B, W, person: "operator")).As(A).AndMine(Switches(B, A)).Sees(v => v with { Watchdog = Live }).Sees(B, Verdict.PoweredOff);
        c.Sees(B, Reports(c.Index, FencerOutcome.Proven)).Decides().ThenRecords<HostFenced>(f => f.Host == B);
    }

    [Fact]
    public void An_operators_confirmation_stays_sufficient()
    {
        var c = Silent(two: true).Sees(A, Verdict.Silent, 100);
        c.Commands(new ConfirmFence(A, "applejack", "operator")).ThenRecords<HostFenced>(f => f.Proof.Method == "person");
        Assert.Null(Breach(c.State, new HostFenced(E(5), A, I(1), new("person", []))));
    }

    [Fact]
    public void A_promise_is_taken_back_by_the_boot_that_made_it() =>
        Assert.Null(WithDogs().And(Arms(A), new WatchdogDisarmed(A, I(1), "no VM is here")).State.Host(A).Watchdog);

    [Fact]
    public void A_host_with_a_fence_pending_and_an_ended_boot_neither_make_nor_withdraw_a_promise()
    {
        static View Lost(View v) => v with { Watchdog = new(WatchdogCondition.Failed, default, "takes no feeding"), Well = false };
        WithDogs().And(Arms(A)).And(Asks(A, B)).As(A).Sees(Lost).Decides().ThenRecordsNo<WatchdogDisarmed>();
        WithDogs().And(Arms(A)).And(Asks(A, B), new HostFenced(E(5), A, I(1), AProof)).As(A).Sees(Lost).Decides().ThenRecordsNo<WatchdogDisarmed>();
        WithDogs().And(Asks(A, B), new HostFenced(E(5), A, I(1), AProof)).As(A).Sees(v => v with { Watchdog = Live }).Sees(Mail, VmCondition.Running, 1).Decides().ThenRecordsNo<WatchdogArmed>();
        WithDogs().And(Asks(A, B)).As(A).Sees(v => v with { Watchdog = Live, Well = false }).Decides().ThenRecordsNo<WatchdogArmed>();
    }

    [Fact]
    public void Without_need_or_while_the_agent_stops_nothing_is_promised()
    {
        WithDogs().Sees(v => v with { Watchdog = Live }).Decides().ThenRecordsNo<WatchdogArmed>();
        WithDogs().As(A).Sees(v => v with { Watchdog = Live, Stopping = true }).Decides().ThenRecordsNo<WatchdogArmed>();
        WithDogs().As(A).Sees(v => v with { Watchdog = new(WatchdogCondition.Failed, default, "there is none") }).Decides().ThenSays("applejack cannot be fenced by its watchdog", alarm: true);
    }

    /// <summary>A timer whose time must run out twice promises twice of it, and the others wait for that.</summary>
    [Fact]
    public void A_reason_that_makes_its_promise_late_or_worthless_is_an_alarm()
    {
        var twice = WithDogs().And(new WatchdogArmed(A, I(1), Sec(20), Sec(6), "") { OtherHosts = [B] }).As(A)
            .Sees(v => v with { Watchdog = Live with { Timeout = Sec(20), Set = Sec(10), StopsAtReboot = true } });
        twice.Decides().ThenSays("its VMs fail over after 67 s, later than takeover-within = 60 s", alarm: true)
            .ThenSays("reboot it if its watchdog has just been set up", alarm: true);
        WithDogs().And(Arms(A)).As(A).Sees(v => v with { Watchdog = Live }).Decides()
            .ThenSaysNo("takeover-within")
            .ThenSaysNo("during a reboot");
    }

    [Fact]
    public void A_promise_binds_also_when_its_watchdog_is_no_longer_configured()
    {
        var c = Silent();
        ThatSeesAgain(c.And(Configures(number: 2)).Later(Wait + 0.1)).Decides().ThenRecords<HostFenced>(f => f.Proof.Method == "watchdog");
        TheSite().And(Asks(A, B)).Sees(A, Verdict.Silent, 100).Later(60).Decides().ThenSaysNo("watchdog");
    }

    [Fact]
    public void The_watchdog_is_needed_for_vms_that_are_or_may_be_here_or_would_come()
    {
        Case Empty() => WithDogs().And(new VmReleased(Mail, E(1), false)).Sees(v => v with { Stopping = true });
        static bool Needed(Case c) => WatchdogArming.Needed(c.State, c.View);
        Assert.False(Needed(Empty()));
        Assert.True(Needed(Empty().And(new VmAssigned(Mail, B, I(1), E(9)))));
        Assert.True(Needed(Empty().And(new VmStrayFound(Mail, B, I(1), RunOf(B), 7))));
        Assert.False(Needed(Empty().And(new VmStrayFound(Mail, A, I(1), RunOf(A), 7))));
        Assert.False(Needed(Empty().And(new VmStrayFound(Mail, B, I(1), RunOf(B), 7)).And(Joins(B, 2))));
        // Another host is closed: its VMs may come, but neither to an agent that stops nor to a host that is not admitted.
        Assert.True(Needed(WithThirdHost().And(Asks(A, B))));
        Assert.False(Needed(WithThirdHost().And(Asks(A, B)).Sees(v => v with { Stopping = true })));
        Assert.False(Needed(WithThirdHost().And(Joins(B, 2)).And(Asks(A, W))));
        // Without a third host, no other could take them from here.
        Assert.False(Needed(WithDogs().And(Asks(A, B))));
    }

    [Fact]
    public void The_device_s_proof_is_kept_once_and_frees_nothing_by_being_repeated()
    {
        var c = WithDogs(two: true).And(Arms(A)).AndMine(IsLast(B)).And(Asks(A, B)).AndMine(Switches(A, B)).Sees(A, Verdict.PoweredOff);
        var report = Reports(c.Index, FencerOutcome.Proven);
        c.Sees(A, report).Decides().ThenRecords<FenceEnded>(e => e.AllAnswered && e.Switch == report.Switch);
        c.Sees(A, report with { AllAnswered = false }).Decides().ThenRecordsNo<FenceEnded>().ThenRecords<FenceHalfProven>();
        c.AndMine(new FenceHalfProven(E(5), A, I(1), AProof)).Sees(A, report).Decides().ThenRecordsNo<FenceHalfProven>().ThenRecordsNo<HostFenced>().ThenNothing("waiting");
    }

    [Fact]
    public void Two_proofs_are_needed_as_soon_as_one_vm_would_be_freed()
    {
        var mailMoved = WithDogs(two: true).And(new VmReleased(Mail, E(1), false)).And(new VmAssigned(Mail, B, I(1), E(9)));
        Assert.True(WatchdogRules.NeedsTwoProofs(mailMoved.State, A));
    }

    [Fact]
    public void A_wait_is_no_alarm_and_a_missing_prerequisite_is_one()
    {
        var c = Silent();
        ThatSeesAgain(c.Later(1)).Decides().ThenSays("applejack is reset by its watchdog within 36.4 s of request e5: waiting", alarm: false);
        ThatSeesAgain(Silent(two: true).Later(1000)).Decides().ThenSays("the device has not proven it off", alarm: true);
        ThatSeesAgain(Silent().And(Joins(B, 2)).As(B, life: 2).Later(1000)).Decides().ThenSays("rainbowdash may not run VMs yet, or is being fenced, so it cannot declare applejack fenced", alarm: false);
    }

    private static string? Breach(ClusterState s, Event e) =>
        Invariants.Breach(s, new JournalEntry(1, s.Index + 1, "x", B, DateTimeOffset.UnixEpoch, "", "", [], "", "", [e]), s.Evolve([e], s.Index + 1));

    [Fact]
    public void The_watchdog_of_a_host_that_can_sleep_is_no_proof()
    {
        var c = Silent().With(s => s.With(A, h => h with { CanSleep = "suspend is not masked" })).Later(Wait + 1);
        ThatSeesAgain(c).Decides().ThenRecordsNo<HostFenced>().ThenSays("is no proof, because it could resume from sleep", alarm: true);
        Assert.NotNull(Forecast.Of(c.State, c.View, A, new([A, B, W])).Obstacle);
    }

    [Fact]
    public void Maintenance_disarms_the_watchdog_of_a_host_with_vms_until_it_ends()
    {
        var c = WithDogs().As(A).AndMine(Arms(A)).Sees(v => v with { Watchdog = Live }).And(new MaintenanceBegan("ann", null));
        Assert.Contains(c.Settle(), e => e is WatchdogDisarmed);
        Assert.Equal(WatchdogMode.Release, WatchdogFeed.Empty.Order(c.State, c.View, null).Mode);
        c.And(new MaintenanceEnded("ann")).Decides().ThenRecords<WatchdogArmed>();
    }

    [Theory]
    [InlineData("iamt_wdt", "", true)]
    [InlineData("other", "0x8480", true)]
    [InlineData("iTCO_wdt", "0x8180", false)]
    [InlineData("iTCO_wdt", "", false)]
    public void A_timer_that_resets_nothing_is_known_by_its_name_or_its_flags(string identity, string options, bool isAlarmOnly) =>
        Assert.Equal(isAlarmOnly, WatchdogProtection.IsAlarmOnly(identity, options));
}
