using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

// The VMs' storage, around their starts and stops.
public sealed partial class HostHypervisor : IUsesStorage
{
    /// <summary>The definition with which each VM was last prepared or seen running. It may have left the configuration since.</summary>
    private readonly ConcurrentDictionary<VmName, VmDefinition> _used = new();

    /// <summary>The VMs whose starting process was killed, and whether it was blocked in the kernel at that moment.</summary>
    private readonly ConcurrentDictionary<VmName, bool> _killedInKernel = new();

    /// <inheritdoc/>
    public void Use(IStorageAuthority authority) => _storage.Authority = authority;

    /// <inheritdoc/>
    public Task<DiskFacts> LookAtDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel)
    {
        var pid = LiveProcessesOf(vm).FirstOrDefault()?.Process.Pid ?? 0;
        if (pid > 0) _used.TryAdd(vm, definition);
        return _storage.LookAsync(vm, () => LocatedPartsOf(vm, definition) with { Pid = pid }, cancel);
    }

    /// <inheritdoc/>
    public Task ReleaseDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        _storage.ReleaseAsync(vm, () => PartsOf(vm, definition), cancel);

    /// <inheritdoc/>
    public Task<ReplicaCopy?> LookAtReplicaAsync(string resource, CancellationToken cancel) =>
        HostStorage.OnThread(() => _storage.Drbd.CopyOf(resource)).WaitAsync(cancel);

    private async Task<StartAnswer> PrepareAndStartAsync(StartOrder order, IHypervisorBackend backend, CancellationToken cancelStart)
    {
        var vm = order.Vm;
        var definition = new VmDefinition(order.Driver, order.Definition);
        // The storage must not be changed under a start that is mounting it.
        if (!backend.HasBegun(order) && await PrepareAsync(vm, definition, cancelStart) is { } obstacle)
            return NotStarted(order, obstacle.Why) with { IsBlocked = obstacle.IsTemporary };
        _killedInKernel.TryRemove(vm, out _);
        var answer = await backend.StartAsync(order, cancelStart);
        var hasFailed = !answer.Started && !answer.IsBlocked && !cancelStart.IsCancellationRequested;
        if (!hasFailed) return answer;

        // If the new process had to be killed because its storage hangs, the start is blocked rather than failed.
        var wasKilled = _killedInKernel.TryRemove(vm, out var wasInKernel);
        if (!wasKilled) return answer;
        var isStorageHung = wasInKernel || await _storage.IsSilentAsync(() => PartsOf(vm, definition)).WaitAsync(cancelStart);
        if (!isStorageHung) return answer;
        return answer with { IsBlocked = true, Detail = $"{HostStorage.NoAnswerMessage}, or still waits for a dead host" };
    }

    private Task<StorageObstacle?> PrepareAsync(VmName vm, VmDefinition definition, CancellationToken cancel)
    {
        _used[vm] = definition;
        return _storage.PrepareAsync(vm, () => LocatedPartsOf(vm, definition), cancel);
    }

    private async Task<string?> ReleaseStorageAsync(VmName vm, CancellationToken cancel)
    {
        if ((_used.GetValueOrDefault(vm) ?? _managed.GetValueOrDefault(vm)) is not { } definition) return null;
        var trouble = await _storage.ReleaseAsync(vm, () => PartsOf(vm, definition), cancel);
        if (trouble is null) _used.TryRemove(vm, out _);
        return trouble;
    }

    /// <summary>Prepares the storage for a step of a live migration. Returns the refusal, or null if the step may proceed.</summary>
    private async Task<MigrationAnswer?> PrepareMigrationAsync(VmName vm, MigrationOrder order, CancellationToken cancel)
    {
        var definition = new VmDefinition(order.Driver, order.Definition);
        if (order.Step == MigrationStep.Receive)
            return await PrepareAsync(vm, definition, cancel) is { } obstacle ? new(MigrationOutcome.Failed, obstacle.Why) : null;
        return await _storage.WhyNotLiveAsync(() => PartsOf(vm, definition)) is { } why ? new(MigrationOutcome.Impossible, why) : null;
    }

    private string? UnmountedShare(IGuestDefinitions backend, VmName vm, string definition) =>
        _storage.Folders.Unmounted(PartsOf(backend, vm, definition));

    private VmStorageParts PartsOf(VmName vm, VmDefinition definition) => PartsOf(BackendOf(definition.Driver), vm, definition.Text);

    private VmStorageParts LocatedPartsOf(VmName vm, VmDefinition definition) =>
        PartsOf(BackendOf(definition.Driver), vm, definition.Text, asksHypervisor: true);

    private static VmStorageParts PartsOf(IGuestDefinitions? backend, VmName vm, string definition, bool asksHypervisor = false)
    {
        try
        {
            if (asksHypervisor) backend?.LocateDisks(vm, definition);
            return backend?.StorageOf(vm, definition) ?? VmStorageParts.None;
        }
        catch (FormatException)
        {
            // The start says what is wrong with the definition.
            return VmStorageParts.None;
        }
    }
}
