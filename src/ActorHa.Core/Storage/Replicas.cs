namespace ActorHa.Core;

/// <summary>Rule 23: which host has the newest data of a DRBD resource. A copy that has lost its link cannot know that by itself.</summary>
public static class Replicas
{
    /// <summary>What the journal knows; null = nothing. A restored journal may lack the entry that outdated a copy.</summary>
    public static ReplicaState? Of(ClusterState s, string resource) =>
        s.Replicas.GetValueOrDefault(resource) is { } known && known.Index > s.Restored ? known : null;

    /// <summary>The one host that is known to have a VM's newest data; null if it is not only one.</summary>
    public static MemberName? OnlyHost(ClusterState s, VmState vm)
    {
        foreach (var resource in vm.Storage?.Replicas.Names ?? [])
        {
            if (Of(s, resource) is not { } known) continue;
            if (known.Peer == PeerCopy.Outdated || (known.Peer == PeerCopy.Unguarded && !s.Host(known.Writer).IsLiving))
                return known.Writer;
        }
        return null;
    }

    /// <summary>
    /// Whether a host keeps another from writing, because its copy has stayed Primary: as when the VM ended in observe mode, or had another
    /// definition that the agent no longer knew.
    /// </summary>
    public static bool IsLeftPrimary(ClusterState s, MemberName host, VmName vm, DiskFacts facts) =>
        facts.Replicas.Any(copy => copy.IsPrimary) && s.IsOwned(vm) && Presence.Of(s, vm, host).IsThere == false;

    /// <summary>The command by which a person accepts the loss of what only another host has.</summary>
    internal static string WayOut(VmName vm, string host) => $"actorha vm start {vm} --use-copy-on {host} accepts the loss";

    /// <summary>Why a host may not write to its copy; null = it may.</summary>
    internal static string? WhyNotUse(ClusterState s, MemberName host, ReplicaCopy copy)
    {
        var its = $"the copy of the DRBD resource {copy.Resource} on {host}";
        if (!copy.IsUsable) return $"{its} is {copy.Detail}";
        if (Of(s, copy.Resource) is not { } known)
            return copy.IsPrimary ? null : $"{its} is {copy.Detail}, and it is not known to have the newest data";
        if (known.Writer == host) return known.Peer == PeerCopy.Newer && !copy.IsInSync ? $"{its} has missed writes" : null;
        if (UserElsewhere(Trial.Of(s), host, copy.Resource) is { } user) return $"{its} may not be written while {user}";
        var isNewest = known.Peer switch
        {
            PeerCopy.Current or PeerCopy.Newer => copy.IsUpToDate,
            PeerCopy.Unguarded => copy is { IsPrimary: true, IsInSync: true } && s.Host(known.Writer).IsLiving,
            _ => false,
        };
        return isNewest ? null : $"{its} may be older than that on {known.Writer}";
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
    internal static ReplicaRecorded? News(ClusterState s, MemberName host, ReplicaCopy copy, long asOf)
    {
        var known = Of(s, copy.Resource);
        if (asOf < known?.Index) return null;
        var peer = PeerOf(s, copy, asOf);
        // An operator has promoted it, or it was Primary before the journal knew of it.
        if (known?.Writer != host)
            return copy is { IsPrimary: true, IsPeerPrimary: false } && WhyNotUse(s, host, copy) is null
                ? new(copy.Resource, host, peer)
                : null;
        if (copy is { IsPrimary: true, IsUsable: false, IsPeerUpToDate: true }) peer = PeerCopy.Newer;
        else if (!copy.IsInSync && (!copy.IsPrimary || known.Peer == PeerCopy.Newer)) return null;
        return peer == known.Peer ? null : new(copy.Resource, host, peer);
    }

    /// <summary>Why a VM would not fail over at present; null = its replicas are no reason.</summary>
    internal static string? WhyNoFailover(ClusterState s, VmState vm)
    {
        foreach (var resource in vm.Storage?.Replicas.Names ?? [])
        {
            var peer = Of(s, resource)?.Peer;
            if (peer == PeerCopy.Unguarded)
                return $"its DRBD resource {resource} needs protocol C, fencing resource-and-stonith, and ActorHa's fence-peer handler";
            if (peer is null or PeerCopy.Outdated) return $"the other copy of its DRBD resource {resource} is not known to be up to date";
        }
        return null;
    }

    /// <summary>Why a VM can start only while its copies are connected, as after a restore of the journal; null = it can.</summary>
    internal static string? WhyNeedsBoth(ClusterState s, VmState vm) => vm.Storage?.Replicas.Names.Where(one => Of(s, one) is null)
        .Select(one => $"no copy of its DRBD resource {one} is known to have the newest data").FirstOrDefault();

    /// <summary>Of two hosts that have lost their link, the one that runs the VM goes on.</summary>
    private static string? UserElsewhere(ClusterState s, MemberName host, string resource) => (
        from vm in s.Derived.Vms
        where vm.Value.Storage?.Replicas.Has(resource) == true
        from other in Presence.Hosts(s, vm.Key)
        where other != host && !(s.Owns(other, vm.Key) && vm.Value.Phase == VmPhase.Assigned)
        select $"{vm.Key} is on {other}").FirstOrDefault();
}
