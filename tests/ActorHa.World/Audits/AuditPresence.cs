using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// I1 and I8 against guests that people started: ActorHa starts nothing beside one that an agent could have known of. An agent could if
/// it has watched the guest's host, and could write to the journal, for longer than one scan takes to come.
/// </summary>
public sealed partial class Audit
{
    /// <summary>The 5 s between two scans on the slowest clock, and time for the entries.</summary>
    private static readonly TimeSpan NoticedWithin = TimeSpan.FromSeconds(8);

    private readonly Instant[] _blindAt = new Instant[world.Size];
    private readonly Dictionary<VmName, Instant> _permittedAt = [];
    private readonly HashSet<(VmName Vm, long Run)> _outdatedMemory = [];
    private readonly HashSet<SimGuest> _leftUnrecorded = [];
    private Instant _configuredAt;

    /// <summary>Whether all hosts have had the time to record what they found out about the VMs of this configuration.</summary>
    public bool HaveAllHostsWatched => world.Hosts.Where(host => host.IsConfigured).All(host => HasWatched(host, _configuredAt));

    /// <summary>Notes what this host's agent must know by now.</summary>
    internal void NoteGuests(SimMember host, bool isWell)
    {
        if (!isWell || !Watches(host)) _blindAt[host.Number] = world.Time.Now;
        NoteMaintenance(host);
        if (!HasWatched(host, default)) return;
        foreach (var process in host.Machine.Processes)
            if (process.Guest is { KnownAt: null, IsExecuting: true } guest && HasWatched(host, guest.StartedAt)) Know(process);
        foreach (var other in world.Inventory.Unmanaged)
            if (other.Host == host && HasWatched(host, other.Guest.StartedAt)) other.Guest.KnownAt ??= world.Time.Now;
        foreach (var outside in world.Outside.Guests)
            if (outside.Source == host && Remembers(outside) && HasWatched(host, outside.LeftAt)) outside.Guest.KnownAt ??= world.Time.Now;
        foreach (var r in _replacements)
            if (!r.IsKnown && r.Host == host && HasWatched(host, r.At) && world.DriverOf(r.Vm) == "libvirt")
                r.IsKnown = host.Hypervisor.ProcessOf(r.Vm)?.Guest == r.Guest;
    }

    /// <summary>A person has migrated a VM to a machine that is no member.</summary>
    internal void LeftTheCluster(OutsideGuest outside, SimProcess process)
    {
        var s = world.Journal.State;
        Left++;
        outside.Guest.KnownAt = s.OperationOf(outside.Vm) is { IsMigrating: true, Migration: null } ? world.Time.Now : null;
        // A second copy that people started and took away at once may have come and gone between two scans.
        if (!IsTheOwners(s, outside.Source.Name, process) && outside.Guest.KnownAt is null) _leftUnrecorded.Add(outside.Guest);
        // See NoteRemoval: the process of a removed VM lives on during maintenance.
        if (!s.Config.Vms.ContainsKey(outside.Vm)) ForgetDeparture(outside);
    }

    private bool Watches(SimMember host)
    {
        if (host is not { Mind: { ReadOnly: null, View.Quorate: true }, MindStuck: false, IsConfigured: true }) return false;
        if (host.Machine.SearchLag > TimeSpan.Zero || host.Hypervisor.ScansTimeOut) return false;
        return world.Journal.State.Host(host.Name) is { IsLiving: true } h && h.Boot == host.Machine.Boot;
    }

    private bool HasWatched(SimMember host, Instant since) =>
        world.Time.Now - since > NoticedWithin && world.Time.Now - _blindAt[host.Number] > NoticedWithin;

    /// <summary>Whether the libvirt of the host that it left still says that it was migrated.</summary>
    private bool Remembers(OutsideGuest outside) =>
        !_leftUnrecorded.Contains(outside.Guest) && outside.Source.IsConfigured && !IsDeclaredOver(outside.Source.Machine)
        && outside.Source.Machine.Boot == outside.Boot && outside.Source.Hypervisor.WasMigrated(outside.Vm);

    private void Know(SimProcess process)
    {
        process.Guest.KnownAt = world.Time.Now;
        if (!world.Journal.State.Config.Vms.ContainsKey(process.Vm)) return;
        foreach (var host in world.Hosts)
            if (host.Hypervisor.Saved.TryGetValue(process.Vm, out var run)) _outdatedMemory.Add((process.Vm, run));
    }

