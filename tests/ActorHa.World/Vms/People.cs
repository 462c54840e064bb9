using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// People who start VMs that the cluster does not have, by a hypervisor that it shares with them (libvirt, Proxmox VE). That is their right:
/// such a process counts like one of ours, and a configuration that brings its VM has to find it, not to start another or to kill it.
/// </summary>
public static class People
{
    /// <summary>Starts a VM, where it runs nowhere and the cluster does not have it.</summary>
    public static void Start(WorldModel world, SimMember on, VmName vm)
    {
        if (!on.Machine.Runs || !on.Machine.Booted || !on.IsInstalled || SimReplication.IsElsewhere(world, vm, on)) return;
        var s = world.Journal.State;
        if (s.Config.Vms.ContainsKey(vm) || s.Vm(vm) is not { Owner: null, Stray: null }) return;
        if (world.Members.Any(m => m.Machine.Processes.Exists(p => p.Vm == vm))) return;
        world.Say("people", $"{vm} is started on {on.Name}");
        on.Machine.SpawnByRight(vm);
    }

    /// <summary>Starts a managed VM without asking the hook, as after a restore or just after <c>protect</c>.</summary>
    public static void StartPastTheHook(WorldModel world, SimMember on, VmName vm)
    {
        if (SimReplication.IsElsewhere(world, vm, on)) return;
        if (on.Machine.Runs && on.Hypervisor.ProcessOf(vm) is null && !world.Inventory.Destroyed.Contains(vm)) on.Machine.Spawn(vm, null);
    }
}
