using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// The calls of libvirt's C library, under its own names (libvirt-host.h, libvirt-domain.h, libvirt-event.h, virterror.h).
/// </summary>
internal static unsafe partial class LibvirtCalls
{
    private const string Library = "libvirt.so.0";

    // virterror.h
    internal const int InvalidArgument = 8, OperationFailed = 9, NoSuchDomain = 42, OperationInvalid = 55;

    // virDomainXMLFlags
    internal const uint WithSecrets = 1, AsDefined = 2;

    // virDomainUndefineFlagsValues. Take care: the neighbouring values 4 and 32 delete the NVRAM and the TPM's state.
    internal const uint KeepNvram = 8, KeepTpm = 64, SnapshotRecords = 2, CheckpointRecords = 16;

    // virConnectListAllDomainsFlags
    internal const uint Persistent = 4;

    [LibraryImport(Library)]
    internal static partial void virSetErrorFunc(nint context, delegate* unmanaged[Cdecl]<nint, nint, void> handler);

    [LibraryImport(Library)]
    internal static partial nint virGetLastError();

    [LibraryImport(Library)]
    internal static partial int virEventRegisterDefaultImpl();

    [LibraryImport(Library)]
    internal static partial int virEventRunDefaultImpl();

    [LibraryImport(Library)]
    internal static partial int virEventAddTimeout(
        int milliseconds, delegate* unmanaged[Cdecl]<int, nint, void> tick, nint context, nint free);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial LibvirtConnectionHandle virConnectOpen(string uri);

    [LibraryImport(Library)]
    internal static partial int virConnectClose(nint connection);

    [LibraryImport(Library)]
    internal static partial int virConnectIsAlive(LibvirtConnectionHandle connection);

    [LibraryImport(Library)]
    internal static partial int virConnectDomainEventRegisterAny(
        LibvirtConnectionHandle connection, nint domain, int kind, nint callback, nint context, nint free);

    [LibraryImport(Library)]
    internal static partial int virConnectDomainEventDeregisterAny(LibvirtConnectionHandle connection, int callback);

    [LibraryImport(Library)]
    internal static partial int virConnectListAllDomains(LibvirtConnectionHandle connection, out nint* domains, uint flags);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint virConnectDomainXMLToNative(LibvirtConnectionHandle connection, string format, string xml, uint flags);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial DomainHandle virDomainLookupByName(LibvirtConnectionHandle connection, string name);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint virDomainLookupByUUIDString(LibvirtConnectionHandle connection, string uuid);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial DomainHandle virDomainCreateXML(LibvirtConnectionHandle connection, string xml, uint flags);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial DomainHandle virDomainDefineXML(LibvirtConnectionHandle connection, string xml);

    [LibraryImport(Library)]
    internal static partial int virDomainFree(nint domain);

    [LibraryImport(Library)]
    internal static partial nint virDomainGetName(nint domain);

    [LibraryImport(Library)]
    internal static partial int virDomainGetUUIDString(DomainHandle domain, byte* text);

    [LibraryImport(Library)]
    internal static partial int virDomainIsActive(DomainHandle domain);

    [LibraryImport(Library)]
    internal static partial int virDomainIsPersistent(DomainHandle domain);

    [LibraryImport(Library)]
    internal static partial nint virDomainGetXMLDesc(DomainHandle domain, uint flags);

    [LibraryImport(Library)]
    internal static partial int virDomainShutdownFlags(DomainHandle domain, uint flags);

    [LibraryImport(Library)]
    internal static partial int virDomainDestroyFlags(DomainHandle domain, uint flags);

    [LibraryImport(Library)]
    internal static partial int virDomainUndefineFlags(DomainHandle domain, uint flags);

    [LibraryImport(Library)]
    internal static partial int virDomainGetAutostart(DomainHandle domain, out int autostart);

    [LibraryImport(Library)]
    internal static partial int virDomainSetAutostart(DomainHandle domain, int autostart);
}

/// <summary>A native connection. Closing it calls libvirt's daemon, which may hang, so never leave that to the finalizer.</summary>
internal sealed class LibvirtConnectionHandle() : SafeHandleZeroOrMinusOneIsInvalid(true)
{
    protected override bool ReleaseHandle() => LibvirtCalls.virConnectClose(handle) >= 0;
}

/// <summary>A domain as one connection knows it; holds nothing but memory.</summary>
internal sealed class DomainHandle : SafeHandleZeroOrMinusOneIsInvalid
{
    public DomainHandle()
        : base(true)
    {
    }

    internal DomainHandle(nint domain)
        : base(true) => SetHandle(domain);

    protected override bool ReleaseHandle() => LibvirtCalls.virDomainFree(handle) == 0;
}
