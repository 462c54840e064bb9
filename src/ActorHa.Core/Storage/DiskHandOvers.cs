namespace ActorHa.Core;

/// <summary>What is recorded of a disk goes with it when a configuration renames its VM, or gives it to another one.</summary>
internal sealed class DiskHandOvers
{
    private readonly ClusterState _s;
    private readonly List<Event> _events = [];

    /// <summary>Compares the records with the disks that the VMs will have.</summary>
    public DiskHandOvers(ClusterState s, View v, ClusterConfig next)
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
            if (UnusedRecord(disks, users, next) is { } unused) Inherit(vm, disks, [.. users.Select(RecordOf), unused], unused);
            else if (users.Exists(user => user != vm)) Merge(vm, disks, users);
        }
        if (UnusedDisks.After(s, v, next) is { } unusedNow) _events.Add(unusedNow);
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

    /// <summary>The record of a disk that no VM has had meanwhile, if its host also has the newest data of the other disks.</summary>
    private VmStorage? UnusedRecord(DiskSet disks, List<VmName> users, ClusterConfig next)
    {
        if (UnusedDisks.Of(_s, disks) is not { } unused || !next.Hosts.ContainsKey(unused.Host)) return null;
        return users.TrueForAll(user => HasNewest(user, unused.Host)) ? unused : null;
    }

    /// <summary>Gives a VM what these records say of its disks.</summary>
    private void Inherit(VmName vm, DiskSet disks, List<VmStorage> records, VmStorage newest)
    {
        var identities = records.SelectMany(record => record.Only(disks).Identities).Distinct();
        var doubts = records.SelectMany(record => record.Only(disks).Doubts).Distinct();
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
