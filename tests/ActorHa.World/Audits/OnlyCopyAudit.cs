using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I9 for guests that people have started, or have got back: the only copy of a VM is adopted, and not stopped.</summary>
internal sealed class OnlyCopyAudit(WorldModel world) : GuaranteeAudit(world, "I9")
{
    /// <summary>The time between an agent's last search and its entry.</summary>
    private static readonly TimeSpan SearchToEntry = TimeSpan.FromMilliseconds(20);

    /// <summary>Stopped VMs that a person has started past the hook, until there is any other reason to stop them.</summary>
    private readonly Dictionary<VmName, SimGuest> _onlyCopies = [];
    private readonly HashSet<SimGuest> _released = [];

    public void Spawned(SimMember host, SimProcess process)
    {
        var (s, vm) = (State, process.Vm);
        _onlyCopies.Remove(vm);
        if (!process.ByHand || !process.Guest.IsExecuting || !World.HasOtherStarters(vm) || World.Outside.Has(vm)) return;
        var isJustStopped = s.Vm(vm) is { Wanted: false, Active: false, Stop: null }
            && s.OperationOf(vm) is { Task.Kind: OperationKind.Stop };
        if (s.PhaseOf(vm) != VmPhase.Stopped && !isJustStopped) return;
        if (s.IsStopped || s.Vm(vm).Stray is not null || World.RunsOn(vm.Value).Length > 1) return;
        var isUnreported = s.Hosts.Values.Any(other => other.IsLiving && other.Reported < s.Vm(vm).Added);
        if (Exempt(Exemption.CopyOfUnclearOrigin, isUnreported || s.Vm(vm).Operation is { IsMigration: true })) return;

        if (!Exempt(Exemption.CopyIsSecondWriter, HasUsedDisks(process))) _onlyCopies[vm] = process.Guest;
    }

    /// <summary>A host stops or kills its process of a VM that should not be running.</summary>
    public void Ends(ClusterState s, MemberName host, VmName vm)
    {
        if (ProcessOf(host, vm) is not { Guest.IsExecuting: true } process || _onlyCopies.GetValueOrDefault(vm) != process.Guest) return;
        if (Exempt(Exemption.CopyIsSecondWriter, HasUsedDisks(process))) return;
        var mayRunOutside = s.Vm(vm).Outside is not null || s.OperationOf(vm) is { IsMigrating: true, Migration: null };
        if (Exempt(Exemption.CopyMayNotBeAlone, mayRunOutside)) return;
        if (Exempt(Exemption.CopyOfUnclearOrigin, Now - process.Guest.StartedAt < SearchToEntry)) return;
        Breach($"{host} stops the only copy of {vm}, which a person has started");
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case VmWanted wanted: _onlyCopies.Remove(wanted.Vm); break;
            case VmAssigned taken: _onlyCopies.Remove(taken.Vm); break;
            case JournalRestored or ConfigurationApplied or ClusterStopBegan or ProtectionBegan: _onlyCopies.Clear(); break;
            case AgentStarted started:
                // A new agent cannot know whether the process or the operator's stop came first, and the stop counts.
                foreach (var vm in World.Member(started.Member).Machine.Processes.Select(process => process.Vm))
                    if (s.Vm(vm).Search?.Index < s.Vm(vm).Since && _onlyCopies.Remove(vm)) Exempt(Exemption.CopyOfUnclearOrigin);
                break;
            case VmGivenBack { IsReleased: true } given when s.IsOwned(given.Vm):
                if (ProcessOf(s.Vm(given.Vm).Owner!.Host, given.Vm) is { } kept) _released.Add(kept.Guest);
                break;
            case VmStrayFound stray:
                Ends(s, stray.Host, stray.Vm);
                CheckNotReleased(s, stray.Host, stray.Vm);
                break;
        }
    }

    /// <summary>The guest of a VM that was released is not killed, neither then nor when the VM is added again.</summary>
    private void CheckNotReleased(ClusterState s, MemberName host, VmName vm)
    {
        if (ProcessOf(host, vm) is not { } process || !_released.Contains(process.Guest)) return;
        if (World.RunsOn(vm.Value).Length != 1 || s.Vm(vm) is not { Epoch.Number: 0, Wanted: true }) return;
        Breach($"{host} is about to kill {vm}, which was released");
    }

    private SimProcess? ProcessOf(MemberName host, VmName vm) => World.Member(host).Hypervisor.ProcessOf(vm);

    private bool HasUsedDisks(SimProcess process)
    {
        var disks = World.Storage.DisksOf(process);
        // A VM that has a host holds its disks before it has a process.
        var starting = State.Config.Vms.Keys.Where(vm => vm != process.Vm && State.IsOwned(vm));
        if (starting.Any(vm => SimStorage.Overlap(World.Storage.Configured(vm), disks))) return true;
        return World.Hosts.SelectMany(host => host.Machine.Processes).Select(other => other.Guest)
            .Concat(World.Inventory.Unmanaged.Select(other => other.Guest))
            .Concat(World.Outside.Guests.Select(other => other.Guest))
            .Any(other => other != process.Guest && SimStorage.Overlap(other.Disks, disks));
    }
}
