using ActorHa.Agent.Actors;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Vms;

/// <summary>The hands of <see cref="VmLifecycle"/> for one VM on this host.</summary>
public sealed class VmSupervisorActor(
    VmName vm,
    VmLifecycle watch,
    IHypervisor hypervisor,
    IActorRef searcher,
    IActorRef quorum,
    ILogger log) : StateMachineActor<VmMessage>
{
    private (VmCondition, string, int)? _logged;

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
        foreach (var effect in watch.Receive(message, Now, (hypervisor as IFollowsDisks)?.DisksOf(vm)))
        {
            switch (effect)
            {
                case SayVm s:
                    var line = (s.Seen.Condition, s.Seen.Detail, s.Seen.Pid);
                    if (line != _logged) VmLog.Seen(log, vm, s.Seen.Condition, s.Seen.Detail);
                    _logged = line;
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
