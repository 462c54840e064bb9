using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A command whose result exists already succeeds, because scripts give the same command twice.</summary>
public sealed class AlreadyTests
{
    [Fact]
    public void A_redundant_command_is_accepted_and_nothing_is_recorded()
    {
        foreach (var done in new Command[]
        {
            new SetMaintenance(false, null, "operator"),
            new SetStandby(A, false, "operator"),
            new PowerHost(B, true, false, "operator"),
        })
        {
            var bench = EngineBench.AtRest();
            bench.Hear(new PeerVerdictReported(B, Hears(Verdict.Alive, bench.Now))).Hear(new CommandReceived(1, done));
            var answer = Assert.Single(bench.Effects.OfType<AnswerCommand>());
            Assert.True(answer is { Accepted: true, Index: 0 }, $"{done}: {answer}");
        }
    }

    [Fact]
    public void An_impossible_command_is_refused_as_always()
    {
        var standby = new CommandReceived(1, new SetStandby(W, false, "operator"));
        var answer = Assert.Single(EngineBench.AtRest().Hear(standby).Effects.OfType<AnswerCommand>());
        Assert.False(answer.Accepted);
    }

    [Fact]
    public void A_host_that_is_off_is_not_drilled() =>
        Case.TheSite().And(Asks(A, B)).And(Switches(A, B)).And(Fenced(A)).Sees(A, Verdict.PoweredOff)
            .Commands(new DrillHost(A, "operator")).ThenNothing("applejack is already proven off");
}
