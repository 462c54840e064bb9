using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What the strict placement rules mean for a cluster at rest, worked out without the placer.</summary>
public static class StrictRules
{
    /// <summary>Whether the strict rules allow these VMs on this host, beside all others where they are.</summary>
    public static bool Allow(ClusterState s, IReadOnlyCollection<VmName> vms, MemberName host)
    {
        var rules = VmRelations.Of(s.Config.Vms);
        if (vms.SelectMany(rules.ApartFrom).Any(other => s.Owns(host, other))) return false;
        var group = vms.SelectMany(rules.With).Except(vms).ToList();
        // A VM that is being stopped gives its group no place, once another member has one.
        var staying = group.FindAll(other => s.IsOwned(other) && s.PhaseOf(other) != VmPhase.Stopping);
        var placed = staying.Count > 0 ? staying : group.FindAll(s.IsOwned);
        if (placed.Count > 0) return placed.Exists(other => s.Owns(host, other));
        // VMs that have no host in common cannot run together, so neither waits for the other.
        var hosts = vms.SelectMany(vm => HostCapacity.Allowed(s, vm)).ToList();
        var awaited = group.Where(other => s.Vm(other).Wanted && HostCapacity.Allowed(s, other).Intersect(hosts).Any());
        return awaited.All(other => HostCapacity.Allowed(s, other).Contains(host));
    }

    /// <summary>Whether the VM runs where its strict rules allow it, and neither it nor a VM that they name is on its way.</summary>
    public static bool HoldAtRest(ClusterState s, VmName vm)
    {
        if (!s.Config.Vms.ContainsKey(vm) || !IsAtRest(vm)) return false;
        var rules = VmRelations.Of(s.Config.Vms);
        var host = s.Vm(vm).Owner!.Host;
        if (!rules.With(vm).Where(s.IsOwned).All(other => IsAtRest(other) && s.Owns(host, other))) return false;
        return rules.ApartFrom(vm).Where(s.IsOwned).All(other => IsAtRest(other) && !s.Owns(host, other));

        bool IsAtRest(VmName each) => s.PhaseOf(each) == VmPhase.Active && s.Vm(each).MoveTo is null && s.OperationOf(each) is null;
    }

    /// <summary>Whether the VM has no host because all that it could use are off.</summary>
    public static bool HasLostItsHosts(ClusterState s, VmName vm) =>
        !s.IsOwned(vm) && !HostCapacity.Allowed(s, vm).Any(host => s.Host(host).IsLiving);

    /// <summary>Whether the VM has no host because they keep it from every admitted host that it could use.</summary>
    public static bool KeepDown(ClusterState s, VmName vm)
    {
        var hosts = HostCapacity.Allowed(s, vm).Where(host => s.Host(host).IsFit).ToList();
        return !s.IsOwned(vm) && hosts.Count > 0 && !hosts.Exists(host => Allow(s, [vm], host));
    }
}
