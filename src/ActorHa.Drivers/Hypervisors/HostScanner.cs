using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Inventory;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Combines the hypervisors' tasks, the processes and the list of all guests into the result of one scan.</summary>
internal sealed class HostScanner(HostBackends backends, VmProcessMonitor processes, LiveMigrations migrations)
{
    /// <summary>How long a scan waits for a hypervisor's list of tasks, which normally takes milliseconds.</summary>
    private static readonly TimeSpan ActivityTimeout = TimeSpan.FromMilliseconds(500);

    private static readonly VmActivity Busy = new() { IsBusy = true };
    private static readonly VmActivity Unanswered = new() { IsBusy = true, IsIncomplete = true };

    private readonly GuestInventory _inventory = new(backends.All);

    /// <summary>See <see cref="IFollowsOperations.SearchAsync"/>.</summary>
    internal async Task<HostSearch> SearchAsync(CancellationToken cancel)
    {
        var managed = backends.Managed;
        var tasks = await Task.WhenAll(backends.All.Select(TasksAsync));
        var activities = tasks.SelectMany(all => all).DistinctBy(a => a.Key).ToDictionary();
        var found = await processes.FindAsync(cancel);
        var listing = managed == HostBackends.NotKnownYet
            ? Task.FromResult<IReadOnlyList<HostGuest>?>(null)
            : _inventory.ListAsync([.. processes.Guests], managed);
        // Leave out unmanaged guests: each check costs a file or a call, and no rule needs their activity.
        var running = found.Where(vm => vm.Epoch is not null || managed.ContainsKey(vm.Vm))
            .Select(vm => processes.ByPid.GetValueOrDefault(vm.Pid)).OfType<WatchedVm>().ToList();
        var copies = SecondCopies.Among(running.Select(vm => vm.Process));
        var inert = await Task.WhenAll(running.Select(IsInertAsync));
        foreach (var (vm, isInert) in running.Zip(inert))
            activities[vm.Process.Vm] = activities.GetValueOrDefault(vm.Process.Vm, VmActivity.None) with
            {
                CameByMigration = vm.Process.CameByMigration,
                CopiedPercent = migrations.Progress.TryGetValue(vm.Process.Vm, out var percent) ? percent : null,
                IsInert = isInert,
                SecondCopy = copies.TryGetValue(vm.Process.Vm, out var copy) ? copy : null,
                EndedBy = null,
                WasMigrated = false,
            };
        var guests = await listing;
        // The hypervisor reports who ended a process only a moment after the exit. The process stays in the scan's result until then, or
        // its exit would count as a crash.
        var ending = processes.UnreportedExits();
        foreach (var process in ending)
            activities[process.Vm] = activities.GetValueOrDefault(process.Vm, Busy) with { IsBusy = true, IsInert = null };
        return new HostSearch([.. ending.Select(p => new FoundVm(p.Vm, p.Epoch, p.Pid)).Union(found)], activities)
        {
            // After a change of the managed VMs during the scan, it is not known which list each process was compared with.
            Guests = managed == backends.Managed ? guests : null,
        };
    }

    private async Task<IEnumerable<KeyValuePair<VmName, VmActivity>>> TasksAsync(IHypervisorBackend backend)
    {
        List<VmName> vms = [.. backends.Managed.Where(vm => vm.Value.Driver == backend.Driver).Select(vm => vm.Key)];
        if (vms.Count == 0) return [];
        // A backend may need two reads in a row, and must answer in time even if both hang.
        var readTimeout = ActivityTimeout * 0.4;
        async Task<IEnumerable<KeyValuePair<VmName, VmActivity>>> ReadAsync() => (await backend.ActivitiesAsync(readTimeout))
            .Select(a => KeyValuePair.Create(a.Key, AttributeHostShutdown(a.Value)))
            .ToList();
        return await WithinAsync(ActivityTimeout, ReadAsync, vms.Select(vm => KeyValuePair.Create(vm, Unanswered)));
    }

    private VmActivity AttributeHostShutdown(VmActivity activity) => activity with
    {
        Task = processes.AttributeHostShutdown(activity.Task),
        EndedBy = processes.AttributeHostShutdown(activity.EndedBy),
    };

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
}
