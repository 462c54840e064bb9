using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// Reads the disks that a VM of this definition writes to and has not declared shared. It is a pure function: the formats belong to the
/// drivers, so the core is given it.
/// </summary>
public delegate DiskSet DiskReader(VmName vm, VmConfig config);

/// <summary>Another guest whose process may write to a disk.</summary>
/// <param name="Disk">The disk.</param>
/// <param name="Other">The managed VM; default for an unmanaged guest.</param>
/// <param name="Host">Where it is; null = not known.</param>
internal sealed record DiskConflict(string Disk, VmName Other, MemberName? Host)
{
    /// <summary>The guest, if the cluster does not manage it.</summary>
    public HostGuest? Unmanaged { get; init; }

    /// <summary>Its name for messages.</summary>
    public string Writer => Unmanaged is null ? Other.Value : $"the unmanaged guest {Unmanaged}";

    /// <summary>Why the VM that needs the disk waits.</summary>
    public string Reason =>
        $"waits for its disk {Disk}: {Writer} may write to it{(Host is { } host ? $" on {host}" : "")} until it is stopped";
}

/// <summary>Rule 21: which VMs may be writing to which disk, under whatever name and definition they were started.</summary>
internal sealed class DiskUsers
{
    private readonly ClusterState _state;
    private readonly ILookup<string, DiskConflict> _unmanaged;
    private readonly KeyValuePair<VmName, VmState>[] _unsettled;
    private readonly bool _mayConflict;

    /// <summary>Computes them for one state and one reading of the hypervisors' configurations.</summary>
    public DiskUsers(ClusterState s, DiskTables tables)
    {
        (_state, Tables) = (s, tables);
        _unmanaged = (
            from host in s.Config.Hosts.Keys
            from guest in HostInventory.Unmanaged(s, host)
            where guest.IsRunning
            from disk in DisksOf(guest)
            select new DiskConflict(disk, default, host) { Unmanaged = guest }).ToLookup(conflict => conflict.Disk);
        _unsettled = Array.FindAll(s.Derived.Vms, vm => vm.Value.Unsettled is not null);
        _mayConflict = !tables.AreDisjoint || _unmanaged.Count > 0;
        var withSeveralUsers = _mayConflict ? tables.Users.Where(users => users.Value.Count > 1 || _unmanaged.Contains(users.Key)) : [];
        Alarms = [.. withSeveralUsers.SelectMany(users => TwoWriters(users.Key, users.Value)), .. OnOneSharedDrive()];
    }

    public DiskTables Tables { get; }

    /// <summary>Alarms for disks that two guests were given at the hypervisor.</summary>
    public Refusal[] Alarms { get; }

    /// <summary>The disks that the VM's next start would write to.</summary>
    public DiskSet NeededBy(VmName vm) => Tables.NeededBy(vm);

    /// <summary>Whether an unmanaged guest has a disk that a managed VM needs or uses.</summary>
    public bool HasManagedDisk(HostGuest guest) => DisksOf(guest).Any(disk =>
        Tables.Users.ContainsKey(disk) || Tables.Needs.Any(vm => vm.Value.Has(disk) || Tables.SharedBy(vm.Key).Has(disk)));

    /// <summary>The first of those that another VM may write to; null = all are free.</summary>
    public DiskConflict? Conflict(VmName vm) => Conflict(vm, NeededBy(vm));

    /// <summary>The same for a start with these disks.</summary>
    public DiskConflict? Conflict(VmName vm, DiskSet disks)
    {
        foreach (var disk in disks.Names)
            foreach (var other in Tables.Users.GetValueOrDefault(disk) ?? [])
                if (other != vm) return new(disk, other, HostOf(other));
        foreach (var disk in disks.Names)
            if (Tables.FailingOver.Contains(disk) && !Tables.FailingOver[disk].Contains(vm))
                return new(disk, Tables.FailingOver[disk].First(), Host: null);
        return _unmanaged.Count > 0 ? UnmanagedWriter(vm, disks) : null;
    }

