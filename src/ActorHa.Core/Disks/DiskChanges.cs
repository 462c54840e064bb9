using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a new configuration does to the disks of VMs: what has to be recorded with it, or why it is refused.</summary>
internal sealed class DiskChanges
{
    private readonly ClusterState _s;
    private readonly View _v;
    private readonly List<Event> _events = [];
    private readonly List<string> _notes = [];

    /// <summary>Compares the configuration with the disks that VMs have now.</summary>
    public DiskChanges(ClusterState s, View v, ApplyConfig c)
    {
        (_s, _v, Config) = (s, v, c.Config);
        foreach (var vm in s.Config.Vms.Keys.Except(c.Config.Vms.Keys)) Refusal ??= WhyUnsettled(vm);
        foreach (var (vm, config) in c.Config.Vms) Refusal ??= WhyOld(vm, config, c.AllowOldDisks.Contains(vm));
        foreach (var vm in s.Derived.Operated.Where(vm => s.OperationOf(vm)!.IsMigration)) Refusal ??= WhyNotWhileMigrated(vm);
        Refusal ??= s.Config.Vms.Keys.Except(c.Release).Select(WhyStillRuns).FirstOrDefault(why => why is not null);
        var kept = s.Config.Vms.Keys.Except(c.Release).Select(Kept).OfType<VmDisksKept>().ToList();
        _events.AddRange(kept);
        foreach (var holder in kept.Where(holder => Config.Vms.ContainsKey(holder.Vm)))
            foreach (var vm in Config.Vms.Keys.Where(vm => vm != holder.Vm && After(vm).Names.Any(holder.Disks.Has)))
                _notes.Add($"{vm} cannot start before {holder.Vm} is stopped, which still has one of its disks");
        Refusal ??= WhyUnknown();
        _events.AddRange(s.Config.Vms.Where(vm => LosesPin(vm.Key, vm.Value)).Select(vm => new VmPinned(vm.Key, null)));
        _events.AddRange(Config.Vms.Keys.Select(WithoutGainedDisks).OfType<Event>());
        _events.AddRange(LeftUnsettled().Concat(UnusedDisks.HandOver(s, v, Config)));
    }

    /// <summary>The configuration to apply: the file's, with the definitions that have followed running VMs.</summary>
    public ClusterConfig Config { get; private set; }

    /// <summary>What is recorded after it, in the same entry.</summary>
    public IReadOnlyList<Event> Events => _events;

    /// <summary>Notes for the operator, appended to the entry's explanation.</summary>
    public string Notes => string.Concat(_notes.Select(note => $"; {note}"));

    /// <summary>Why it may not be applied; null where it may.</summary>
    public string? Refusal { get; }

    private DiskSet Before(VmName vm) => _s.Config.Vms.TryGetValue(vm, out var config) ? _v.DisksOf(vm, config) : DiskSet.Empty;

    private DiskSet After(VmName vm) => Config.Vms.TryGetValue(vm, out var config) ? _v.DisksOf(vm, config) : DiskSet.Empty;

    /// <summary>A file that is older than a snapshot or a block copy does not take the VM back to before it.</summary>
    private string? WhyOld(VmName vm, VmConfig config, bool isAllowed)
    {
        var (now, named) = (Before(vm), _v.DisksOf(vm, config));
        var file = _s.Config.Vms.ContainsKey(vm) ? _s.Vm(vm).File : null;
        if (!isAllowed && file?.Digest == OlderDefinitions.DigestOf(config))
        {
            Config = Config with { Vms = Config.Vms.SetItem(vm, config with { Definition = _s.Config.Vms[vm].Definition }) };
            _notes.Add($"{vm} keeps the disks that it has now ({now}), which the file does not name yet");
            return null;
        }
        var wayOut = $"correct the file, or go back on purpose with --allow-old-disks {vm}";
        var old = _s.ReplacedDisks.Where(disk => named.Has(disk.Name)).ToList();
        if (!isAllowed && old.Find(disk => !now.Has(disk.Name)) is { } stale)
            return $"the file gives {vm} the disk {stale.Name}, which {stale.Vm} has left for a newer one: {wayOut}";
        if (!isAllowed && UnsettledUser(vm, named.Except(now)) is { } other)
            return $"the file gives {vm} a disk that {other} may have left for a newer one, because {_s.Vm(other).Unsettled}: {wayOut}";
        if (!isAllowed && file is not null && now.Except(file.Disks).Except(named) is { IsEmpty: false } missing)
            return $"{vm} now writes to {missing}, which the file does not name: {wayOut}";
        if (_s.Vm(vm).File is not null || (isAllowed && old.Count > 0)) _events.Add(new VmDisksConfigured(vm, named));
        return null;
    }

    /// <summary>A VM that waits for an operator to check its disks. Another VM would not wait on them.</summary>
    private VmName? UnsettledUser(VmName vm, DiskSet gained) => _s.Config.Vms.Keys
        .Where(other => other != vm && _s.Vm(other).Unsettled is not null && Before(other).Names.Any(gained.Has))
        .Select(other => (VmName?)other).FirstOrDefault();

