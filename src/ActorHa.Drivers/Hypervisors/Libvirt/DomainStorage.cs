using System.Collections.Concurrent;
using System.Xml.Linq;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Storage;
using ActorHa.Drivers.Storage.Folders;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>Describes a domain's disks to the storage drivers.</summary>
internal sealed class DomainStorage(LibvirtOptions options, MemberName self, DomainVmMap ids)
{
    /// <summary>Where libvirt last said that each volume of a pool is; null = this host does not have it.</summary>
    private readonly ConcurrentDictionary<string, string?> _volumePaths = new();

    internal VmStorageParts StorageOf(VmName vm, string definition) => StorageOf(vm, definition, _volumePaths) with { KeyOf = KeyOf };

    /// <summary>A domain's disks on a host whose pools have their volumes at these paths.</summary>
    internal VmStorageParts StorageOf(VmName vm, string definition, IReadOnlyDictionary<string, string?> paths)
    {
        var domain = DomainXmlBuilder.Read(definition, vm, self, Epoch.None);
        var read = LibvirtDomain.Of(domain);
        IEnumerable<RbdImage> Images() => RbdImage.InDomain(domain).Concat(RbdImage.InArguments(read.PassedArguments));
        var parts = VmStorageParts.Of(vm, "libvirt", definition, Images).With([.. OtherFirmwareState(read)]);
        // QEMU reaches the volumes of a Ceph or Gluster pool through the network, and they have no path on the host.
        var volumes = read.PoolVolumes()
            .Select(volume => (volume.Disk, Path: paths.GetValueOrDefault(volume.Disk)))
            .Where(volume => volume.Path is null or ['/', ..])
            .ToList();
        return parts with
        {
            Paths = [.. parts.Paths.Union(volumes.Select(volume => volume.Path).OfType<string>())],
            Volumes = volumes,
            NewerImage = OverlayOfStoppedDomain(ids.LastName(vm), domain),
            Folders = [.. DomainPrerequisites.Folders(domain)],
        };
    }

    internal void LocateDisks(VmName vm, string definition)
    {
        var volumes = LibvirtDomain.Of(DomainXmlBuilder.Read(definition, vm, self, Epoch.None)).PoolVolumes().ToList();
        if (volumes.Count == 0) return;
        using var connection = LibvirtConnection.Open(options.Uri);
        foreach (var (disk, pool, volume) in volumes) _volumePaths[disk] = connection.Volume(pool, volume).Path;
    }

    /// <summary>A snapshot of a stopped domain changes only libvirt's own definition, so the guest must start here next.</summary>
    private DiskDoubt? OverlayOfStoppedDomain(string name, XElement domain) =>
        DomainFileInventory.Defined(options, name) is { } kept && Qcow2Overlays.Over(domain, kept.Element) is { } overlay
            ? new(overlay, $"is a snapshot's overlay that only {self} knows", $"run virsh start {name} there")
            : null;

    /// <summary>The state that is not among the definition's disks, because libvirt chooses its place unless it is told.</summary>
    private IEnumerable<FirmwareState> OtherFirmwareState(LibvirtDomain domain)
    {
        if (domain.HasUnnamedVariableStore) yield return FirmwareState.Variables(options.VariablesDirectory);
        foreach (var tpm in LibvirtDomain.EmulatedTpms(domain.Element))
            yield return FirmwareState.Tpm((string?)tpm.Element("source")?.Attribute("path") ?? $"{options.TpmDirectory}/{domain.Uuid}");
    }

    private string? KeyOf(RbdImage image)
    {
        if (image.Secret is not { } secret) return null;
        using var connection = LibvirtConnection.Open(options.Uri);
        return connection.CephKey((string?)secret.Attribute("uuid"), (string?)secret.Attribute("usage") ?? "");
    }
}
