using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>An event that libvirt reports for a domain.</summary>
/// <param name="Domain">The domain's name.</param>
/// <param name="Kind">The kind of event.</param>
/// <param name="Detail">The number that says more: a virDomainEvent…DetailType, an action, or 1 for a reset by the guest.</param>
/// <param name="Text">More in words; may be empty.</param>
internal sealed record DomainEvent(string Domain, DomainEventKind Kind, int Detail, string Text = "");

/// <summary>The lifecycle's kinds have libvirt's own numbers (virDomainEventType).</summary>
internal enum DomainEventKind
{
    Defined = 0,
    Undefined = 1,
    Started = 2,
    Suspended = 3,
    Resumed = 4,
    Stopped = 5,
    Shutdown = 6,
    Sleeps = 7,
    Crashed = 8,
    IoError = 100,
    BlockJob = 101,
    Device = 102,
    PowerButton = 103,
    Reset = 104,
}

/// <summary>
/// Runs libvirt's event loop on one thread for the lifetime of the process. Handlers must not block, because the loop also sends the
/// keep-alive messages.
/// </summary>
internal static unsafe class LibvirtEvents
{
    // virDomainEventID
    private const int Lifecycle = 0, IoErrorWithReason = 6, DeviceRemoved = 15, BlockJob = 16, DeviceAdded = 19;

    // VIR_CONNECT_DOMAIN_QEMU_MONITOR_EVENT_REGISTER_REGEX
    private const uint ByPattern = 1;

    private const int TickMilliseconds = 1000;

    private static readonly Lazy<bool> Loop = new(Begin);
    private static readonly ConcurrentDictionary<nint, Action<DomainEvent>> Handlers = new();
    private static long _last;

    /// <summary>Begins the loop; must come before the first connection is opened.</summary>
    /// <exception cref="DllNotFoundException">The library is not installed.</exception>
    internal static void Run() => _ = Loop.Value;

    /// <summary>Subscribes to a connection's events until the result is disposed of.</summary>
    /// <exception cref="LibvirtException">libvirt refuses the subscription.</exception>
    internal static IDisposable Subscribe(LibvirtConnectionHandle connection, Action<DomainEvent> handler)
    {
        var id = (nint)Interlocked.Increment(ref _last);
        Handlers[id] = handler;
        var subscription = new Subscription(connection, id);
        delegate* unmanaged[Cdecl]<nint, nint, int, int, nint, int> lifecycle = &OnLifecycle;
        delegate* unmanaged[Cdecl]<nint, nint, nint, nint, int, nint, nint, void> ioError = &OnIoError;
        delegate* unmanaged[Cdecl]<nint, nint, nint, int, int, nint, void> blockJob = &OnBlockJob;
        delegate* unmanaged[Cdecl]<nint, nint, nint, nint, void> device = &OnDevice;
        (int, nint)[] callbacks =
        [
            (Lifecycle, (nint)lifecycle), (IoErrorWithReason, (nint)ioError), (BlockJob, (nint)blockJob),
            (DeviceAdded, (nint)device), (DeviceRemoved, (nint)device),
        ];
        foreach (var (kind, callback) in callbacks)
        {
            var number = LibvirtCalls.virConnectDomainEventRegisterAny(connection, 0, kind, callback, id, 0);
            if (number >= 0)
            {
                subscription.Callbacks.Add(number);
                continue;
            }

            var error = LibvirtException.Last();
            subscription.Dispose();
            throw error;
        }

        // libvirt has no event for "virsh shutdown", so QEMU's is used. If this subscription is refused, the others still work.
        delegate* unmanaged[Cdecl]<nint, nint, nint, long, uint, nint, nint, void> monitor = &OnMonitor;
        subscription.Monitor =
            LibvirtCalls.virConnectDomainQemuMonitorEventRegister(connection, 0, "^(POWERDOWN|RESET)$", (nint)monitor, id, 0, ByPattern);
        return subscription;
    }

    private static bool Begin()
    {
        // Without a handler, libvirt prints every error.
        LibvirtCalls.virSetErrorFunc(0, &OnError);
        if (LibvirtCalls.virEventRegisterDefaultImpl() != 0) throw LibvirtException.Last();
        // The loop sleeps for ever once its last connection went, and a new one from another thread need not wake it.
        if (LibvirtCalls.virEventAddTimeout(TickMilliseconds, &OnTick, 0, 0) < 0) throw LibvirtException.Last();
        new Thread(RunLoop) { IsBackground = true, Name = "libvirt" }.Start();
        return true;
    }

    private static void RunLoop()
    {
        while (true)
            // The call blocks until there is an event. After a failure, pause to avoid a busy loop.
            if (LibvirtCalls.virEventRunDefaultImpl() != 0) Thread.Sleep(TickMilliseconds);
    }

    private static void Dispatch(nint handler, nint domain, DomainEventKind kind, int detail, string text = "")
    {
        if (!Handlers.TryGetValue(handler, out var handle)) return;
        if (Marshal.PtrToStringUTF8(LibvirtCalls.virDomainGetName(domain)) is not { } name) return;
        try
        {
            handle(new DomainEvent(name, kind, detail, text));
        }
        catch (Exception)
        {
            // The caller is native code, and an exception that reached it would end the agent.
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnError(nint context, nint error)
    {
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnTick(int timer, nint context)
    {
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnLifecycle(nint connection, nint domain, int kind, int detail, nint handler)
    {
        Dispatch(handler, domain, (DomainEventKind)kind, detail);
        return 0;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnIoError(nint connection, nint domain, nint path, nint alias, int action, nint reason, nint handler) =>
        Dispatch(
            handler, domain, DomainEventKind.IoError, action, $"{Marshal.PtrToStringUTF8(path)} {Marshal.PtrToStringUTF8(reason)}".Trim());

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnBlockJob(nint connection, nint domain, nint disk, int type, int status, nint handler) =>
        Dispatch(handler, domain, DomainEventKind.BlockJob, status);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnDevice(nint connection, nint domain, nint alias, nint handler) =>
        Dispatch(handler, domain, DomainEventKind.Device, 0);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnMonitor(nint connection, nint domain, nint name, long seconds, uint microseconds, nint details, nint handler)
    {
        // libvirt passes the event's data on as compact JSON.
        var byGuest = Marshal.PtrToStringUTF8(details)?.Contains("\"guest\":true", StringComparison.Ordinal) == true;
        var kind = Marshal.PtrToStringUTF8(name) == "POWERDOWN" ? DomainEventKind.PowerButton : DomainEventKind.Reset;
        Dispatch(handler, domain, kind, byGuest ? 1 : 0);
    }

    private sealed class Subscription(LibvirtConnectionHandle connection, nint id) : IDisposable
    {
        internal List<int> Callbacks { get; } = [];

        internal int Monitor { get; set; } = -1;

        public void Dispose()
        {
            Handlers.TryRemove(id, out _);
            // Each callback holds a reference to the connection, even to one that is lost.
            foreach (var callback in Callbacks) _ = LibvirtCalls.virConnectDomainEventDeregisterAny(connection, callback);
            if (Monitor >= 0) _ = LibvirtCalls.virConnectDomainQemuMonitorEventDeregister(connection, Monitor);
        }
    }
}
