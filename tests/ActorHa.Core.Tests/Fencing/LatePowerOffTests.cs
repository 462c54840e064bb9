using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Power comes back only when no power-off command can take effect any more, and then it does.</summary>
public sealed class LatePowerOffTests
{
    private static readonly PowerHost On = new(A, true, false, "operator");

    [Fact]
    public void An_order_to_power_on_is_accepted_at_once_and_says_what_it_waits_for()
    {
        var site = Recovered(ProvenOff()).Later(1);
        site.Commands(On).ThenBecause("operator powers applejack on in 4 s, after the last power-off command");
        Ordered(site).Decides().ThenSays("it can be powered on after that", alarm: false);
        site.Later(4.1).Decides().ThenSaysNo("it can be powered on after that");
        Assert.Equal("operator powers applejack on", site.Commands(On).Findings.Next!.Because);
    }

    /// <summary>The host may have been off before, or have lost its power by itself.</summary>
    [Fact]
    public void A_member_that_saw_the_host_lose_its_power_waits_all_the_same() =>
        ComesBackAfter(5, ProvenOff().Sees(A, Reports(0, FencerOutcome.Proven)));

    [Fact]
    public void A_member_that_did_not_send_the_power_off_also_waits_before_a_power_on() => ComesBackAfter(5, ProvenOff().As(W));

    [Fact]
    public void A_device_that_is_configured_to_be_slower_is_waited_for_longer() => ComesBackAfter(9, ProvenOff(patience: 9));

    [Fact]
    public void A_device_that_was_seen_to_be_slower_is_waited_for_longer() =>
        ComesBackAfter(7, ProvenOff().Sees(A, Reports(0, FencerOutcome.Proven) with { StrikesFor = Sec(7) }));

    /// <summary>6 s until it misses its majority, 2 s for its last order's way, 5 s for the device.</summary>
    [Theory]
    [InlineData(Proof.Device)]
    [InlineData(Proof.Person)]
    [InlineData("watchdog")]
    public void An_executor_that_recorded_no_end_may_have_sent_until_after_the_proof(string method) =>
        ComesBackAfter(13, Switched().As(W).Later(100).And(FencedBy(method)));

    /// <summary>It has not read the entry that ended the request, and counts from its own start.</summary>
    [Fact]
    public void An_agent_that_started_from_its_history_database_waits_for_that_executor_too() =>
        ComesBackAfter(13, Switched().As(W).And(FencedBy(Proof.Person)).Sees(v => v with { RequestEnded = v.RequestEnded.Clear() }));

    [Fact]
    public void An_order_that_was_lost_long_ago_does_not_shorten_the_wait_for_a_newer_one()
    {
        var site = Switched().And(Switches(A, W));
        var ended = Ended(site);
        ComesBackAfter(13, site.And(FencedBy(Proof.Person)).Later(20).And(ended));
    }

    [Theory]
    [InlineData(true, 5)]
    [InlineData(false, 13)]
    public void A_host_that_rebooted_during_the_order_is_not_powered_on_before_the_order_has_ended(bool answered, int seconds)
    {
        var site = Switched();
        var ended = Ended(site) with { AllAnswered = answered };
        ComesBackAfter(seconds, site.Later(30).And(Joins(A, 2), ended));
    }

    [Fact]
    public void A_host_that_rebooted_during_a_power_off_is_not_admitted_before_the_command_has_expired()
    {
        var site = Switched();
        site.And(Joins(A, 2), Ended(site));
        site.Later(4.9).As(A, life: 2).Decides().ThenRecordsNo<HostAdmitted>();
        site.Later(0.2).As(A, life: 2).Decides().ThenRecords<HostAdmitted>();
    }

    [Fact]
    public void A_host_that_nobody_has_powered_off_is_powered_on_at_once() =>
        Assert.True(Ordered(TheSite().Sees(A, Verdict.PoweredOff)).Orders().Fences[A].SwitchOn);

    [Theory]
    [InlineData("rainbowdash", 5)]
    [InlineData("witness", 10)]
    public void Policy_waits_too_and_the_surviving_host_comes_first(string member, int seconds)
    {
        var site = Recovered(ProvenOff(policy: PowerOnPolicy.On).As(new(member)));
        site.Later(seconds - 0.1).Decides().ThenRecordsNo<PowerOnOrdered>();
        site.Later(0.2).Decides().ThenRecords<PowerOnOrdered>();
    }

    [Fact]
    public void Without_quorum_a_very_slow_device_is_waited_for_beyond_the_minute()
    {
        var site = Recovered(ProvenOff(patience: 70))
            .Sees(v => v with { Quorate = false, NotQuorateSince = v.Now })
            .Sees(v => v with { OnWithoutQuorum = v.OnWithoutQuorum.Add(A, new("operator", -1)) });
        Assert.Empty(site.Later(69.9).Orders().Fences);
        Assert.True(site.Later(0.2).Orders().Fences[A].SwitchOn);
    }

