using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What has not happened yet since the journal was restored or recovered. Exemptions for a restore end when it has.</summary>
internal sealed class Restores(WorldModel world) : AuditPart(world)
{
    private readonly HashSet<MemberName> _notAdmitted = [];
    private readonly HashSet<SimReplication?> _notRun = [];

    /// <summary>Whether the host has not been admitted since.</summary>
    public bool AwaitsAdmission(MemberName host) => _notAdmitted.Contains(host);

    /// <summary>Whether a replicated guest has not begun to run since under any of its names, and no host has reported it.</summary>
    public bool AwaitsRun(VmName vm) => _notRun.Contains(SimReplication.Of(World, vm));

    /// <summary>A guest of this VM begins to run.</summary>
    public void Executes(VmName vm) => _notRun.Remove(SimReplication.Of(World, vm));

    internal override void OnEntriesLost()
    {
        _notAdmitted.UnionWith(World.Hosts.Select(host => host.Name));
        _notRun.UnionWith(World.Storage.Zfs.Guests);
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case HostAdmitted admitted: _notAdmitted.Remove(admitted.Host); break;
            case HostReported report:
                foreach (var process in World.ProcessesIn(report)) Executes(process.Vm);
                break;
            case VmAdopted adopted when World.Member(adopted.Host).Hypervisor.ProcessOf(adopted.Vm) is not null:
                Executes(adopted.Vm);
                break;
        }
    }
}
