using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What a VM's supervisor reports for searches, blocked starts and disks.</summary>
public sealed class VmLifecycleSearchTests
{
    private static readonly LiveDisks Overlay = new(7, "@base", "@overlay");
    private readonly VmLifecycle _watch = new(At(100), Sec(1));
    private Instant _now = At(100);

    private IReadOnlyList<VmEffect> Hear(VmMessage message, LiveDisks? disks = null) => _watch.Receive(message, _now += Sec(1), disks);

    private IReadOnlyList<VmEffect> Looks(int? pid = null) => Hear(new VmScanned(pid, pid is null ? null : E(1), _now + Sec(0.5)));

    private IReadOnlyList<VmEffect> Orders(VmMode mode, long index) => Hear(new VmOrdered(new(mode, E(1), index, "@base", Sec(30))));

    [Fact]
    public void A_search_is_requested_at_once_and_only_one_that_began_later_answers_it()
    {
        var before = _now + Sec(0.5);
        Assert.Contains(new ScanForVm(), Hear(new VmOrdered(VmOrder.Watch(E(1)) with { Search = 20 })));
        Assert.DoesNotContain(new ScanForVm(), Hear(new VmTick()));
        Assert.Contains(new ScanForVm(), Hear(new VmScanned(null, null, before)));
        Assert.Equal(0, _watch.Seen.SearchedSince);
        Assert.DoesNotContain(new ScanForVm(), Looks());
        Assert.Equal(20, _watch.Seen.SearchedSince);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_end_that_the_driver_has_judged_is_reported_as_it_says(bool mayHaveMoved)
    {
        Looks(7);
        Hear(new VmEnded(7, false, "ended") { MayHaveMoved = mayHaveMoved });
        Looks();
        Assert.Equal(mayHaveMoved, _watch.Seen.MayHaveMoved);
    }

    [Fact]
    public void An_end_that_nobody_saw_may_be_a_migration_also_after_a_stop_and_until_the_next_start()
    {
        Looks(7);
        Hear(new VmScanFailed("the hypervisor does not answer"));
        Looks();
        Orders(VmMode.Stop, 10);
        Hear(new VmStopped(true, "it does not run"));
        Assert.True(_watch.Seen.MayHaveMoved);
        Orders(VmMode.Start, 11);
        Hear(new VmStarted(E(1), false, 0, "no disk"));
        Assert.False(_watch.Seen.MayHaveMoved);
    }

    [Fact]
    public void Blocked_starts_are_counted_until_one_is_not()
    {
        Looks();
        foreach (var (order, isBlocked, count) in new[] { (10, true, 1), (11, true, 2), (12, false, 0) })
        {
            Orders(VmMode.Start, order);
            Hear(new VmStarted(E(1), false, 0, "locked") { IsBlocked = isBlocked });
            Assert.Equal(count, _watch.Seen.Blocked);
        }
    }

    [Fact]
    public void An_end_is_reported_together_with_the_last_disks_which_the_next_start_forgets()
    {
        Looks(7);
        var said = Assert.IsType<ReportVm>(Assert.Single(Hear(new VmEnded(7, true, "ended"), Overlay))).Seen;
        Assert.Equal((VmCondition.GuestShutdown, Overlay, E(1)), (said.Condition, said.Disks, said.DisksEpoch));
        Orders(VmMode.Start, 10);
        Hear(new VmStarted(E(1), true, 8, "started"), Overlay);
        Assert.Null(_watch.Seen.Disks);
    }

    [Fact]
    public void A_blocked_start_stays_blocked_after_a_stray_copy_was_killed()
    {
        Looks();
        Orders(VmMode.Start, 10);
        Hear(new VmStarted(E(1), false, 0, "no quorum") { IsBlocked = true });
        Hear(new VmScanned(7, null, _now + Sec(0.5)));
        Orders(VmMode.StopStray, 11);
        Hear(new VmStopped(true, "killed"));
        Looks();
        Orders(VmMode.Start, 10);
        Assert.Equal((VmCondition.StartFailed, 1), (_watch.Seen.Condition, _watch.Seen.Blocked));
    }

    [Fact]
    public void A_blocked_start_stays_blocked_after_a_search_that_timed_out()
    {
        Looks();
        Orders(VmMode.Start, 10);
        Hear(new VmStarted(E(1), false, 0, "no quorum") { IsBlocked = true });
        Hear(new VmScanFailed("the hypervisor does not answer"));
        Looks();
        Assert.Equal((VmCondition.StartFailed, 1), (_watch.Seen.Condition, _watch.Seen.Blocked));
    }
}
