using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I2: no VM starts without a committed assignment, and the entries that lead to one are true.</summary>
internal sealed class AssignmentAudit(WorldModel world) : GuaranteeAudit(world, "I2")
{
    /// <summary>The newest entry by which an agent process has started a VM.</summary>
    private readonly Dictionary<(SimMember Member, int Agent, VmName Vm), long> _used = [];

    /// <summary>A start needs an entry that this very agent has written, knows to be committed, and has not used before.</summary>
    public void StartOrdered(SimMember by, VmName vm, Epoch epoch, long order)
    {
        if (!Audit.Appends.IsAcknowledged(by, order))
            Breach($"{by.Name} starts {vm} by entry {order}, which it has only read and did not write");
        if (_used.GetValueOrDefault((by, by.Life, vm)) >= order) Breach($"{by.Name} starts {vm} a second time by entry {order}");
        _used[(by, by.Life, vm)] = order;
        if (!Audit.Appends.Permits(by, order, vm.Value, epoch))
            Breach($"{by.Name} starts {vm} ({epoch}), which entry {order} does not permit");
    }

    /// <summary>A host with a watchdog starts no VM before its timer runs, unless it has recorded that it goes without.</summary>
    public void Spawned(SimMachine machine, SimProcess process)
    {
        if (State.Config.Hosts.GetValueOrDefault(machine.Name)?.Watchdog is null) return;
        var host = State.Host(machine.Name);
        if (host.Watchdog is null && host.Suspended?.Incarnation == host.Joined) return;
        if (World.Member(machine.Name).Watchdog is not { Runs: false, Broken: false, Lied: false }) return;
        // In observe mode no watchdog is armed, and a container's own reboot is no start by ActorHa.
        if (State.IsObserving && World.IsContainer(process.Vm) && process.Definition.Length == 0) return;
        if (Exempt(Exemption.ContainerInMaintenance, State.Maintenance is not null && World.IsContainer(process.Vm))) return;
        Breach($"{process.Vm} is started on {machine.Name}, whose watchdog does not run");
    }

    internal override void OnEntry(ClusterState before, SimMember by, JournalEntry entry)
    {
        var isMember = before.Config.Hosts.ContainsKey(entry.Who) || before.Config.Witnesses.Contains(entry.Who);
        var beginsTheJournal = before.ConfigNumber == 0 || entry.Events.Any(e => e is JournalRestored);
        if (!isMember && !beginsTheJournal) Breach($"{entry.Who} is no member, and writes: {entry.Because}");
        if (entry.Who != by.Name) Breach($"{by.Name} writes in the name of {entry.Who}");
        // The core's own check of each entry. Its message begins with I2, I3 or I4.
        if (Invariants.Breach(before, entry, State) is { } breach) Audit.Breach(breach[..2], breach[4..]);
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case VmAssigned taken: CheckAssignment(s, taken.Apply(s, entry.Index), taken); break;
            case VmStarting start: CheckStart(s, entry.Who, start.Vm); break;
            case VmStrayFound stray: CheckStray(s, stray); break;
            case VmReleased released: CheckRelease(s, released); break;
            case HostFenced fenced when s.Host(fenced.Host).Request?.Number == fenced.Request: CheckProof(s, fenced); break;
            case HostJoined joined when joined.Host != entry.Who: Breach($"{entry.Who} declares a new boot of {joined.Host}"); break;
            case HostReported report when report.Host != entry.Who: Breach($"{entry.Who} reports what runs on {report.Host}"); break;
            case VmStopping stop when s.Maintenance is not null && !s.Host(entry.Who).Leaving:
                Breach($"{stop.Vm} is stopped under maintenance");
                break;
        }
    }

    private void CheckAssignment(ClusterState before, ClusterState after, VmAssigned taken)
    {
        var (vm, host) = (taken.Vm, taken.Host);
        if (Audit.Responsibility.OtherHostOf(vm, host) is { } other) Breach($"{vm} is assigned to {host} while it runs on {other.Name}");
        var size = after.Config.Hosts[host].MemoryMb;
        if (HostMemory.Used(after, host) <= size) return;
        var returns = (before.Vm(vm).LastHost ?? before.Vm(vm).Home) == host;
        var ofVms = after.Config.Vms.Where(each => !IsContainer(each.Key) && after.Owns(host, each.Key)).Sum(each => each.Value.MemoryMb);
        if (Exempt(Exemption.ReturnToFullHost, returns && (IsContainer(vm) || ofVms <= size))) return;
        Breach($"{host} is given more than its memory holds");

        bool IsContainer(VmName guest) => after.Config.Vms[guest].Driver == "proxmox-lxc";
    }

    private void CheckStart(ClusterState s, MemberName by, VmName vm)
    {
        if (s.Vm(vm).Owner?.Host != by) Breach($"{by} permits itself to start {vm}, which it does not own");
        if (!s.Vm(vm).Wanted) Breach($"{vm} is started though an operator stopped it");
        if (s.Maintenance is not null) Breach($"{vm} is started under maintenance");
    }

    private void CheckStray(ClusterState s, VmStrayFound stray)
    {
        var (vm, host) = (stray.Vm, stray.Host);
        var processes = World.Member(host).Machine.Processes.FindAll(process => process.Vm == vm);
        if (s.Owns(host, vm) && processes.Exists(process => process.Epoch == s.Vm(vm).Epoch && !process.Guest.IsInert))
            Breach($"{host} is about to kill {vm}, which it may run");
        if (processes.Find(process => process.Pid == stray.Pid) is not { ByRight: true, Guest.AwaitsHandMigration: false } found)
            return;
        // Of two copies, one must go.
        if (World.RunsOn(vm.Value).Length > 1) return;
        Breach($"{host} is about to kill {vm}, which was running before the cluster managed it");
    }

    private void CheckRelease(ClusterState s, VmReleased released)
    {
        if (s.Vm(released.Vm).Owner is not { } owner || s.Vm(released.Vm).Epoch != released.Epoch) return;
        var machine = World.Member(owner.Host).Machine;
        if (!machine.Powered || machine.Boot != s.Host(owner.Host).Boot) return;
        if (machine.Processes.Exists(process => process.Vm == released.Vm && !process.ByHand && !process.Guest.IsInert))
            Breach($"{released.Vm} is released by {owner.Host}, where its process still runs");
    }

    private void CheckProof(ClusterState s, HostFenced fenced)
    {
        if (!Audit.Responsibility.StillRuns(s, fenced) || Exempt(Exemption.WronglyConfirmedOff, fenced.Proof.Method == "person")) return;
        Breach(fenced.Proof.Method == "watchdog"
            ? $"{fenced.Host} counts as reset by its watchdog while that boot still runs"
            : $"{fenced.Host} is proven off while it has power");
    }
}