    private DiskConflict? UnmanagedWriter(VmName vm, DiskSet disks)
    {
        // A disk counts as shared only if both guests say so.
        return disks.Names.SelectMany(disk => _unmanaged[disk]).FirstOrDefault()
            ?? Tables.SharedBy(vm).Names.SelectMany(disk => _unmanaged[disk])
                .FirstOrDefault(other => other.Unmanaged!.Disks.Has(other.Disk));
    }

    /// <summary>Why the VM may not start on the disks of its definition; null where it may.</summary>
    public string? WhyWait(VmName vm)
    {
        if (_mayConflict && Conflict(vm) is { } conflict) return conflict.Reason;
        foreach (var old in _state.ReplacedDisks)
            if (NeededBy(vm).Has(old.Name))
                return $"waits for a person: {old.Vm} has left the disk {old.Name} for a newer one "
                    + $"(correct the file, or apply it with --allow-old-disks {vm})";
        foreach (var (other, state) in _unsettled)
            if (other != vm && MayHaveLeft(other, state, NeededBy(vm)) is { } disk)
                return $"waits for a person: {other} may have left the disk {disk} for a newer one just before it ended "
                    + $"(check which image is the newest, then actorha vm start {other})";
        return null;
    }

    /// <summary>One of these disks that a VM had when it ended with unsettled disks.</summary>
    private string? MayHaveLeft(VmName vm, VmState state, DiskSet disks) =>
        state is { Unsettled: not null, Writes: { } writes } && _state.Config.Vms.ContainsKey(vm)
            ? disks.Names.FirstOrDefault(writes.Has)
            : null;

    /// <summary>Whether its last process had disks that its next one will not have: those are flushed and released first.</summary>
    public bool HasFormerDisks(VmName vm, VmState state) => state.Writes is { } writes && !writes.Except(NeededBy(vm)).IsEmpty;

    private static ImmutableArray<string> DisksOf(HostGuest guest) => guest.Disks.Union(guest.SharedDisks).Union(guest.DiskIds).Names;

    private MemberName? HostOf(VmName vm) =>
        _state.IsOwned(vm) ? _state.Vm(vm).Owner!.Host : Presence.Hosts(_state, vm).Cast<MemberName?>().FirstOrDefault();

    /// <summary>The alarm's sentence if people have started another guest on a disk that this VM writes to; otherwise null.</summary>
    public string? SecondWriter(VmName vm) => Tables.Users.Where(users => users.Value.Contains(vm) && IsWriting(vm, users.Key))
        .SelectMany(users => TwoWriters(users.Key, users.Value))
        .FirstOrDefault()?.Because;

    private bool IsWriting(VmName vm, string disk) => _state.PhaseOf(vm) == VmPhase.Active && _state.Vm(vm).Writes?.Has(disk) != false;

    private IEnumerable<Refusal> TwoWriters(string disk, List<VmName> users)
    {
        var running = users.FindAll(vm => IsWriting(vm, disk));
        var writers = running.Select(vm => vm.Value).Concat(_unmanaged[disk].Select(other => other.Writer)).ToList();
        if (running.Count > 0 && writers.Count > 1)
            yield return new(
                running[0].Value,
                $"{string.Join(" and ", writers)} are running with the same disk {disk}, which is not declared shared: stop one of them",
                AlarmKind.VmDisks);
    }

    /// <summary>
    /// A drive's mark as shared may only mean that every host has it. It is no alarm, because guests may share it on purpose.
    /// </summary>
    private IEnumerable<Refusal> OnOneSharedDrive()
    {
        var unmanaged = _state.Config.Hosts.Keys.SelectMany(host => HostInventory.Unmanaged(_state, host))
            .SelectMany(guest => guest.SharedDisks.Names.Select(disk => (Disk: disk, Guest: $"{guest}")));
        return Tables.Shared.Concat(unmanaged).Distinct().GroupBy(use => use.Disk, use => use.Guest).Where(guests => guests.Count() > 1)
            .Select(guests => new Refusal(
                guests.First(),
                $"{string.Join(" and ", guests)} have the same drive {guests.Key}, which is marked as shared: "
                + "nothing keeps them from writing to it at once"));
    }
}
