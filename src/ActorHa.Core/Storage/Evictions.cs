using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Rule 24: whose locks a host may take away from a storage server.</summary>
public static class Evictions
{
    /// <summary>No server boots and mounts its storage so soon after it was proven off.</summary>
    private static readonly TimeSpan StillOffFor = TimeSpan.FromSeconds(10);

    /// <summary>The clients that this host may evict at this moment, before it starts a VM.</summary>
    public static IReadOnlyList<StorageClient> Allowed(ClusterState s, View v, VmName vm)
    {
        if (s.Vm(vm).Clients is not { Owner: var (host, boot) } held || !s.Owns(v.Self, vm) || !v.Quorate) return [];
        var (h, peer) = (s.Host(host), v.Peer(host));
        if (h.Over < boot || h.Joined != boot) return [];
        var wasPoweredOn = h.PowerOn is not null || (h.LastFenced > held.Index && h.SwitchedOff is null);
        if (wasPoweredOn || peer.IsHeard || peer.Verdict is Verdict.AgentSilent or Verdict.Contradiction) return [];
        var isJustProven = v.OwnEntries.Contains(h.LastFenced) && v.SinceLearned(h.LastFenced) < StillOffFor;
        var readsOff = peer is { Verdict: Verdict.PoweredOff, IsPowerOld: false };
        var isOff = h.SwitchedOff is not null && !v.IsLate(s.Config.Timers) && (isJustProven || readsOff);
        return [.. held.Clients.Where(client => MayEvict(client, isOff))];
    }

    /// <summary>
    /// The clients that it could evict after a stall, or with the next reading. They are worth a short wait. A stall can also cost the
    /// quorum for a moment, without which the VM would not start either.
    /// </summary>
    public static int CountAfterStall(ClusterState s, View v, VmName vm)
    {
        if (s.Vm(vm).Clients?.Owner.Host is not { } host) return 0;
        var freshlyRead = v.Peers.SetItem(host, v.Peer(host) with { IsPowerOld = false });
        var soon = v with { LateAt = null, Quorate = true, Peers = freshlyRead };
        return Allowed(s, soon, vm).Count;
    }

    /// <summary>Whether a VM is being started for which a client of this host may be evicted only while the host reads "off".</summary>
    internal static bool NeedReadingsOf(ClusterState s, MemberName host)
    {
        foreach (var (vm, state) in s.Derived.Vms)
        {
            if (state is not { Active: false, Clients: { } held } || held.Owner.Host != host) continue;
            if (s.IsOwned(vm) && held.Clients.Any(client => client.IsOfAnyBoot)) return true;
        }
        return false;
    }

    /// <summary>How long the storage would hold a VM up that fails over between these hosts; null = not at all.</summary>
    /// <param name="vm">The VM.</param>
    /// <param name="from">The host that is lost.</param>
    /// <param name="to">The host that takes it.</param>
    /// <param name="readsOff">A fence device shows the lost host as off.</param>
    public static StorageDelay? DelayOf(VmState vm, MemberName from, MemberName to, bool readsOff)
    {
        var clients = vm.Clients is { } held && held.Owner.Host == from ? held.Clients : [];
        var lease = clients.Where(client => !MayEvict(client, readsOff)).Aggregate(TimeSpan.Zero, (sum, client) => sum + client.Lease);
        var unevicted = lease == TimeSpan.Zero ? null : new StorageDelay(
            lease,
            $"its storage waits {Spans.Of(lease)} for {from}, because only a fence device shows that a host stays off",
            $"give {from} a fence device that works, or for NFS set policies.nfs-command");
        return new[] { vm.Delays.GetValueOrDefault(from), vm.Delays.GetValueOrDefault(to), unevicted }.MaxBy(delay => delay?.Length);
    }

    private static bool MayEvict(StorageClient client, bool isOff) => isOff || !client.IsOfAnyBoot;
}
