using System.Xml.Linq;
using static ActorHa.Drivers.Hypervisors.Libvirt.LibvirtCalls;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

// This part reads libvirt's storage pools, networks, filters and secrets.
internal sealed partial class LibvirtConnection
{
    // virSecretUsageType
    private const int ForVolume = 1, ForCeph = 2, ForIscsi = 3;

    /// <summary>Whether a storage pool is started (null: there is none), and the path of a volume in it (null: there is none).</summary>
    internal (bool? IsActive, string? Path) Volume(string pool, string volume) =>
        With<(bool?, string?)>(virStoragePoolLookupByName(_handle, pool), virStoragePoolFree, (null, null), found =>
            virStoragePoolIsActive(found) != 1
                ? (false, null)
                : (true, With(virStorageVolLookupByName(found, volume), virStorageVolFree, null, it => Text(virStorageVolGetPath(it)))));

    /// <summary>Whether a network is started (null: there is none), and its XML.</summary>
    internal (bool? IsActive, XElement? Xml) Network(string name) =>
        With<(bool?, XElement?)>(virNetworkLookupByName(_handle, name), virNetworkFree, (null, null), found =>
            (virNetworkIsActive(found) == 1, XElement.Parse(Text(virNetworkGetXMLDesc(found, 0)))));

    /// <summary>Whether a network filter is defined.</summary>
    internal bool HasFilter(string name) => With(virNWFilterLookupByName(_handle, name), virNWFilterFree, false, _ => true);

    /// <summary>Whether a secret is defined.</summary>
    internal bool HasSecret(string uuid) => With(virSecretLookupByUUIDString(_handle, uuid), virSecretFree, false, _ => true);

    /// <summary>Whether a secret is defined for a use; <paramref name="type"/> as a disk's <c>secret</c> element has it.</summary>
    internal bool HasSecret(string? type, string usage)
    {
        var kind = type switch { "ceph" => ForCeph, "iscsi" => ForIscsi, _ => ForVolume };
        return With(virSecretLookupByUsage(_handle, kind, usage), virSecretFree, false, _ => true);
    }

    /// <summary>A Ceph key, as Ceph writes it; null if there is none, or its secret is private.</summary>
    internal string? CephKey(string? uuid, string usage) => With(
        uuid is null ? virSecretLookupByUsage(_handle, ForCeph, usage) : virSecretLookupByUUIDString(_handle, uuid),
        virSecretFree, null, Base64ValueOf);

    /// <summary>Queries and frees an object that was looked up. If a working daemon cannot find it, a start could not either.</summary>
    private T With<T>(nint found, Func<nint, int> free, T missing, Func<nint, T> ask)
    {
        if (found == 0)
        {
            var error = LibvirtException.Last();
            return IsAlive ? missing : throw error;
        }

        try
        {
            return ask(found);
        }
        finally
        {
            _ = free(found);
        }
    }
}
