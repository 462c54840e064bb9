using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>An upgrade has skipped a release: applejack's last agent is of 0.7.0, and rainbowdash runs today's.</summary>
public sealed class OutdatedMemberTests
{
    private static readonly WantVm StopMail = new(Mail, false, "ann");

    /// <summary>rainbowdash has something to record: mail waits for a host.</summary>
    private static Case Site() =>
        Case.TheSite().And(Starts(A, new(0, 7, 0)), new StandbyBegan(A, "ann"), new VmReleased(Mail, E(1), false)).Later(20).As(B);

    [Fact]
    public void Beside_it_an_agent_decides_nothing_and_says_what_to_do()
    {
        Site().Decides().ThenNothing("applejack runs version 0.7.0, which is too old", alarm: true);
        Site().Commands(StopMail).ThenNothing("stop the agents of all members, upgrade each, and start them again");
    }

    [Fact]
    public void An_agent_still_records_its_start_and_its_stop()
    {
        Assert.IsType<AgentStarted>(Assert.Single(Site().As(B, run: 2).Settle()));
        Site().Commands(new AnnounceStop(Sec(30), "system")).ThenRecords<AgentStopAnnounced>();
    }

    [Fact]
    public void The_start_of_its_upgraded_agent_ends_that() => Site().And(Starts(A, Readers.Today)).Decides().ThenRecords<VmAssigned>();

    [Fact]
    public void A_short_silence_of_it_is_waited_out_without_an_alarm() =>
        Site().Sees(A, Verdict.AgentSilent, heardAgo: 5).Decides().ThenNothing("whether applejack still runs version 0.7.0", alarm: false);

    [Fact]
    public void An_agent_that_has_just_started_raises_no_alarm() =>
        Site().Sees(v => v with { Started = v.Now - Sec(1) }).Decides().ThenNothing("waits to learn", alarm: false);

    [Fact]
    public void It_holds_nothing_back_once_it_is_stopped_or_lost() =>
        Site().Sees(A, Verdict.AgentSilent, heardAgo: 16).Commands(StopMail).ThenRecords<VmWanted>();

    [Fact]
    public void It_holds_nothing_back_if_it_can_no_longer_read_the_journal() =>
        Site().With(s => s with { Needs = Readers.Previous }).Decides().ThenRecords<VmAssigned>();
}
