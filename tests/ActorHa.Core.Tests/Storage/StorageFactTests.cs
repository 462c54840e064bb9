using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What a disk is, how long its storage holds a failover up, and what people are told of that.</summary>
public sealed class StorageFactTests
{
    private static Case Used(string id) => Case.TheSite().And(new VmStorageRecorded(Mail, new(A, [new("/a.img", id, true)], DiskSet.Empty)));

    private static Decision Claim(Case c, VmName vm, DiskIdentity disk) =>
        CommandDecider.Decide(c.State, c.View, new ClaimDisks(vm, new() { Identities = [disk] }, "actorha"));

    [Fact]
    public void A_file_that_only_has_the_same_name_is_refused_until_an_operator_accepts_it()
    {
        var c = Used("inode 1").And(new VmReleased(Mail, E(1), false), new VmAssigned(Mail, B, I(1), E(5)));
        Assert.True(Claim(c, Mail, new("/a.img", "inode 2", true)) is { Acts: false, IsAlreadySo: false, IsTemporary: false });
        Assert.True(Claim(c, Mail, new("/a.img", "inode 1", true)).IsAlreadySo);
        Assert.True(Claim(c, Mail, new("/a.img", "server:/a.img", false)) is { Acts: false, IsAlreadySo: false });
        Assert.True(Claim(c.After(new UseCopy(Mail, B, "ann")), Mail, new("/a.img", "inode 2", true)).Acts);
    }

    [Fact]
    public void A_disk_that_runs_under_another_name_is_waited_for()
    {
        var c = SiteOf("qemu", (Mail, "@/a.img")).And(new VmStorageRecorded(Mail, new(A, [new("/a.img", "naa.1", true)], DiskSet.Empty)));
        var decision = Claim(c.As(A), Lists, new("/link.img", "naa.1", true));
        Assert.True(decision.IsTemporary);
        Assert.Contains("mail may write to it", decision.Because);
    }

