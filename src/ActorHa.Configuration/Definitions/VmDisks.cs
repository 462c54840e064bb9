using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Xml.Linq;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;

namespace ActorHa.Configuration;

/// <summary>The disks that a VM writes to and has not declared shared, by the names that <c>config check</c> compares.</summary>
public static class VmDisks
{
    private static readonly XNamespace Qemu = "http://libvirt.org/schemas/domain/qemu/1.0";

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

    /// <summary>
    /// The files among a VM's disks that only hold its UEFI variables. No two VMs may share one, but each host may have its own.
    /// </summary>
    public static DiskSet VariableStores(VmName vm, string driver, string definition)
    {
        var stores = driver switch
        {
            "libvirt" => LibvirtDomain.Read(QemuArgumentParser.Filled(definition, vm.Value), out _)?.VariableStores() ?? [],
            "qemu" => QemuDisks.VariableStores([.. Arguments(definition).Select(word => QemuArgumentParser.Filled(word, vm.Value))]),
            _ => [],
        };
        return new(stores.Where(store => store.StartsWith('/') && !store.StartsWith("/dev/", StringComparison.Ordinal)));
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

    /// <summary>A domain may hand disks straight to QEMU, in its <c>qemu:commandline</c>.</summary>
    private static IEnumerable<string> OfDomain(LibvirtDomain? domain)
    {
        if (domain is null) return [];
        var address = VmResource.Address("").What;
        var passed =
            domain.Element.Elements(Qemu + "commandline").Elements(Qemu + "arg").Select(arg => (string?)arg.Attribute("value") ?? "");
        return domain.Resources().Where(thing => !thing.MayShare && thing.What != address)
            .Select(thing => thing.Name).Concat(OfArguments(passed));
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
