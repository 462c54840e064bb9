using System.Collections.Immutable;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>
/// What one hypervisor adds to <see cref="HostHypervisor"/>: how its VMs are started, asked to shut down, and what it
/// still holds of them afterwards. That a process is there or has ended, that it is killed and its disks are flushed, is the monitor's
/// business: it needs no daemon that may hang.
/// </summary>
/// <remarks>
/// Orders for one VM come one after the other. A hypervisor's own daemon or program may hang: what waits for it has a thread of its own
/// and an end (<see cref="DelegatedStart"/>), and delays its own VM alone.
/// </remarks>
internal interface IHypervisorBackend : IAsyncDisposable
{
    /// <summary>As <c>driver = …</c> in the configuration names it.</summary>
    string Driver { get; }

    /// <summary>How it migrates running VMs; null = it cannot.</summary>
    IMigrationBackend? Migration => null;

    /// <summary>Comes once, before all else.</summary>
    void Begin(IVmProcessMonitor processes);

    /// <summary>
    /// The VMs of this driver that the cluster manages, with their definitions; again with each change. What is missing then was taken out
    /// by people, and may still run.
    /// </summary>
    void Know(IReadOnlyDictionary<VmName, string> definitions)
    {
    }

    /// <summary>The VMs of this driver whose <see cref="VmDefinition.Identity"/> is known. Comes just before <see cref="Know"/>.</summary>
    void KnowIdentities(IReadOnlyDictionary<VmName, string> identities)
    {
    }

    /// <summary>The same for <see cref="VmDefinition.Name"/>.</summary>
    void KnowNames(IReadOnlyDictionary<VmName, string> names)
    {
    }

    /// <summary>See <see cref="IObservesVms.Know"/>.</summary>
    void KnowGivenBack(IReadOnlyDictionary<VmName, GivenBackVm> givenBack)
    {
    }

    /// <summary>See <see cref="IKnowsVms.Confirm"/>.</summary>
    void Confirm(bool isCurrent)
    {
    }

    /// <summary>The cluster's hosts, and whether the life of each is proven over: before any order, and with each change.</summary>
    void KnowHosts(IReadOnlyDictionary<MemberName, bool> hosts)
    {
    }

    /// <summary>See <see cref="IFollowsOperations.Know"/>.</summary>
    void KnowPlaces(IReadOnlyDictionary<VmName, VmPlace> places)
    {
    }

    /// <summary>
    /// The tasks that are working on its VMs: <see cref="VmActivity.Task"/>, <see cref="VmActivity.IsBusy"/> and
    /// <see cref="VmActivity.EndedBy"/>. Asked before each search, which waits for it briefly; a failure makes all its VMs count as busy.
    /// </summary>
    Task<IReadOnlyDictionary<VmName, VmActivity>> ActivitiesAsync() =>
        Task.FromResult<IReadOnlyDictionary<VmName, VmActivity>>(ImmutableDictionary<VmName, VmActivity>.Empty);

    /// <summary>See <see cref="VmActivity.IsInert"/>. Asked with each search. It must never be true of a guest that is running.</summary>
    Task<bool> IsInertAsync(WatchedVm vm) => Task.FromResult(false);

    /// <summary>
    /// The task of a person or a tool that has just ended this process; null for a crash, a power-off by the guest, and a migration. A
    /// restart waits for the answer, for five seconds at most.
    /// </summary>
    Task<HypervisorTask?> EndedByAsync(VmProcess process) => Task.FromResult<HypervisorTask?>(null);

    /// <summary>See <see cref="IFollowsOperations.Identify"/>; null if this hypervisor has no hook.</summary>
    RequestStart? Identify(VmName vm, HookCall hook) => null;

    /// <summary>
    /// Whether a process is of this hypervisor's making; null where it is not. Else with what only the hypervisor knows: which VM that
    /// is, and its epoch where the arguments do not say it. Reads small files at most: a start waits for it.
    /// </summary>
    VmProcess? Claim(VmProcess process, IReadOnlyList<string> arguments);

    /// <summary>
    /// Whether a process that it has claimed is another guest, which only has the VM's name or number. That may turn out later, when the
    /// VM's identity is told. Must not wait for anything.
    /// </summary>
    bool IsOtherGuest(VmProcess process) => false;

    /// <summary>See <see cref="IFollowsOperations.IsOtherGuest"/>.</summary>
    bool IsOtherGuest(VmName vm, HookCall hook) => false;

    /// <summary>
    /// The guests that the hypervisor has on this host, running or not, with <see cref="HostGuest.IsRunning"/> left to the caller. Called
    /// on a thread of its own, one call at a time; it changes nothing, and reads again only what has changed.
    /// </summary>
    /// <exception cref="IOException">They are not known.</exception>
    IReadOnlyList<HostGuest> ListGuests() => [];

    /// <summary>The managed VM that a guest of <see cref="ListGuests"/> is while it has no process; null = none.</summary>
    VmName? VmOf(HostGuest guest) => null;

    /// <summary>The VM of a process that shows no arguments any more because its main thread is dead: known by a pid file.</summary>
    VmName? OwnerOf(int pid) => null;

    /// <summary>Starts a VM that has no process on this host. Returns when it runs, or when nothing of this start is left.</summary>
    /// <exception cref="IOException">It did not start; the message says why. So for the other exceptions of files and programs.</exception>
    Task<StartAnswer> StartAsync(StartOrder order, CancellationToken mayGoOn);

    /// <summary>Presses the guest's power button, without waiting for its exit. False if that fails: the VM is then killed.</summary>
    Task<bool> PressPowerButtonAsync(WatchedVm vm, CancellationToken cancel);

