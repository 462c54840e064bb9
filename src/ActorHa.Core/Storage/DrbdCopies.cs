namespace ActorHa.Core;

/// <summary>Rule 23: the record of who writes to a DRBD resource follows the writes. <see cref="NewestData"/> reads it.</summary>
public static class DrbdCopies
{
    /// <summary>What keeps a Primary from writing alone without an entry.</summary>
    internal const string Settings = "protocol C, fencing resource-and-stonith, and ActorHa's fence-peer handler";

    /// <summary>What the journal knows; null = nothing. A restored journal may lack the entry that outdated a copy.</summary>
    public static ReplicaState? Of(ClusterState s, string resource) =>
        s.Replicas.GetValueOrDefault(resource) is { } known && known.Index > s.Restored ? known : null;

    /// <summary>
    /// Whether a host keeps another from writing, because its copy has stayed Primary: as when the VM ended in observe mode, or had another
    /// definition that the agent no longer knew.
    /// </summary>
    public static bool IsLeftPrimary(ClusterState s, MemberName host, VmName vm, DiskFacts facts) =>
        facts.Replicas.Any(copy => copy.IsPrimary) && s.IsOwned(vm) && Presence.Of(s, vm, host).IsThere == false;

    /// <summary>
    /// The recorded resources that no configured VM has. The handler still answers for them, so the hosts follow them too.
    /// </summary>
    public static IEnumerable<string> Unmanaged(ClusterState s) =>
        s.Replicas.Keys.Where(resource => !UsersOf(s, resource).Any(s.Config.Vms.ContainsKey));

    /// <summary>The command by which a person accepts the loss of what only another host has.</summary>
    internal static string WayOut(VmName vm, string host) => $"actorha vm start {vm} --use-copy-on {host} accepts the loss";

    /// <summary>Describes <see cref="PeerCopy.Diverged"/>.</summary>
    internal static string Divergence(string resource, MemberName writer) =>
        $"the copies of the DRBD resource {resource} have diverged: a guest ran on that of {writer}, which was not known to be up to date";

    /// <summary>Whether a guest on this host has made the copies of a VM diverge. It has writes that no other copy has.</summary>
    public static bool HasDiverged(ClusterState s, VmName vm, MemberName host) => (s.Vm(vm).Storage?.Replicas.Names ?? [])
        .Any(resource => Of(s, resource) is { Peer: PeerCopy.Diverged } known && known.Writer == host);

    /// <summary>Why a host may not write to its copy; null = it may.</summary>
    internal static string? WhyNotUse(ClusterState s, MemberName host, ReplicaCopy copy)
    {
        // With two Primaries both hosts ask, and the one without the guest may be the first.
        if (UserElsewhere(s, host, copy.Resource) is { } user)
            return $"the copy of the DRBD resource {copy.Resource} on {host} may not be written while {user}";
        return NewestData.OfReplica(s, host, copy) is { IsYes: false } data ? data.Reason : null;
    }

    /// <summary>What a host that writes from now on records of the other copy.</summary>
    /// <param name="s">The state.</param>
    /// <param name="copy">Its own.</param>
    /// <param name="asOf">See <see cref="DiskFacts.AsOf"/>. The link may have broken since, and an entry may have said so.</param>
    internal static PeerCopy PeerOf(ClusterState s, ReplicaCopy copy, long asOf)
    {
        if (!copy.IsInSync || asOf < Of(s, copy.Resource)?.Index) return PeerCopy.Outdated;
        return copy.IsGuarded ? PeerCopy.Current : PeerCopy.Unguarded;
    }

