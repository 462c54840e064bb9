using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A member about itself: its identity, its admission, its reports, and when its fences expire.</summary>
public sealed class MemberRuleTests
{
    private static View Hears(View v, double ago, Verdict verdict = Verdict.Alive, bool direct = true) => v with
    {
        Peers = v.Peers.Clear().Add(B, Cast.Hears(verdict, v.Now, v.Now - Sec(ago), direct: direct)).Add(W, Cast.Hears(Verdict.Silent, v.Now - Sec(100), v.Now - Sec(100))),
    };

    private static Case Joined() => TheSite().And(Joins(A, 2)).And(new AgentStarted(A, RunOf(A), "1")).As(A, life: 2);

    [Fact]
    public void An_unconfigured_member_says_so_and_a_configured_one_starts_its_agent()
    {
        TheSite().As(new MemberName("nobody")).Decides().ThenNothing("nobody is not in configuration 1", alarm: true);
        TheSite().As(W, run: 2).Decides().ThenBecause("the agent of witness started").ThenRecords<AgentStarted>(a => a.Run == RunOf(W, 2)).ThenRecordsNo<HostJoined>();
        TheSite().As(W).Decides().ThenRecordsNo<AgentStarted>();
    }

    [Fact]
    public void A_member_whose_role_differs_from_the_configuration_does_not_join()
    {
        TheSite().As(A, life: 2).Sees(v => v with { IsHost = false }).Decides().ThenNothing("applejack is a host in configuration 1, its own file says member.role = witness: it does not join", alarm: true);
        TheSite().As(W, run: 2).Sees(v => v with { IsHost = true }).Decides().ThenNothing("witness is a witness in configuration 1, its own file says member.role = host: it does not join", alarm: true);
    }

    [Fact]
    public void A_host_is_admitted_while_somebody_has_heard_it_lately()
    {
        Joined().Sees(v => Hears(v, 1.9)).Decides().ThenRecords<HostAdmitted>(h => h.Host == A && h.Incarnation == I(2));
        Joined().Sees(v => Hears(v, 1.9, Verdict.Degraded, direct: false)).Decides().ThenRecords<HostAdmitted>();
        Joined().Sees(v => Hears(v, 2)).Decides().ThenNothing("is starting up: no member has confirmed its heartbeats");
    }

    [Fact]
    public void A_reason_against_a_boots_admission_is_an_alarm()
    {
        TheSite().And(Asks(A, B), Fenced(A)).As(A).Decides().ThenNothing("applejack is recorded as fenced but is still running", alarm: true);
        TheSite().And(Asks(A, B), Switches(A, B), Joins(A, 2)).And(new AgentStarted(A, RunOf(A), "1")).As(A, life: 2).Decides().ThenNothing("gets no VMs yet: an earlier power-off command could still take effect", alarm: true);
        Joined().And(new FenceRequested(E(9), A, I(2), B, "operator")).Decides().ThenNothing("applejack has a fence pending: request e9");
        TheSite(b => b.Policies = b.Policies with { MaxFences = 1 }).And(Asks(A, B), Fenced(A), Joins(A, 2), new AgentStarted(A, RunOf(A), "1")).As(A, life: 2)
            .Decides().ThenNothing("applejack was fenced 1 times: it gets no VMs until released", alarm: true);
    }

    [Fact]
    public void A_command_can_take_effect_for_its_whole_lifetime_and_an_answered_one_for_five_seconds()
    {
        var c = TheSite().And(Asks(A, B), Switches(A, B));
        Assert.False(PowerOffLifetime.IsOver(c.State, c.Later(180).View, A));
        Assert.True(PowerOffLifetime.IsOver(c.State, c.Later(0.1).View, A));
        var answered = TheSite().And(Asks(A, B), Switches(A, B));
        answered.And(new FenceEnded(E(5), A, answered.Index, true, ""));
        Assert.False(PowerOffLifetime.IsOver(answered.State, answered.Later(5).View, A));
        Assert.True(PowerOffLifetime.IsOver(answered.State, answered.Later(0.1).View, A));
        // Two power-off entries count separately.
        var two = TheSite().And(Asks(A, B), Switches(A, B)).Later(181).And(Switches(A, W));
        Assert.False(PowerOffLifetime.IsOver(two.State, two.Later(100).View, A));
    }