    /// <summary>Why a process has ended, in QEMU's words (<c>guest-shutdown</c>), where the hypervisor was told; soon, or null.</summary>
    Task<string?> WhyEndedAsync(VmProcess process) => Task.FromResult<string?>(null);

    /// <summary>
    /// Whether a process that has just ended did so because its VM was migrated. A restart waits for the answer: it comes within
    /// milliseconds.
    /// </summary>
    Task<Departure> DepartureAsync(VmProcess process) => Task.FromResult(Departure.None);

    /// <summary>
    /// Reads what the hypervisor knows of a process now: when it is first seen, and before it is stopped. Reads small files at most before
    /// it returns; what needs a daemon goes into the task, for which a stop waits only briefly.
    /// </summary>
    Task RefreshAsync(VmProcess process) => Task.CompletedTask;

    /// <summary>See <see cref="IFollowsDisks.DisksOf"/>.</summary>
    LiveDisks? DisksOf(VmName vm) => null;

    /// <summary>
    /// Clears away what the hypervisor holds of a VM whose process is gone. Null when that is done and no earlier start can take effect any
    /// more, else why not: then the VM is not given up.
    /// </summary>
    Task<string?> SettleAsync(VmName vm, CancellationToken cancel) => Task.FromResult<string?>(null);

    /// <summary>
    /// What the hypervisor's own configuration says of the VMs that it was told of; none where it has no configuration of its own. May
    /// take its time: nothing waits for it.
    /// </summary>
    Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel) => Task.FromResult<IReadOnlyList<VmDescription>>([]);

    /// <summary>See <see cref="IObservesVms.InspectAsync"/>. It must change nothing.</summary>
    Task<IReadOnlyList<VmDescription>> InspectAsync(CancellationToken cancel) => Task.FromResult<IReadOnlyList<VmDescription>>([]);

    /// <summary>See <see cref="IObservesVms.GiveBackAsync"/>; null when all is given back.</summary>
    Task<string?> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel) => Task.FromResult<string?>(null);

    /// <summary>See <see cref="IObservesVms.HadAutostart"/>.</summary>
    bool HadAutostart(VmName vm) => false;

    /// <summary>
    /// What a VM lacks on this host to be started, by looking alone; empty where nothing can be seen. May be stuck: nothing waits for it.
    /// </summary>
    string Lacks(VmName vm, string definition) => "";

    /// <summary>
    /// What is against a start here at this moment, besides <see cref="Lacks"/>; null = nothing. It may ask the hypervisor, and be stuck.
    /// </summary>
    /// <exception cref="IOException">The hypervisor does not answer.</exception>
    string? WhyNoStart(VmName vm, string definition) => null;

    /// <summary>See <see cref="IChecksGuests.PingGuestAgentAsync"/>.</summary>
    Task<ProbeAnswer> PingGuestAgentAsync(WatchedVm vm, TimeSpan timeout, CancellationToken cancel) =>
        GuestAgent.PingAsync(vm.Process.GuestAgentSocket, timeout, cancel);

    /// <summary>See <see cref="IChecksGuests.ResumeAfterIoErrorAsync"/>.</summary>
    Task<bool> ResumeAfterIoErrorAsync(WatchedVm vm, CancellationToken cancel) => Task.FromResult(false);

    /// <summary>The disks that a VM writes to: as paths on this host where they have one. May be stuck.</summary>
    IEnumerable<string> DiskPaths(VmName vm, VmConfig config) => VmDisks.Of(vm, config).Names;

    /// <summary>The disks for which the hypervisor leaves something to ActorHa's storage drivers. May be stuck.</summary>
    /// <exception cref="FormatException">The definition cannot be read.</exception>
    VmStorageParts StorageOf(VmName vm, string definition) => VmStorageParts.None;

    /// <summary>Small housekeeping for a VM that runs; with each search.</summary>
    void KeepHouse(VmProcess process)
    {
    }
}

/// <summary>What a backend may ask of the process monitor.</summary>
internal interface IVmProcessMonitor
{
    /// <summary>
    /// Executes a program that becomes the VM's process: watched, and reaped, from its first instant. Null where it could not be watched;
    /// then it was killed.
    /// </summary>
    WatchedVm? Execute(VmName vm, string program, IReadOnlyList<string> arguments, string log);

    /// <summary>The VM's process, whoever made it; null where there is none.</summary>
    /// <exception cref="IOException">The process table could not be read: nothing is known.</exception>
    Task<WatchedVm?> FindAsync(VmName vm, CancellationToken cancel);

    /// <summary>The VM's process if it is watched already, without a search; else null.</summary>
    WatchedVm? Watched(VmName vm);

    /// <summary>
    /// Whether a disk that is missing now will be there at a start, like a logical volume that is not active. May be stuck.
    /// </summary>
    bool IsProvidedAtStart(string path) => false;

    /// <summary>Kills a process and waits for its end; false where it does not end.</summary>
    Task<bool> KillAsync(WatchedVm vm);

    /// <summary>Tells what the hypervisor says of a running VM.</summary>
    void Tell(VmName vm, GuestNews news);
}

/// <summary>What a hypervisor says of a running VM; see <see cref="VmNotice"/>.</summary>
internal sealed record GuestNews(VmNoticeKind Kind, string Why, bool IsIoError = false)
{
    internal static readonly GuestNews Resumed = new(VmNoticeKind.Resumed, "the guest has resumed");

    internal static GuestNews Reset(bool byGuest) =>
        byGuest ? new(VmNoticeKind.ResetByGuest, "the guest has rebooted") : new(VmNoticeKind.ResetByHost, "the guest was reset");

    internal VmNotice About(VmProcess process) => new(process.Vm, process.Epoch, process.Pid, Kind, Why) { IsIoError = IsIoError };
}
