using ActorHa.Core;
using System.Threading.Channels;

namespace ActorHa.Ports;

/// <summary>
/// Starts, finds, watches and stops VM processes on this host. Every command carries the epoch, and every response and event
/// repeats it. Processes run outside the agent's control group: they survive the agent.
/// </summary>
public interface IHypervisor : IAsyncDisposable
{
    /// <summary>All VM processes of this driver on this host, also those that no agent of ours started (without epoch).</summary>
    Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel);

    /// <summary>
    /// Starts a VM. Returns when the process was executed and answered once, or failed. Looks for leftovers first
    /// (process, pid file). From then on its end is noticed.
    /// </summary>
    Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel);

    /// <summary>
    /// Stops a VM: asks the guest first where <paramref name="grace"/> is more than zero, then kills; returns when the
    /// process is reaped and its images' page cache is flushed, or says why it could not be stopped. Stopping what does
    /// not run is success: it also makes sure that no earlier start order can still take effect.
    /// </summary>
    Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, CancellationToken cancel);

    /// <summary>
    /// As <see cref="StopAsync"/>, but it never kills. A guest that has not shut down within <paramref name="grace"/> is answered with
    /// <see cref="StopAnswer.LeftRunning"/>, and its later end is reported like any other.
    /// </summary>
    Task<StopAnswer> ShutDownAsync(VmName vm, TimeSpan grace, CancellationToken cancel);

    /// <summary>
    /// Names what this host lacks to start a VM, such as a disk, and changes nothing; empty if nothing is found. It is called every few
    /// seconds for VMs that failed here, and twice a minute for VMs that might fail over to this host.
    /// </summary>
    Task<string> LacksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) => Task.FromResult("");

    /// <summary>
    /// Names what this host lacked when it last refused to start the VM for its own hardware or version, in the hypervisor's words. Empty
    /// if it has not, or if the host has booted, its hypervisor or the VM's definition has changed, or a start has succeeded since. It
    /// reads what <see cref="LacksAsync"/> reads, so call it only after that has answered.
    /// </summary>
    string RefusedStart(VmName vm, VmDefinition definition) => "";

    /// <summary>Names the needs of the VM that the last <see cref="LacksAsync"/> could not check; empty if it has none.</summary>
    string UncheckedNeeds(VmName vm) => "";

    /// <summary>Ends of processes and events of guests, as they are noticed (pidfd, QMP), also for found processes.</summary>
    ChannelReader<VmNotice> Notices { get; }
}

/// <summary>A hypervisor that must know the cluster's VMs to tell them from others: some name them by a number of their own.</summary>
public interface IKnowsVms
{
    /// <summary>Tells the driver which VMs the cluster manages. Called at startup, before any scan, and after each change.</summary>
    void Know(IReadOnlyDictionary<VmName, VmDefinition> managed);

    /// <summary>
    /// Whether the VMs last told are current: this member is quorate and has read the journal to its end. False at first. Until it is
    /// true, a VM that is missing from the list may still be managed, and nothing is given back to a hypervisor.
    /// </summary>
    void Confirm(bool isCurrent)
    {
    }
}

/// <summary>A hypervisor whose running VMs can get other disks: by snapshots, block copies and hot-plugging.</summary>
public interface IFollowsDisks
{
    /// <summary>
    /// The disks of the VM's newest process on this host, kept after its end until the next start; null where nothing is known. Answers at
    /// once, from memory. It is up to date before an end is noticed or a stop is answered, and each change is announced by a notice
    /// <see cref="VmNoticeKind.DisksChanged"/>.
    /// </summary>
    LiveDisks? DisksOf(VmName vm);
}

/// <summary>A hypervisor with state shared between hosts, which blocks or refuses requests when a host dies.</summary>
public interface IKnowsHosts
{
    /// <summary>
    /// Passes all hosts, each with whether its boot is proven to have ended. Called before any order, and after each change.
    /// </summary>
    void Know(IReadOnlyDictionary<MemberName, bool> hosts);
}

/// <summary>A hypervisor that has a configuration of its own for the VMs: people change it there.</summary>
public interface IDescribesVms
{
    /// <summary>Reads the hypervisor's current configuration of each managed VM that it knows.</summary>
    Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel);
}

/// <summary>A VM's definition for its hypervisor.</summary>
/// <param name="Driver">The driver that runs the VM.</param>
/// <param name="Text">The definition, in the driver's format.</param>
public sealed record VmDefinition(string Driver, string Text)
{
    /// <summary>
    /// Which guest the VM is (<see cref="VmIdentity.Of"/>); null = any under its name or number. A guest with another identity is never
    /// reported as the VM, started, stopped or changed.
    /// </summary>
    public string? Identity { get; init; }

    /// <summary>The guest's name on a host that does not have it yet; null = it must have the VM's name everywhere.</summary>
    public string? Name { get; init; }
}

