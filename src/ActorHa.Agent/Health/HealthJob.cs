using System.Collections.Concurrent;
using System.Threading.Channels;
using ActorHa.Agent.Os;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Vms;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Health;

/// <summary>
/// Executes the effects of <see cref="HealthMonitor"/>. It runs beside the decision loop, which only hears findings that have changed.
/// </summary>
/// <param name="readModel">The decision loop's state.</param>
/// <param name="guests">The guest states that the hypervisor reports.</param>
/// <param name="hypervisor">Null on a witness.</param>
/// <param name="secrets">This member's secrets.</param>
/// <param name="tell">Sends findings to the decision loop.</param>
/// <param name="log">For resumes.</param>
public sealed partial class HealthJob(
    ClusterReadModel readModel,
    GuestStateMonitor guests,
    IChecksGuests? hypervisor,
    IReadOnlyDictionary<string, Secret> secrets,
    Action<GuestHealthReported> tell,
    ILogger log)
{
    private static readonly TimeSpan ResumeTimeout = TimeSpan.FromSeconds(10);

    private readonly Channel<bool> _wake =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private static Instant Now => MonotonicClock.System.Now;

    /// <summary>Makes the job run its next step soon, without blocking.</summary>
    public void Wake() => _wake.Writer.TryWrite(true);

    /// <summary>Monitors until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        var monitor = new HealthMonitor();
        // Bounded by the monitor's limit of open probes, and by the drivers' limit of notices.
        var inbox = new ConcurrentQueue<Action>();
        using var probes = new HealthProbeRunner(hypervisor, secrets);
        guests.Heard += Hear;
        try
        {
            foreach (var notice in guests.Standing) Hear(notice);
            while (true)
            {
                while (inbox.TryDequeue(out var take)) take();
                if (readModel is { First: not null, Now: { } known })
                    foreach (var effect in monitor.Step(known.State, known.View, Now)) Execute(effect, known.State);
                await WaitAsync(monitor.NextStep, cancel);
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // The agent stops.
        }
        finally
        {
            guests.Heard -= Hear;
        }

        void Post(Action take)
        {
            inbox.Enqueue(take);
            Wake();
        }

        void Hear(VmNotice notice)
        {
            var at = Now;
            if (SignOf(notice) is { } sign) Post(() => monitor.Hear(notice.Vm, notice.Pid, sign, notice.Detail, at));
        }

        async Task ProbeAsync(RunProbe run, ClusterState s)
        {
            var answer = await probes.RunAsync(run, s, cancel);
            Post(() => monitor.Hear(run.Id, answer));
        }

        void Execute(HealthEffect effect, ClusterState s)
        {
            Action execute = effect switch
            {
                SayGuests say => () => tell(say.Said),
                ResumeGuest resume => () => _ = ResumeAsync(resume.Vm, cancel),
                RunProbe run => () => _ = Task.Run(() => ProbeAsync(run, s), cancel),
            };
            execute();
        }
    }

    private static GuestSign? SignOf(VmNotice notice) => notice.Kind switch
    {
        VmNoticeKind.Stopped when notice.IsIoError => GuestSign.IoError,
        VmNoticeKind.Stopped or VmNoticeKind.GuestPanicked => GuestSign.Crashed,
        VmNoticeKind.Paused => GuestSign.Paused,
        VmNoticeKind.Resumed => GuestSign.Running,
        VmNoticeKind.ResetByGuest => GuestSign.ResetByGuest,
        VmNoticeKind.ResetByHost => GuestSign.ResetByHost,
        _ => null,
    };

    /// <summary>The pause also keeps this job from competing with a failover, whose entries wake it.</summary>
    private async Task WaitAsync(Instant? until, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        if (until is { } at) timeout.CancelAfter(TimeSpan.FromTicks(Math.Max(0, (at - Now - HealthMonitor.ShortestStep).Ticks)));
        await ((Task)_wake.Reader.WaitToReadAsync(timeout.Token).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(HealthMonitor.ShortestStep, cancel);
        _wake.Reader.TryRead(out _);
    }

    private async Task ResumeAsync(VmName vm, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(ResumeTimeout);
        try
        {
            if (hypervisor is not null && await hypervisor.ResumeAfterIoErrorAsync(vm, timeout.Token)) Resumed(log, vm);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            NotResumed(log, vm, e.Message);
        }
    }

    [LoggerMessage(410, LogLevel.Information, "{Vm} was paused for an I/O error, and is resumed")]
    private static partial void Resumed(ILogger log, VmName vm);

    [LoggerMessage(411, LogLevel.Warning, "{Vm} is paused for an I/O error, and could not be resumed: {Why}")]
    private static partial void NotResumed(ILogger log, VmName vm, string why);
}
