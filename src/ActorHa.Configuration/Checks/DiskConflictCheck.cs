using ActorHa.Configuration.Proxmox;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Finds disks and MAC addresses that two VMs use. A copied block with an unchanged disk would corrupt that disk, whether the VMs run on
/// one host or two. QEMU's <c>readonly</c> and <c>share-rw</c> allow sharing.
/// </summary>
internal static class DiskConflictCheck
{
    /// <summary>Reports each VM that uses a disk or MAC address of another VM.</summary>
    public static void Look(IEnumerable<(string Name, Section Section)> vms, ConfigWarnings doubts)
    {
        var all = vms.SelectMany(vm => Things(vm.Name, vm.Section).Select(t => (Vm: vm.Name, vm.Section, t.Thing, t.Origin))).ToList();
        var owners = all.Where(t => !t.Thing.MayShare).DistinctBy(t => t.Thing.Name).ToDictionary(t => t.Thing.Name, t => t.Vm);
        foreach (var (vm, section, (name, what, mayShare), origin) in all)
        {
            var key = section.PathOf("definition");
            if (!mayShare && DiskNames.IsNumberedByKernel(name))
                doubts.Warn(origin, key, name, DiskNames.Lasting,
                    "kernel disk names can change at every boot: on another host the VM may write to the wrong disk");
            if (!owners.TryGetValue(name, out var owner) || owner == vm) continue;
            var found = $"{name}, which is {owner}'s {what}";
            if (mayShare)
                doubts.Warn(origin, key, found, $"a {what} of its own, or one that {owner} shares or only reads as well",
                    $"{owner} expects exclusive write access; on one host QEMU does not start the second");
            else doubts.Fault(origin, key, found, $"a {what} of its own");
        }
    }

    private static IEnumerable<(VmResource Thing, Origin Origin)> Things(string name, Section section)
    {
        if (section.Value("definition") is HoconScalar text) return Things(name, section, text).Select(thing => (thing, text.Origin));
        var items = QemuArgumentParser.ArgumentsOf(section);
        string[] arguments = [.. items.Select(a => QemuArgumentParser.Filled(a.Text, name))];
        var disks = QemuDisks.Of(arguments).Select(d => (new VmResource(d.File, "disk", d.MayShare), items[d.Argument].Origin));
        return arguments.SelectMany((argument, at) => Addresses(argument).Select(a => (a, items[at].Origin))).Concat(disks);
    }

    private static IEnumerable<VmResource> Things(string name, Section section, HoconScalar text)
    {
        var driver = (section.Value("driver") as HoconScalar)?.Text.ToLowerInvariant();
        if (ProxmoxGuestKind.Of(driver) is not null) return [new($"VM {text.Text.TrimStart('0')}", "VM")];
        return LibvirtDomain.Read(QemuArgumentParser.Filled(text.Text, name), out _)?.Resources() ?? [];
    }

    private static IEnumerable<VmResource> Addresses(string argument) =>
        QemuArgumentParser.Options(argument).Where(o => o.Key is "mac" or "macaddr").Select(o => VmResource.Address(o.Value));
}

/// <summary>A resource of a VM, such as a disk or a MAC address, that could conflict with another VM's.</summary>
/// <param name="Name">The normalised name.</param>
/// <param name="What">The kind of resource, for messages.</param>
/// <param name="MayShare">The VM's definition declares the resource read-only or shared.</param>
internal sealed record VmResource(string Name, string What, bool MayShare = false)
{
    /// <summary>The address of a network card.</summary>
    public static VmResource Address(string mac) => new(mac.ToLowerInvariant().Replace('-', ':'), "network address");
}
