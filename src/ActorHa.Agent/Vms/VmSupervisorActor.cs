using ActorHa.Agent.Actors;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Vms;

/// <summary>Feeds the <see cref="VmLifecycle"/> of one VM on this host, and executes its effects.</summary>
public sealed class VmSupervisorActor(
    VmName vm,
    VmLifecycle watch,
    IHypervisor hypervisor,
    IActorRef searcher,
    IActorRef quorum,
    Func<bool> mayBeRecordedAsRunning,
    ILogger log) : StateMachineActor<VmMessage>
{
    private const string EndIsUnknown = "its process is gone, and its hypervisor does not answer whether somebody has stopped it";

    private static readonly TimeSpan SearchAgainAfter = TimeSpan.FromSeconds(1);

    private (VmCondition, string, int)? _logged;

    /// <summary>Whether this supervisor has ever known the VM's condition.</summary>
    private bool _hasKnownCondition;

    /// <summary>The timer of the next search, while the end of the VM's last process is unknown.</summary>
    private ICancelable? _nextSearch;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        // By itself, in each of its lives: a search that began before this life tells it nothing (VmLifecycle), and the next
        // one by the clock comes seconds later. Enlisted by its maker, it may be born after the search that this asks for.
        searcher.Tell(new Enlist(vm, Self));
    }

    /// <inheritdoc/>
    protected override void Take(VmMessage message)
    {
        if (message is VmTick && _nextSearch is not null) searcher.Tell(new LookNow());
        if (message is VmLooked looked) message = AcceptOrSearchAgain(looked);
        foreach (var effect in watch.Receive(message, Now, (hypervisor as IFollowsDisks)?.DisksOf(vm)))
        {
            switch (effect)
            {
                case SayVm s:
                    var line = (s.Seen.Condition, s.Seen.Detail, s.Seen.Pid);
                    if (line != _logged) VmLog.Seen(log, vm, s.Seen.Condition, s.Seen.Detail);
                    _logged = line;
                    _hasKnownCondition |= s.Seen.Condition != VmCondition.Unknown;
                    quorum.Tell(new VmStatusReported(vm, s.Seen));
                    break;
                case LookForVm:
                    searcher.Tell(new LookNow());
                    break;
                case WakeVm w:
                    After(w.After, new VmTick());
                    break;
                case PollVm p:
                    After(p.After, new VmPoll());
                    break;
                case MigrateVm m:
                    Migrate(m.Order);
                    break;
                // Not cancelled with the actor: a start or stop that has begun is carried through.
                case StartVm s:
                    Pipe(_ => StartAsync(s), e => new VmStarted(s.Epoch, false, 0, e.Message));
                    break;
                case ReplicateVm r:
                    Pipe(_ => ReplicateAsync(r.Order), e => new VmReplicated(r.Order.Index, new(e.Message)));
                    break;
                case StopVm s:
                    Pipe(_ => StopAsync(s), e => new VmStopped(false, e.Message));
                    break;
            }
        }
    }

    /// <summary>
    /// A VM that ended while no agent was running has crashed, or was stopped, hibernated or migrated. Only its hypervisor knows which, so
    /// the VM waits for a complete answer. A VM that fails over to this host is not recorded as running here, and does not wait.
    /// </summary>
    private VmMessage AcceptOrSearchAgain(VmLooked looked)
    {
        _nextSearch?.Cancel();
        _nextSearch = null;
        var hasEndedUnwatched = looked.Pid is null && !_hasKnownCondition && mayBeRecordedAsRunning();
        if (!hasEndedUnwatched || !looked.Activity.IsIncomplete) return looked;
        _nextSearch = After(SearchAgainAfter, new VmTick());
        return new VmNotSeen(EndIsUnknown);
    }

    private void Migrate(MigrationOrder order)
    {
        // Called here and not on the pool, so that the driver gets the steps in their order. It returns at once.
        var answer = (hypervisor as IMigratesVms)?.MigrateAsync(vm, order)
            ?? Task.FromResult(new MigrationAnswer(MigrationOutcome.Impossible, "its driver cannot migrate"));
        VmMigrated Answer(MigrationAnswer result) => new(order.Id, order.Step!.Value, result);
        Pipe(async _ => Answer(await answer), e => Answer(new(MigrationOutcome.Failed, e.Message)));
    }

    private async Task<VmMessage> ReplicateAsync(ReplicationOrder order) =>
        new VmReplicated(order.Index, await ((IReplicatesDisks)hypervisor).ReplicateAsync(vm, order, CancellationToken.None));

    private async Task<VmMessage> StartAsync(StartVm s)
    {
        var order = new StartOrder(vm, s.Epoch, s.Definition)
        {
            Driver = s.Driver,
            Records = s.Records,
            ClearHosts = s.ClearHosts,
            RestoresMemory = s.RestoresMemory,
        };
        var answer = await hypervisor.StartAsync(order, CancellationToken.None);
        return new VmStarted(answer.Epoch, answer.Started, answer.Pid, answer.Detail)
        {
            IsBlocked = answer.IsBlocked,
            GoesOn = answer.GoesOn,
            MayHaveMoved = answer.MayHaveMoved,
        };
    }

    private async Task<VmMessage> StopAsync(StopVm s)
    {
        var answer = await hypervisor.StopAsync(vm, s.Grace, CancellationToken.None);
        return new VmStopped(answer.Drained, answer.Detail) { MayHaveMoved = answer.MayHaveMoved, WasMigrated = answer.WasMigrated };
    }
}

internal static partial class VmLog
{
    [LoggerMessage(400, LogLevel.Information, "{Vm} is {Condition} {Detail}")]
    public static partial void Seen(ILogger log, VmName vm, VmCondition condition, string detail);

    [LoggerMessage(401, LogLevel.Warning, "{Vm}: {Kind} {Detail}")]
    public static partial void Notice(ILogger log, VmName vm, VmNoticeKind kind, string detail);

    [LoggerMessage(402, LogLevel.Error, "the hypervisor does not answer: {Why}")]
    public static partial void NotAnswering(ILogger log, string why);

    [LoggerMessage(403, LogLevel.Information, "{What}")]
    public static partial void Done(ILogger log, string what);
}
