using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

// This part handles live migration, and the operations that people and tools run through a hypervisor.
public sealed partial class HostHypervisor : IFollowsOperations, IMigratesVms
{
    /// <summary>How long a scan waits for a hypervisor's list of tasks, which normally takes milliseconds.</summary>
    private static readonly TimeSpan ActivityTimeout = TimeSpan.FromMilliseconds(500);

    private static readonly VmActivity Busy = new() { IsBusy = true };
    private static readonly VmActivity Unanswered = new() { IsBusy = true, IsIncomplete = true };

    /// <summary>The processes whose exit has not been reported yet.</summary>
    private readonly ConcurrentDictionary<WatchedVm, bool> _unreportedExits = new();

    /// <inheritdoc/>
    public IReadOnlyDictionary<VmName, int> Progress => _migrations.Progress;

    /// <inheritdoc/>
    public Task<MigrationAnswer> MigrateAsync(VmName vm, MigrationOrder order)
    {
        // A VM that has left the configuration may still be in a migration.
        var backend = BackendOf(order.Driver) ?? LiveProcessesOf(vm).FirstOrDefault()?.Backend;
        if (order.Step == MigrationStep.CheckStart) return _inspector.CheckStartAsync(backend, vm, order);
        return _migrations.RunAsync(vm, order, backend?.Migration, QueueOf(vm));
    }

    /// <inheritdoc/>
    public RequestStart Identify(VmName vm, HookCall hook)
    {
        if (BackendOf(vm, hook) is not { } backend || backend.Identify(vm, hook) is not { } request)
            throw new ArgumentException($"driver \"{hook.Driver}\" has no hook", nameof(hook));
        if (_managed.GetValueOrDefault(vm) is not { } definition) return request;
        return request with { UnmountedShare = UnmountedShare(backend, vm, definition.Text) };
    }

    /// <inheritdoc/>
    public void Know(IReadOnlyDictionary<VmName, VmPlace> places)
    {
        foreach (var one in _backends) one.KnowPlaces(places);
    }

    /// <inheritdoc/>
    async Task<HostSearch> IFollowsOperations.SearchAsync(CancellationToken cancel)
    {
        var managed = _managed;
        var activities = (await Task.WhenAll(_backends.Select(TasksAsync))).SelectMany(all => all).DistinctBy(a => a.Key).ToDictionary();
        var found = await FindAsync(cancel);
        var listing = managed == NotKnownYet
            ? Task.FromResult<IReadOnlyList<HostGuest>?>(null)
            : _inventory.ListAsync([.. _runtimes.SelectMany(runtime => runtime.Guests)], managed);
        // Leave out unmanaged guests: each check costs a file or a call, and no rule needs their activity.
        var running = found.Where(vm => vm.Epoch is not null || managed.ContainsKey(vm.Vm))
            .Select(vm => _watched.GetValueOrDefault(vm.Pid)).OfType<WatchedVm>().ToList();
        var inert = await Task.WhenAll(running.Select(IsInertAsync));
        foreach (var (vm, isInert) in running.Zip(inert))
            activities[vm.Process.Vm] = activities.GetValueOrDefault(vm.Process.Vm, VmActivity.None) with
            {
                CameByMigration = vm.Process.CameByMigration,
                CopiedPercent = Progress.TryGetValue(vm.Process.Vm, out var percent) ? percent : null,
                IsInert = isInert,
                EndedBy = null,
                WasMigrated = false,
            };
        var guests = await listing;
        // The hypervisor reports who ended a process only a moment after the exit. The process stays in the scan's result until then, or
        // its exit would count as a crash.
        var ending = _unreportedExits.Keys.Where(vm => vm.Ended.IsCompleted && vm.Backend is not null).Select(vm => vm.Process).ToList();
        foreach (var process in ending)
            activities[process.Vm] = activities.GetValueOrDefault(process.Vm, Busy) with { IsBusy = true, IsInert = null };
        return new HostSearch([.. ending.Select(p => new FoundVm(p.Vm, p.Epoch, p.Pid)).Union(found)], activities)
        {
            // After a change of the managed VMs during the scan, it is not known which list each process was compared with.
            Guests = managed == _managed ? guests : null,
        };
    }

    /// <summary>After our own start or stop, an earlier process must not be reported as if it were still there.</summary>
    private void ForgetUnreportedExits(VmName vm)
    {
        foreach (var watched in _unreportedExits.Keys.Where(watched => watched.Process.Is(vm) && watched.Ended.IsCompleted))
            _unreportedExits.TryRemove(watched, out _);
    }

    private async Task<IEnumerable<KeyValuePair<VmName, VmActivity>>> TasksAsync(IHypervisorBackend backend)
    {
        List<VmName> vms = [.. _managed.Where(vm => vm.Value.Driver == backend.Driver).Select(vm => vm.Key)];
        if (vms.Count == 0) return [];
        // A backend may need two reads in a row, and must answer in time even if both hang.
        var readTimeout = ActivityTimeout * 0.4;
        async Task<IEnumerable<KeyValuePair<VmName, VmActivity>>> ReadAsync() => (await backend.ActivitiesAsync(readTimeout))
            .Select(a => KeyValuePair.Create(
                a.Key, a.Value with { Task = AttributeHostShutdown(a.Value.Task), EndedBy = AttributeHostShutdown(a.Value.EndedBy) }))
            .ToList();
        return await WithinAsync(ActivityTimeout, ReadAsync, vms.Select(vm => KeyValuePair.Create(vm, Unanswered)));
    }

    private static Task<bool?> IsInertAsync(WatchedVm vm) =>
        vm.Backend is { Migration: not null } backend
            ? WithinAsync<bool?>(ActivityTimeout, async () => await backend.IsInertAsync(vm), null)
            : Task.FromResult<bool?>(false);

    private static async Task<T> WithinAsync<T>(TimeSpan timeout, Func<Task<T>> ask, T unknown)
    {
        try
        {
            return await Task.Run(ask).WaitAsync(timeout);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return unknown;
        }
    }

    /// <summary>A host that is being shut down stops its guests through the hypervisor. Nobody wants them to stay stopped.</summary>
    private HypervisorTask? AttributeHostShutdown(HypervisorTask? task) =>
        task is { Kind: OperationKind.Stop or OperationKind.Hibernate } && _options.IsShuttingDown()
            ? task with { Kind = OperationKind.Other, User = "the host's shutdown" }
            : task;
}
