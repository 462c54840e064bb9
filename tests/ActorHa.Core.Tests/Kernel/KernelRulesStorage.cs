using System.Collections.Immutable;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Rules 23 and 24: replicas, and a dead host's storage clients.</summary>
public sealed partial class KernelRules
{
    private static readonly ReplicaCopy Alone = new("r0") { IsUsable = true, IsUpToDate = true, IsGuarded = true, Detail = "not connected" };
    private static readonly ReplicaCopy InSync = Alone with { IsPeerUpToDate = true };
    private static readonly StorageClient OfOneBoot = new("ceph", "rbd/mail", "client.1 2");
    private static readonly StorageClient OfAnyBoot = new("nfs", "server", "applejack") { IsOfAnyBoot = true };

    private static Case OnDrbd(PeerCopy peer) =>
        Case.TheSite().And(new VmStorageRecorded(Mail, new(A, [], new(["r0"]))), new ReplicaRecorded("r0", A, peer));

    private static Case LostApplejack(Case c) => c.And(Asks(A, B), Switches(A, B))
        .AndMine(Fenced(A) with { Proof = new(Proof.Device, []) }, new VmAssigned(Mail, B, I(1), E(6)))
        .Sees(A, Verdict.Silent);

    private static Case Looks(Case c, ReplicaCopy copy, long asOf) => c.Sees(v => v with
    {
        Storage = ImmutableSortedDictionary<VmName, DiskFacts>.Empty.Add(Mail, new() { AsOf = asOf, Replicas = [copy] }),
    });

    private static ClaimDisks Claims(Case c, ReplicaCopy copy) => new(Mail, new() { AsOf = c.Index, Replicas = [copy] }, "actorha");

    private static Case WithClients() => Case.TheSite().And(new VmClientsRecorded(Mail, [OfOneBoot, OfAnyBoot]));

    private static IReadOnlyList<StorageClient> Evictable(Case c) => Evictions.Allowed(c.State, c.View, Mail);

    [Fact]
    public void Rule_24_a_stall_postpones_the_eviction_of_a_client_that_a_new_boot_could_be()
    {
        var c = LostApplejack(WithClients()).Sees(v => v with { LateAt = v.Now });
        Assert.Equal([OfOneBoot], Evictable(c));
        Assert.Equal(2, Evictions.CountAfterStall(c.State, c.View, Mail));
    }

    [Fact]
    public void Rule_23_a_current_copy_is_promoted_and_the_other_is_outdated_from_then_on()
    {
        var c = LostApplejack(OnDrbd(PeerCopy.Current));
        c.Commands(Claims(c, Alone)).ThenRecords<ReplicaRecorded>(r => r == new ReplicaRecorded("r0", B, PeerCopy.Outdated));
    }

    [Theory]
    [InlineData(PeerCopy.Outdated)]
    [InlineData(PeerCopy.Unguarded)]
    public void Rule_23_a_copy_that_may_be_older_is_not_promoted_whatever_it_says_of_itself(PeerCopy peer)
    {
        var c = LostApplejack(OnDrbd(peer));
        Assert.True(CommandDecider.Decide(c.State, c.View, Claims(c, InSync with { IsPrimary = true })) is { Acts: false, IsTemporary: true });
        Assert.True(CommandDecider.Decide(c.State, c.View, new ClaimReplica(Alone, "drbd")) is { Acts: false, IsAlreadySo: false });
    }

    [Fact]
    public void Rule_23_a_copy_that_was_detached_may_have_missed_writes_before_the_journal_knew()
    {
        var c = LostApplejack(OnDrbd(PeerCopy.Current));
        Assert.False(CommandDecider.Decide(c.State, c.View, Claims(c, Alone with { IsUpToDate = false })).Acts);
    }

    [Fact]
    public void Rule_23_after_a_restore_a_copy_is_unknown_until_drbd_has_promoted_it_in_sync()
    {
        var c = LostApplejack(OnDrbd(PeerCopy.Current)).With(s => s with { Restored = s.Index });
        Assert.Contains("not known to have the newest data", CommandDecider.Decide(c.State, c.View, Claims(c, Alone)).Because);
        c.Commands(Claims(c, InSync with { IsPrimary = true })).ThenRecords<ReplicaRecorded>(r => r.Peer == PeerCopy.Current);
    }