    /// <summary>A guest that ActorHa has started, or whose start it has granted, begins to run.</summary>
    private void CheckPresence(SimMachine machine, SimProcess process)
    {
        var (vm, guest, disks) = (process.Vm, process.Guest, world.Storage.DisksOf(process));
        if (guest.SourceDisks is { } before && !before.Equals(disks))
            Breach("I8", $"{vm} continues on {machine.Name} with other disks than it had before its migration");
        // A guest that is resumed is no new writer.
        if (guest.CameByMigration || guest.StartedAt != world.Time.Now || process.ByRight) return;
        if (guest.Run is { } run && _outdatedMemory.Contains((vm, run)))
            Breach("I8", $"{vm} continues on {machine.Name} from saved memory, though people have run it since");
        var permitted = _permittedAt.GetValueOrDefault(vm);
        foreach (var host in world.Hosts.Where(host => !IsDeclaredOver(host.Machine)))
            foreach (var other in host.Machine.Processes)
                if (other.Guest != guest && other.Guest.IsExecuting && other.Guest.KnownAt < permitted)
                    Beside(other.Vm == vm, other.Guest, $"{other.Vm} on {host.Name}");
        foreach (var other in world.Inventory.Unmanaged)
            if (other.IsRunning && other.Guest.KnownAt < permitted && !IsDeclaredOver(other.Host.Machine))
                Beside(HasOneOfTheDisks(other.Guest), other.Guest, $"the unmanaged guest {other.Name} on {other.Host.Name}");
        foreach (var outside in world.Outside.Guests)
            if (outside.Guest.KnownAt < permitted)
                Beside(outside.Vm == vm, outside.Guest, $"{outside.Vm} outside the cluster");

        // Under whatever name. The drivers may need a second scan to learn what the disks of an unmanaged guest are.
        bool HasOneOfTheDisks(SimGuest other) => other.KnownAt + NoticedWithin < permitted
            && other.Disks!.Names.Select(SimStorage.RealName).Intersect(disks.Names.Select(SimStorage.RealName)).Any();

        void Beside(bool isConflict, SimGuest other, string who)
        {
            if (isConflict || other.Disks?.Names.Any(disks.Has) == true)
                Breach("I1", $"{vm} is started on {machine.Name} while {who} writes to its disks");
        }
    }

    private void LookAtPresence(ClusterState s, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case VmStarting start: Permitted(start.Vm); break;
            case VmStartGranted grant: Permitted(grant.Vm); break;
            case VmWanted start when entry.Command == "vm start" && IsRecordedOutside(s, start.Vm): ShutDownElsewhere(start.Vm); break;
            case ConfigurationApplied applied:
                _configuredAt = world.Time.Now;
                // With another definition a VM may be another guest, and without any the cluster knows nothing of it.
                foreach (var (vm, config) in s.Config.Vms)
                {
                    var now = applied.Config.Vms.GetValueOrDefault(vm);
                    if (now?.Definition != config.Definition || now.Driver != config.Driver) world.Inventory.Restore(vm);
                    if (now is null) NoteRemoval(s, vm);
                }
                break;
        }
    }

    /// <summary>Whoever permits a start has had the word of the host that the VM left, if that host still remembers.</summary>
    private void Permitted(VmName vm)
    {
        _permittedAt[vm] = world.Time.Now;
        foreach (var outside in world.Outside.Guests.Where(outside => outside.Vm == vm && Remembers(outside)))
            outside.Guest.KnownAt ??= outside.LeftAt;
    }

    /// <summary>Whether the cluster tells its operators that the VM may run outside it. Only then do they look for it there.</summary>
    private static bool IsRecordedOutside(ClusterState s, VmName vm) => s.Vm(vm).Outside is not null;

    /// <summary>
    /// The cluster forgets where a removed VM is (docs/alarms/vm-outside.md). An operator who was told of its departure shuts it down
    /// first. Otherwise the guest keeps running, and still counts if its source has had the time to record the departure.
    /// </summary>
    private void NoteRemoval(ClusterState s, VmName vm)
    {
        if (IsRecordedOutside(s, vm)) world.Outside.ShutDown(vm);
        foreach (var outside in world.Outside.Guests.Where(outside => outside.Vm == vm))
            if (s.IsObserving || !HasWatched(outside.Source, outside.LeftAt)) ForgetDeparture(outside);
    }

    /// <summary>The guest keeps running outside the cluster, and no agent can learn of it any more.</summary>
    private void ForgetDeparture(OutsideGuest outside)
    {
        outside.Guest.KnownAt = null;
        _leftUnrecorded.Add(outside.Guest);
    }

    /// <summary>An operator follows the runbook of <c>vm-outside</c>, and makes sure that the VM runs nowhere before starting it.</summary>
    private void ShutDownElsewhere(VmName vm)
    {
        world.Outside.ShutDown(vm);
        foreach (var host in world.Hosts.Where(host => !host.IsConfigured && host.Hypervisor.ProcessOf(vm) is not null))
            WorldModel.EndVm(host, host.Hypervisor.ProcessOf(vm)!, byGuest: true);
    }

    /// <summary>
    /// A restore has lost the newest entries. What runs on a host is found again. A guest that has left the cluster stays known only if the
    /// restored journal has its departure.
    /// </summary>
    private void ForgetPresence()
    {
        Array.Fill(_blindAt, world.Time.Now);
        _outdatedMemory.Clear();
        foreach (var process in world.Hosts.SelectMany(host => host.Machine.Processes)) process.Guest.KnownAt = null;
        foreach (var other in world.Inventory.Unmanaged) other.Guest.KnownAt = null;
        foreach (var outside in world.Outside.Guests)
            if (!IsRecordedOutside(world.Journal.State, outside.Vm)) ForgetDeparture(outside);
        foreach (var vm in world.Inventory.Destroyed.ToList()) world.Inventory.Restore(vm);
    }

    /// <summary>A new VM does not wait for a host that was proven off and whose power cannot be read (docs/safety.md).</summary>
    private void ExcuseUnreadableHosts(ClusterState s, VmAssigned first)
    {
        var view = world.Member(first.Host).Mind?.View;
        foreach (var host in world.Hosts.Where(host => !s.Host(host.Name).IsLiving && view?.Peer(host.Name).Power == Power.Unknown))
            if (host.Machine.Processes.FindIndex(p => p.Vm == first.Vm && p.Epoch is null) is >= 0 and var at)
                host.Machine.Processes[at] = host.Machine.Processes[at] with { ByHand = true };
    }
}
