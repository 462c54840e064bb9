using System.Collections.Concurrent;
using System.Diagnostics;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Why domains have ended according to libvirt, in QEMU's terms where it has any. A guest's own shutdown is reported while its process
/// still exists, and any other exit after libvirt has cleaned up.
/// </summary>
/// <param name="shutdownTimeout">See <see cref="LibvirtOptions.ShutdownTimeout"/>.</param>
internal sealed class DomainExitReasons(TimeSpan shutdownTimeout)
{
    /// <summary>Why the source of a migration has ended.</summary>
    internal const string WasMigrated = "it was migrated by libvirt";

    // virDomainEventShutdownDetailType
    private const int ShutDownByHost = 2;

    // virDomainEventStoppedDetailType
    private const int Destroyed = 1, Migrated = 3, Saved = 4, Reverted = 6;

    /// <summary>QEMU reports a press of the power button within milliseconds.</summary>
    private static readonly TimeSpan OwnPressWithin = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<VmName, End> _ends = new();
    private readonly ConcurrentDictionary<VmName, long> _pressedByOthers = new();
    private readonly ConcurrentDictionary<VmName, long> _pressedByUs = new();

    /// <summary>Forgets how the VM's previous run ended, because a new run begins.</summary>
    internal void Begin(VmName vm) => _ends.TryRemove(vm, out _);

    /// <summary>ActorHa is about to press the VM's power button.</summary>
    internal void ExpectPress(VmName vm) => _pressedByUs[vm] = Stopwatch.GetTimestamp();

    /// <summary>Whether somebody else has asked the guest to shut down, and it still has time to.</summary>
    internal bool IsShuttingDown(VmName vm) =>
        _pressedByOthers.TryGetValue(vm, out var pressed) && Stopwatch.GetElapsedTime(pressed) < shutdownTimeout;

    /// <summary>Applies one of libvirt's events.</summary>
    internal void OnEvent(VmName vm, DomainEvent domainEvent)
    {
        switch (domainEvent.Kind)
        {
            case DomainEventKind.PowerButton:
                var isOurs = _pressedByUs.TryRemove(vm, out var pressed) && Stopwatch.GetElapsedTime(pressed) < OwnPressWithin;
                if (!isOurs) _pressedByOthers[vm] = Stopwatch.GetTimestamp();
                break;
            // A reboot may also appear as a shutdown that is followed by one of these events.
            case DomainEventKind.Started or DomainEventKind.Resumed:
                Begin(vm);
                break;
            case DomainEventKind.Suspended:
                Of(vm).IsPaused = true;
                break;
            case DomainEventKind.Shutdown when domainEvent.Detail == ShutDownByHost:
                Of(vm).Why.TrySetResult("host-signal");
                break;
            case DomainEventKind.Shutdown:
                Of(vm).Why.TrySetResult("guest-shutdown");
                Of(vm).Moved.TrySetResult(false);
                Of(vm).By.TrySetResult(IsShuttingDown(vm) ? OperationKind.Stop : null);
                break;
            case DomainEventKind.Stopped:
                Of(vm).Why.TrySetResult(WhyStopped(domainEvent.Detail));
                // A migration pauses the guest before the target takes it over. Whatever ends the process then, the copy may live.
                Of(vm).Moved.TrySetResult(domainEvent.Detail == Migrated || Of(vm).IsPaused);
                Of(vm).By.TrySetResult(TaskThatStopped(domainEvent.Detail));
                break;
        }

        if (domainEvent.Kind is DomainEventKind.Started or DomainEventKind.Stopped or DomainEventKind.Reset)
            _pressedByOthers.TryRemove(vm, out _);
    }

    /// <summary>Why the present run ended. Completes when libvirt reports the exit, which may be never.</summary>
    internal Task<string?> WhyAsync(VmName vm) => Of(vm).Why.Task;

    /// <summary>Whether the guest may have been migrated. Completes when libvirt reports the exit, which may be never.</summary>
    internal Task<bool> MayHaveMovedAsync(VmName vm) => Of(vm).Moved.Task;

    /// <summary>The operation that ended the run; null = none. Completes when libvirt reports the exit, which may be never.</summary>
    internal Task<OperationKind?> TaskAsync(VmName vm) => Of(vm).By.Task;

    private static OperationKind? TaskThatStopped(int detail) => detail switch
    {
        Destroyed => OperationKind.Stop,
        Saved => OperationKind.Hibernate,
        Reverted => OperationKind.Rollback,
        _ => null,
    };

    private End Of(VmName vm) => _ends.GetOrAdd(vm, _ => new End());

    // virDomainEventStoppedDetailType
    private static string? WhyStopped(int detail) => detail switch
    {
        0 => "guest-shutdown",
        Destroyed => "it was destroyed by libvirt (virsh destroy)",
        2 => "guest-panic",
        Migrated => WasMigrated,
        Saved => "it was saved by libvirt (virsh save)",
        Reverted => "it was reverted to a snapshot",
        _ => null,
    };

    private sealed class End
    {
        internal TaskCompletionSource<string?> Why { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal TaskCompletionSource<bool> Moved { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal TaskCompletionSource<OperationKind?> By { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal bool IsPaused { get; set; }
    }
}
