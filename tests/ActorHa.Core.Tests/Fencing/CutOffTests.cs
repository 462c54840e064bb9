using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A switch restarts, and one port is up later than the others: its host is given time (decision 0037).</summary>
public sealed class CutOffTests
{
    private const string Waits = "applejack was last heard before rainbowdash lost contact with all members: "
        + "it may have been cut off, too, and has 45 s to come back";

    /// <summary>rainbowdash hears the witness again since so many seconds; applejack was last heard a minute ago.</summary>
    private static Case Back(double ago, double heardAgo = 60, Verdict verdict = Verdict.Silent) =>
        TheSite().Sees(v => v with { CutOffUntil = v.Now - Sec(ago) }).Sees(A, verdict, heardAgo);

    [Fact]
    public void A_member_that_was_cut_off_itself_gives_the_others_time_to_come_back()
    {
        Back(0.1).Decides().ThenNothing(Waits, alarm: false);
        Back(44.9).Decides().ThenNothing(Waits);
        Back(45).Decides().ThenRecords<FenceRequested>();
    }

    [Fact]
    public void A_reconnected_member_requests_the_fence_at_once_for_a_host_heard_since_or_powered_off()
    {
        Back(5, heardAgo: 4).Decides().ThenRecords<FenceRequested>();
        Back(5, heardAgo: 5).Decides().ThenRecords<FenceRequested>();
        Back(5, verdict: Verdict.PoweredOff).Decides().ThenRecords<FenceRequested>();
    }

    [Fact]
    public void A_member_is_cut_off_when_it_has_heard_nobody_for_suspect_after()
    {
        var bench = EngineBench.AtRest();
        EngineBench Says(Verdict verdict, double after) => bench.Hear(new PeerVerdictReported(B, Hears(verdict, bench.Now)), after);
        // That it begins to listen is no cut.
        Assert.Null(Says(Verdict.Alive, 0.1).Mind.View.CutOffUntil);
        Says(Verdict.Looking, 1).Passes(1.9);
        Assert.Null(Says(Verdict.Alive, 0).Mind.View.CutOffUntil);
        Says(Verdict.Looking, 1).Passes(1);
        Says(Verdict.Silent, 1);
        Assert.Equal(Says(Verdict.Degraded, 0).Now, bench.Mind.View.CutOffUntil);
        // Whom it hears at last says nothing of the time before.
        var until = bench.Mind.View.CutOffUntil;
        Assert.Equal(until, Says(Verdict.Alive, 5).Mind.View.CutOffUntil);
        bench.Hear(new PeerVerdictReported(A, Hears(Verdict.Alive, bench.Now)), 3).Hear(new PeerVerdictReported(B, Hears(Verdict.Silent, bench.Now)), 3);
        Assert.Equal(until, Says(Verdict.Alive, 3).Mind.View.CutOffUntil);
    }

    [Fact]
    public void Quorum_that_returns_before_the_first_heartbeat_starts_the_wait()
    {
        var bench = HearsNobody().Passes(30);
        Assert.False(bench.Mind.View.Quorate);
        Assert.Null(bench.Mind.View.CutOffUntil);
        Assert.Equal(bench.Quorate().Now, bench.Mind.View.CutOffUntil);
        // The heartbeat starts it again.
        Assert.Equal(bench.Hear(new PeerVerdictReported(B, Hears(Verdict.Alive, bench.Now)), 1).Now, bench.Mind.View.CutOffUntil);
    }

    [Fact]
    public void A_deaf_member_whose_quorum_comes_and_goes_waits_only_once_until_it_has_heard_somebody()
    {
        var bench = HearsNobody();
        var first = bench.Passes(30).Quorate().Now;
        Assert.False(bench.Passes(30).Mind.View.Quorate);
        Assert.Equal(first, bench.Quorate().Mind.View.CutOffUntil);
        Assert.Equal(HearsNobody(bench).Passes(30).Quorate().Now, bench.Mind.View.CutOffUntil);
    }

    [Fact]
    public void A_member_that_keeps_its_quorum_or_hears_somebody_was_not_cut_off()
    {
        var deaf = HearsNobody();
        for (var second = 0; second < 30; second++) deaf.Quorate().Passes(1);
        Assert.Null(deaf.Mind.View.CutOffUntil);
        var hears = HearsNobody();
        hears.Hear(new PeerVerdictReported(B, Hears(Verdict.Alive, hears.Now))).Passes(30);
        Assert.False(hears.Mind.View.Quorate);
        Assert.Null(hears.Quorate().Mind.View.CutOffUntil);
    }

    /// <summary>The only member that it hears falls silent.</summary>
    private static EngineBench HearsNobody(EngineBench? bench = null)
    {
        bench ??= EngineBench.AtRest();
        bench.Hear(new PeerVerdictReported(B, Hears(Verdict.Alive, bench.Now)), 0.1);
        return bench.Hear(new PeerVerdictReported(B, Hears(Verdict.Looking, bench.Now)), 1);
    }
}
