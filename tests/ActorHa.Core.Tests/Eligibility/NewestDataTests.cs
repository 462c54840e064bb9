using System.Collections.Immutable;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The record of a disk follows the writes, and unknown starts nothing.</summary>
public sealed class NewestDataTests
{
    private static readonly ReplicaCopy Alone = new("r0") { IsUsable = true, IsUpToDate = true, IsGuarded = true, Detail = "UpToDate" };
    private static readonly ReplicaCopy InSync = Alone with { IsPeerUpToDate = true };
    private static readonly ReplicaCopy OneOfTwoPrimaries = InSync with { IsPrimary = true, IsPeerPrimary = true };
    private static readonly DiskDoubt NoIdentity = new("/dev/md0", "is a device without an identity", Remedy: null);
    private static readonly DiskIdentity Image = new("/a.img", "inode 1", IsExact: true);
    private static readonly DiskIdentity OnNas = new("/a.img", "192.0.2.9:/a.img", IsExact: false) { NfsId = "nas:/a.img 1" };

    [Fact]
    public void A_device_without_an_identity_is_known_only_on_the_host_that_wrote_last()
    {
        var s = With(new(A, [], DiskSet.Empty) { Doubts = [NoIdentity] }).State;
        Assert.True(NewestData.Of(s, Mail, A).IsThere);
        Assert.Null(NewestData.Of(s, Mail, B).IsThere);
    }

    [Fact]
    public void The_command_that_declares_a_device_keeps_those_that_are_declared()
    {
        var c = Ruled.Site((Mail, vm => vm with { SharedDevices = ["/dev/md1"] }))
            .And(new VmStorageRecorded(Mail, new(A, [], DiskSet.Empty) { Doubts = [NoIdentity, NoIdentity with { Name = "/dev/md1" }] }));
        Assert.Contains("actorha vm set mail shared-devices=/dev/md1,/dev/md0", NewestData.Of(c.State, Mail, B).Reason);
    }

    [Fact]
    public void A_doubt_of_the_new_host_alone_refuses_the_start()
    {
        var c = OnRainbowdash(With(new(A, [new("/dev/md0", "naa.1", IsExact: true)], DiskSet.Empty)));
        c.Commands(Claim(c, new() { Doubts = [NoIdentity] })).ThenNothing("is a device without an identity");
    }

    [Fact]
    public void A_doubt_of_another_host_counts_for_a_vm_whose_own_host_has_nothing_to_record()
    {
        var c = Case.TheSite();
        Looks(c, new() { Doubts = [new("/share", "is an empty local folder", "mount it")] }).Settle();
        Assert.DoesNotContain(Looks(c.As(A), DiskFacts.None).Settle(), e => e is VmStorageRecorded);
        c.As(W).Decides().ThenSays("mail could not fail over from applejack: /share is an empty local folder", alarm: true);
    }

    [Fact]
    public void A_host_that_lacks_a_recorded_disk_is_refused_its_start()
    {
        var c = OnRainbowdash(With(new(A, [Image], DiskSet.Empty)));
        c.Commands(Claim(c, new() { Missing = new([Image.Name]) })).ThenNothing("rainbowdash lacks the disk /a.img");
    }

    [Theory]
    [InlineData("naa.1", true, "naa.2", true, false)]
    [InlineData("192.0.2.9:/a.img", false, "inode 2", true, false)]
    [InlineData("192.0.2.9:/a.img", false, "192.0.2.7:/a.img", false, false)]
    [InlineData("inode 1", true, "192.0.2.9:/a.img", false, false)]
    [InlineData("inode 1", true, "inode 2", true, true)]
    public void Only_a_restored_image_replaces_the_recorded_disk(string was, bool wasExact, string id, bool isExact, bool counts)
    {
        var c = With(new(A, [new("/a.img", was, wasExact)], DiskSet.Empty)).And(new VmWanted(Mail, false, "ann")).Released(Mail);
        var facts = new DiskFacts { Identities = [new("/a.img", id, isExact)] };
        Assert.False(NewestData.OfDevices(c.State, Mail, B, facts).IsYes);
        Looks(c.As(A), facts).Settle();
        Assert.Equal(counts, NewestData.Of(c.State, Mail, A).IsYes);
        Assert.Equal(counts ? id : was, Assert.Single(c.State.Vm(Mail).Storage!.Identities).Id);
    }