/// <summary>A running VM process.</summary>
/// <param name="Vm">The VM's name.</param>
/// <param name="Epoch">The epoch that it was started with; null when it was not started by us.</param>
/// <param name="Pid">Process id.</param>
public sealed record FoundVm(VmName Vm, Epoch? Epoch, int Pid);

/// <summary>Order to start a VM.</summary>
/// <param name="Vm">The VM's name.</param>
/// <param name="Epoch">Number of the ownership.</param>
/// <param name="Definition">The driver's own text (QEMU: a JSON array of arguments).</param>
public sealed record StartOrder(VmName Vm, Epoch Epoch, string Definition)
{
    /// <summary>The driver that runs the VM.</summary>
    public string Driver { get; init; } = "qemu";

    /// <summary>Why the VM is started, for the hypervisor's own log; empty if that is not known.</summary>
    public string Reason { get; init; } = "";

    /// <summary>The VM's latest <see cref="LiveDisks.Records"/> from any host, to be restored after the start.</summary>
    public string Records { get; init; } = "";

    /// <summary>
    /// Other living hosts that are known not to run the VM: they have released it, or have searched for it. The hypervisor's configuration
    /// may be taken only from these, or from a host that is proven off. Null = nobody but ActorHa starts this VM.
    /// </summary>
    public IReadOnlySet<MemberName>? ClearHosts { get; init; }

    /// <summary>Memory that was saved on this host is current, and the guest continues from it. Otherwise it must not be used.</summary>
    public bool RestoresMemory { get; init; }
}

/// <summary>Answer to a start.</summary>
public sealed record StartAnswer(VmName Vm, Epoch Epoch, bool Started, int Pid, string Detail)
{
    /// <summary>
    /// A temporary obstacle prevented the start: an image lock, a running task of the hypervisor, or a missing quorum. The start is retried
    /// and does not count as failed. <see cref="Detail"/> names the obstacle, in the same words each time.
    /// </summary>
    public bool IsBlocked { get; init; }

    /// <summary>The start is blocked, but continues for as long as searches report <see cref="VmActivity.IsStarting"/>.</summary>
    public bool GoesOn { get; init; }

    /// <summary>The VM was not started because it may run on another host. All hosts search for it before the next try.</summary>
    public bool MayHaveMoved { get; init; }
}

/// <summary>Answer to a stop. <see cref="Drained"/>: the process is gone and no start order can still take effect.</summary>
public sealed record StopAnswer(VmName Vm, bool Drained, string Detail)
{
    /// <summary>The VM's process may have ended by a migration: all hosts search for it before it is started again.</summary>
    public bool MayHaveMoved { get; init; }

    /// <summary>See <see cref="VmNotice.WasMigrated"/>.</summary>
    public bool WasMigrated { get; init; }

    /// <summary>The guest was given time to shut down, did not, and was killed.</summary>
    public bool WasKilled { get; init; }

    /// <summary>The process whose guest did not shut down, and may not be killed; null = none.</summary>
    public VmLeftRunning? LeftRunning { get; init; }
}

/// <summary>An event of a VM process or its guest.</summary>
public sealed record VmNotice(VmName Vm, Epoch? Epoch, int Pid, VmNoticeKind Kind, string Detail)
{
    /// <summary>The process may have ended by a migration. All hosts search for the VM before it is started again.</summary>
    public bool MayHaveMoved { get; init; }

    /// <summary>
    /// The hypervisor reports that a completed migration ended the process, and the migration is not known to be ActorHa's.
    /// </summary>
    public bool WasMigrated { get; init; }

    /// <summary>The task of a person or a tool that ended the process; null = none did.</summary>
    public HypervisorTask? EndedBy { get; init; }

    /// <summary>
    /// Of <see cref="VmNoticeKind.Stopped"/>: the cause is an I/O error, so the guest can be resumed when its disk works.
    /// </summary>
    public bool IsIoError { get; init; }
}

/// <summary>The kinds of VM events.</summary>
public enum VmNoticeKind
{
    /// <summary>The process ended without our order and not by the guest's own shutdown.</summary>
    Exited,

    /// <summary>The guest shut itself down and the process ended.</summary>
    GuestShutdown,

    /// <summary>The guest panicked; the process may still be there.</summary>
    GuestPanicked,

    /// <summary>The guest met an I/O error; the process is paused or running.</summary>
    IoError,

    /// <summary>The hypervisor has stopped the guest by itself: its process exists, but does nothing.</summary>
    Stopped,

    /// <summary>A paused guest runs again.</summary>
    Resumed,

    /// <summary>The result of <see cref="IFollowsDisks.DisksOf"/> has changed.</summary>
    DisksChanged,

    /// <summary>A person or a tool has paused the guest, usually for a moment. <see cref="Resumed"/> follows when it continues.</summary>
    Paused,

    /// <summary>The guest has rebooted by itself, or its watchdog has reset it.</summary>
    ResetByGuest,

    /// <summary>A person or a tool has reset the guest.</summary>
    ResetByHost,
}
