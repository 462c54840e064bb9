using System.Runtime.InteropServices;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

// Snapshots, checkpoints, storage pools, networks, filters and secrets (libvirt-domain-snapshot.h and its neighbours).
internal static unsafe partial class LibvirtCalls
{
    /// <summary>A text that libvirt has allocated, which is freed.</summary>
    /// <exception cref="LibvirtException">The call gave none.</exception>
    internal static string Text(nint text)
    {
        if (text == 0) throw LibvirtException.Last();
        var copy = Marshal.PtrToStringUTF8(text)!;
        NativeMemory.Free((void*)text);
        return copy;
    }

    [LibraryImport(Library)]
    internal static partial int virDomainListAllSnapshots(DomainHandle domain, out nint* snapshots, uint flags);

    [LibraryImport(Library)]
    internal static partial nint virDomainSnapshotGetXMLDesc(nint snapshot, uint flags);

    [LibraryImport(Library)]
    internal static partial int virDomainSnapshotIsCurrent(nint snapshot, uint flags);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint virDomainSnapshotCreateXML(DomainHandle domain, string xml, uint flags);

    [LibraryImport(Library)]
    internal static partial int virDomainSnapshotFree(nint snapshot);

    [LibraryImport(Library)]
    internal static partial int virDomainListAllCheckpoints(DomainHandle domain, out nint* checkpoints, uint flags);

    [LibraryImport(Library)]
    internal static partial nint virDomainCheckpointGetXMLDesc(nint checkpoint, uint flags);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint virDomainCheckpointCreateXML(DomainHandle domain, string xml, uint flags);

    [LibraryImport(Library)]
    internal static partial int virDomainCheckpointFree(nint checkpoint);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint virStoragePoolLookupByName(LibvirtConnectionHandle connection, string name);

    [LibraryImport(Library)]
    internal static partial int virStoragePoolIsActive(nint pool);

    [LibraryImport(Library)]
    internal static partial int virStoragePoolFree(nint pool);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint virStorageVolLookupByName(nint pool, string name);

    [LibraryImport(Library)]
    internal static partial nint virStorageVolGetPath(nint volume);

    [LibraryImport(Library)]
    internal static partial int virStorageVolFree(nint volume);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint virNetworkLookupByName(LibvirtConnectionHandle connection, string name);

    [LibraryImport(Library)]
    internal static partial int virNetworkIsActive(nint network);

    [LibraryImport(Library)]
    internal static partial nint virNetworkGetXMLDesc(nint network, uint flags);

    [LibraryImport(Library)]
    internal static partial int virNetworkFree(nint network);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint virNWFilterLookupByName(LibvirtConnectionHandle connection, string name);

    [LibraryImport(Library)]
    internal static partial int virNWFilterFree(nint filter);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint virSecretLookupByUUIDString(LibvirtConnectionHandle connection, string uuid);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint virSecretLookupByUsage(LibvirtConnectionHandle connection, int type, string usage);

    [LibraryImport(Library)]
    internal static partial int virSecretFree(nint secret);

    /// <summary>A secret's value; null if libvirt does not give it.</summary>
    internal static string? Base64ValueOf(nint secret)
    {
        var value = virSecretGetValue(secret, out var size, 0);
        var text = value is null ? null : Convert.ToBase64String(new ReadOnlySpan<byte>(value, (int)size));
        NativeMemory.Free(value);
        return text;
    }

    [LibraryImport(Library)]
    private static partial byte* virSecretGetValue(nint secret, out nuint size, uint flags);
}
