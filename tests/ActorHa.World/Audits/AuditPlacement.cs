using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What is checked of the order in which VMs get a host.</summary>
public sealed partial class Audit
{
    /// <summary>The memory of a host's running unmanaged guests.</summary>
    internal static long Unmanaged(ClusterState s, MemberName host) =>
        HostInventory.Unmanaged(s, host).Sum(guest => guest.IsRunning ? guest.MemoryMb : 0);

    /// <summary>I2: a guest fits. Where it ran last, only the managed VMs must fit together (docs/placement.md).</summary>
    private void HasTheMemory(ClusterState before, ClusterState after, VmAssigned taken)
    {
        const string container = "proxmox-lxc";
        var (host, state) = (taken.Host, before.Vm(taken.Vm));
        var returns = (state.LastHost ?? state.Home) == host;
        if (returns && after.Config.Vms[taken.Vm].Driver == container) return;
        var ofVms = after.Config.Vms.Where(vm => vm.Value.Driver != container && after.Owns(host, vm.Key)).Sum(vm => vm.Value.MemoryMb);
        var needed = returns ? ofVms : Used(after, host);
        if (needed > after.Config.Hosts[host].MemoryMb) Breach("I2", $"{host} is given more than its memory holds");
    }

    /// <summary>I6: the last room that a more important VM could use is not given away while that one is being tried again.</summary>
    private void TookTheRoom(ClusterState before, ClusterState after, VmAssigned taken)
    {
        foreach (var (vm, config) in before.Config.Vms)
        {
            var state = before.Vm(vm);
            if (config.Priority <= before.Config.Vms[taken.Vm].Priority || !config.Failover) continue;
            if (!state.Wanted || before.IsOwned(vm) || !state.GaveUpOn.Contains(taken.Host)) continue;
            if (before.Config.Policies.Shutdown == ShutdownPolicy.Freeze) continue;
            if (!NewestData.Of(after, vm, taken.Host).IsYes) continue;
            // Its rules may keep it from that room anyway.
            if (VmRelations.Of(before.Config.Vms).HasPlacementRules(vm)) continue;
            // Preemptible VMs on another host may be making room for it.
            if (Placer.Displaced(before, before.Config.Hosts.Keys.Where(h => before.Host(h).IsFit).ToHashSet()).ContainsValue(vm)) continue;
            if (Fits(before, taken.Host) && !before.Config.Hosts.Keys.Any(host => Fits(after, host)))
                Breach("I6", $"{taken.Vm} takes the last memory on {taken.Host}, which {vm} needs with a higher priority");

            bool Fits(ClusterState s, MemberName host) => s.Host(host).IsFit && Used(s, host) + config.MemoryMb <= s.Config.Hosts[host].MemoryMb;
        }
    }

    /// <summary>I6: a VM that has just lost its host does not sit out a pause for older failures on the one that is left.</summary>
    private void NotTried(ClusterState s, SimMember by, VmWaiting waits)
    {
        if (s.Vm(waits.Vm).Owner is null || s.IsOwned(waits.Vm)) return;
        if (waits.Reason.Contains("it must run", StringComparison.Ordinal)) return;
        var config = s.Config.Vms[waits.Vm];
        var free = s.Config.Hosts[by.Name].MemoryMb - Used(s, by.Name);
        // Others that wait may come first.
        var needed = s.Config.Vms.Where(vm => vm.Value.Priority >= config.Priority && !s.IsOwned(vm.Key)).Sum(vm => vm.Value.MemoryMb);
        var isLeaving = s.Config.Hosts.Keys.Any(host => s.Host(host).Leaving);
        if (waits.Reason.StartsWith("failed too often", StringComparison.Ordinal) && free >= needed && !isLeaving)
            Breach("I6", $"{waits.Vm} has lost its host, and is not tried on {by.Name} at once");
    }
}
