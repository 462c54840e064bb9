using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// The tables of <see cref="DiskUsers"/>. They follow only from the constructor's arguments, which a start does not change, so many states
/// share them.
/// </summary>
internal sealed class DiskTables
{
    private readonly ClusterConfig _config;
    private readonly Use[] _uses;
    private readonly DiskReader _reader;
    private readonly ImmutableSortedDictionary<VmName, VmDescription> _described;

    private DiskTables(ClusterConfig config, Use[] uses, DiskReader reader, ImmutableSortedDictionary<VmName, VmDescription> described)
    {
        (_config, _uses, _reader, _described) = (config, uses, reader, described);
        foreach (var (vm, settings) in config.Vms) Needs[vm] = reader(vm, settings).Union(described.GetValueOrDefault(vm)?.Disks);
        // One disk may have two names.
        foreach (var (vm, storage, writes, isAnywhere, _) in uses)
        {
            if (storage is null) continue;
            // A VM that runs nowhere does not need the disks of its former definition, which another VM may have by now.
            var names = isAnywhere ? NeededBy(vm).Union(writes) : NeededBy(vm);
            var identities = storage.IdentitiesWith(writes).Where(disk => names.Has(disk.Name));
            Needs[vm] = NeededBy(vm).Union(DiskIds.Of(identities));
        }
        foreach (var use in uses.Where(use => use.IsAnywhere))
            foreach (var disk in NeededBy(use.Vm).Union(use.Writes).Names)
                if (!Users.TryAdd(disk, [use.Vm])) Users[disk].Add(use.Vm);
        FailingOver = (
            from use in uses
            where use.HasLostHost
            from disk in NeededBy(use.Vm).Names
            select (Disk: disk, use.Vm)).ToLookup(need => need.Disk, need => need.Vm);
        Shared = [.. config.Vms.Keys.SelectMany(vm => SharedBy(vm).Names.Select(disk => (disk, vm.Value)))];
        var claims = Needs.SelectMany(vm => vm.Value.Names.Select(disk => (Disk: disk, Vm: vm.Key)))
            .Concat(Users.SelectMany(users => users.Value.Select(vm => (Disk: users.Key, Vm: vm))));
        AreDisjoint = claims.Distinct().CountBy(claim => claim.Disk).All(claimants => claimants.Value == 1);
    }

    /// <summary>The disks that each VM's next start would write to.</summary>
    public Dictionary<VmName, DiskSet> Needs { get; } = [];

    /// <summary>The VMs that may be writing to each disk.</summary>
    public Dictionary<string, List<VmName>> Users { get; } = [];

    /// <summary>The VMs that have lost their host, by their disks. Another VM that has waited for one must not get it in between.</summary>
    public ILookup<string, VmName> FailingOver { get; }

    /// <summary>The drives that the hypervisor marks as shared, each with a VM that has it.</summary>
    public (string Disk, string Guest)[] Shared { get; }

    /// <summary>Whether no disk is needed or used by two VMs. On such a site, a waiting VM costs no lookup of its disks.</summary>
    public bool AreDisjoint { get; }

    /// <summary>The tables for this state and view. They are the earlier ones if nothing that they follow from has changed.</summary>
    public static DiskTables Of(ClusterState s, View v, DiskTables? earlier)
    {
        var uses = Array.ConvertAll(s.Derived.Vms, vm => UseOf(s, vm.Key, vm.Value));
        var isUnchanged = earlier is not null
            && earlier.AreFor(v)
            && ReferenceEquals(earlier._config, s.Config)
            && earlier._uses.AsSpan().SequenceEqual(uses);
        return isUnchanged ? earlier! : new(s.Config, uses, v.DisksOf, v.Described);
    }

    /// <summary>Whether they were computed with this view's reading of the hypervisors' configurations.</summary>
    public bool AreFor(View v) => _reader == v.DisksOf && ReferenceEquals(_described, v.Described);

    public DiskSet NeededBy(VmName vm) => Needs.GetValueOrDefault(vm) ?? DiskSet.Empty;

    public DiskSet SharedBy(VmName vm) => _described.GetValueOrDefault(vm)?.SharedDisks ?? DiskSet.Empty;

    private static Use UseOf(ClusterState s, VmName vm, VmState state)
    {
        var hasLostHost = state is { Wanted: true, Owner: not null } && !s.IsOwned(state);
        return new(vm, state.Storage, state.Writes, Presence.IsAnywhere(s, vm, state), hasLostHost);
    }

    private readonly record struct Use(VmName Vm, VmStorage? Storage, DiskSet? Writes, bool IsAnywhere, bool HasLostHost);
}
