using System.Runtime.InteropServices;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// A connection to libvirt for one thread. Connections are not shared, because the daemon handles only five requests of a client at a time,
/// and a failover starts more VMs than that. Calls block while the daemon hangs, and fail when it dies.
/// </summary>
internal sealed partial class LibvirtConnection : IDisposable
{
    private readonly LibvirtConnectionHandle _handle;
    private IDisposable? _subscription;

    private LibvirtConnection(LibvirtConnectionHandle handle) => _handle = handle;

    /// <summary>Whether the connection is still usable. The daemon is not contacted.</summary>
    internal bool IsAlive
    {
        get
        {
            try
            {
                return LibvirtCalls.virConnectIsAlive(_handle) == 1;
            }
            catch (ObjectDisposedException)
            {
                return false;
            }
        }
    }

    /// <summary>Opens a connection.</summary>
    /// <param name="uri">As <c>virsh -c</c> takes it.</param>
    /// <exception cref="IOException">The connection cannot be opened; the message says why.</exception>
    internal static LibvirtConnection Open(string uri)
    {
        try
        {
            LibvirtEvents.Run();
        }
        catch (DllNotFoundException)
        {
            throw new IOException("libvirt is not installed on this host (libvirt.so.0)");
        }

        var handle = LibvirtCalls.virConnectOpen(uri);
        if (!handle.IsInvalid) return new LibvirtConnection(handle);
        var error = LibvirtException.Last();
        handle.SetHandleAsInvalid();
        throw error;
    }

    /// <summary>Subscribes to the events of all domains. The handler runs on libvirt's thread, and must not block.</summary>
    internal void Subscribe(Action<DomainEvent> onEvent) => _subscription = LibvirtEvents.Subscribe(_handle, onEvent);

    /// <summary>Starts a domain that libvirt forgets when it ends. Returns when it runs.</summary>
    internal void Create(string xml)
    {
        using var domain = LibvirtCalls.virDomainCreateXML(_handle, xml, 0);
        if (domain.IsInvalid) throw LibvirtException.Last();
    }

    /// <summary>Returns a domain's QEMU command line without starting it. Throws if this host lacks something for it.</summary>
    internal unsafe string DryRun(string xml)
    {
        var arguments = LibvirtCalls.virConnectDomainXMLToNative(_handle, "qemu-argv", xml, 0);
        if (arguments == 0) throw LibvirtException.Last();
        var line = Marshal.PtrToStringUTF8(arguments)!;
        NativeMemory.Free((void*)arguments);
        return line;
    }

    /// <summary>Stores a persistent definition. A running domain is not affected.</summary>
    internal void Define(string xml)
    {
        using var domain = LibvirtCalls.virDomainDefineXML(_handle, xml);
        if (domain.IsInvalid) throw LibvirtException.Last();
    }

    /// <summary>A domain by its name; null where libvirt knows none.</summary>
    internal LibvirtDomainRef? Find(string name)
    {
        var domain = LibvirtCalls.virDomainLookupByName(_handle, name);
        if (!domain.IsInvalid) return new LibvirtDomainRef(domain);
        var error = LibvirtException.Last();
        return error.Code == LibvirtCalls.NoSuchDomain ? null : throw error;
    }

    /// <summary>The name of the domain with this identity, running or defined; null where libvirt knows none.</summary>
    internal string? NameOf(Guid uuid)
    {
        var found = LibvirtCalls.virDomainLookupByUUIDString(_handle, $"{uuid}");
        if (found == 0)
        {
            var error = LibvirtException.Last();
            return error.Code == LibvirtCalls.NoSuchDomain ? null : throw error;
        }

        using var domain = new DomainHandle(found);
        return Marshal.PtrToStringUTF8(LibvirtCalls.virDomainGetName(found));
    }

    /// <summary>All domains that libvirt keeps a definition of, by their names, with their identities.</summary>
    internal unsafe Dictionary<string, Guid> Defined()
    {
        var count = LibvirtCalls.virConnectListAllDomains(_handle, out var domains, LibvirtCalls.Persistent);
        if (count < 0) throw LibvirtException.Last();
        var known = new Dictionary<string, Guid>(StringComparer.Ordinal);
        for (var i = 0; i < count; i++)
        {
            using var domain = new LibvirtDomainRef(new DomainHandle(domains[i]));
            if (Marshal.PtrToStringUTF8(LibvirtCalls.virDomainGetName(domains[i])) is { } name) known[name] = Guid.Parse(domain.Uuid);
        }

        NativeMemory.Free(domains);
        return known;
    }

    /// <summary>Closes the connection.</summary>
    public void Dispose()
    {
        _subscription?.Dispose();
        _handle.Dispose();
    }
}