    /// <summary>What a periodic look at a copy adds to the journal; null = nothing.</summary>
    /// <param name="s">The state.</param>
    /// <param name="host">The host that has looked.</param>
    /// <param name="copy">What it has seen.</param>
    /// <param name="asOf">See <see cref="DiskFacts.AsOf"/>.</param>
    /// <param name="hasGuest">A guest with this disk runs there, with or without permission.</param>
    internal static ReplicaRecorded? News(ClusterState s, MemberName host, ReplicaCopy copy, long asOf, bool hasGuest = false)
    {
        var known = Of(s, copy.Resource);
        if (asOf < known?.Index) return null;
        var peer = PeerOf(s, copy, asOf);
        if (known?.Writer == host) return NewsOfTheWriter(s, known, copy, peer);
        if (!copy.IsPrimary || copy.IsSuspended || known is { Peer: PeerCopy.Diverged }) return null;

        // Between two Primaries that are in sync, the journal says which host has the guest.
        var isWritten = hasGuest && (!copy.IsInSync || UserElsewhere(s, host, copy.Resource) is null);
        if (isWritten) return Written(host, copy.Resource, NewestData.OfReplica(s, host, copy), peer);
        // An operator has promoted it, or it was Primary before the journal knew of it.
        return !copy.IsPeerPrimary && WhyNotUse(s, host, copy) is null ? new(copy.Resource, host, peer) : null;
    }

    /// <summary>What follows when a VM has come to a host without a start, by a live migration or an adoption; null = nothing.</summary>
    internal static ReplicaRecorded? AfterArrival(ClusterState s, VmName vm, string resource)
    {
        var state = s.Vm(vm);
        if (s.PhaseOf(vm) != VmPhase.Active || Of(s, resource) is not { Peer: not PeerCopy.Diverged } known) return null;
        var host = state.Owner!.Host;
        if (known.Writer == host || known.Index > state.Since) return null;
        var copy = CopyReport.Of(s, vm, host).Expected(resource, isConnected: true);
        var peer = known.Peer switch
        {
            PeerCopy.Current or PeerCopy.Same => PeerCopy.Current,
            PeerCopy.Unguarded => PeerCopy.Unguarded,
            _ => PeerCopy.Outdated,
        };
        return Written(host, resource, NewestData.OfReplica(s, host, copy), peer);
    }

    /// <summary>A guest makes its copy the newest.</summary>
    private static ReplicaRecorded Written(MemberName host, string resource, NewestData before, PeerCopy peer) =>
        new(resource, host, before.IsYes ? peer : PeerCopy.Diverged);

    private static ReplicaRecorded? NewsOfTheWriter(ClusterState s, ReplicaState known, ReplicaCopy copy, PeerCopy peer)
    {
        if (known.Peer == PeerCopy.Diverged && !copy.IsInSync) return null;
        var hasLostItsDisk = copy is { IsPrimary: true, IsUsable: false } && (copy.IsPeerUpToDate || known.Peer == PeerCopy.Current);
        // A suspended copy completes no write until the handler has had its own entry.
        var mayWriteAlone = copy is { IsPrimary: true, IsUsable: true, IsSuspended: false } && known.Peer != PeerCopy.Newer;
        if (!hasLostItsDisk && !mayWriteAlone && !copy.IsInSync) return null;

        var isIdle = peer == PeerCopy.Current && !copy.IsPrimary && !copy.IsPeerPrimary
            && !UsersOf(s, copy.Resource).Any(vm => Presence.Hosts(s, vm).Any());
        if (hasLostItsDisk) peer = PeerCopy.Newer;
        else if (isIdle) peer = PeerCopy.Same;
        return peer == known.Peer ? null : new(copy.Resource, known.Writer, peer);
    }

    private static IEnumerable<VmName> UsersOf(ClusterState s, string resource) =>
        s.Derived.Vms.Where(vm => vm.Value.Storage?.Replicas.Has(resource) == true).Select(vm => vm.Key);

    /// <summary>Of two hosts that have lost their link, the one that runs the VM goes on.</summary>
    private static string? UserElsewhere(ClusterState real, MemberName host, string resource)
    {
        var s = Trial.Of(real);
        var users = UsersOf(s, resource).ToList();
        // The writer's own guest goes on beside a process without permission, and beside a migration that has not sent it yet.
        if (Of(s, resource)?.Writer == host && users.Exists(RunsHere)) return null;
        return (
            from vm in users
            from other in Presence.Hosts(s, vm)
            where other != host && !(s.Owns(other, vm) && s.Vm(vm).Phase == VmPhase.Assigned)
            select $"{vm} is on {other}").FirstOrDefault();

        bool RunsHere(VmName vm) => Presence.HasProcess(s, vm, host) && s.OperationOf(vm)?.Migration is not { WasSent: true };
    }
}
