using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Hosts that lost their power together: the first one up does not power off one that is still booting (decision 0035).</summary>
public sealed class BlackoutTests
{
    private const string Booting = "applejack was last heard before any host that could take its VMs came up: it may be booting, too, and has 60 s from then";

    /// <summary>rainbowdash has joined so many seconds ago.</summary>
    private static Case Up(double ago) => TheSite().Sees(v => v with { CameUp = v.Now - Sec(ago) });

    /// <summary>The same, as a witness saw it.</summary>
    private static Case SeenUp(double ago) => TheSite().As(W).Sees(v => v with { Peers = v.Peers.SetItem(B, Hears(Verdict.Alive, v.Now) with { BootLearnedAt = v.Now - Sec(ago) }) });

    [Fact]
    public void A_member_that_came_up_after_the_host_was_last_heard_waits_for_the_startup_grace()
    {
        Up(30).Sees(A, Verdict.Silent, 40).Decides().ThenNothing(Booting, alarm: false);
        Up(59.9).Sees(A, Verdict.Silent, 90).Decides().ThenNothing(Booting);
        Up(60.1).Sees(A, Verdict.Silent, 90).Decides().ThenRecords<FenceRequested>();
    }

    [Fact]
    public void A_host_whose_device_shows_on_gets_five_minutes_and_so_does_any_from_the_witness()
    {
        IsOn(Up(299)).Decides().ThenNothing("has 300 s from then", alarm: false);
        IsOn(Up(301)).Decides().ThenRecords<FenceRequested>();
        SeenUp(299).Sees(A, Verdict.Silent, 400).Decides().ThenNothing("has 300 s from then", alarm: false);
        SeenUp(301).Sees(A, Verdict.Silent, 400).Decides().ThenRecords<FenceRequested>();

        static Case IsOn(Case c) =>
            c.Sees(A, Verdict.Silent, 400).Sees(v => v with { Peers = v.Peers.SetItem(A, v.Peer(A) with { Power = Power.On }) });
    }

    [Fact]
    public void A_member_that_has_heard_the_host_since_its_own_boot_requests_the_fence_at_once()
    {
        Up(30).Sees(A, Verdict.Silent, 20).Decides().ThenRecords<FenceRequested>();
        SeenUp(30).Sees(A, Verdict.Silent, 20).Decides().ThenRecords<FenceRequested>();
        // Its etcd member has answered since.
        Up(30).Sees(v => v with { Peers = v.Peers.SetItem(A, Hears(Verdict.Silent, v.Now - Sec(40)) with { AnsweredAt = v.Now - Sec(20) }) }).Decides().ThenRecords<FenceRequested>();
    }

    [Fact]
    public void A_member_that_was_up_all_the_time_requests_the_fence_at_once()
    {
        TheSite().Sees(A, Verdict.Silent, 40).Decides().ThenRecords<FenceRequested>();
        TheSite().As(W).Sees(A, Verdict.Silent, 40).Decides().ThenRecords<FenceRequested>();
    }

    [Fact]
    public void A_host_that_reads_off_is_not_booting() => Up(30).Sees(A, Verdict.PoweredOff, 40).Decides().ThenRecords<FenceRequested>();

    [Fact]
    public void A_host_that_may_take_nothing_says_nothing_about_the_others()
    {
        // The third one was there all the while, and is hardly heard now: it could not take them.
        var c = new MemberName("pinkiepie");
        Case Three(Verdict third) => TheSite(b => b.Hosts[c] = b.Hosts[B]).And(Joins(c), Admits(c)).As(B).Sees(v => v with { CameUp = v.Now - Sec(30) }).Sees(c, third).Sees(A, Verdict.Silent, 40);
        Three(Verdict.Alive).Decides().ThenRecords<FenceRequested>();
        Three(Verdict.Looking).Decides().ThenNothing(Booting);
    }

    [Fact]
    public void A_host_that_is_not_admitted_says_nothing_about_the_others()
    {
        var more = Enumerable.Range(3, 3).Select(n => new MemberName($"host{n}")).ToList();
        Case Five(bool admitted) => more.Aggregate(TheSite(b => { foreach (var m in more) b.Hosts[m] = b.Hosts[B]; }), (c, m) => m == more[2] && !admitted ? c.And(Joins(m)) : c.And(Joins(m), Admits(m)))
            .As(B).Sees(v => v with { CameUp = v.Now - Sec(30), Peers = v.Peers.SetItems(more[..2].Select(m => KeyValuePair.Create(m, Hears(Verdict.Alive, v.Now) with { BootLearnedAt = v.Now - Sec(30) }))) })
            .Sees(more[2], Verdict.Alive).Sees(A, Verdict.Silent, 40);
        Five(admitted: false).Decides().ThenNothing(Booting);
        Five(admitted: true).Decides().ThenRecords<FenceRequested>();
    }

    [Fact]
    public void The_decision_loop_knows_when_its_host_came_up_only_where_it_has_recorded_that_itself()
    {
        Assert.Null(EngineBench.Loaded(B).Mind.View.CameUp);
        var joined = EngineBench.Loaded(B).Commits();
        Assert.Equal(joined.Now, joined.Mind.View.CameUp);
        // A later agent of the same boot, and another host's join.
        Assert.Null(EngineBench.Loaded(B, Joins(B)).Mind.View.CameUp);
        var other = EngineBench.Loaded(B, Joins(B)).Commits();
        other.Journal.Add(A, Joins(A));
        Assert.Null(other.Reads().Mind.View.CameUp);
    }
}