    [Theory]
    [InlineData("nas:/a.img 1", "192.0.2.7", "nas:/a.img 1", true)]
    [InlineData("nas:/a.img 1", "192.0.2.7", "nas:/a.img 2", false)]
    [InlineData("nas:/a.img 1", "192.0.2.7", null, false)]
    [InlineData("nas:/a.img 1", "192.0.2.9", "nas:/a.img 2", true)]
    [InlineData(null, "192.0.2.9", "nas:/a.img 1", true)]
    [InlineData(null, "192.0.2.7", "nas:/a.img 1", false)]
    [InlineData(null, "192.0.2.7", null, false)]
    public void A_file_at_another_address_is_the_same_only_by_its_NFS_ID(string? recorded, string address, string? found, bool isSame)
    {
        var s = With(new(A, [OnNas with { NfsId = recorded }], DiskSet.Empty)).State;
        var facts = new DiskFacts { Identities = [OnNas with { Id = $"{address}:/a.img", NfsId = found }] };
        Assert.Equal(isSame, NewestData.OfDevices(s, Mail, A, facts).IsYes);
        Assert.Equal(isSame, NewestData.OfDevices(s, Mail, B, facts).IsYes);
    }

    [Fact]
    public void A_record_of_0_6_0_gets_its_NFS_ID_from_the_next_look()
    {
        var c = With(new(A, [OnNas with { NfsId = null }], DiskSet.Empty));
        Looks(c.As(A), new() { Identities = [OnNas] }).Settle();
        Assert.Equal(OnNas, Assert.Single(c.State.Vm(Mail).Storage!.Identities));
    }

    [Fact]
    public void An_operators_acceptance_of_other_disks_ends_with_the_start()
    {
        var s = With(new(A, [Image], DiskSet.Empty) { IsAccepted = true }).State;
        var facts = new DiskFacts { Identities = [Image with { Id = "naa.2" }] };
        Assert.True(NewestData.OfDevices(s, Mail, A, facts).IsYes);
        Assert.True(VmStorage.Of(s, Mail, A, facts, isInUse: false)!.IsAccepted);
        Assert.False(VmStorage.Of(s, Mail, A, facts, isInUse: true)!.IsAccepted);
    }

    [Fact]
    public void A_look_that_misses_disks_keeps_them_in_the_record()
    {
        var recorded = new VmStorage(A, [Image], new(["r0"])) { Doubts = [NoIdentity] };
        var facts = new DiskFacts { Missing = new([Image.Name, NoIdentity.Name, "/dev/drbd0"]) };
        Assert.True(VmStorage.AreAlike(recorded, VmStorage.Of(With(recorded).State, Mail, A, facts, isInUse: true)));
    }

    [Fact]
    public void A_stopped_vm_without_a_record_gets_one_from_its_last_host()
    {
        var c = Case.TheSite().And(new VmWanted(Mail, false, "ann")).Released(Mail);
        Looks(c.As(A), new() { Doubts = [NoIdentity] }).Settle();
        Looks(c.As(B), new() { Doubts = [NoIdentity] }).Settle();
        Assert.Equal(A, NewestData.OnlyHost(c.State, Mail));
    }

    [Theory]
    [InlineData(PeerCopy.Current, PeerCopy.Current)]
    [InlineData(PeerCopy.Unguarded, PeerCopy.Unguarded)]
    [InlineData(PeerCopy.Outdated, PeerCopy.Diverged)]
    public void Any_member_names_the_host_that_has_adopted_a_guest_as_the_writer(PeerCopy before, PeerCopy after) => OnDrbd(before)
        .Released(Mail).And(new VmAdopted(Mail, B, I(1), E(6), 7)).As(W)
        .Decides().ThenRecords<ReplicaRecorded>(record => record == new ReplicaRecorded("r0", B, after));

    [Fact]
    public void The_former_writer_is_refused_while_the_guest_runs_on_the_other_primary()
    {
        var s = OnDrbd(PeerCopy.Current).Released(Mail).And(new VmAdopted(Mail, B, I(1), E(6), 7)).State;
        Assert.Contains("while mail is on rainbowdash", DrbdCopies.WhyNotUse(s, A, Alone with { IsPrimary = true }));
    }

    [Fact]
    public void Of_two_primaries_without_a_record_the_one_with_the_guest_is_the_writer()
    {
        var s = With(new(A, [], new(["r0"]))).State;
        Assert.Null(DrbdCopies.News(s, B, OneOfTwoPrimaries, s.Index));
        Assert.NotNull(DrbdCopies.WhyNotUse(s, B, Alone with { IsPrimary = true }));
        Assert.Equal(new("r0", A, PeerCopy.Current), DrbdCopies.News(s, A, OneOfTwoPrimaries, s.Index, hasGuest: true));
    }

