using ActorHa.Agent.Observing;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Starts, monitors, migrates and stops one VM on this host.
/// <list type="bullet">
/// <item>Receives: <see cref="VmOrdered"/> from the decision loop, <see cref="VmScanned"/>, <see cref="VmScanFailed"/> and
/// <see cref="VmEnded"/> from the host watcher, the hypervisor's answers, and timers.</item>
/// <item>Feeds: <see cref="VmLifecycle"/>.</item>
/// <item>Sends: starts, stops, migration steps and replication steps to the hypervisor, <see cref="VmStatusReported"/> to the decision
/// loop, and <see cref="SubscribeVmSupervisor"/>, <see cref="ScanVmsNow"/> and <see cref="VmSupervisorStopped"/> to the host
/// watcher.</item>
/// </list>
/// </summary>
public sealed class VmSupervisorActor(
    VmName vm,
    VmLifecycle lifecycle,
    VmSupervisorHandle handle,
    GatedHypervisor hypervisor,
    IActorRef hostWatcher,
    IActorRef quorum,
    Func<VmName, string> whyStarted,
    ILogger log) : StateMachineActor<VmMessage>
{
    /// <summary>The status that was logged last.</summary>
    private (VmCondition Condition, string Detail, int Pid)? _logged;

    /// <summary>Ends the replication step that was begun last.</summary>
    private Action? _stopReplicating;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        // The supervisor subscribes by itself. If its creator did that, this could happen:
        // 1. The subscription triggers a scan before the supervisor has started.
        // 2. VmLifecycle ignores a scan that is older than itself.
        // 3. The VM's condition stays unknown until the periodic scan, seconds later.
        hostWatcher.Tell(new SubscribeVmSupervisor(vm, Self));
    }

    /// <inheritdoc/>
    protected override void OnMessage(VmMessage message)
    {
        var now = Now;
        var disks = hypervisor.DisksOf(vm);
        var effects = lifecycle.Receive(message, now, disks);
        Execute(effects);

        if (message is VmOrdered ordered) handle.NoteRead(ordered);
        var hasNothingToDo = message is VmScanned && effects.Count == 0 && lifecycle.IsAtRest;
        if (!hasNothingToDo || !handle.TryRelease()) return;
        hostWatcher.Tell(new VmSupervisorStopped(vm, Self, handle));
        Stop();
    }

    private void Execute(IReadOnlyList<VmEffect> effects)
    {
        foreach (var effect in effects)
        {
            Action execute = effect switch
            {
                ReportVm report => () => Report(report),
                ScanForVm => () => hostWatcher.Tell(new ScanVmsNow()),
                WakeVm wake => () => After(wake.After, new VmTick()),
                PollVm poll => () => After(poll.After, new VmPoll()),
                MigrateVm migration => () => Migrate(migration.Order),
                // These three calls ignore the cancellation token: once begun, they are finished even if the actor stops.
                StartVm start => () => Pipe(_ => StartAsync(start), why => new VmStarted(start.Epoch, false, 0, why)),
                ReplicateVm replication => () => Replicate(replication.Order),
                StopReplicatingVm => () => _stopReplicating?.Invoke(),
                StopVm stop => () => Pipe(_ => StopAsync(stop), why => new VmStopped(false, why)),
            };
            execute();
        }
    }

    private void Report(ReportVm report)
    {
        var seen = report.Seen;
        var line = (seen.Condition, seen.Detail, seen.Pid);
        if (line != _logged) VmSupervisorLog.Seen(log, vm, seen.Condition, seen.Detail);
        _logged = line;
        quorum.Tell(new VmStatusReported(vm, seen));
    }

    private void Migrate(MigrationOrder order)
    {
        // The driver is called on the actor's thread, so that it gets the steps in order. The call does not block.
        var answer = hypervisor.MigrateAsync(vm, order);
        VmMigrated Answer(MigrationAnswer result) => new(order.Id, order.Step!.Value, result);
        Pipe(async _ => Answer(await answer), why => Answer(new(MigrationOutcome.Failed, why)));
    }

    private void Replicate(ReplicationOrder order)
    {
        // A source without a timer needs no disposal.
        var stop = new CancellationTokenSource();
        _stopReplicating = stop.Cancel;
        Pipe(
            async _ => new VmReplicated(order.Index, await hypervisor.ReplicateAsync(vm, order, stop.Token)),
            why => new VmReplicated(order.Index, new(why)));
    }

    private async Task<VmMessage> StartAsync(StartVm start)
    {
        var order = new StartOrder(vm, start.Epoch, start.Definition)
        {
            Driver = start.Driver,
            Reason = whyStarted(vm),
            Records = start.Records,
            ClearHosts = start.ClearHosts,
            RestoresMemory = start.RestoresMemory,
        };
        var answer = await hypervisor.StartAsync(order, CancellationToken.None);
        return new VmStarted(answer.Epoch, answer.Started, answer.Pid, answer.Detail)
        {
            IsBlocked = answer.IsBlocked,
            GoesOn = answer.GoesOn,
            MayHaveMoved = answer.MayHaveMoved,
        };
    }

    private async Task<VmMessage> StopAsync(StopVm stop)
    {
        var answer = stop.MayKill
            ? await hypervisor.StopAsync(vm, stop.Grace, CancellationToken.None)
            : await hypervisor.ShutDownAsync(vm, stop.Grace, CancellationToken.None);
        if (answer.LeftRunning is { } left) return left;
        return new VmStopped(answer.Drained, answer.Detail)
        {
            MayHaveMoved = answer.MayHaveMoved,
            WasMigrated = answer.WasMigrated,
            WasKilled = answer.WasKilled,
        };
    }
}

internal static partial class VmSupervisorLog
{
    [LoggerMessage(400, LogLevel.Information, "{Vm} is {Condition} {Detail}")]
    public static partial void Seen(ILogger log, VmName vm, VmCondition condition, string detail);

    [LoggerMessage(401, LogLevel.Warning, "{Vm}: {Kind} {Detail}")]
    public static partial void Notice(ILogger log, VmName vm, VmNoticeKind kind, string detail);

    [LoggerMessage(402, LogLevel.Error, "this host is unhealthy: {Why}")]
    public static partial void Unhealthy(ILogger log, string why);

    [LoggerMessage(403, LogLevel.Information, "{What}")]
    public static partial void Done(ILogger log, string what);
}
