using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Which processes ActorHa is responsible for: not those that are started by hand, or are on a host confirmed off.</summary>
public sealed class Responsibility(WorldModel world) : AuditPart(world)
{
    private readonly HashSet<(MemberName Host, BootId Boot)> _wronglyConfirmed = [];
    private readonly HashSet<SimGuest> _ranBeforeItsVm = [];

    /// <summary>Whether a person has confirmed this boot as off while it was running.</summary>
    public bool IsWronglyConfirmed(SimMachine machine) => _wronglyConfirmed.Contains((machine.Name, machine.Boot));

    /// <summary>Whether the journal takes this process on this host for the VM.</summary>
    internal static bool IsTheOwners(ClusterState s, MemberName host, SimProcess process) =>
        s.Owns(host, process.Vm) && (process.Epoch == s.Vm(process.Vm).Epoch || process.Pid == s.Vm(process.Vm).Adopted);

    /// <summary>Whether this guest was running when a plain QEMU VM of its name was added. Only a disk ties it to that VM.</summary>
    internal bool RanBeforeItsVm(SimGuest guest) => _ranBeforeItsVm.Contains(guest);

    /// <summary>Whether the guarantees cover a guest that begins to run.</summary>
    internal bool Covers(SimMachine machine, SimProcess process) =>
        !Exempt(Exemption.StartedPastTheHook, process.ByHand) && !Exempt(Exemption.WronglyConfirmedOff, IsWronglyConfirmed(machine));

    /// <summary>The running guests that ActorHa is responsible for. Those of a hung host count.</summary>
    internal IEnumerable<(SimMember Host, SimProcess Process)> Running =>
        from host in World.Members
        where host.Machine.Powered && !IsWronglyConfirmed(host.Machine)
        from process in host.Machine.Processes
        where !process.ByHand && process.Guest.IsExecuting
        select (host, process);

    /// <summary>Another host on which that VM is <see cref="Running"/>.</summary>
    internal SimMember? OtherHostOf(VmName vm, MemberName host) =>
        Running.FirstOrDefault(other => other.Process.Vm == vm && other.Host.Name != host).Host;

    /// <summary>Whether the boot that this event ends is still running.</summary>
    internal bool StillRuns(ClusterState s, HostFenced fenced)
    {
        var (host, machine) = (s.Host(fenced.Host), World.Member(fenced.Host).Machine);
        return machine.Powered && host.Boot == machine.Boot && host.Joined == fenced.Incarnation;
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case HostFenced fenced when s.Host(fenced.Host).Request?.Number == fenced.Request: Fenced(s, fenced); break;
            // Only an accepted journal admits the same boot again.
            case HostAdmitted admitted: _wronglyConfirmed.RemoveWhere(boot => boot.Host == admitted.Host); break;
            case ConfigurationApplied applied: DisownPlainQemu(applied.Config); break;
            case VmAssigned first when s.Vm(first.Vm).Epoch == Epoch.None: DisownOnUnreadableHosts(s, first); break;
            case VmAdopted adopted: World.Member(adopted.Host).Machine.Own(adopted.Pid); break;
            case VmHandedOver handed: World.Member(handed.Host).Machine.Own(handed.Pid); break;
            case VmProcessAdopted adopted: World.Member(entry.Who).Machine.Own(adopted.Pid); break;
        }
    }

    internal override void OnEntriesLost() => _wronglyConfirmed.Clear();

    private void Fenced(ClusterState s, HostFenced fenced)
    {
        var machine = World.Member(fenced.Host).Machine;
        // The journal knows no boot of a host that has never joined.
        if (fenced.Incarnation == Incarnation.None) machine.Disown(_ => Exempt(Exemption.WronglyConfirmedOff));
        if (StillRuns(s, fenced) && fenced.Proof.Method == "person") _wronglyConfirmed.Add((fenced.Host, machine.Boot));
    }

    private void DisownPlainQemu(ClusterConfig config)
    {
        var processes = World.Members.SelectMany(member => member.Machine.Processes);
        _ranBeforeItsVm.UnionWith(processes.Where(RanBefore).Select(process => process.Guest));
        foreach (var member in World.Members) member.Machine.Disown(process => Exempt(Exemption.PlainQemuRanBefore, RanBefore(process)));

        bool RanBefore(SimProcess process) => process.ByRight && config.Vms.GetValueOrDefault(process.Vm)?.HasOtherStarters == false;
    }

    private void DisownOnUnreadableHosts(ClusterState s, VmAssigned first)
    {
        var view = World.Member(first.Host).Mind?.View;
        foreach (var host in World.Hosts.Where(host => !s.Host(host.Name).IsLiving && view?.Peer(host.Name).Power == Power.Unknown))
        {
            var found = host.Machine.Processes.Find(process => process.Vm == first.Vm && process.Epoch is null);
            if (Exempt(Exemption.NewVmOnUnreadableHost, found is not null)) host.Machine.Disown(process => process == found);
        }
    }
}
