using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Migrations, and the other tasks that people and tools run through a hypervisor.</summary>
internal interface IGuestOperations
{
    /// <summary>The hypervisor's live migration; null if it has none.</summary>
    IMigrationBackend? Migration => null;

    /// <summary>The hypervisor's replication of local disks; null if it has none.</summary>
    IReplicatesDisks? Replication => null;

    /// <summary>The holds on its replicated disks; null if it replicates none.</summary>
    IHoldsDisks? Holds => null;

    /// <summary>See <see cref="IFollowsOperations.Know"/>.</summary>
    void KnowPlaces(IReadOnlyDictionary<VmName, VmPlace> places)
    {
    }

    /// <summary>
    /// The tasks that are working on its VMs: <see cref="VmActivity.Task"/>, <see cref="VmActivity.IsBusy"/> and
    /// <see cref="VmActivity.EndedBy"/>. Asked before each search; a failure or a late answer makes all its VMs count as busy,
    /// and as <see cref="VmActivity.IsIncomplete"/>.
    /// </summary>
    /// <param name="readTimeout">The longest wait for each file or daemon that may hang, before answering without it.</param>
    Task<IReadOnlyDictionary<VmName, VmActivity>> ActivitiesAsync(TimeSpan readTimeout) =>
        Task.FromResult<IReadOnlyDictionary<VmName, VmActivity>>(ImmutableDictionary<VmName, VmActivity>.Empty);

    /// <summary>See <see cref="IKnowsHostWork.RunningBackup"/>.</summary>
    string? RunningBackup() => null;

    /// <summary>See <see cref="VmActivity.IsInert"/>. Asked with each search. It must never be true of a guest that is running.</summary>
    Task<bool> IsInertAsync(WatchedVm vm) => Task.FromResult(false);

    /// <summary>
    /// The task of a person or a tool that has just ended this process; null for a crash, a power-off by the guest, and a migration. A
    /// restart waits for the answer, for five seconds at most.
    /// </summary>
    Task<HypervisorTask?> EndedByAsync(VmProcess process) => Task.FromResult<HypervisorTask?>(null);

    /// <summary>
    /// Whether a process that has just ended did so because its VM was migrated. A restart waits for the answer: it comes within
    /// milliseconds.
    /// </summary>
    Task<MigrationExit> DepartureAsync(VmProcess process) => Task.FromResult(MigrationExit.None);

    /// <summary>See <see cref="IFollowsOperations.Identify"/>; null if this hypervisor has no hook.</summary>
    RequestStart? Identify(VmName vm, HookCall hook) => null;

    /// <summary>See <see cref="IFollowsOperations.IsOtherGuest"/>.</summary>
    bool IsOtherGuest(VmName vm, HookCall hook) => false;
}
