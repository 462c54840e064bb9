namespace ActorHa.Core;

/// <summary>
/// What is recorded of a disk goes with it when a configuration renames its VM, gives it to another one, or adds a released VM again.
/// </summary>
internal sealed class DiskHandOvers
{
    private readonly ClusterState _s;
    private readonly List<Event> _events = [];

    /// <summary>Compares the records with the disks that the VMs will have.</summary>
    public DiskHandOvers(ClusterState s, View v, ClusterConfig next, IEnumerable<VmName> released)
    {
        _s = s;
        var recorded = s.Config.Vms.Where(vm => s.Vm(vm.Key).Storage is not null).ToList();
        var byDisk = recorded.SelectMany(vm => RecordOf(vm.Key).Names().Names, (vm, disk) => (Vm: vm.Key, Disk: disk))
            .ToLookup(use => use.Disk, use => use.Vm);
        var dropped = recorded.Where(vm => !next.Vms.ContainsKey(vm.Key)).ToLookup(vm => GuestOf(vm.Value), vm => vm.Key);
        foreach (var (vm, config) in next.Vms)
        {
            var before = s.Config.Vms.GetValueOrDefault(vm);
            if (before is not null && GuestOf(before) == GuestOf(config)) continue;
            if (dropped[GuestOf(config)].ToList() is [var oldName, ..])
            {
                Replace(vm, RecordOf(oldName));
                continue;
            }

            var disks = v.DisksOf(vm, config);
            var users = disks.Names.SelectMany(disk => byDisk[disk]).Distinct().OrderBy(user => user == vm).ToList();
            if (users.Exists(user => user != vm)) Merge(vm, disks, users);
            else if (before is null) TakeBack(vm, disks, next);
        }
        KeepOrForget(v, next, released);
    }

    /// <summary>What is recorded after the configuration.</summary>
    public IEnumerable<Event> Events => _events.Where(record => _s.AllRead(record));

    /// <summary>Why it may not be applied; null where it may.</summary>
    public string? Refusal { get; private set; }

    private static (string Driver, string Definition) GuestOf(VmConfig config) => (config.Driver, config.Definition);

    private VmStorage RecordOf(VmName vm) => _s.Vm(vm).Storage!;

    /// <summary>One record names one host, so that host must have the newest data of all former users.</summary>
    private void Merge(VmName vm, DiskSet disks, List<VmName> users)
    {
        var records = users.ConvertAll(RecordOf);
        if (records.Find(record => users.TrueForAll(user => HasNewest(user, record.Host))) is not { } newest)
        {
            Refusal ??= $"the file gives {vm} disks of {string.Join(" and ", users)}, whose newest data is on different hosts: "
                + "copy the disks to one host, and accept them with actorha vm start VM --use-copy-on HOST";
            return;
        }

        Inherit(vm, disks, records, newest);
    }

    /// <summary>A released guest has its newest data where it had it, unless people have given it to another host since.</summary>
    private void TakeBack(VmName vm, DiskSet disks, ClusterConfig next)
    {
        var records = _s.GivenBack.Values.Select(given => given.Storage).OfType<VmStorage>();
        if (records.FirstOrDefault(record => HasAny(record, disks)) is not { } kept) return;
        if (!next.Hosts.ContainsKey(kept.Host)) return;

        var guestsElsewhere = _s.Config.Hosts.Keys.Where(host => host != kept.Host).SelectMany(host => HostInventory.Unmanaged(_s, host));
        var mayHaveMoved = guestsElsewhere.Any(guest => HasAny(kept, guest.Disks));
        if (!mayHaveMoved) Inherit(vm, disks, [kept], kept);
    }

    /// <summary>The record of a released VM is kept until a managed VM has one of its disks again.</summary>
    private void KeepOrForget(View v, ClusterConfig next, IEnumerable<VmName> released)
    {
        foreach (var (vm, given) in _s.GivenBack)
            if (given.Storage is { } kept && IsManaged(kept)) _events.Add(new VmStorageKept(vm, null));

        foreach (var vm in released.Distinct())
        {
            // The record of a DRBD resource outlasts its VM anyway.
            if (_s.Vm(vm).Storage is not { Replicas.IsEmpty: true } record || IsManaged(record)) continue;
            var isShared = _s.Config.Hosts.Keys.All(host => HasNewest(vm, host));
            if (!isShared) _events.Add(new VmStorageKept(vm, record));
        }

        bool IsManaged(VmStorage record) => next.Vms.Any(vm => HasAny(record, v.DisksOf(vm.Key, vm.Value)));
    }

    private static bool HasAny(VmStorage record, DiskSet disks) => record.Names().Names.Any(disks.Has);

    /// <summary>Gives a VM what these records say of its disks.</summary>
    private void Inherit(VmName vm, DiskSet disks, List<VmStorage> records, VmStorage newest)
    {
        var identities = records.SelectMany(record => record.Identities).Where(disk => disks.Has(disk.Name));
        var doubts = records.SelectMany(record => record.Doubts).Where(disk => disks.Has(disk.Name));
        var replicas = _s.Vm(vm).Storage?.Replicas ?? DiskSet.Empty;
        Replace(vm, new(newest.Host, [.. identities], replicas) { Doubts = [.. doubts], IsAccepted = newest.IsAccepted });
    }

    /// <summary>Gives a VM a new record. Its process keeps its old disks, on which no other VM may start under a second name.</summary>
    private void Replace(VmName vm, VmStorage record)
    {
        var former = Presence.IsAnywhere(_s, vm) ? VmStorage.IdentitiesOf(_s.Vm(vm)).Except(record.Identities) : [];
        var complete = new VmStorageRecorded(vm, record with { FormerIdentities = [.. former] });
        _events.Add(_s.AllRead(complete) ? complete : new VmStorageRecorded(vm, record));
    }

    private bool HasNewest(VmName vm, MemberName host) => RecordOf(vm).Host == host || NewestData.OfCopies(_s, vm, host).IsYes;
}
