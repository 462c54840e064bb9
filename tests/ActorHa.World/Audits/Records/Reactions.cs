using ActorHa.Core;

namespace ActorHa.World;

/// <summary>How the world and its operators follow an entry. Nothing is checked here.</summary>
internal sealed class Reactions(WorldModel world) : AuditPart(world)
{
    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case AgentStopAnnounced stop: World.Member(stop.Member).StopsUntil = Now + (stop.Within / FastestClock); break;
            case AgentStarted started: World.Member(started.Member).StopsUntil = default; break;
            case VmWanted start when entry.Command == "vm start" && s.Vm(start.Vm).Outside is not null: ShutDownElsewhere(start.Vm); break;
            case ConfigurationApplied applied: Configured(s, applied.Config); break;
            case HostReported report:
                // A guest that people have started unmanaged gets its disks only here.
                foreach (var process in World.ProcessesIn(report)) process.Guest.Disks ??= World.Storage.Configured(process.Vm);
                break;
        }
    }

    internal override void OnEntriesLost()
    {
        foreach (var vm in World.Inventory.Destroyed.ToList()) World.Inventory.Restore(vm);
    }

    private void Configured(ClusterState s, ClusterConfig applied)
    {
        foreach (var (vm, former) in s.Config.Vms)
        {
            var config = applied.Vms.GetValueOrDefault(vm);
            // With another definition a VM may be another guest, and without any the cluster knows nothing of it.
            if (config?.Definition != former.Definition || config.Driver != former.Driver) World.Inventory.Restore(vm);
            // An operator who was told that a VM has left the cluster shuts it down before removing it.
            if (config is null && s.Vm(vm).Outside is not null) World.Outside.ShutDown(vm);
        }
    }

    /// <summary>An operator follows the runbook of <c>vm-outside</c>, and makes sure that the VM runs nowhere before starting it.</summary>
    private void ShutDownElsewhere(VmName vm)
    {
        World.Outside.ShutDown(vm);
        foreach (var host in World.Hosts.Where(host => !host.IsConfigured))
            if (host.Hypervisor.ProcessOf(vm) is { } process) WorldModel.EndVm(host, process, byGuest: true);
    }
}