    [Fact]
    public void A_guest_on_an_outdated_copy_makes_the_copies_diverge_unless_its_writes_are_suspended()
    {
        var (s, copy) = (OnDrbd(PeerCopy.Outdated).State, Alone with { IsPrimary = true });
        Assert.Equal(new("r0", B, PeerCopy.Diverged), DrbdCopies.News(s, B, copy, s.Index, hasGuest: true));
        Assert.Null(DrbdCopies.News(s, B, copy with { IsSuspended = true }, s.Index, hasGuest: true));
    }

    [Fact]
    public void A_writer_that_has_lost_its_disk_and_then_its_link_leaves_the_other_copy_the_newest()
    {
        var s = OnDrbd(PeerCopy.Current).State;
        Assert.Equal(PeerCopy.Newer, DrbdCopies.News(s, A, new("r0") { IsPrimary = true, IsSuspended = true }, s.Index)?.Peer);
        Assert.Null(DrbdCopies.News(s, A, Alone with { IsPrimary = true, IsSuspended = true }, s.Index));
    }

    [Fact]
    public void Copies_that_have_diverged_are_unknown_until_they_are_in_sync()
    {
        var s = OnDrbd(PeerCopy.Diverged).State;
        Assert.Equal([null, null], new[] { A, B }.Select(host => NewestData.Of(s, Mail, host).IsThere));
        Assert.Null(DrbdCopies.News(s, A, Alone with { IsPrimary = true }, s.Index, hasGuest: true));
        Assert.Equal(PeerCopy.Current, DrbdCopies.News(s, A, InSync with { IsPrimary = true }, s.Index, hasGuest: true)?.Peer);
    }

    [Fact]
    public void Both_copies_have_every_write_only_after_the_guest_has_stopped()
    {
        var running = OnDrbd(PeerCopy.Current).State;
        var stopped = OnDrbd(PeerCopy.Current).Released(Mail).State;
        Assert.Null(DrbdCopies.News(running, A, InSync, running.Index));
        Assert.Null(DrbdCopies.News(stopped, A, InSync with { IsPrimary = true }, stopped.Index));
        Assert.Equal(PeerCopy.Same, DrbdCopies.News(stopped, A, InSync, stopped.Index)?.Peer);
    }

    [Fact]
    public void A_report_of_a_copy_counts_until_its_host_has_booted_again()
    {
        var c = OnDrbd(PeerCopy.Current);
        Looks(c, new() { Replicas = [new("r0") { Detail = "Inconsistent" }] }).Settle();
        Assert.False(NewestData.Of(c.State, Mail, B).IsThere);
        Assert.True(NewestData.Of(c.And(Joins(B, life: 2)).State, Mail, B).IsThere);
    }

    [Fact]
    public void A_host_without_the_handler_says_so_and_receives_no_live_migration()
    {
        var facts = new DiskFacts { Replicas = [OneOfTwoPrimaries with { IsGuarded = false }] };
        var c = Looks(OnDrbd(PeerCopy.Current), facts);
        Assert.Contains("fence-peer handler", DiskClaims.Lacks(c.State, c.View, Mail));
        c.Commands(Claim(c, facts)).ThenNothing("fence-peer handler");
    }

    [Fact]
    public void A_client_that_needs_a_reading_delays_only_a_failover_without_one()
    {
        var client = new StorageClient("nfs", "server", "applejack") { IsOfAnyBoot = true, Lease = Sec(92) };
        var mail = Case.TheSite().And(new VmClientsRecorded(Mail, [client])).State.Vm(Mail);
        Assert.Equal(Sec(92), Evictions.DelayOf(mail, A, B, readsOff: false)?.Length);
        Assert.Null(Evictions.DelayOf(mail, A, B, readsOff: true));
    }

    private static Case With(VmStorage storage) => Case.TheSite().And(new VmStorageRecorded(Mail, storage));

    private static Case OnDrbd(PeerCopy peer) => With(new(A, [], new(["r0"]))).And(new ReplicaRecorded("r0", A, peer));

    private static Case OnRainbowdash(Case c) => c.Released(Mail).And(new VmAssigned(Mail, B, I(1), E(6)));

    private static ClaimDisks Claim(Case c, DiskFacts facts) => new(Mail, facts with { AsOf = c.Index }, "actorha");

    private static Case Looks(Case c, DiskFacts facts) =>
        c.Sees(v => v with { Storage = ImmutableSortedDictionary<VmName, DiskFacts>.Empty.Add(Mail, facts with { AsOf = c.Index }) });
}
