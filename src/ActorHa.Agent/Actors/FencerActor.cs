using ActorHa.Agent.Fencing;
using ActorHa.Core;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Powers one other host off until that is proven. Otherwise it checks periodically that fencing would work.
/// <list type="bullet">
/// <item>Receives: <see cref="FenceTarget"/> and <see cref="FenceOrdered"/> from the decision loop, <see cref="TargetSeen"/> and
/// <see cref="PowerReadingRequested"/> from the host's node watcher, the fence device's answers, and timers.</item>
/// <item>Feeds: <see cref="HostFencer"/>.</item>
/// <item>Sends: power commands and readings to <see cref="FencePlugs"/>, <see cref="FenceProgressReported"/>,
/// <see cref="ProtectionReported"/> and <see cref="FalseOffReported"/> to the decision loop, and <see cref="PowerAnswered"/> to the node
/// watcher.</item>
/// </list>
/// </summary>
/// <param name="host">The host that this actor can fence.</param>
/// <param name="started">When this member began to watch that host.</param>
/// <param name="plugs">The fence devices.</param>
/// <param name="quorum">The decision loop.</param>
/// <param name="log">The log.</param>
/// <param name="newest">Returns the node watcher's newest view, which may still be waiting in the mailbox; null before the first.</param>
public sealed class FencerActor(
    MemberName host,
    Instant started,
    FencePlugs plugs,
    IActorRef quorum,
    ILogger log,
    Func<PeerView?>? newest = null) : StateMachineActor<FencerMessage>
{
    private static readonly TimeSpan FirstCheckAfter = TimeSpan.FromSeconds(1);

    private readonly HostFencer _fencer = new(started, () => plugs.AreUsed && host != plugs.Self ? plugs.Fingerprint(host) ?? "" : null);
    private IActorRef _watcher = ActorRefs.Nobody;
    private ICancelable? _nextCheck;
    private bool _hasReportedCheck;

    /// <summary>The newest order. No command begins for an older one.</summary>
    private FenceOrder? _order;

    private TimeSpan Timeout => _fencer.Timers.DevicePatience;

    /// <inheritdoc/>
    protected override void PreStart() => ScheduleCheck(FirstCheckAfter);

    /// <inheritdoc/>
    protected override void OnMessage(FencerMessage message)
    {
        Action handle = message switch
        {
            PowerReadingRequested wanted => () => OnReadingRequested(wanted),
            FenceExecutorInput input => () => OnInput(input.Message),
            FenceTargetRemoved => OnRemoved,
        };
        handle();
    }

    private void OnReadingRequested(PowerReadingRequested wanted)
    {
        _watcher = wanted.Watcher;
        Feed(new PowerWanted());
    }

    private void OnInput(FenceMessage message)
    {
        if (message is WatchedPowerRead watched) _watcher.Tell(new PowerAnswered(watched.Read.Asked, watched.Read.Reading));
        if (message is FenceOrdered ordered) _order = ordered.Order;
        if (message is ProtectionChecked result)
        {
            quorum.Tell(new ProtectionReported(host, result.Protection));
            _hasReportedCheck = true;
        }
        Feed(message);
    }

    private void OnRemoved()
    {
        // The decision loop keeps the last check. One that has passed must not arm fencing for a later host with the same name and plugs.
        var withdrawal = new Protection(false, false, "", "no fence device is configured", Now);
        if (_hasReportedCheck) quorum.Tell(new ProtectionReported(host, withdrawal));
        Stop();
    }

    private void Feed(FenceMessage message)
    {
        foreach (var effect in _fencer.Receive(message, Now, Waited, newest?.Invoke()))
        {
            Action execute = effect switch
            {
                ReportFence progress => () => Report(progress),
                ReportFalseOff found => () => quorum.Tell(new FalseOffReported(host, found.Finding)),
                WakeFencer wake => () => After(wake.After, new FenceExecutorInput(new FenceTick())),
                ScheduleStallCheck stall => () => After(stall.After, new FenceExecutorInput(new StallCheck())),
                ReadPower read => () => BeginReading(read.Level, result => result),
                ReadPowerForWatcher => () => BeginReading(HostFencer.FirstLevel, result => new WatchedPowerRead(result)),
                SendPowerOff off => () => BeginPowerOff(off.Level),
                SendPowerOn on => () => BeginPowerOn(on.Level),
                CheckProtection check => () => BeginCheck(check),
                ScheduleProtectionCheck next => () => ScheduleCheck(Jitter(next.After)),
            };
            execute();
        }
    }

    private void Report(ReportFence progress)
    {
        var report = progress.Report;
        var text = $"{report.Outcome} after {report.Sent} power command(s): {report.Detail}";
        FencerLog.Report(log, host.Value, text);
        quorum.Tell(new FenceProgressReported(host, report));
    }

    private void BeginPowerOff(int level)
    {
        var levelNumber = $"{level + 1}";
        FencerLog.SendingPowerOff(log, host.Value, levelNumber);
        NameOrder();
        Pipe(async cancel => new FenceExecutorInput(await plugs.OffAsync(host, level, Timeout, cancel)), Unanswered);
    }

    private void BeginPowerOn(int level)
    {
        NameOrder();
        Pipe(async cancel => new FenceExecutorInput(await plugs.OnAsync(host, level, Timeout, cancel)), Unanswered);
    }

    private void NameOrder()
    {
        if (_order is not null) plugs.NameOrder(host, _order);
    }

    private void BeginReading(int level, Func<PowerRead, FenceMessage> toMessage)
    {
        // The time is taken before the request is sent, so the answer is evidence about some later moment.
        var asked = Now;
        Pipe(
            async cancel => Answer(await plugs.ReadAsync(host, level, Timeout, cancel)),
            why => Answer(PowerReading.Unknown(why)));

        FenceExecutorInput Answer(PowerReading reading) => new(toMessage(new PowerRead(asked, reading, level)));
    }

    private void BeginCheck(CheckProtection check)
    {
        Pipe(
            async cancel => Answer(await plugs.CheckAsync(host, check.Fingerprint, check.IsHostHeard, Timeout, Now, cancel)),
            why => Answer(new Protection(false, false, check.Fingerprint, why, Now)));

        static FenceExecutorInput Answer(Protection protection) => new(new ProtectionChecked(protection));
    }

    private void ScheduleCheck(TimeSpan after)
    {
        _nextCheck?.Cancel();
        _nextCheck = After(after, new FenceExecutorInput(new ProtectionCheckDue()));
    }

    private static FenceExecutorInput Unanswered(string why) => new(new PowerCommandEnded(Answered: false, Refused: false, why));

    private static TimeSpan Jitter(TimeSpan period) => period * (0.8 + (Random.Shared.NextDouble() * 0.4));
}

/// <summary>Each method takes two strings. For other types, the logger's code would be compiled during the first failover.</summary>
internal static partial class FencerLog
{
    [LoggerMessage(300, LogLevel.Warning, "{Host}: {Report}")]
    public static partial void Report(ILogger log, string host, string report);

    [LoggerMessage(301, LogLevel.Warning, "{Host}: sending power-off (level {Level})")]
    public static partial void SendingPowerOff(ILogger log, string host, string level);
}
