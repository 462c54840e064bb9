using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>
/// A host that woke during an unanswered power-off command may not refute (rule 13). It records that it is alive, so that
/// no member that does not hear it powers it off (docs/internals/decisions/0033).
/// </summary>
public sealed class DisputeTests
{
    private static readonly FenceDisputed Lives = new(E(5), A);

    private static readonly FenceChallenged Again = new(E(5), A);

    private static Case Switched(string? person = null) => TheSite().And(Asks(A, B, person: person)).AndMine(Switches(A, B));

    [Fact]
    public void A_host_that_may_not_refute_yet_reports_itself_alive_once_to_each_requester()
    {
        var woke = Switched().As(A);
        woke.Decides().ThenBecause("applejack is alive: request e5 of rainbowdash stays open while a power-off command may still take effect; no other is sent before it is asked again").ThenRecords<FenceDisputed>(d => d.Host == A && d.Request == E(5));
        woke.And(Lives).Later(100).Decides().ThenNothing("a power-off command may still take effect: request e5 stays open");
        woke.And(Again).Decides().ThenRecords<FenceDisputed>();
        woke.And(Lives).Decides().ThenRecordsNo<FenceDisputed>();
        woke.And(Switches(A, W)).Decides().ThenRecords<FenceDisputed>();
        // It refutes once no command can take effect any more.
        woke.And(Lives).Later(181).Decides().ThenRecords<FenceWithdrawn>(f => f.ByAnswer == false);
    }

    [Fact]
    public void A_host_that_is_unhealthy_or_is_powered_off_by_an_operator_says_nothing()
    {
        Switched().As(A).Sees(v => v with { Well = false }).Decides().ThenNothing("applejack is unhealthy, so it does not contest");
        Switched("operator").As(A).Decides().ThenNothing("is being powered off at the request of operator");
    }

    [Fact]
    public void The_power_off_order_is_withdrawn_and_returns_only_with_a_new_entry()
    {
        var c = Switched();
        Assert.True(c.Orders().Fences.ContainsKey(A));
        c.And(Lives);
        Assert.Empty(c.Orders().Fences);
        c.AndMine(Switches(A, B));
        Assert.Equal(c.Index, c.Orders().Fences[A].Switch);
        // An operator's order does not depend on whether it is alive.
        Assert.True(Switched("operator").And(Lives).Orders().Fences.ContainsKey(A));
    }

    [Fact]
    public void A_host_that_reported_itself_alive_is_challenged_again_before_another_power_off()
    {
        // Heard since, and silent again: it is asked at once.
        var c = Switched().And(Lives).Later(5).Sees(A, Verdict.Silent, 2);
        c.Decides().ThenBecause("applejack reported that it is alive, but is silent again: challenged again (request e5)").ThenRecords<FenceChallenged>(f => f.Host == A && f.Request == E(5)).ThenRecordsNo<FenceSwitching>();
        c.And(Again).Later(0.3).Sees(A, Verdict.Silent, 2.3).Decides().ThenNothing("applejack is asked again whether it is alive (request e5): not powered off yet");
        c.Later(0.2).Decides().ThenBecause("applejack did not answer the new challenge of request e5: rainbowdash powers it off").ThenRecords<FenceSwitching>();
        // The next take-over asks no more, but after another answer.
        var taken = c.And(Switches(A, B, run: 2)).Later(60).Sees(A, Verdict.Silent, 62);
        taken.Decides().ThenRecords<FenceSwitching>();
        taken.And(Lives).Later(20).Sees(A, Verdict.Silent, 82).Decides().ThenRecords<FenceChallenged>();
    }

    [Fact]
    public void A_host_that_reported_itself_alive_and_reads_off_is_powered_off_at_once_and_the_entry_says_why() =>
        Switched().And(Lives).Later(5).Sees(A, Verdict.PoweredOff, 2).Decides()
            .ThenBecause("applejack reported that it is alive, but is silent and reports power off: rainbowdash powers it off").ThenRecords<FenceSwitching>();

    [Fact]
    public void A_member_that_has_not_heard_it_since_waits_before_another_request()
    {
        var deaf = Switched().And(Lives).Later(14.9).Sees(A, Verdict.Silent, 60);
        deaf.Decides().ThenNothing("rainbowdash receives no heartbeats from applejack, which reports that it is alive: it is not asked again yet");
        deaf.Later(0.2).Decides().ThenRecords<FenceChallenged>();
        // Nobody is asked twice for one answer; the witness waits for its turn, and does the same.
        deaf.And(Again).Decides().ThenRecordsNo<FenceChallenged>();
        Switched().And(Lives).As(W).Later(14.9).Sees(A, Verdict.Silent, 60).Decides().ThenNothing("witness receives no heartbeats from applejack");
    }

    [Fact]
    public void A_host_that_the_device_reads_as_off_gets_its_command_and_its_proof_at_once()
    {
        Switched().And(Lives).Sees(A, Verdict.PoweredOff).Decides().ThenRecords<FenceSwitching>();
        Switched("operator").And(Lives).And(new FenceEnded(E(5), A, 0, true, "")).Sees(A, Verdict.Silent).Decides().ThenRecordsNo<FenceDisputed>();
    }

    [Fact]
    public void A_report_about_an_earlier_request_says_nothing_of_the_next()
    {
        var again = TheSite().And(Asks(A, B)).And(Switches(A, B)).And(Lives).And(new FenceWithdrawn(E(5), A, A, ByAnswer: false)).AndMine(Asks(A, B, 6)).Later(1).Sees(A, Verdict.Silent, 60);
        Assert.Equal(FencePhase.Challenged, again.State.Host(A).Request!.Phase(again.State.Host(A)));
        again.Decides().ThenRecords<FenceSwitching>();
        // Nor does what arrives too late.
        var index = again.State.Host(A).Spoke;
        Assert.Equal(index, again.And(Lives).State.Host(A).Spoke);
        Assert.Equal(0, again.And(Again).State.Host(A).Request!.Challenged);
    }

    [Fact]
    public void No_operator_is_asked_to_confirm_a_host_that_reports_itself_alive()
    {
        var c = Switched().And(Lives).Later(20).Sees(A, Verdict.Alive, 0);
        c.Decides().ThenSays("applejack reports in the journal that it is alive; its fence stays pending while a power-off command may still take effect", alarm: true).ThenSaysNo("fence confirm");
        c.And(Again).Later(1).Sees(A, Verdict.Silent, 60).Decides().ThenRecords<FenceSwitching>();
        c.AndMine(Switches(A, B)).Decides().ThenSays("applejack is still not proven off", alarm: true);
    }

    [Fact]
    public void A_person_does_not_confirm_what_the_host_itself_has_denied()
    {
        var c = Switched().And(Lives).Later(179).Sees(A, Verdict.Silent, 200);
        c.Commands(new ConfirmFence(A, "applejack", "operator")).ThenNothing("applejack reported in the journal 179 s ago that it is alive: refused within 180 s of that, unless it is asked again and does not answer");
        // Dead since: a living one would have taken its request back.
        c.Later(2).Sees(A, Verdict.Silent, 200).Commands(new ConfirmFence(A, "applejack", "operator")).ThenRecords<HostFenced>();
        Switched().And(Lives).And(Again).Later(60).Sees(A, Verdict.Silent, 200).Commands(new ConfirmFence(A, "applejack", "operator")).ThenRecords<HostFenced>();
    }
}
