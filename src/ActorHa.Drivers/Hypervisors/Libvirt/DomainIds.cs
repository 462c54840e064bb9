using System.Collections.Concurrent;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Which VM a domain is. People may call it otherwise than the cluster calls its VM: its identity (UUID) tells. What carries the name of
/// a VM counts as that VM too, since a copy that was defined anew has another identity; <see cref="NamesakeDomains"/> has the exception.
/// </summary>
internal sealed class DomainIds
{
    private readonly ConcurrentDictionary<VmName, (string Definition, Guid? Id)> _known = new();
    private readonly ConcurrentDictionary<string, VmName> _calledOtherwise = new(StringComparer.Ordinal);

    /// <summary>Takes in what the cluster manages. What has left may still run, and be stopped.</summary>
    internal void Know(IReadOnlyDictionary<VmName, string> definitions)
    {
        foreach (var (vm, definition) in definitions)
            if (!_known.TryGetValue(vm, out var known) || known.Definition != definition)
                _known[vm] = (definition, LibvirtDomain.Read(definition, out _)?.Uuid);
    }

    /// <summary>Whether the cluster manages the VM, or did during this agent's run.</summary>
    internal bool Knows(VmName vm) => _known.ContainsKey(vm);

    /// <summary>Whether the VM's definition has a UUID.</summary>
    internal bool HasUuid(VmName vm) => _known.GetValueOrDefault(vm).Id is not null;

    /// <summary>The VM's disks if its definition has another UUID, and no VM has this one; else null.</summary>
    internal DiskSet? DisksIfOtherUuid(VmName vm, Guid uuid)
    {
        if (_known.GetValueOrDefault(vm) is not (var definition, { } own) || own == uuid || VmOf(uuid) is not null) return null;
        var disks = VmDisks.Of(vm, new VmConfig(0, 0, false, [], 0, default, default, "libvirt", definition));
        // A name with a placeholder cannot be compared.
        return disks.IsEmpty || disks.Names.Any(disk => disk.Contains('{', StringComparison.Ordinal)) ? null : disks;
    }

    /// <summary>A process of libvirt's, as its VM's.</summary>
    internal VmProcess Claim(VmProcess process, IReadOnlyList<string> arguments)
    {
        var id = IdIn(arguments);
        var isOurs = Arguments.ValuesOf(arguments, "-fw_cfg").Any(entry => entry.Contains(DomainText.OwnEntries, StringComparison.Ordinal));
        if (!isOurs) process = process with { Identity = id?.ToString() };
        if (process.Epoch is not null || _known.ContainsKey(process.Vm)) return process;
        if (VmOf(id) is not { } vm) return process;
        _calledOtherwise[process.Vm.Value] = vm;
        return process with { Vm = vm, Id = process.Vm.Value };
    }

    /// <summary>The hook has found that a domain is this VM.</summary>
    internal void Learn(string domain, VmName vm)
    {
        if (domain != vm.Value && !_known.ContainsKey(new VmName(domain))) _calledOtherwise[domain] = vm;
    }

    /// <summary>The VM that libvirt speaks of under this name.</summary>
    internal VmName VmOf(string domain) => _calledOtherwise.TryGetValue(domain, out var vm) ? vm : new VmName(domain);

    /// <summary>Under which name libvirt has a definition of its own of a VM; null where it has none.</summary>
    /// <param name="vm">The VM.</param>
    /// <param name="defined">All that libvirt has, with their identities.</param>
    internal string? DefinedAs(VmName vm, IReadOnlyDictionary<string, Guid> defined)
    {
        if (defined.ContainsKey(vm.Value)) return vm.Value;
        if (_known.GetValueOrDefault(vm).Id is not { } id) return null;
        foreach (var (name, its) in defined)
            if (its == id && !_known.ContainsKey(new VmName(name))) return name;
        return null;
    }

    /// <summary>The VM whose definition has this UUID; null = none.</summary>
    internal VmName? VmOf(Guid? id)
    {
        if (id is null) return null;
        foreach (var (vm, known) in _known)
            if (known.Id == id) return vm;
        return null;
    }

    /// <summary>libvirt tells QEMU the guest's identity: <c>-uuid</c>.</summary>
    private static Guid? IdIn(IReadOnlyList<string> arguments) =>
        Guid.TryParse(Arguments.ValuesOf(arguments, "-uuid").FirstOrDefault(), out var id) ? id : null;
}
