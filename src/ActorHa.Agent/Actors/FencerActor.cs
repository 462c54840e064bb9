using ActorHa.Agent.Fencing;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Actors;

/// <summary>
/// Powers one other host off until that is proven. Otherwise it checks periodically that fencing would work.
/// <list type="bullet">
/// <item>Receives: <see cref="FenceTarget"/> and <see cref="FenceOrdered"/> from the decision loop, <see cref="TargetSeen"/> and
/// <see cref="PowerReadingRequested"/> from the host's node watcher, the fence device's answers, and timers.</item>
/// <item>Feeds: <see cref="FenceExecutor"/>.</item>
/// <item>Sends: power commands and readings to <see cref="FencePlugs"/>, <see cref="FenceProgressReported"/> and
/// <see cref="ProtectionReported"/> to the decision loop, and <see cref="PowerAnswered"/> to the node watcher.</item>
/// </list>
/// </summary>
/// <param name="host">The host that this actor can fence.</param>
/// <param name="executor">The state machine.</param>
/// <param name="plugs">The fence devices.</param>
/// <param name="quorum">The decision loop.</param>
/// <param name="log">The log.</param>
/// <param name="newest">Returns the node watcher's newest view, which may still be waiting in the mailbox; null before the first.</param>
public sealed class FencerActor(
    MemberName host,
    FenceExecutor executor,
    FencePlugs plugs,
    IActorRef quorum,
    ILogger log,
    Func<PeerView?>? newest = null) : StateMachineActor<FencerMessage>
{
    private const int FirstLevel = 0;
    private static readonly TimeSpan FirstCheckAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StallCheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly StallMeter _stalls = new();
    private readonly SingleFlight _check = new();
    private Timers _timers = new();
    private Incarnation? _hostBoot;
    private bool _isHostHeard;
    private bool _hasPowerOffOrder;
    private bool _isReadingForWatcher;

    /// <summary>The fence level that the executor used last. It returns to the first level when the order ends.</summary>
    private int _level = FirstLevel;

    /// <summary>The fingerprint of the host's plugs when the last protection check began.</summary>
    private string _checkedFingerprint = "";
    private bool _hasLastCheckPassed;
    private ICancelable? _nextCheck;

    /// <inheritdoc/>
    protected override void PreStart() => _nextCheck = After(FirstCheckAfter, new CheckProtection());

    /// <inheritdoc/>
    protected override void OnMessage(FencerMessage message)
    {
        _stalls.NoteMessage(Now);
        switch (message)
        {
            case FenceExecutorInput { Message: FenceTarget target }:
                OnTarget(target);
                break;
            case FenceExecutorInput { Message: FenceOrdered ordered }:
                OnOrdered(ordered);
                break;
            case FenceExecutorInput { Message: TargetSeen seen }:
                OnTargetSeen(seen);
                break;
            case FenceExecutorInput input:
                Feed(input.Message);
                break;
            case StallCheck:
                OnStallCheck();
                break;
            case PowerReadingRequested wanted:
                OnPowerWanted(wanted);
                break;
            case PowerReadingReceived received:
                OnPowerReading(received);
                break;
            case CheckProtection check:
                OnCheckDue(check);
                break;
            case ProtectionChecked result:
                OnChecked(result.Protection);
                break;
        }
    }

    private void OnTarget(FenceTarget target)
    {
        _timers = target.Timers;
        var hasRebooted = _hostBoot is { } previous && previous != target.Incarnation;
        _hostBoot = target.Incarnation;
        if (plugs.Fingerprint(host) is { } fingerprint)
        {
            // In each boot of its host, a BMC must report power on before its "off" is trusted.
            var havePlugsChanged = fingerprint != _checkedFingerprint;
            if (havePlugsChanged || hasRebooted) BeginCheck();
        }
        Feed(target);
    }

    private void OnOrdered(FenceOrdered ordered)
    {
        if (ordered.Order is null) _level = FirstLevel;
        Feed(ordered);
        _hasPowerOffOrder = ordered.Order is { SwitchOn: false };
        ScheduleStallCheck();
    }

    private void OnTargetSeen(TargetSeen seen)
    {
        var wasHeard = _isHostHeard;
        _isHostHeard = seen.View.Verdict is Verdict.Alive or Verdict.Degraded;

        // Some plugs can be verified only while their host sends heartbeats, so a check that failed may pass now.
        var hasAppeared = _isHostHeard && !wasHeard;
        var mayPassNow = hasAppeared && !_hasLastCheckPassed;
        if (mayPassNow && plugs.Fingerprint(host) is not null) BeginCheck();
        Feed(seen);
    }

    private void OnStallCheck()
    {
        _stalls.Stop();
        ScheduleStallCheck();
    }

    private void OnPowerWanted(PowerReadingRequested wanted)
    {
        // A slow device answers readings one after the other, and a power-off command would wait behind them all.
        if (_isReadingForWatcher || executor.NeedsDeviceAlone) return;
        _isReadingForWatcher = true;
        BeginReading(FirstLevel, wanted.Watcher);
    }

    private void OnPowerReading(PowerReadingReceived received)
    {
        if (received.Watcher is { } watcher)
        {
            _isReadingForWatcher = false;
            watcher.Tell(new PowerAnswered(received.Asked, received.Reading));

            // A watcher reads the first level. If the executor has left that level, its device is silent or has answered wrongly.
            if (_level != FirstLevel) return;
        }
        Feed(new PowerRead(received.Asked, received.Reading));
    }

    private void OnCheckDue(CheckProtection check)
    {
        if (executor.NeedsDeviceAlone) _nextCheck = After(_timers.RetryMost, check);
        else BeginCheck();
    }

    private void OnChecked(Protection protection)
    {
        var mustRepeat = _check.End();
        _hasLastCheckPassed = protection.Ready;
        quorum.Tell(new ProtectionReported(host, protection));
        if (protection.RoundTrip is { } roundTrip) Feed(new DeviceMeasured(roundTrip));

        // Replace the pending timer, so that extra checks do not multiply the periodic ones.
        _nextCheck?.Cancel();
        var interval = protection.Ready ? _timers.ProtectionCheck : _timers.RetryMost;
        var delay = mustRepeat ? TimeSpan.Zero : Jitter(interval);
        _nextCheck = After(delay, new CheckProtection());
    }

    private void Feed(FenceMessage message)
    {
        var waited = Max(Waited, _stalls.TakeMaxGap());
        var effects = executor.Receive(message, Now, waited, newest?.Invoke());
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case ReportFence progress:
                    Report(progress);
                    break;
                case WakeFencer wake:
                    After(wake.After, new FenceExecutorInput(new FenceTick()));
                    break;
                case ReadPower read:
                    _level = read.Level;
                    BeginReading(read.Level, watcher: null);
                    break;
                case SendPowerOff off:
                    BeginPowerOff(off.Level);
                    break;
                case SendPowerOn on:
                    BeginPowerOn(on.Level);
                    break;
            }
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
        _level = level;
        var levelNumber = $"{level + 1}";
        FencerLog.SendingPowerOff(log, host.Value, levelNumber);
        Pipe(async cancel => new FenceExecutorInput(await plugs.OffAsync(host, level, _timers.DevicePatience, cancel)), Unanswered);
    }

    private void BeginPowerOn(int level)
    {
        _level = level;
        Pipe(async cancel => new FenceExecutorInput(await plugs.OnAsync(host, level, _timers.DevicePatience, cancel)), Unanswered);
    }

    private void BeginReading(int level, IActorRef? watcher)
    {
        // The time is taken before the request is sent, so the answer is evidence about some later moment.
        var asked = Now;
        Pipe(ReadAsync, failure => new PowerReadingReceived(asked, PowerReading.Unknown(failure.Message), watcher));

        async Task<FencerMessage> ReadAsync(CancellationToken cancel)
        {
            var reading = await plugs.ReadAsync(host, level, _timers.DevicePatience, cancel);
            return new PowerReadingReceived(asked, reading, watcher);
        }
    }

    private void BeginCheck()
    {
        if (!plugs.AreUsed)
        {
            _checkedFingerprint = "";
            return;
        }
        if (!_check.TryBegin()) return;

        var fingerprint = plugs.Fingerprint(host) ?? "";
        var isHeard = _isHostHeard;
        _checkedFingerprint = fingerprint;
        Pipe(CheckAsync, failure => new ProtectionChecked(new Protection(false, false, fingerprint, failure.Message, Now)));

        async Task<FencerMessage> CheckAsync(CancellationToken cancel)
        {
            var protection = await plugs.CheckAsync(host, fingerprint, isHeard, _timers.DevicePatience, Now, cancel);
            return new ProtectionChecked(protection);
        }
    }

    // A device's answer does not reveal a stall of this process:
    // 1. The actor asks the device, and the process is paused.
    // 2. The answer waits in the socket.
    // 3. The process resumes and timestamps the answer, which therefore looks fresh.
    // So a timer runs throughout a power-off order, and a long gap between two messages reveals the stall.
    private void ScheduleStallCheck()
    {
        if (!_hasPowerOffOrder || _stalls.IsRunning) return;
        _stalls.Start(Now);
        After(StallCheckInterval, new StallCheck());
    }

    private static FenceExecutorInput Unanswered(Exception failure) =>
        new(new PowerCommandEnded(Answered: false, Refused: false, failure.Message));

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;

    private static TimeSpan Jitter(TimeSpan period) => period * (0.8 + (Random.Shared.NextDouble() * 0.4));

    /// <summary>Measures the gaps between messages. Invariant: it runs exactly while a <see cref="StallCheck"/> is pending.</summary>
    private sealed class StallMeter
    {
        private Instant? _lastMessageAt;
        private TimeSpan _maxGap;

        public bool IsRunning => _lastMessageAt is not null;

        public void Start(Instant now) => _lastMessageAt = now;

        public void Stop() => _lastMessageAt = null;

        public void NoteMessage(Instant now)
        {
            if (_lastMessageAt is not { } last) return;
            _maxGap = Max(_maxGap, now - last);
            _lastMessageAt = now;
        }

        /// <summary>Returns the longest gap since the last call.</summary>
        public TimeSpan TakeMaxGap()
        {
            var gap = _maxGap;
            _maxGap = TimeSpan.Zero;
            return gap;
        }
    }
}

/// <summary>Each method takes two strings. For other types, the logger's code would be compiled during the first failover.</summary>
internal static partial class FencerLog
{
    [LoggerMessage(300, LogLevel.Warning, "{Host}: {Report}")]
    public static partial void Report(ILogger log, string host, string report);

    [LoggerMessage(301, LogLevel.Warning, "{Host}: sending power-off (level {Level})")]
    public static partial void SendingPowerOff(ILogger log, string host, string level);
}
