using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Prepares a VM's storage before a start or a migration, and releases it after a stop.</summary>
internal sealed class VmStorageControl(HostBackends backends, HostStorage storage)
{
    /// <summary>The definition with which each VM was last prepared or seen running. It may have left the configuration since.</summary>
    private readonly ConcurrentDictionary<VmName, VmDefinition> _used = new();

    internal void Use(IStorageAuthority authority) => storage.Authority = authority;

    /// <summary>See <see cref="IUsesStorage.LookAtDisksAsync"/>. The pid is 0 if the VM has no process here.</summary>
    internal Task<DiskFacts> LookAtDisksAsync(VmName vm, VmDefinition definition, int pid, CancellationToken cancel)
    {
        if (pid > 0) _used.TryAdd(vm, definition);
        return storage.LookAsync(vm, () => LocatedPartsOf(vm, definition) with { Pid = pid }, cancel);
    }

    internal Task ReleaseDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
        storage.ReleaseAsync(vm, () => PartsOf(vm, definition), cancel);

    internal Task<ReplicaCopy?> LookAtReplicaAsync(string resource, CancellationToken cancel) =>
        HostStorage.OnThread(() => storage.Drbd.CopyOf(resource)).WaitAsync(cancel);

    internal string? WhyStorageNeedsHost() => storage.CephDaemons.WhyNeeded();

    internal bool IsProvidedAtStart(string path) => storage.Authority is not null && storage.Lvm.IsInactive(path);

    internal bool WasLeft(string disk) => storage.Authority?.WasLeft(disk) == true;

    internal Task<bool> IsSilentAsync(VmName vm, VmDefinition definition) => storage.IsSilentAsync(() => PartsOf(vm, definition));

    internal Task<StorageObstacle?> PrepareAsync(VmName vm, VmDefinition definition, CancellationToken cancel)
    {
        _used[vm] = definition;
        return storage.PrepareAsync(vm, () => LocatedPartsOf(vm, definition), cancel);
    }

    internal async Task<string?> ReleaseAfterStopAsync(VmName vm, CancellationToken cancel)
    {
        if ((_used.GetValueOrDefault(vm) ?? backends.Managed.GetValueOrDefault(vm)) is not { } definition) return null;
        var trouble = await storage.ReleaseAsync(vm, () => PartsOf(vm, definition), cancel);
        if (trouble is null) _used.TryRemove(vm, out _);
        return trouble;
    }

    /// <summary>Prepares the storage for a step of a live migration. Returns the refusal, or null if the step may proceed.</summary>
    internal async Task<MigrationAnswer?> PrepareMigrationAsync(VmName vm, MigrationOrder order, CancellationToken cancel)
    {
        var definition = new VmDefinition(order.Driver, order.Definition);
        if (order.Step == MigrationStep.Receive)
            return await PrepareAsync(vm, definition, cancel) is { } obstacle ? new(MigrationOutcome.Failed, obstacle.Why) : null;
        return await storage.WhyNotLiveAsync(() => PartsOf(vm, definition)) is { } why ? new(MigrationOutcome.Impossible, why) : null;
    }

    internal string? UnmountedShare(IGuestDefinitions backend, VmName vm, string definition) =>
        storage.Folders.Unmounted(PartsOf(backend, vm, definition));

    private VmStorageParts PartsOf(VmName vm, VmDefinition definition) => PartsOf(backends.Of(definition.Driver), vm, definition.Text);

    private VmStorageParts LocatedPartsOf(VmName vm, VmDefinition definition) =>
        PartsOf(backends.Of(definition.Driver), vm, definition.Text, asksHypervisor: true);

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
