using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// Which guests the agents could know of: <see cref="SimGuest.KnownAt"/>. An agent could if it has watched the guest's host, and could
/// write to the journal, for longer than the time between two scans.
/// </summary>
public sealed class AgentKnowledge(WorldModel world) : AuditPart(world)
{
    /// <summary>The 5 s between two scans on the slowest clock, and time for the entries.</summary>
    internal static readonly TimeSpan NoticedWithin = TimeSpan.FromSeconds(8);

    /// <summary>When each host's agent was last unable to watch or to write.</summary>
    private readonly Instant[] _hinderedAt = new Instant[world.Size];
    private readonly HashSet<SimGuest> _leftUnrecorded = [];
    private Instant _configuredAt;

    /// <summary>Whether all hosts have had the time to record what they found out about the VMs of this configuration.</summary>
    public bool HaveAllHostsWatched => World.Hosts.Where(host => host.IsConfigured).All(host => HasWatched(host, _configuredAt));

    /// <summary>Whether this host's agent must have recorded what happened there at that time.</summary>
    internal bool HasWatched(SimMember host, Instant since) =>
        Now - since > NoticedWithin && Now - _hinderedAt[host.Number] > NoticedWithin;

    internal bool IsHindered(SimMember host) => _hinderedAt[host.Number] == Now;

    /// <summary>Notes what this host's agent must know by now.</summary>
    internal void Note(SimMember host, bool isHealthy)
    {
        if (!isHealthy || !Watches(host)) _hinderedAt[host.Number] = Now;
        if (!HasWatched(host, default)) return;
        foreach (var process in host.Machine.Processes)
        {
            if (process.Guest is not { KnownAt: null, IsExecuting: true } guest || !HasWatched(host, guest.StartedAt)) continue;
            guest.KnownAt = Now;
            Audit.Data.IsKnownToRun(process.Vm);
        }
        foreach (var other in World.Inventory.Unmanaged)
            if (other.Host == host && HasWatched(host, other.Guest.StartedAt)) other.Guest.KnownAt ??= Now;
        foreach (var outside in World.Outside.Guests)
            if (outside.Source == host && SourceRemembers(outside) && HasWatched(host, outside.LeftAt)) outside.Guest.KnownAt ??= Now;
    }

    /// <summary>A person has migrated a VM to a machine that is no member.</summary>
    internal void LeftTheCluster(OutsideGuest outside, SimProcess process)
    {
        Audit.Counts.Departures++;
        outside.Guest.KnownAt = State.OperationOf(outside.Vm) is { IsMigrating: true, Migration: null } ? Now : null;
        // A second copy that people started and took away at once may have come and gone between two scans.
        if (!Responsibility.IsTheOwners(State, outside.Source.Name, process) && outside.Guest.KnownAt is null) ForgetDeparture(outside);
        // The process of a removed VM keeps running during maintenance.
        if (!State.Config.Vms.ContainsKey(outside.Vm)) ForgetDeparture(outside);
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case VmStarting start: Permitted(start.Vm); break;
            case VmStartGranted grant: Permitted(grant.Vm); break;
            case ConfigurationApplied applied:
                _configuredAt = Now;
                foreach (var vm in s.Config.Vms.Keys.Except(applied.Config.Vms.Keys)) Removed(s, vm);
                break;
        }
    }

    /// <summary>What runs on a host is found again. A guest outside stays known only if the restored journal has its departure.</summary>
    internal override void OnEntriesLost()
    {
        Array.Fill(_hinderedAt, Now);
        foreach (var process in World.Hosts.SelectMany(host => host.Machine.Processes)) process.Guest.KnownAt = null;
        foreach (var other in World.Inventory.Unmanaged) other.Guest.KnownAt = null;
        foreach (var outside in World.Outside.Guests.Where(outside => State.Vm(outside.Vm).Outside is null)) ForgetDeparture(outside);
    }

    private bool Watches(SimMember host)
    {
        if (host is not { Mind: { ReadOnly: null, View.Quorate: true }, MindStuck: false, IsConfigured: true }) return false;
        if (host.Machine.SearchLag > TimeSpan.Zero || host.Hypervisor.ScansTimeOut) return false;
        return State.Host(host.Name) is { IsLiving: true } recorded && recorded.Boot == host.Machine.Boot;
    }

    /// <summary>Whether the libvirt of the host that it left still says that it was migrated.</summary>
    private bool SourceRemembers(OutsideGuest outside) =>
        !_leftUnrecorded.Contains(outside.Guest)
        && outside.Source.IsConfigured
        && !Audit.Responsibility.IsWronglyConfirmed(outside.Source.Machine)
        && outside.Source.Machine.Boot == outside.Boot
        && outside.Source.Hypervisor.WasMigrated(outside.Vm);

    /// <summary>A member that permits a start has had the report of the host that the VM left, if that host still remembers.</summary>
    private void Permitted(VmName vm)
    {
        foreach (var outside in World.Outside.Guests.Where(outside => outside.Vm == vm && SourceRemembers(outside)))
            outside.Guest.KnownAt ??= outside.LeftAt;
    }

    /// <summary>The guest of a removed VM still counts if its source has had the time to record the departure.</summary>
    private void Removed(ClusterState s, VmName vm)
    {
        foreach (var outside in World.Outside.Guests.Where(outside => outside.Vm == vm))
            if (s.IsObserving || !HasWatched(outside.Source, outside.LeftAt)) ForgetDeparture(outside);
    }

    /// <summary>The guest keeps running outside the cluster, and no agent can learn of it any more.</summary>
    private void ForgetDeparture(OutsideGuest outside)
    {
        outside.Guest.KnownAt = null;
        _leftUnrecorded.Add(outside.Guest);
    }
}