    /// <summary>The journal forgets a VM with its name, so a VM stays in the configuration until it is known where its data is.</summary>
    private string? WhyUnsettled(VmName vm)
    {
        var state = _s.Vm(vm);
        if (state.Destroyed is not null || DiskAccess.WhyUnsettled(vm, state) is not { } why) return null;
        if (state.Unsettled is not { } job) return $"{vm} cannot be removed or renamed, because it {why}";
        var runs = _s.Config.Hosts.Keys.Any(host => Presence.HasProcess(Trial.Of(_s), vm, host));
        if (runs) return $"{vm} cannot be removed or renamed, because {job}: wait until that is over";
        var instead = _s.IsObserving ? "; in observe mode, start it with its hypervisor instead" : "";
        return $"{vm} cannot be removed or renamed, because it {why}{instead}";
    }

    /// <summary>Another VM may have used a disk since this one had it, so what the record still says of it does not count.</summary>
    private VmStorageRecorded? WithoutGainedDisks(VmName vm)
    {
        var gained = After(vm).Except(Before(vm)).Except(_s.Vm(vm).Writes ?? DiskSet.Empty);
        if (_s.Vm(vm).Storage is not { } record || !record.HasAny(gained)) return null;
        return new(vm, record.Only(record.Names().Except(gained)));
    }

    /// <summary>Version 0.7.0 let a VM go that waited for an operator to check its disks. It waits again when it is added.</summary>
    private IEnumerable<Event> LeftUnsettled()
    {
        foreach (var (vm, given) in _s.GivenBack)
        {
            if (given.Unsettled is null || !Config.Vms.ContainsKey(vm)) continue;
            yield return new VmDisksUnsettled(vm, given.Unsettled);
            yield return new VmLeftUnsettled(vm, null);
        }
    }

    /// <summary>
    /// The target of a migration builds its process from the definition in force, and would get other disks than the guest has.
    /// </summary>
    private string? WhyNotWhileMigrated(VmName vm)
    {
        const string Later = "try again when that has ended";
        if (!Config.Vms.TryGetValue(vm, out var next)) return $"{vm} is being migrated, and the file removes it: {Later}";
        if (!_s.OperationOf(vm)!.IsMigrating || _s.Config.Vms.GetValueOrDefault(vm) is not { } now) return null;
        var isSame = (now.Driver, now.Definition) == (next.Driver, next.Definition);
        return isSame ? null : $"{vm} is being migrated, and the file changes its definition: {Later}";
    }

    /// <summary>Nobody stops a process that the cluster does not own, and the journal would forget its disks with its VM.</summary>
    private string? WhyStillRuns(VmName vm)
    {
        if (Config.Vms.ContainsKey(vm)) return null;
        var isOutside = _s.Vm(vm).Outside is not null;
        var hosts = _s.Config.Hosts.Keys.Where(host => Presence.IsReported(_s, vm, host)).ToList();
        if (!isOutside && hosts.Count == 0) return null;
        var where = isOutside ? "may run outside the cluster" : $"runs on {string.Join(" and ", hosts)}";
        if (!isOutside && !_s.Config.Vms[vm].HasOtherStarters) return $"the file removes {vm}, which {where}: shut its guest down first";
        var writes = Before(vm).Union(_s.Vm(vm).Writes);
        return Config.Vms.Keys.Where(other => After(other).Names.Any(writes.Has))
            .Select(other => $"the file gives {other} a disk of {vm}, which {where}: stop {vm} first")
            .FirstOrDefault();
    }

    /// <summary>The disks that the VM's process goes on writing to; null where the new configuration names the same.</summary>
    private VmDisksKept? Kept(VmName vm)
    {
        var state = _s.Vm(vm);
        if (!Presence.IsAnywhere(_s, vm)) return null;
        // An adopted process has no start at which its older definition could be noted.
        var isRedefined = state.Adopted != 0 && Config.Vms.GetValueOrDefault(vm)?.Definition != _s.Config.Vms[vm].Definition;
        if (Before(vm).Equals(After(vm)) && !isRedefined) return null;
        // One that is being started may get either definition, and so may one that an operator restarts in maintenance.
        if (state is { Active: true, Writes: not null } && _s.Maintenance is null) return null;
        return new(vm, Before(vm).Union(state.Writes).Union(_v.Described.GetValueOrDefault(vm)?.Disks));
    }

    /// <summary>A removed VM may still run without a record of its disks, so no other VM gets a disk that might be one of those.</summary>
    private string? WhyUnknown()
    {
        var unknown = _s.Derived.Leaving.Where(vm => _s.Vm(vm).Writes is null).ToList();
        foreach (var vm in Config.Vms.Keys)
        {
            // One that never ran waits for all that were removed: see Placer.
            if (_s.Vm(vm).Epoch == Epoch.None || After(vm).Except(Before(vm)).IsEmpty) continue;
            foreach (var other in unknown)
                if (other != vm)
                    return $"the file gives {vm} a disk that {other} may still write to: stop {other} first, and wait for its end";
        }
        return null;
    }

    /// <summary>If its definition changes, the hypervisor must report again whether it has a local disk.</summary>
    private bool LosesPin(VmName vm, VmConfig config) =>
        _s.Vm(vm).Pin is not null && Config.Vms.TryGetValue(vm, out var next) && next.Definition != config.Definition;
}
