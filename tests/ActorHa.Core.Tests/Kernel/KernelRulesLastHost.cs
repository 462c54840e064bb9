using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

// Rule 27: one host recovers the cluster, and the lost members return.
public sealed partial class KernelRules
{
    [Fact]
    public void Rule_27_no_recovery_beside_a_member_that_is_heard_or_on()
    {
        Assert.NotNull(LastHost.WhyNotAlone([W], []));
        Assert.NotNull(LastHost.WhyNotAlone([], [A]));
        Assert.Null(LastHost.WhyNotAlone([], []));
    }

    [Fact]
    public void Rule_27_no_recovery_on_a_witness()
    {
        static string? WhyNot(Case c) => LastHost.WhyNot(c.State, c.View);
        Assert.Null(WhyNot(TheSite().As(B)));
        Assert.Contains("not a host", WhyNot(TheSite().As(W)));
    }

    [Fact]
    public void Rule_27_a_host_that_has_booted_waits_for_the_answer_of_the_other()
    {
        Assert.Null(Admission(Booted(TheSite())));
        Assert.NotNull(Admission(Booted(TheSite()).Sees(B, Verdict.Alive)));
        Assert.NotNull(Admission(Booted(TheSite()).Sees(B, Verdict.PoweredOff, ever: false)));
        Assert.NotNull(Admission(Booted(TheSite()).Later(61).Sees(W, Verdict.Alive)));
    }

    [Fact]
    public void Rule_27_a_host_with_another_CA_is_waited_for_without_a_limit() =>
        Assert.Null(Admission(Booted(TheSite()).Later(600).Sees(W, Verdict.Alive).Sees(v => v with { OtherAuthority = [B] })));

    [Fact]
    public void Rule_27_a_new_agent_knows_of_the_other_CA_that_an_earlier_one_has_seen()
    {
        var engine = new DecisionEngine(new View { Self = A, Run = RunOf(A) }, seen: null, otherAuthority: [B]);
        Assert.Equal(B, Assert.Single(engine.View.OtherAuthority));
    }

    [Fact]
    public void Rule_27_a_witness_that_has_just_started_does_not_finish_an_old_fence()
    {
        var c = TheSite().And(Asks(B, A, person: "ann")).As(W).Sees(v => v with { Started = v.Now }).Later(30);
        c.Sees(A, Verdict.Silent, ever: false).Sees(B, Verdict.Silent, ever: false).Decides().ThenNothing("may have gone on without it");
    }

    [Fact]
    public void Rule_27_the_recovered_host_gives_a_lost_one_time_to_hear_it()
    {
        var c = Booted(TheSite().And(new ClusterRecovered(A, "ann"))).Sees(B, Verdict.Alive);
        Assert.Null(Admission(c));
        Assert.NotNull(Admission(c.Later(61).Sees(v => v with { Peers = v.Peers.Clear() })));
    }

    [Fact]
    public void Rule_27_a_member_that_hears_of_a_recovery_kills_its_guests_and_stays_out_after_a_reboot()
    {
        var store = new TrimmedJournal(new JournalLine().Add(A, Configures()));
        var engine = store.Tell(store.Start(), new GenerationHeard(2));
        Assert.Null(engine.ReadOnly);

        store.Tell(engine, new GenerationHeard(Generations.AfterRecovery(2)));
        Assert.True(store.Effects.OfType<OrdersChanged>().Last().Orders.KillAll);
        var rebooted = store.Start(seen: store.Effects.OfType<KeepSeenHead>().Single().Head);
        store.Tell(rebooted, new CommandReceived(1, new AcceptJournal(rebooted.State.Config.Name, "ann")));
        Assert.Equal(LostMembers.Superseded(B), rebooted.ReadOnly);
        Assert.Equal(LostMembers.Superseded(B), store.Effects.OfType<AnswerCommand>().Single().Because);
    }

    [Fact]
    public void Rule_27_a_host_that_leaves_gets_autostart_only_if_the_others_are_off_and_it_has_the_newest_data()
    {
        var s = SiteOf("libvirt").And(new VmOriginFound(Mail, new(A, "mail", Autostart: true))).State;
        Assert.False(ForcedDeparture.GiveBack(s, A, areOthersOff: false)[Mail].Autostart);
        Assert.Equal(A, ForcedDeparture.GiveBack(s, B, areOthersOff: false)[Mail].Host);
        Assert.True(ForcedDeparture.GiveBack(s, B, areOthersOff: true)[Mail].Autostart);

        var onLocalDisk = s.With(Mail, vm => vm with { Pin = new(A, "a local disk") });
        Assert.False(ForcedDeparture.GiveBack(onLocalDisk, B, areOthersOff: true)[Mail].Autostart);
    }

    private static Decision? Admission(Case c) => MemberRules.Admit(c.State, c.View, new Refusals());

    /// <summary>applejack has just booted again. It hears the witness, and has never heard rainbowdash.</summary>
    private static Case Booted(Case c) => c.And(Joins(A, 2)).As(A, life: 2).Sees(v => v with { Started = v.Now })
        .Sees(W, Verdict.Alive).Sees(B, Verdict.Silent, ever: false);
}
