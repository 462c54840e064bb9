using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

// This part describes a domain's disks to the storage drivers.
internal sealed partial class LibvirtBackend
{
    /// <inheritdoc/>
    public VmStorageParts StorageOf(VmName vm, string definition)
    {
        var domain = DomainXmlBuilder.Read(definition, vm, _host, Epoch.None);
        var parts = VmStorageParts.Of(VmDisks.Of(vm, Driver, definition), () => RbdImage.InDomain(domain));
        return parts with { KeyOf = KeyOf, Folders = [.. DomainPrerequisites.Folders(domain)] };
    }

    private string? KeyOf(RbdImage image)
    {
        if (image.Secret is not { } secret) return null;
        using var connection = LibvirtConnection.Open(_options.Uri);
        return connection.CephKey((string?)secret.Attribute("uuid"), (string?)secret.Attribute("usage") ?? "");
    }
}
