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
    public void It_requests_the_fence_at_once_for_a_host_that_it_has_heard_since_or_whose_power_is_off()
    {
        Back(5, heardAgo: 4).Decides().ThenRecords<FenceRequested>();
        Back(5, heardAgo: 5).Decides().ThenRecords<FenceRequested>();
        Back(5, verdict: Verdict.PoweredOff).Decides().ThenRecords<FenceRequested>();
    }

    [Fact]
    public void A_member_is_cut_off_when_it_has_heard_nobody_for_suspect_after()
    {
        var bench = MindBench.AtRest();
        MindBench Says(Verdict verdict, double after) => bench.Hear(new PeerSaid(B, Hears(verdict, bench.Now)), after);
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
        bench.Hear(new PeerSaid(A, Hears(Verdict.Alive, bench.Now)), 3).Hear(new PeerSaid(B, Hears(Verdict.Silent, bench.Now)), 3);
        Assert.Equal(until, Says(Verdict.Alive, 3).Mind.View.CutOffUntil);
    }
}
