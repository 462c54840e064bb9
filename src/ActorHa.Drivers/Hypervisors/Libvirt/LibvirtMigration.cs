using System.Collections.Concurrent;
using System.Diagnostics;
using System.Xml.Linq;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Live migration by libvirt. The source's daemon reaches the target's through the agents' tunnel, and sends the guest over that
/// connection. The target's guest stays paused until the source's daemon has confirmed the migration, and so can only end its process.
/// </summary>
internal sealed class LibvirtMigration(
    LibvirtOptions options, LibvirtClient client, DomainStatusTracker follower, DomainNameConflicts namesakes, DomainVmMap ids)
    : IMigrationBackend
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    /// <summary>An abort takes milliseconds, unless the daemon hangs.</summary>
    private static readonly TimeSpan AbortWithin = TimeSpan.FromSeconds(25);

    /// <summary>If the target's daemon takes longer to resume the guest, the hand-over goes ahead, and the target does it.</summary>
    private static readonly TimeSpan ResumeWithin = TimeSpan.FromMilliseconds(200);

    /// <summary>virterror.h: config unsupported, migration unsafe, operation unsupported, CPU incompatible.</summary>
    private static readonly int[] Refusals = [67, 81, 84, 91];

    private readonly ConcurrentDictionary<VmName, (int Pid, Task Call)> _calls = new();

    /// <inheritdoc/>
    public bool UsesTunnel => true;

    /// <summary>Whether the VM's migration job is ours.</summary>
    internal bool IsSending(VmName vm) => _calls.TryGetValue(vm, out var last) && !last.Call.IsCompleted;

    /// <summary>Whether this agent has migrated that process's guest, or is doing so.</summary>
    internal bool HasSent(VmProcess process) =>
        _calls.TryGetValue(process.Vm, out var last) && last.Pid == process.Pid && last.Call is { IsFaulted: false, IsCanceled: false };

    /// <summary>See <see cref="IGuestOperations.IsInertAsync"/>.</summary>
    /// <exception cref="IOException">libvirt's status does not show the answer yet.</exception>
    internal async Task<bool> IsInertAsync(WatchedVm vm) => StatusOf(vm) switch
    {
        null when vm.Process.CameByMigration => throw new IOException("libvirt has not written its status yet"),
        // libvirt writes the next phase to the file before it lets the guest run, and the guest's state only afterwards.
        { Job: DomainStatus.Receiving, Phase: "prepare", State: "paused" } => true,
        { Job: DomainStatus.Receiving, State: not "running" } => throw new IOException("libvirt is finishing its migration"),
        { Job: "", State: "paused", Reason: "migration" } => await WithAsync(vm, domain => domain.Pause == DomainPauseReason.ForMigration),
        _ => false,
    };

    /// <inheritdoc/>
    public async Task<MigrationCheck> CheckAsync(WatchedVm vm, MigrationOrder order)
    {
        var status = StatusOf(vm) ?? throw new IOException("libvirt's status file of it cannot be read");
        if (WhyBusy(status) is { } busy) throw new IOException(busy);
        if (status.State != "running") return new("its guest is paused");
        var devices = status.Domain.Elements("devices").Elements();
        if (devices.Any(device => device.Name == "hostdev" || (string?)device.Attribute("type") == "hostdev"))
            return new("it uses a host device");
        if (await WithAsync(vm, domain => domain.Records()) is [var record, ..])
            return new($"libvirt does not migrate the record of its {record.Kind} {record.Name}");
        // A running domain shows the model that libvirt has chosen for host-model.
        var defined = Configuration.LibvirtDomain.Read(order.Definition, out _)?.Element;
        string?[] modes = [(string?)status.Domain.Element("cpu")?.Attribute("mode"), (string?)defined?.Element("cpu")?.Attribute("mode")];
        return new(null) { NeedsSameProcessor = modes.Any(mode => mode is "host-passthrough" or "host-model" or "maximum") };
    }

    /// <inheritdoc/>
    public Task<MigrationAnswer> ReceiveAsync(VmName vm, MigrationOrder order, string machine, CancellationToken cancel) =>
        LibvirtClient.OnThread(() => client.Ask(connection =>
        {
            if (namesakes.Exists(vm)) return new MigrationAnswer(MigrationOutcome.Failed, DomainNameConflicts.Obstacle(vm));
            using var domain = connection.Find(ids.NameFor(connection, vm));
            if (domain is { HasSavedMemory: true } && !cancel.IsCancellationRequested) domain.RemoveSavedMemory();
            return new MigrationAnswer(MigrationOutcome.Done, options.Socket);
        })).WaitAsync(options.CallTimeout * 4, cancel);

    /// <inheritdoc/>
    public async Task<MigrationAnswer> SendAsync(
        WatchedVm vm, MigrationOrder order, string socket, Action<int> progress, CancellationToken abort)
    {
        var call = WithAsync(vm, domain =>
        {
            // The daemon may have hung until now.
            abort.ThrowIfCancellationRequested();
            domain.Migrate(options.UriVia(socket));
            return true;
        });
        _calls[vm.Process.Vm] = (vm.Process.Pid, call);
        var hasCopied = false;
        _ = LibvirtClient.OnThread(() => Supervise(vm, call, percent =>
        {
            hasCopied = true;
            progress(percent);
        }, abort));
        // The guest is paused, and must not wait until its old process has freed its memory and libvirt has noticed that.
        var confirmed = WaitForConfirmationAsync(vm, call);
        var resumed = LibvirtClient.OnThread(() => ResumeOnTarget(vm, socket, confirmed));
        if (await confirmed)
        {
            await resumed.EndsWithinAsync(ResumeWithin, CancellationToken.None);
            return MigrationAnswer.Done;
        }

        try
        {
            await call;
        }
        catch (LibvirtException e)
        {
            var isUndisturbed = !abort.IsCancellationRequested && StatusOf(vm) is { } status && WhyBusy(status) is null;
            var isRefused = IsLasting(e) && !hasCopied && isUndisturbed && !vm.Ended.IsCompleted;
            return new(isRefused ? MigrationOutcome.Impossible : MigrationOutcome.Failed, Explain(e));
        }

        vm.Kill();
        await vm.Ended.WaitAsync(options.CallTimeout * 4, CancellationToken.None);
        return MigrationAnswer.Done;
    }

    /// <inheritdoc/>
    public Task<bool> IsCompleteAsync(WatchedVm vm) =>
        Task.FromResult(StatusOf(vm) is { Job: "" } and ({ State: "running" } or { State: "paused", Reason: "user" }));

    /// <inheritdoc/>
    public Task ResumeAsync(WatchedVm vm) =>
        LibvirtClient.OnThread(
            () => client.AskAtOnce(connection => With(connection, vm, domain => ResumeIf(domain, DomainPauseReason.ByUser))));

    /// <inheritdoc/>
    public async Task AbortAsync(WatchedVm vm, bool mayResume)
    {
        for (var since = Stopwatch.GetTimestamp(); IsSending(vm.Process.Vm) || StatusOf(vm)?.Job == DomainStatus.Sending;)
        {
            if (vm.Ended.IsCompleted) return;
            if (Stopwatch.GetElapsedTime(since) > AbortWithin) throw new IOException("libvirt has not ended the migration");
            await WithAsync(vm, domain => TryAbort(vm, domain));
            await Task.Delay(Poll);
        }

        // libvirt resumes the guest by itself, unless it was restarted and cannot tell whether the target has it.
        if (mayResume && !vm.Ended.IsCompleted) await WithAsync(vm, domain => ResumeIf(domain, DomainPauseReason.ForMigration));
    }

    /// <summary>The temporary job that libvirt is running on the domain; null = none.</summary>
    private static string? WhyBusy(DomainStatus status)
    {
        if (status.HasBlockJob) return "a block job is running on it";
        return status.Job.Length > 0 ? $"libvirt is busy with it ({status.Job})" : null;
    }

    /// <summary>
    /// Whether a migration's error is permanent. "Operation invalid" also covers a block job and an inactive network on the target, so its
    /// text is compared with libvirt's permanent refusals (qemuMigrationSrcIsAllowed).
    /// </summary>
    internal static bool IsLasting(LibvirtException refusal)
    {
        if (IsSameHost(refusal)) return true;
        if (refusal.Code != LibvirtCalls.OperationInvalid) return Refusals.Contains(refusal.Code);
        return refusal.Message.Contains("cannot migrate", StringComparison.OrdinalIgnoreCase)
            || refusal.Message.Contains("not supported", StringComparison.Ordinal);
    }

    /// <summary>Many boards have one placeholder as their UUID. libvirt calls that an internal error (qemu_migration_cookie.c).</summary>
    private static bool IsSameHost(LibvirtException refusal) =>
        refusal.Message.Contains("migrate guest to the same host", StringComparison.Ordinal);

    internal static string Explain(LibvirtException refusal) => IsSameHost(refusal)
        ? $"both hosts have one UUID or name: set host_uuid_source = \"machine-id\" in libvirtd.conf ({refusal.Message})"
        : refusal.Message;

    /// <summary>Rule 22: after the confirmation the guest can never run here again, so it need not wait for the journal.</summary>
    private bool ResumeOnTarget(WatchedVm vm, string socket, Task<bool> confirmed)
    {
        try
        {
            // Connect while the guest is still running, to keep its pause short.
            using var target = LibvirtConnection.Open(options.UriVia(socket));
            if (!confirmed.GetAwaiter().GetResult()) return false;
            using var domain = target.Find(NameOf(vm.Process));
            return domain is not null && ResumeIf(domain, DomainPauseReason.ByUser);
        }
        catch (IOException)
        {
            // The target resumes it after the hand-over.
            return false;
        }
    }

    private static bool ResumeIf(LibvirtDomainRef domain, DomainPauseReason pause)
    {
        if (domain.Pause != pause) return false;
        domain.Resume();
        return true;
    }

    private static string NameOf(VmProcess process) => process.Id ?? process.Vm.Value;

    /// <summary>
    /// Whether libvirt had the target's confirmation of a complete copy. Otherwise it may have resumed the guest before the process ended,
    /// and the target's copy would be out of date.
    /// </summary>
    internal bool IsConfirmed(VmProcess process) => IsConfirmed(StatusOf(process) ?? Followed(process));

    /// <summary>From this phase on libvirt only ends the source's process, also after a restart of its daemon.</summary>
    private static bool IsConfirmed(DomainStatus? status) => status is { Job: DomainStatus.Sending, Phase: "confirm3" };

    private DomainStatus? Followed(VmProcess process) =>
        follower.Of(process.Vm) is { } domain && domain.Pid == process.Pid ? domain.Status : null;

    /// <summary>False if the call or the process has ended without a confirmation.</summary>
    private async Task<bool> WaitForConfirmationAsync(WatchedVm vm, Task call)
    {
        while (!call.IsCompleted && !vm.Ended.IsCompleted)
        {
            var status = Followed(vm.Process);
            if (IsConfirmed(status)) return true;
            await Task.WhenAny(call, vm.Ended).EndsWithinAsync(TimeSpan.FromMilliseconds(status?.State == "paused" ? 1 : 10));
        }

        return vm.Ended.IsCompleted && IsConfirmed(vm.Process);
    }

    /// <summary>Reports the progress of a call, and aborts it when told to. An abort is repeated: the job may not have begun yet.</summary>
    private bool Supervise(WatchedVm vm, Task call, Action<int> progress, CancellationToken abort)
    {
        // libvirt's calls block, and it has no event for progress: this polls on a thread of its own.
        for (Thread.Sleep(Poll); !call.IsCompleted && !vm.Ended.IsCompleted; Thread.Sleep(Poll))
        {
            try
            {
                With(vm, domain =>
                {
                    for (; !call.IsCompleted && !vm.Ended.IsCompleted; Thread.Sleep(Poll))
                    {
                        if (abort.IsCancellationRequested) TryAbort(vm, domain);
                        else if (domain.JobProgress() is { } percent && !call.IsCompleted) progress(percent);
                    }

                    return true;
                });
            }
            catch (IOException)
            {
                // The call reports what has happened.
            }
        }

        return true;
    }

    private bool TryAbort(WatchedVm vm, LibvirtDomainRef domain)
    {
        try
        {
            // Any other job is somebody else's.
            if (StatusOf(vm)?.Job == DomainStatus.Sending) domain.AbortJob();
            return true;
        }
        catch (LibvirtException)
        {
            // The job has just ended.
            return false;
        }
    }

    private DomainStatus? StatusOf(WatchedVm vm) => StatusOf(vm.Process);

    private DomainStatus? StatusOf(VmProcess process) =>
        DomainStatus.Read(options.RuntimeDirectory, NameOf(process)) is { } status && status.Pid == process.Pid ? status : null;

    private Task<T> WithAsync<T>(WatchedVm vm, Func<LibvirtDomainRef, T> ask) => LibvirtClient.OnThread(() => With(vm, ask));

    private T With<T>(WatchedVm vm, Func<LibvirtDomainRef, T> ask) => client.Ask(connection => With(connection, vm, ask));

    private static T With<T>(LibvirtConnection connection, WatchedVm vm, Func<LibvirtDomainRef, T> ask)
    {
        using var domain = connection.Find(NameOf(vm.Process));
        // After its end, the name may be that of another process.
        return domain is null || vm.Ended.IsCompleted ? throw new IOException("its process has ended") : ask(domain);
    }
}
