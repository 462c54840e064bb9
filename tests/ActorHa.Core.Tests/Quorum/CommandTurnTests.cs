using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>How commands and rules share the journal.</summary>
public sealed class CommandTurnTests
{
    private static CommandReceived Releases(long ticket) => new(ticket, new ReleaseHost(A, "operator"));

    /// <summary>Commits each entry at once, for as long as another follows, and returns their rules.</summary>
    private static List<string> CommitAll(EngineBench bench)
    {
        List<string> rules = [];
        for (; bench.Sent is { } sent; bench.Commits()) rules.Add(EngineBench.Entry(sent).Command);
        return rules;
    }

    /// <summary>The first command's entry is pending, and the others wait.</summary>
    private static SendAppend Give(EngineBench bench, int commands)
    {
        var first = bench.Hear(Releases(0)).Sent!;
        for (var ticket = 1; ticket < commands; ticket++) bench.Hear(Releases(ticket));
        return first;
    }

    [Fact]
    public void A_rule_has_its_turn_between_two_commands()
    {
        var bench = EngineBench.AtRest();
        var maintenance = bench.Hear(new CommandReceived(9, new SetMaintenance(On: true, Sec(0.1), "operator"))).Sent;
        bench.Commits(maintenance);
        var first = Give(bench, commands: 2);
        bench.Hear(new DecisionTick(), 0.15).Commits(first);
        Assert.IsType<MaintenanceEnded>(EngineBench.Entry(bench.Sent!).Events[0]);
        Assert.Equal("host release", CommitAll(bench)[^1]);
    }

    [Fact]
    public void Commands_pause_after_four_entries()
    {
        var bench = EngineBench.AtRest();
        bench.Commits(Give(bench, commands: 10));
        Assert.Equal(3, CommitAll(bench).Count);
        Assert.Null(bench.Hear(new DecisionTick(), 0.19).Sent);
        Assert.Equal(4, CommitAll(bench.Hear(new DecisionTick(), 0.02)).Count);
    }

    [Fact]
    public void A_claim_of_disks_waits_for_no_other_command_and_no_pause()
    {
        var bench = EngineBench.AtRest();
        bench.Commits(Give(bench, commands: 68));
        CommitAll(bench);
        for (var ticket = 70; ticket < 80; ticket++) bench.Hear(Releases(ticket));
        bench.Hear(new CommandReceived(99, new ClaimDisks(new("unknown"), DiskFacts.None, "actorha")));
        var answer = bench.Effects.OfType<AnswerCommand>().Single();
        Assert.Equal((99, "there is no VM unknown"), (answer.Ticket, answer.Because));
    }

    /// <summary>Each attempt loses a race, so the rule has its entry to record again and again.</summary>
    [Fact]
    public void After_forty_entries_of_rules_further_ones_are_spread_evenly_with_an_alarm_and_a_command_still_passes()
    {
        var bench = EngineBench.Loaded();
        var attempts = 0;
        for (; bench.Sent is not null && attempts < 100; attempts++) LoseRace(bench);
        Assert.Equal(40, attempts);
        Assert.Equal(AlarmKind.ManyEntries, Assert.Single(bench.Mind.Refusals).Kind);
        Assert.Equal(bench.Now + Sec(0.025), bench.Mind.NextTurn);

        Assert.NotNull(bench.Hear(new DecisionTick(), 0.025).Sent);
        Assert.Null(LoseRace(bench).Sent);
        Assert.Equal("host release", EngineBench.Entry(bench.Hear(Releases(1)).Sent!).Command);

        static EngineBench LoseRace(EngineBench bench)
        {
            bench.Journal.Add(B, new HostReleased(A, "another"));
            return bench.Conflicts().Reads();
        }
    }
}
