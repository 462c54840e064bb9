using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// Where VMs without an owner go: pure and deterministic. Priority first, then name; memory that really fits; allowed hosts,
/// preferred first (see <see cref="Spreading"/> for VMs without a list); the placement rules (see <see cref="Affinity"/>).
/// What has an owner stays where it is.
/// </summary>
public static class Placer
{
    /// <summary>Places all VMs that are wanted and have no owner.</summary>
    /// <param name="s">Committed state.</param>
    /// <param name="usable">Hosts that may get VMs now (eligible, heard, not being shut down).</param>
    public static ImmutableArray<Placed> Place(ClusterState s, IReadOnlySet<MemberName> usable) => s.Derived.Plan(usable).Placed;

    /// <summary>Preemptible VMs that must make room, each with the VM that needs it more (CASES.md, 42).</summary>
    /// <param name="s">Committed state.</param>
    /// <param name="usable">Hosts that may get VMs now.</param>
    public static ImmutableSortedDictionary<VmName, VmName> Displaced(ClusterState s, IReadOnlySet<MemberName> usable) =>
        s.Derived.Plan(usable).Displaced;

    /// <summary>Whether a VM is to be placed: wanted, and nowhere.</summary>
    internal static bool NeedsHost(ClusterState s, VmName vm) => NeedsHost(s, s.Vm(vm));

    internal static bool NeedsHost(ClusterState s, VmState vm) =>
        vm.Wanted
        && !s.HasStray(vm)
        && !s.IsOwned(vm);

    /// <summary>
    /// Whether a VM that could run elsewhere must wait until this host's boot has ended. That is so if the host owns it, or may have a
    /// stray process of it; a stray also keeps a VM without failover from its home. A new VM waits for the VMs that were removed.
    /// </summary>
    /// <param name="s">Committed state.</param>
    /// <param name="vm">A configured VM.</param>
    /// <param name="host">The host.</param>
    public static bool IsHeld(ClusterState s, VmName vm, MemberName host)
    {
        var mayHaveProcess = MayHaveUnownedProcess(s, vm, host);
        if (!s.MayMove(vm)) return mayHaveProcess && !HostCapacity.Allowed(s, vm).Contains(host);
        return mayHaveProcess
            || s.Owns(host, vm)
            || ZfsReplicaHosts.WaitsFor(s, vm, host);
    }

    private static bool MayHaveUnownedProcess(ClusterState s, VmName vm, MemberName host)
    {
        var state = s.Vm(vm);
        if (state.Stray?.Host == host && s.HasStray(vm)) return true;
        if (state.Wanted && Presence.IsReported(s, vm, host)) return true;

        // A new VM may be a removed VM under another name.
        return state.Epoch == Epoch.None && Array.Exists(s.Derived.Leaving, removed => s.Owns(host, removed));
    }
}