    [Fact]
    public void Rule_23_a_look_from_before_the_handlers_entry_does_not_undo_it()
    {
        var c = OnDrbd(PeerCopy.Outdated).As(A);
        var before = c.Index;
        c.After(new ClaimReplica(Alone with { IsPrimary = true }, "drbd"));
        Assert.DoesNotContain(Looks(c, InSync with { IsPrimary = true }, before).Settle(), e => e is ReplicaRecorded);
        Assert.Contains(new ReplicaRecorded("r0", A, PeerCopy.Current), Looks(c, InSync with { IsPrimary = true }, c.Index).Settle());
    }

    [Fact]
    public void Rule_23_without_the_handler_a_copy_is_never_current_and_an_alarm_says_so()
    {
        var c = OnDrbd(PeerCopy.Current).As(A);
        Looks(c, InSync with { IsPrimary = true, IsGuarded = false }, c.Index).Settle();
        c.As(W).Decides().ThenSays("r0 on rainbowdash can fall behind unnoticed: the resource needs", alarm: true);
    }

    [Fact]
    public void Rule_23_the_host_that_runs_the_vm_keeps_writing_when_both_ask()
    {
        var c = OnDrbd(PeerCopy.Current);
        Assert.Contains("while mail is on applejack", CommandDecider.Decide(c.State, c.View, new ClaimReplica(Alone, "drbd")).Because);
    }

    [Fact]
    public void Rule_23_a_writer_whose_disk_has_failed_does_not_use_it_again_before_it_is_in_sync()
    {
        var c = OnDrbd(PeerCopy.Current).As(A);
        Looks(c, new("r0") { IsPrimary = true, IsPeerUpToDate = true }, c.Index).Settle();
        Assert.Contains("has missed writes", CommandDecider.Decide(c.State, c.View, Claims(c, Alone)).Because);
    }

    [Fact]
    public void Rule_24_clients_are_evicted_after_the_proof() => Assert.Equal([OfOneBoot, OfAnyBoot], Evictable(LostApplejack(WithClients())));

    [Fact]
    public void Rule_24_none_is_evicted_after_a_release_or_a_reboot()
    {
        var taken = new VmAssigned(Mail, B, I(1), E(6));
        Assert.Empty(Evictable(LostApplejack(WithClients().And(new VmReleased(Mail, E(1), false)))));
        Assert.Empty(Evictable(WithClients().And(Joins(A, life: 2), taken).Sees(A, Verdict.Silent)));
    }

    [Fact]
    public void Rule_24_none_is_evicted_once_the_power_may_be_back()
    {
        var c = LostApplejack(WithClients()).And(new PowerOnOrdered(A, B, RunOf(B), "policy"));
        Assert.Empty(Evictable(c));
        Assert.Empty(Evictable(c.And(new PowerOnEnded(A, true, "on"))));
        Assert.Empty(Evictable(LostApplejack(WithClients()).Sees(A, Verdict.AgentSilent)));
    }

    [Fact]
    public void Rule_24_an_old_reading_allows_nothing_and_a_start_asks_for_new_ones()
    {
        var c = LostApplejack(WithClients()).Later(11).Sees(A, Verdict.PoweredOff)
            .Sees(v => v with { Peers = v.Peers.SetItem(A, v.Peer(A) with { IsPowerOld = true }) });
        Assert.Equal([OfOneBoot], Evictable(c));
        Assert.Equal(2, Evictions.CountAfterStall(c.State, c.View, Mail));
        Assert.Null(BootKnown.Of(c.State, A).Off);
        Assert.NotNull(BootKnown.Of(c.State.With(Mail, vm => vm with { Active = true }), A).Off);
    }

    [Fact]
    public void Rule_24_a_name_that_the_next_boot_has_too_needs_a_recent_reading()
    {
        var c = LostApplejack(WithClients()).Later(11);
        Assert.Equal([OfOneBoot], Evictable(c));
        Assert.Equal([OfOneBoot, OfAnyBoot], Evictable(c.Sees(A, Verdict.PoweredOff)));
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(false, true, false)]
    [InlineData(true, false, false)]
    public void Rule_23_the_target_of_a_migration_needs_every_copy_as_primary_and_in_sync(bool isPrimary, bool isInSync, bool may)
    {
        var c = OnDrbd(PeerCopy.Current);
        ReplicaCopy[] copies = [InSync with { IsPrimary = true }, InSync with { IsPrimary = isPrimary, IsPeerUpToDate = isInSync }];
        var claim = new ClaimDisks(Mail, new() { AsOf = c.Index, Replicas = [.. copies] }, "actorha");
        Assert.Equal(may, CommandDecider.Decide(c.State, c.View, claim).IsAlreadySo);
    }

