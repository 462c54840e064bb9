using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Which refusals are about the member that was asked: with those, and no other, the order may go to another one.</summary>
public sealed class ElsewhereTests
{
    private static readonly PowerHost Off = new(A, false, true, "operator");

    [Fact]
    public void A_command_for_a_host_to_power_itself_off_is_decided_elsewhere()
    {
        Assert.True(Answer(EngineBench.Loaded(A).Commits(), Off).Elsewhere);
        Assert.True(Answer(EngineBench.Loaded(A).Commits(), new DrillHost(A, "operator")).Elsewhere);
    }

    [Fact]
    public void A_member_without_a_majority_has_commands_decided_elsewhere()
    {
        var alone = EngineBench.AtRest().Passes(20);
        Assert.True(Answer(alone, new WantVm(Mail, false, "operator")).Elsewhere);
        Assert.True(Answer(alone, new PowerHost(A, true, false, "operator")).Elsewhere);
    }

    [Fact]
    public void A_member_with_an_outdated_journal_has_commands_decided_elsewhere()
    {
        var bench = EngineBench.AtRest();
        var newer = Hears(Verdict.Alive, bench.Now) with { JournalPosition = bench.Mind.State.Index + 3 };
        bench.Hear(new PeerVerdictReported(B, newer)).Hear(new CommandReceived(1, Off), 0.1).Quorate();
        AnswerCommand? answer = null;
        for (var i = 0; i < 12; i++) answer ??= bench.Quorate().Hear(new DecisionTick(), 0.2).Effects.OfType<AnswerCommand>().SingleOrDefault();
        Assert.True(answer is { Accepted: false, Elsewhere: true });
    }

    [Fact]
    public void Each_member_refuses_what_the_cluster_refuses()
    {
        Assert.False(Answer(EngineBench.AtRest(), new WantVm(new("nothing"), true, "operator")).Elsewhere);
        Assert.False(Answer(EngineBench.AtRest(), Off with { Force = false }).Elsewhere);
        Assert.False(Answer(EngineBench.AtRest(), new ConfirmFence(A, "applejack", "operator")).Elsewhere);
    }

    private static AnswerCommand Answer(EngineBench bench, Command command)
    {
        var answer = Assert.Single(bench.Hear(new CommandReceived(1, command)).Effects.OfType<AnswerCommand>());
        Assert.False(answer.Accepted);
        return answer;
    }
}
