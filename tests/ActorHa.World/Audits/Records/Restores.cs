using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What has not happened yet since the journal was restored or recovered. Exemptions for a restore end when it has.</summary>
internal sealed class Restores(WorldModel world) : AuditPart(world)
{
    private readonly HashSet<MemberName> _notAdmitted = [];
    private readonly HashSet<SimReplication?> _notRun = [];
    private readonly HashSet<SimGuest> _unclaimed = [];

    /// <summary>Whether the host has not been admitted since.</summary>
    public bool AwaitsAdmission(MemberName host) => _notAdmitted.Contains(host);

    /// <summary>Whether a replicated guest has not begun to run since under any of its names, and no host has reported it.</summary>
    public bool AwaitsRun(VmName vm) => _notRun.Contains(SimReplication.Of(World, vm));

    /// <summary>Whether the guest was running then, and has neither got an owner nor been left to people since.</summary>
    public bool IsUnclaimed(SimGuest guest) => _unclaimed.Contains(guest);

    /// <summary>A guest of this VM begins to run.</summary>
    public void Executes(VmName vm) => _notRun.Remove(SimReplication.Of(World, vm));

    internal override void OnEntriesLost()
    {
        _notAdmitted.UnionWith(World.Hosts.Select(host => host.Name));
        _notRun.UnionWith(World.Storage.Zfs.Guests);
        _unclaimed.UnionWith(World.Hosts.SelectMany(host => host.Machine.Processes).Select(process => process.Guest));
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case HostAdmitted admitted: _notAdmitted.Remove(admitted.Host); break;
            case HostReported report: Reported(s, report); break;
            case VmAdopted adopted when World.Member(adopted.Host).Hypervisor.ProcessOf(adopted.Vm) is { } process: Claimed(process); break;
        }
    }

    private void Reported(ClusterState s, HostReported report)
    {
        foreach (var process in World.ProcessesIn(report)) Claimed(process);

        var unknown = World.Member(report.Host).Machine.Processes.Where(process => !s.Vms.ContainsKey(process.Vm));
        _unclaimed.ExceptWith(unknown.Select(process => process.Guest));
    }

    private void Claimed(SimProcess process)
    {
        _unclaimed.Remove(process.Guest);
        Executes(process.Vm);
    }
}