    [Theory]
    [InlineData(PeerCopy.Outdated, false, true)]
    [InlineData(PeerCopy.Unguarded, true, true)]
    [InlineData(PeerCopy.Unguarded, false, false)]
    [InlineData(PeerCopy.Current, true, false)]
    public void Rule_23_a_vm_is_tied_to_the_last_writer_if_the_other_copy_may_be_older(PeerCopy peer, bool isLost, bool isTied)
    {
        var s = (isLost ? OnDrbd(peer).Lost(A) : OnDrbd(peer)).State;
        Assert.Equal(isTied, NewestData.OnlyHost(s, Mail) == A);
    }

    [Fact]
    public void One_disk_that_only_shares_its_name_refuses_a_start_beside_others_that_are_the_same()
    {
        DiskIdentity shared = new("/shared", "1", true), local = new("/local", "2", true);
        var c = LostApplejack(Case.TheSite().And(new VmStorageRecorded(Mail, new(A, [shared, local], DiskSet.Empty))));
        c.Commands(new ClaimDisks(Mail, new() { AsOf = c.Index, Identities = [shared, local with { Id = "3" }] }, "actorha"))
            .ThenNothing("another disk of the same name");
    }

    [Fact]
    public void Rule_23_a_copy_that_an_operator_has_promoted_is_recorded_as_the_writer_only_if_it_is_the_newest()
    {
        static bool IsRecorded(PeerCopy peer, ReplicaCopy copy) =>
            DrbdCopies.News(LostApplejack(OnDrbd(peer)).State, B, copy, long.MaxValue) is not null;
        Assert.True(IsRecorded(PeerCopy.Current, Alone with { IsPrimary = true }));
        Assert.False(IsRecorded(PeerCopy.Current, Alone));
        Assert.False(IsRecorded(PeerCopy.Current, InSync with { IsPrimary = true, IsPeerPrimary = true }));
        Assert.False(IsRecorded(PeerCopy.Outdated, Alone with { IsPrimary = true }));
    }

    [Fact]
    public void Rule_23_only_a_primary_outdates_the_other_copy_and_never_a_newer_one()
    {
        static PeerCopy? Recorded(PeerCopy peer, ReplicaCopy copy) => DrbdCopies.News(OnDrbd(peer).State, A, copy, long.MaxValue)?.Peer;
        Assert.Equal(PeerCopy.Outdated, Recorded(PeerCopy.Current, Alone with { IsPrimary = true }));
        Assert.Null(Recorded(PeerCopy.Current, Alone));
        Assert.Null(Recorded(PeerCopy.Newer, Alone with { IsPrimary = true }));
        Assert.Equal(PeerCopy.Current, Recorded(PeerCopy.Newer, InSync));
    }

    [Fact]
    public void Rule_23_an_unguarded_copy_is_used_after_a_move_only_as_primary_and_in_sync()
    {
        var s = OnDrbd(PeerCopy.Unguarded).Released(Mail).State;
        Assert.Null(DrbdCopies.WhyNotUse(s, B, InSync with { IsPrimary = true }));
        Assert.NotNull(DrbdCopies.WhyNotUse(s, B, InSync));
        Assert.NotNull(DrbdCopies.WhyNotUse(s, B, Alone with { IsPrimary = true }));
    }

    [Fact]
    public void Rule_23_no_operator_outdates_the_copy_of_a_vm_that_has_an_owner()
    {
        OnDrbd(PeerCopy.Current).Commands(new UseCopy(Mail, A, "ann")).ThenNothing("first run actorha vm stop mail");
        LostApplejack(OnDrbd(PeerCopy.Current)).Commands(new UseCopy(Mail, A, "ann")).ThenNothing("mail is on rainbowdash");
    }
}