    [Fact]
    public void A_file_that_runs_under_another_name_and_address_is_waited_for()
    {
        var file = new DiskIdentity("/a.img", "192.0.2.9:/a.img", IsExact: false) { NfsId = "nas:/a.img 1" };
        var c = SiteOf("qemu", (Mail, "@/a.img"), (Lists, "@/link.img")).And(
            new VmStorageRecorded(Mail, new(A, [file], DiskSet.Empty)),
            new VmStorageRecorded(Lists, new(B, [file with { Name = "/link.img", Id = "192.0.2.7:/a.img" }], DiskSet.Empty)));
        Assert.Contains("mail may write to it", c.State.Derived.Disks(c.View).WhyWait(Lists));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_running_vm_that_is_given_other_disks_still_keeps_others_from_its_own_under_a_second_name(bool inMaintenance)
    {
        var c = SiteOf("qemu", (Mail, "@/a.img"), (Lists, "@/b.img")).As(A).And(
            new VmStorageRecorded(Mail, new(A, [new("/a.img", "naa.1", true)], DiskSet.Empty)),
            new VmStorageRecorded(Lists, new(A, [new("/b.img", "naa.2", true)], DiskSet.Empty)));
        if (inMaintenance) c.After(new SetMaintenance(true, null, "ann"));

        foreach (var disks in new[] { "@/b.img", "@/b.img@/c.img" })
        {
            c.After(FileWith(c, Defined("qemu", (Mail, disks), (Lists, "@/link.img"))));
            Assert.Contains("naa.1: mail may write to it", Claim(c, Lists, new("/link.img", "naa.1", true)).Because);
        }

        c.And(new VmReleased(Mail, E(1), false), new VmAssigned(Mail, A, I(1), E(9)));
        Assert.DoesNotContain("may write to it", Claim(c, Lists, new("/link.img", "naa.1", true)).Because);
    }

    [Fact]
    public void The_forecast_counts_the_lease_and_names_the_remedy()
    {
        var c = Case.TheSite().And(new VmDelayRecorded(Mail, B, new(Sec(92), "the lease", "the remedy")));
        var forecast = Forecast.Of(c.State, c.View, A, new([A, B, W]));
        var times = new FailoverTimes(c.State.Config, []).Of(forecast);
        Assert.Equal("the lease (the remedy)", forecast.Vms.Single(vm => vm.Vm == Mail).Reason);
        Assert.InRange(times[Mail].TotalSeconds, 92, 93);
        Assert.InRange(times[Lists].TotalSeconds, 0, 1);
    }

    [Fact]
    public void The_forecast_lets_a_container_wait_for_its_configuration_and_then_for_its_volume()
    {
        var c = Ruled.Site((Mail, vm => vm with { Driver = "proxmox-lxc" })).And(
            new HostReported(A, I(1), []), new HostReported(B, I(1), []), new VmDelayRecorded(Mail, A, new(Sec(42), "", "")));
        var times = new FailoverTimes(c.State.Config, []).Of(Forecast.Of(c.State, c.View, A, new([A, B, W])));
        Assert.Equal(8 + 42 + 2, times[Mail].TotalSeconds);
        Assert.InRange(times[Lists].TotalSeconds, 0, 1);
    }

    [Fact]
    public void The_forecast_does_not_take_the_waits_of_a_past_failover_for_the_start_of_a_container()
    {
        var c = Ruled.Site((Mail, vm => vm with { Driver = "proxmox-lxc" }))
            .And(new HostReported(A, I(1), []), new HostReported(B, I(1), []));
        var entry = new JournalEntry(1, 1, "", A, DateTimeOffset.UnixEpoch, "", "", [], "", "", []);
        var past = new PastFailover(A, entry, entry, new(Proof.Device, []), Sec(1), [new(Mail, B, Sec(1), Sec(61))]);
        var times = new FailoverTimes(c.State.Config, [past]) { Starts = new[] { Sec(60) }.ToLookup(_ => Mail) }
            .Of(Forecast.Of(c.State, c.View, A, new([A, B, W])));
        Assert.Equal(8 + 2, times[Mail].TotalSeconds);
        Assert.InRange(times[Lists].TotalSeconds, 1, 2);
    }

    [Fact]
    public void The_forecast_promises_no_start_on_a_copy_of_which_nothing_is_known()
    {
        var c = Case.TheSite().And(new VmStorageRecorded(Mail, new(A, [], new(["r0"]))));
        Assert.Null(Forecast.Of(c.State, c.View, A, new([A, B, W])).Vms.Single(vm => vm.Vm == Mail).Target);
    }

    [Fact]
    public void Before_the_first_failover_the_forecast_counts_a_slow_device_and_earlier_starts()
    {
        var c = Case.TheSite();
        static JournalEntry Entry(int at, Event e) => new(1, at, "", A, DateTimeOffset.UnixEpoch + Sec(at), "", "", [], "", "", [e]);
        var times = new FailoverTimes(c.State.Config, [])
        {
            DeviceCall = _ => Sec(2),
            Starts = FailoverTimes.StartsIn(
                [Entry(1, new VmStarting(Mail, E(1), I(1), RunOf(A))), Entry(5, new VmActive(Mail, E(1), 7))]),
        };
        Assert.InRange(times.Of(Forecast.Of(c.State, c.View, A, new([A, B, W])))[Mail].TotalSeconds, 10, 11);
    }

    [Fact]
    public void Every_member_names_a_release_that_is_stuck() => Case.TheSite().As(W)
        .And(new VmStopping(Mail, E(1), RunOf(A), "it moves")).Later(41).Decides().ThenSays("mail was killed on applejack", alarm: true);

    [Fact]
    public void A_move_to_the_host_that_has_the_vm_cancels_a_move_away() => Case.TheSite().And(new VmMoveOrdered(Mail, B, "ann"))
        .Commands(new MoveVm(Mail, A, "ann")).ThenRecords<VmMoveFailed>();

    [Theory]
    [InlineData(6, 0, null)]
    [InlineData(7, 0, 800)]
    [InlineData(7, 610, 1300)]
    [InlineData(7, 1000, null)]
    public void After_a_week_twice_the_longest_silence_is_proposed(int days, int longestMs, int? proposedMs)
    {
        var c = Case.TheSite().And(new HostSilencesRecorded(A, Sec(longestMs / 1000.0), days), new HostSilencesRecorded(B, Sec(0), 7));
        Assert.Equal(proposedMs, (int?)SilenceRules.Proposal(c.State)?.TotalMilliseconds);
    }

    [Fact]
    public void A_protected_cluster_counts_each_day_once_and_keeps_its_longest_silence()
    {
        var c = Case.TheSite().Sees(v => v with { Silences = v.Silences with { Longest = v.Silences.Longest.Add(A, Sec(0.6)) } });
        Assert.DoesNotContain(c.Settle(), e => e is HostSilencesRecorded);
        c.Later(86_401).Sees(A, Verdict.Alive);
        Assert.Equal([new(A, Sec(0.6), 1)], c.Settle().OfType<HostSilencesRecorded>());
    }

    [Fact]
    public void A_copy_that_has_stayed_primary_is_demoted_only_where_the_vm_cannot_be()
    {
        var (c, facts) = (Case.TheSite(), new DiskFacts { Replicas = [new("r0") { IsPrimary = true }] });
        Assert.True(DrbdCopies.IsLeftPrimary(c.State, B, Mail, facts));
        Assert.False(DrbdCopies.IsLeftPrimary(c.State, A, Mail, facts));
        Assert.False(DrbdCopies.IsLeftPrimary(c.And(new MaintenanceBegan("ann", null)).State, B, Mail, facts));
    }

    [Fact]
    public void A_copy_can_be_accepted_for_a_vm_whose_first_start_was_refused()
    {
        var c = Case.TheSite().As(A).And(new VmWaiting(Mail, "its copy may be old"));
        var view = c.View with { Storage = c.View.Storage.SetItem(Mail, new() { Replicas = [new("r0")] }) };
        var recorded = Assert.IsType<VmStorageRecorded>(Assert.Single(DiskFactRules.RecordChanges(c.State, view, new())!.Events));
        Assert.True(recorded.Storage!.Replicas.Has("r0"));
    }
}
