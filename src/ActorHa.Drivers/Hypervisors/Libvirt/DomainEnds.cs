using System.Collections.Concurrent;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Why domains have ended, by what libvirt tells; in QEMU's words where it has some. A guest's own end is told while its process is still
/// there, all others when libvirt has cleared away.
/// </summary>
internal sealed class DomainEnds
{
    // virDomainEventShutdownDetailType
    private const int ShutDownByHost = 2;

    // virDomainEventStoppedDetailType
    private const int Migrated = 3;

    private readonly ConcurrentDictionary<VmName, End> _ends = new();

    /// <summary>A new life: what was heard of the one before says nothing.</summary>
    internal void Begin(VmName vm) => _ends.TryRemove(vm, out _);

    /// <summary>Takes in an event.</summary>
    internal void Hear(VmName vm, DomainEvent told)
    {
        switch (told.Kind)
        {
            // A reboot, too, may be a shutdown that is followed by this.
            case DomainEventKind.Started or DomainEventKind.Resumed:
                Begin(vm);
                break;
            case DomainEventKind.Suspended:
                Of(vm).IsPaused = true;
                break;
            case DomainEventKind.Shutdown when told.Detail == ShutDownByHost:
                Of(vm).Why.TrySetResult("host-signal");
                break;
            case DomainEventKind.Shutdown:
                Of(vm).Why.TrySetResult("guest-shutdown");
                Of(vm).Moved.TrySetResult(false);
                break;
            case DomainEventKind.Stopped:
                Of(vm).Why.TrySetResult(WhyStopped(told.Detail));
                // A migration pauses the guest before the target takes it over. Whatever ends the process then, the copy may live.
                Of(vm).Moved.TrySetResult(told.Detail == Migrated || Of(vm).IsPaused);
                break;
        }
    }

    /// <summary>Done when libvirt has told the end of this life; perhaps never.</summary>
    internal Task<string?> WhyAsync(VmName vm) => Of(vm).Why.Task;

    /// <summary>Whether the events allow that it was migrated. Done when libvirt has told the end; perhaps never.</summary>
    internal Task<bool> MayHaveMovedAsync(VmName vm) => Of(vm).Moved.Task;

    private End Of(VmName vm) => _ends.GetOrAdd(vm, _ => new End());

    // virDomainEventStoppedDetailType
    private static string? WhyStopped(int detail) => detail switch
    {
        0 => "guest-shutdown",
        1 => "it was destroyed by libvirt (virsh destroy)",
        2 => "guest-panic",
        Migrated => "it was migrated by libvirt",
        4 => "it was saved by libvirt (virsh save)",
        6 => "it was reverted to a snapshot",
        _ => null,
    };

    private sealed class End
    {
        internal TaskCompletionSource<string?> Why { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal TaskCompletionSource<bool> Moved { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal bool IsPaused { get; set; }
    }
}