    /// <summary>It would come before the recovery is recorded, past a quarantine, and against a later order to switch off.</summary>
    [Fact]
    public void An_order_that_a_fence_has_overtaken_is_dropped()
    {
        var site = Ordered(TheSite().Sees(A, Verdict.Silent)).And(Asks(A, B));
        Assert.Empty(site.Orders().Fences);
        Recovered(site.And(Switches(A, B), FencedBy(Proof.Device))).Later(100);
        Assert.Empty(site.Orders().Fences);
        site.Decides().ThenBecause("the request of operator to power applejack on is dropped: a fence has superseded it");
        Assert.Contains(site.Settle(), e => e is PowerOnEnded { Done: false });
        Assert.True(Ordered(site).Orders().Fences[A].SwitchOn);
    }

    [Fact]
    public void A_power_on_order_that_a_fence_has_overtaken_fails_no_drill()
    {
        var site = Ordered(TheSite().Sees(A, Verdict.Silent)).And(Asks(A, B), new DrillBegan(A, E(5), B, "operator"), Switches(A, B));
        var measured = FencedBy(Proof.Device) with { Proof = new(Proof.Device, [], Sec(0.1)) };
        Recovered(site.And(Ended(site), measured)).Decides().ThenNothing("powered on when no power-off command can still take effect");
        site.Later(5.1).Decides().ThenRecords<PowerOnOrdered>();
    }

    [Fact]
    public void An_order_that_waits_ends_with_its_agent_and_the_next_one_says_so()
    {
        var site = Ordered(Recovered(ProvenOff())).And(new AgentStarted(B, RunOf(B, 2), "1"));
        site.As(W).Decides().ThenRecordsNo<PowerOnEnded>();
        site.As(B, run: 2).Decides().ThenBecause("is dropped: the agent of rainbowdash has restarted");
    }

    [Fact]
    public void Power_off_takes_an_order_back_that_waits()
    {
        var site = Ordered(Recovered(ProvenOff()));
        var taken = site.Commands(On with { On = false }).ThenBecause("is dropped: operator requested a power-off");
        Assert.Empty(site.AndMine([.. taken.Findings.Next!.Events]).Later(100).Orders().Fences);
    }

    [Fact]
    public void A_host_that_was_powered_on_and_boots_does_not_count_as_off() =>
        Ordered(Recovered(ProvenOff())).Later(6).AndMine(new PowerOnEnded(A, true, "on"))
            .Commands(On with { On = false }).ThenNothing("applejack has been powered on since it was proven off");

    [Theory]
    [InlineData(0.3, Power.On, "applejack is already proven off")]
    [InlineData(60, Power.Off, "applejack is already proven off")]
    [InlineData(60, Power.On, "applejack has been powered on since it was proven off")]
    public void A_host_that_reads_on_after_the_proof_does_not_count_as_off(double later, Power read, string answer) =>
        ProvenOff().Later(later).Sees(A, Verdict.Silent, power: read).Commands(On with { On = false }).ThenNothing(answer);

    [Theory]
    [InlineData(Power.Unknown, true)]
    [InlineData(Power.Off, false)]
    public void A_member_without_a_reading_says_that_the_proof_is_all_it_knows(Power read, bool doubts)
    {
        var asked = ProvenOff().Later(60).Sees(A, Verdict.Silent, power: read).Commands(On with { On = false });
        Assert.Equal(doubts, asked.Findings.Refusals[0].Because.Contains("unless it was powered on manually", StringComparison.Ordinal));
    }

    [Fact]
    public void A_host_that_never_joined_does_not_count_as_off()
    {
        var third = new MemberName("pinkiepie");
        TheSite(b => b.Hosts[third] = new HostConfig(64, []))
            .Commands(On with { Host = third, On = false }).ThenNothing("pinkiepie has never joined");
    }

    private static Case Switched(double patience = 2, PowerOnPolicy policy = PowerOnPolicy.StayOff) => TheSite(b =>
    {
        b.Timers = b.Timers with { DevicePatience = Sec(patience) };
        b.Policies = b.Policies with { PowerOnAfterFence = policy };
    }).And(Asks(A, B)).AndMine(Switches(A, B));

    private static Case ProvenOff(double patience = 2, PowerOnPolicy policy = PowerOnPolicy.StayOff)
    {
        var site = Switched(patience, policy);
        return site.AndMine(Ended(site), FencedBy(Proof.Device));
    }

    private static FenceEnded Ended(Case site) => new(E(5), A, site.Index, true, "every power-off command was acknowledged");

    private static HostFenced FencedBy(string method) => new(E(5), A, I(1), new Proof(method, []));

    /// <summary>No VM is left to be recovered.</summary>
    private static Case Recovered(Case site) =>
        site.Sees(A, Verdict.PoweredOff).With(s => s with { Vms = s.Vms.Clear(), Config = s.Config with { Vms = s.Config.Vms.Clear() } });

    private static Case Ordered(Case site) => site.AndMine([.. site.Commands(On).ThenRecords<PowerOnOrdered>().Findings.Next!.Events]);

    private static void ComesBackAfter(double seconds, Case site)
    {
        Ordered(Recovered(site));
        Assert.Empty(site.Later(seconds - 0.1).Orders().Fences);
        Assert.True(site.Later(0.2).Orders().Fences[A].SwitchOn);
    }
}
