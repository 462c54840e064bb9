using System.Collections.Concurrent;
using System.Xml.Linq;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Tells an unrelated domain that has a VM's name from a copy of that VM. It is unrelated if ActorHa has not defined it, and it shares
/// neither the VM's UUID nor a disk.
/// </summary>
/// <param name="options">Where libvirt's files are.</param>
/// <param name="host">This host's name.</param>
/// <param name="ids">The VMs' definitions.</param>
internal sealed class DomainNameConflicts(LibvirtOptions options, MemberName host, DomainVmMap ids)
{
    /// <summary>The process that was last found to be the VM's. It stays so when its disks or the VM's definition change.</summary>
    private readonly ConcurrentDictionary<VmName, int> _copies = new();

    /// <summary>Why a VM cannot start on a host where an unrelated domain has its name.</summary>
    internal static string Obstacle(VmName vm) =>
        $"another domain there is also named {vm}, with another UUID and other disks: rename it (virsh domrename)";

    /// <summary>Whether a process with a VM's name belongs to an unrelated domain.</summary>
    internal bool IsOther(VmProcess process)
    {
        var vm = process.Vm;
        if (process.Id is not null || _copies.GetValueOrDefault(vm) == process.Pid) return false;
        if (!Guid.TryParse(process.Identity, out var uuid) || DisksIfOtherUuid(vm, uuid) is not { } disks)
        {
            if (ids.Knows(vm)) _copies[vm] = process.Pid;
            return false;
        }

        var status = DomainStatus.Read(options.RuntimeDirectory, vm.Value) is { } read && read.Pid == process.Pid ? read : null;
        // Only the status file names a pool's volume or a network disk as the definition does, and it is written after the process starts.
        var areAllPaths = disks.Names.All(disk => disk.StartsWith('/'));
        if (status is null && (!areAllPaths || IsKnownByName(vm, disks))) return false;
        var isCopy = process.Images.Any(disks.Has) || (status is not null && !IsOther(vm, LibvirtDomain.Of(status.Domain)));
        if (isCopy) _copies[vm] = process.Pid;
        return !isCopy;
    }

    /// <summary>Whether a domain with a VM's name is unrelated to that VM.</summary>
    internal bool IsOther(VmName vm, LibvirtDomain? domain)
    {
        if (domain?.Name != vm.Value || domain.Uuid is not { } uuid) return false;
        var element = domain.Element;
        if (DomainXmlBuilder.IsOurs(element)) return false;
        if (DisksIfOtherUuid(vm, uuid) is not { } disks) return false;
        if (IsKnownByName(vm, disks)) return !VmDisks.Of(domain).IsEmpty;
        return !VmDisks.Of(domain).Names.Concat(AllImages(element)).Any(disks.Has);
    }

    /// <summary>Whether this host has an unrelated domain with the VM's name, running or defined. Reads two small files at most.</summary>
    internal bool Exists(VmName vm)
    {
        if (!ids.Knows(vm)) return false;
        if (DomainStatus.Read(options.RuntimeDirectory, vm.Value) is not { } status)
            return IsOther(vm, DomainFileInventory.Defined(options, vm.Value));
        return _copies.GetValueOrDefault(vm) != status.Pid && IsOther(vm, LibvirtDomain.Of(status.Domain));
    }

    /// <summary>A definition without a UUID and without disks cannot be told from another domain that has no disks.</summary>
    private bool IsKnownByName(VmName vm, DiskSet disks) => !ids.HasUuid(vm) && disks.IsEmpty;

    /// <summary>The VM's disks on this host; null if a domain with this UUID counts as a VM, whatever it writes to.</summary>
    private DiskSet? DisksIfOtherUuid(VmName vm, Guid uuid)
    {
        if (ids.VmOf(uuid) is not null || ids.DefinitionOf(vm) is not { } definition) return null;
        if (LibvirtDomain.Read(definition, out _) is null) return null;
        var own = LibvirtDomain.Of(DomainXmlBuilder.Read(definition, vm, host, Epoch.None));
        return own.Uuid == uuid ? null : VmDisks.Of(own);
    }

    /// <summary>
    /// A domain's images, including backing images and shared disks: an overlay on the VM's disk is newer data of the VM.
    /// </summary>
    private static IEnumerable<string> AllImages(XElement domain) =>
        domain.Elements("devices").Elements("disk").Where(disk => disk.Element("readonly") is null).Descendants("source")
            .Select(source => (string?)source.Attribute("file") ?? (string?)source.Attribute("dev")).OfType<string>();
}
