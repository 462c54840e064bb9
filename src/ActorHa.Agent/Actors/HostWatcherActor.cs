using ActorHa.Agent.Observing;
using ActorHa.Agent.Vms;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Scans this host for VM processes every few seconds, and distributes the hypervisor's events.
/// <list type="bullet">
/// <item>Receives: <see cref="SubscribeVmSupervisor"/>, <see cref="ScanVmsNow"/> and <see cref="VmSupervisorStopped"/> from the VM
/// supervisors, <see cref="KillAllVmProcesses"/> from the decision loop, the hypervisor's answers and events, and timers.</item>
/// <item>Feeds: no state machine of its own. Its findings reach each <see cref="VmLifecycle"/> through that VM's supervisor.</item>
/// <item>Sends: <see cref="VmScanned"/>, <see cref="VmScanFailed"/>, <see cref="VmEnded"/> and <see cref="VmTick"/> to the supervisors, and
/// <see cref="HostHealthReported"/>, <see cref="GuestsListed"/> and <see cref="VmsDescribed"/> to the decision loop.</item>
/// </list>
/// </summary>
public sealed class HostWatcherActor(
    GatedHypervisor hypervisor, IActorRef quorum, ILogger log, GuestStateMonitor? guestStates, ProcessorShortage? processor)
    : StateMachineActor<HostWatcherMessage>
{
    private static readonly TimeSpan ScanInterval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// A scan normally takes milliseconds. After this time it may be blocked for ever, and the host must not count as healthy.
    /// The simulator uses the same timeout.
    /// </summary>
    private static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The newest supervisor of each VM. A removed VM stays listed, because the order to kill all VMs includes it.</summary>
    private readonly Dictionary<VmName, IActorRef> _supervisors = [];

    /// <summary>The VMs whose newest supervisor has stopped.</summary>
    private readonly Dictionary<VmName, VmSupervisorHandle> _stopped = [];

    private readonly SingleFlight _scan = new();
    private ICancelable? _scanDeadline;
    private bool _isDescribing;

    /// <summary>The VMs that had arrived by migration, as of the last scan.</summary>
    private HashSet<VmName> _arrived = [];

    /// <summary>The order to kill all VMs. Once given, it is never withdrawn.</summary>
    private KillAllVmProcesses? _killOrder;

    /// <summary>Creates a watcher that does not track paused or hung guests.</summary>
    public HostWatcherActor(GatedHypervisor hypervisor, IActorRef quorum, ILogger log)
        : this(hypervisor, quorum, log, null, null)
    {
    }

    /// <inheritdoc/>
    protected override void PreStart()
    {
        After(TimeSpan.Zero, new VmScanTick());
        AwaitNextEvent();
    }

    /// <inheritdoc/>
    protected override void OnMessage(HostWatcherMessage message)
    {
        Action handle = message switch
        {
            VmScanTick tick => () => OnTick(tick),
            ScanVmsNow => () => BeginScan(),
            SubscribeVmSupervisor subscription => () => OnSubscription(subscription),
            VmSupervisorStopped stopped => () => OnSupervisorStopped(stopped),
            VmScanCompleted scan => () => OnScanned(scan),
            ScanFailed failure => () => OnScanFailed(failure),
            VmScanOverdue overdue => () => OnScanOverdue(overdue),
            VmDescriptionsRead described => () => OnDescribed(described),
            HypervisorFailed failure => () => ReportUnhealthy(failure.Why),
            HypervisorEventReceived received => () => OnEvent(received.Notice),
            KillAllVmProcesses order => () => OnKillOrder(order),
        };
        handle();
    }

    private void OnTick(VmScanTick tick)
    {
        After(ScanInterval, tick);
        BeginScan();
        BeginDescribing();
    }

    private void OnSubscription(SubscribeVmSupervisor subscription)
    {
        _supervisors[subscription.Vm] = subscription.Supervisor;
        _stopped.Remove(subscription.Vm);
        BeginScan();
    }

    private void OnSupervisorStopped(VmSupervisorStopped stopped)
    {
        var hasSuccessor = !stopped.Supervisor.Equals(_supervisors.GetValueOrDefault(stopped.Vm));
        if (hasSuccessor) return;
        _stopped[stopped.Vm] = stopped.Handle;

        // The last scan's result may have been in its mailbox.
        BeginScan();
    }

    /// <summary>Starts the supervisor again if it has stopped. Null for a VM that never had one.</summary>
    private IActorRef? SupervisorOf(VmName vm) => _stopped.GetValueOrDefault(vm)?.GetOrStart() ?? _supervisors.GetValueOrDefault(vm);

    private void OnScanned(VmScanCompleted scan)
    {
        EndScan();
        quorum.Tell(new HostHealthReported(true, ""));
        if (scan.Guests is { } guests) quorum.Tell(new GuestsListed([.. guests], scan.Asked));
        guestStates?.Found(scan.Vms);
        DescribeArrivals(scan);
        KillSurvivors(scan);
        TellSupervisors(scan);
    }

    private void OnScanFailed(ScanFailed failure)
    {
        EndScan();
        ReportUnhealthy(failure.Why);
    }

    private void OnScanOverdue(VmScanOverdue overdue)
    {
        // A parallel scan would block too. The blocked scan's result will be stale, so another scan must follow it.
        _scan.RequestRepeat();
        _scanDeadline = After(ScanInterval, overdue);
        var cause = processor is { IsRecent: true } ? "the agent waits for a processor" : "the hypervisor does not answer";
        ReportUnhealthy($"{cause}: a search has not ended within {ScanTimeout.TotalSeconds:0} s");
    }

    private void OnDescribed(VmDescriptionsRead described)
    {
        _isDescribing = false;
        if (!described.Vms.IsDefault) quorum.Tell(new VmsDescribed(described.Vms));
    }

    private void OnEvent(VmNotice notice)
    {
        AwaitNextEvent();
        var supervisor = SupervisorOf(notice.Vm);
        if (notice.Kind == VmNoticeKind.DisksChanged)
        {
            // Any message makes the supervisor read the disks. Nothing is logged here, because the journal entry describes the change.
            supervisor?.Tell(new VmTick());
            return;
        }

        VmSupervisorLog.Notice(log, notice.Vm, notice.Kind, notice.Detail);
        guestStates?.Hear(notice);
        if (notice.Kind is not (VmNoticeKind.Exited or VmNoticeKind.GuestShutdown)) return;

        var isGuestShutdown = notice.Kind == VmNoticeKind.GuestShutdown;
        supervisor?.Tell(new VmEnded(notice.Pid, isGuestShutdown, notice.Detail)
        {
            MayHaveMoved = notice.MayHaveMoved,
            WasMigrated = notice.WasMigrated,
            By = notice.EndedBy,
        });
    }

    private void OnKillOrder(KillAllVmProcesses order)
    {
        _killOrder = order;
        Kill(_supervisors.Keys, order);
    }

    private void BeginScan()
    {
        if (!_scan.TryBegin()) return;
        _scanDeadline = After(ScanTimeout, new VmScanOverdue());
        var asked = Now;
        Pipe(cancel => ScanAsync(asked, cancel), why => new ScanFailed(why));
    }

    private async Task<HostWatcherMessage> ScanAsync(Instant asked, CancellationToken cancel)
    {
        var search = await hypervisor.SearchAsync(cancel);
        return new VmScanCompleted(search.Vms, asked) { Activities = search.Activities, Guests = search.Guests };
    }

    private void EndScan()
    {
        var mustRepeat = _scan.End();
        _scanDeadline?.Cancel();
        if (mustRepeat) BeginScan();
    }

    private void TellSupervisors(VmScanCompleted scan)
    {
        var processes = scan.Vms.ToLookup(process => process.Vm);
        foreach (var vm in _supervisors.Keys)
        {
            var activity = scan.Activities.GetValueOrDefault(vm, VmActivity.None);

            // A supervisor follows one process. A second copy has no permission, even if it was started with the first one's epoch.
            var process = activity.SecondCopy is { } copy ? new FoundVm(vm, Epoch: null, copy) : processes[vm].FirstOrDefault();
            var isNothingFound = process is null && activity == VmActivity.None;
            if (isNothingFound && _stopped.ContainsKey(vm)) continue;
            SupervisorOf(vm)?.Tell(new VmScanned(process?.Pid, process?.Epoch, scan.Asked) { Activity = activity });
        }
    }

    /// <summary>A process that has survived the kill order is killed again after every scan.</summary>
    private void KillSurvivors(VmScanCompleted scan)
    {
        if (_killOrder is null) return;
        var running = scan.Vms.Select(process => process.Vm);
        Kill(running.Where(_supervisors.ContainsKey), _killOrder);
    }

    private void Kill(IEnumerable<VmName> vms, KillAllVmProcesses order)
    {
        foreach (var vm in vms.Except(order.Spared))
            Pipe(_ => KillAsync(vm), why => new HypervisorFailed(why));
    }

    private async Task<HostWatcherMessage> KillAsync(VmName vm)
    {
        var answer = await hypervisor.StopAsync(vm, TimeSpan.Zero, CancellationToken.None);
        if (answer.Drained) return new ScanVmsNow();
        return new HypervisorFailed($"{answer.Vm} could not be killed: {answer.Detail}");
    }

    /// <summary>Reads the hypervisor's configuration apart from the scan, because its file system can hang for seconds.</summary>
    private void BeginDescribing()
    {
        if (_isDescribing) return;
        _isDescribing = true;

        // After a failure, the decision loop keeps the previous descriptions, and the next tick tries again.
        Pipe(async cancel => new VmDescriptionsRead([.. await hypervisor.DescribeAsync(cancel)]), _ => new VmDescriptionsRead(default));
    }

    /// <summary>A VM that was migrated here is adopted only when its configuration is known to have followed.</summary>
    private void DescribeArrivals(VmScanCompleted scan)
    {
        var arrived = scan.Activities
            .Where(vm => vm.Value is { CameByMigration: true, IsInert: false })
            .Select(vm => vm.Key)
            .ToHashSet();
        if (!arrived.IsSubsetOf(_arrived)) BeginDescribing();
        _arrived = arrived;
    }

    private void ReportUnhealthy(string why)
    {
        VmSupervisorLog.Unhealthy(log, why);
        quorum.Tell(new HostHealthReported(false, why));
        foreach (var vm in _supervisors.Keys) SupervisorOf(vm)?.Tell(new VmScanFailed(why));
    }

    private void AwaitNextEvent() => Pipe(
        async cancel => new HypervisorEventReceived(await hypervisor.Notices.ReadAsync(cancel)),
        why => new HypervisorFailed($"no more hypervisor events: {why}"));
}
