using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;

namespace ActorHa.Configuration;

/// <summary>The disks that a VM writes to and has not declared shared, by the names that <c>config check</c> compares.</summary>
public static class VmDisks
{
    /// <summary>Caches parsed definitions while a configuration refers to them, because the rules ask after every journal entry.</summary>
    private static readonly ConditionalWeakTable<string, ParsedDefinition> Known = [];

    /// <summary>A <see cref="DiskReader"/>. A definition that cannot be read has no disks: nothing can be started from it.</summary>
    public static DiskSet Of(VmName vm, VmConfig config) => Of(vm, config.Driver, config.Definition);

    /// <summary>The disks in a driver's definition of a VM.</summary>
    public static DiskSet Of(VmName vm, string driver, string definition)
    {
        if (Known.TryGetValue(definition, out var known) && (known.Vm, known.Driver) == (vm, driver)) return known.Disks;
        var disks = new DiskSet(Read(vm.Value, driver, definition));
        Known.AddOrUpdate(definition, new(vm, driver, disks));
        return disks;
    }

    /// <summary>The files among a VM's disks that hold its UEFI variables.</summary>
    public static DiskSet VariableStores(VmName vm, string driver, string definition)
    {
        var stores = driver switch
        {
            "libvirt" => LibvirtDomain.Read(QemuArgumentParser.Filled(definition, vm.Value), out _)?.VariableStores() ?? [],
            "qemu" => QemuDisks.VariableStores([.. Arguments(definition).Select(word => QemuArgumentParser.Filled(word, vm.Value))]),
            _ => [],
        };
        var files = stores.Where(store => store.StartsWith('/') && !store.StartsWith("/dev/", StringComparison.Ordinal));
        return new(files.Where(Of(vm, driver, definition).Has));
    }

    private static IEnumerable<string> Read(string vm, string driver, string definition) => driver switch
    {
        // Proxmox VE keeps the list of volumes itself, and its driver reports them. The number stands for all of them.
        _ when ProxmoxGuestKind.Of(driver) is not null => [$"of VM {definition}"],
        "libvirt" => OfDomain(LibvirtDomain.Read(QemuArgumentParser.Filled(definition, vm), out _)),
        _ => OfArguments(Arguments(definition).Select(argument => QemuArgumentParser.Filled(argument, vm))),
    };

    private static IEnumerable<string> OfArguments(IEnumerable<string> arguments) =>
        QemuDisks.Of([.. arguments]).Where(disk => !disk.MayShare).Select(disk => disk.File);

    /// <summary>The disks of any domain, managed or not.</summary>
    public static DiskSet Of(LibvirtDomain domain) => new(OfDomain(domain));

    private static IEnumerable<string> OfDomain(LibvirtDomain? domain)
    {
        var address = VmResource.Address("").What;
        return domain?.Resources().Where(thing => !thing.MayShare && thing.What != address).Select(thing => thing.Name) ?? [];
    }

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

    private sealed record ParsedDefinition(VmName Vm, string Driver, DiskSet Disks);
}