    [Fact]
    public void Maintenance_is_an_alarm_while_it_lasts_and_ends_only_by_its_own_time()
    {
        TheSite().And(new MaintenanceBegan("twilight", null)).Later(80_000).Decides().ThenNothing("maintenance, set by twilight: nothing is started", alarm: true);
        TheSite().And(new MaintenanceBegan("twilight", Sec(60))).Later(60).Decides().ThenNothing("maintenance, set by twilight");
    }

    [Fact]
    public void A_silent_witness_leaves_no_tolerance()
    {
        TheSite().Sees(W, Verdict.Silent, 30).Decides().ThenNothing("witness is silent: no fault tolerance left", alarm: true);
        TheSite().Sees(W, Verdict.AgentSilent, 30).Decides().ThenNothing("the agent of witness is silent, but its etcd member responds", alarm: true);
        TheSite().Sees(W, Verdict.AgentSilent, 14).Decides().ThenSaysNo("witness");
        TheSite().Decides().ThenQuiet();
        TheSite().As(W).Sees(v => v with { Peers = v.Peers.SetItem(W, Cast.Hears(Verdict.Silent, v.Now)) }).Decides().ThenSaysNo("no fault tolerance left");
    }

    /// <summary>Its etcd member comes and goes: one alarm stands, and does not give way to the other every second.</summary>
    [Fact]
    public void A_witness_that_answers_now_and_then_is_not_lost()
    {
        static Case Answered(double ago) => TheSite().Sees(W, Verdict.Silent, 60)
            .Sees(v => v with { Peers = v.Peers.SetItem(W, v.Peer(W) with { AnsweredAt = v.Now - Sec(ago) }) });
        Answered(14).Decides()
            .ThenNothing("the agent of witness is silent, but its etcd member responds", alarm: true)
            .ThenSaysNo("no fault tolerance left");
        Answered(16).Decides().ThenNothing("witness is silent: no fault tolerance left", alarm: true);
    }

    /// <summary>Minutes in which its VMs do not come back: everybody says why, not only the host itself.</summary>
    [Fact]
    public void Each_member_says_why_a_host_that_has_joined_is_not_admitted()
    {
        var back = TheSite().And(Asks(A, B)).And(Switches(A, B)).And(Joins(A, 2));
        foreach (var member in new[] { B, W })
        {
            back.As(member).Settle();
            back.Decides().ThenSays("applejack has rejoined but gets no VMs yet: an earlier power-off command could still take effect", alarm: true);
        }
        back.And(Admits(A, 2)).Decides().ThenSaysNo("gets no VMs yet").ThenSaysNo("is starting up");
    }

    [Fact]
    public void Fences_are_forgotten_after_a_whole_window_of_health_that_others_can_see()
    {
        Case Fenced1() => TheSite().And(Asks(A, B), Cast.Fenced(A), Joins(A, 2), Admits(A, 2)).And(new AgentStarted(A, RunOf(A), "1")).As(A, life: 2).Sees(v => v with { Started = v.Now - Sec(3601) });
        static bool Forgets(Case c) => c.Settle().Any(e => e is HostReleased { By: "time" } r && r.Host == A);
        Assert.True(Forgets(Fenced1().Sees(v => Hears(v, 1))));
        Assert.False(Forgets(Fenced1().Sees(v => Hears(v, 1) with { Started = v.Now - Sec(3600) })));
        Assert.False(Forgets(Fenced1().Sees(v => Hears(v, 2))));
        Assert.False(Forgets(Fenced1().Sees(v => Hears(v, 1, direct: false))));
        Assert.False(Forgets(Fenced1().Sees(v => Hears(v, 1, Verdict.Degraded))));
        Assert.False(Forgets(Fenced1().Sees(v => Hears(v, 1) with { Well = false })));
        Assert.False(Forgets(TheSite().As(A).Sees(v => Hears(v, 1) with { Started = v.Now - Sec(3601) })));
        Assert.False(Forgets(Fenced1().And(new FenceRequested(E(9), A, I(2), B, "operator")).Sees(v => Hears(v, 1))));
        Assert.False(Forgets(Fenced1().And(new FenceRequested(E(9), A, I(2), B, "operator"), new HostFenced(E(9), A, I(2), AProof)).Sees(v => Hears(v, 1))));
    }
}
