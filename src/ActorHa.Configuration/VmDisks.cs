using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorHa.Core;

namespace ActorHa.Configuration;

/// <summary>The disks that a VM writes to and has not declared shared, by the names that <c>config check</c> compares.</summary>
public static class VmDisks
{
    /// <summary>The rules ask with each entry; a definition is parsed once for as long as a configuration holds it.</summary>
    private static readonly ConditionalWeakTable<string, Parsed> Known = [];

    /// <summary>A <see cref="DiskReader"/>. A definition that cannot be read has no disks: nothing can be started from it.</summary>
    public static DiskSet Of(VmName vm, VmConfig config)
    {
        if (Known.TryGetValue(config.Definition, out var known) && (known.Vm, known.Driver) == (vm, config.Driver)) return known.Disks;
        var disks = new DiskSet(Read(vm.Value, config));
        Known.AddOrUpdate(config.Definition, new(vm, config.Driver, disks));
        return disks;
    }

    private static IEnumerable<string> Read(string vm, VmConfig config) => config.Driver switch
    {
        // Proxmox VE keeps the list of volumes itself, and its driver reports them. The number stands for all of them.
        "proxmox" => [$"of VM {config.Definition}"],
        "libvirt" => OfDomain(QemuWords.Filled(config.Definition, vm)),
        _ => QemuDisks.Of([.. Arguments(config.Definition).Select(a => QemuWords.Filled(a, vm))]).Where(d => !d.MayShare).Select(d => d.File),
    };

    private static IEnumerable<string> OfDomain(string xml) =>
        (LibvirtDomain.Read(xml, out _)?.Things() ?? []).Where(t => !t.MayShare && t.What != VmThing.Address("").What).Select(t => t.Name);

    private static IEnumerable<string> Arguments(string definition)
    {
        try
        {
            return (JsonSerializer.Deserialize<string?[]>(definition) ?? []).OfType<string>();
        }
        catch (JsonException)
        {
            return [];
        }
    }

    private sealed record Parsed(VmName Vm, string Driver, DiskSet Disks);
}
