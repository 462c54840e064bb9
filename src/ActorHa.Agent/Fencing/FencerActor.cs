using System.Collections.Immutable;
using ActorHa.Agent.Actors;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Fencing;

/// <summary>What the Fencer's mailbox takes.</summary>
public abstract record FencerMessage;

/// <summary>A message for its logic.</summary>
public sealed record Walk(FenceMessage Message) : FencerMessage;

/// <summary>The NodeWatcher wants to know the power.</summary>
public sealed record PowerWanted(IActorRef Watcher) : FencerMessage;

/// <summary>The result of a power reading.</summary>
public sealed record PowerReadingReceived(Instant Asked, PowerReading Reading, IActorRef? Watcher) : FencerMessage;

/// <summary>Look whether fencing would work.</summary>
public sealed record CheckProtection : FencerMessage;

/// <summary>The check has ended.</summary>
public sealed record ProtectionCame(Protection Protection) : FencerMessage;

/// <summary>A moment has passed while an order stands.</summary>
public sealed record StillAwake : FencerMessage;

/// <summary>Executes the effects of <see cref="FenceExecutor"/> for one host, one request at a time per device.</summary>
/// <param name="host">The host.</param>
/// <param name="walk">Its logic.</param>
/// <param name="bench">The plugs.</param>
/// <param name="quorum">Hears what became of it.</param>
/// <param name="log">Log.</param>
/// <param name="newest">What the host's watcher has seen last, whatever of it still waits in the mailbox; null before it has seen anything.</param>
public sealed class FencerActor(
    MemberName host,
    FenceExecutor walk,
    FencePlugs bench,
    IActorRef quorum,
    ILogger log,
    Func<PeerView?>? newest = null) : StateMachineActor<FencerMessage>
{
    // An answer that this process slept over is dated as it is heard, and tells nothing of the sleep: what was due meanwhile does. So
    // while an order stands something always is.
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(250);
    private Instant? _turned;
    private TimeSpan _slept;
    private bool _stands;
    private Timers _timers = new();
    private bool _checking;
    private bool _checkAgain;
    private bool _looking;
    private int _level;
    private string _checked = "";
    private Incarnation? _boot;
    private bool _alive;
    private bool _ready;
    private ICancelable? _nextCheck;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _nextCheck = After(TimeSpan.FromSeconds(1), new CheckProtection());
    }

    /// <inheritdoc/>
    protected override void Take(FencerMessage message)
    {
        if (_turned is { } last) (_turned, _slept) = (Now, Longer(_slept, Now - last));
        switch (message)
        {
            case Walk w:
                if (w.Message is FenceTarget t) Target(t);
                if (w.Message is FenceOrdered { Order: null }) _level = 0;
                if (w.Message is TargetSeen seen) Seen(seen.View.Verdict is Verdict.Alive or Verdict.Degraded);
                Step(w.Message);
                if (w.Message is FenceOrdered o) Stand(o.Order is { SwitchOn: false });
                break;
            case StillAwake:
                _turned = null;
                Stand(_stands);
                break;
            // One at a time: a slow device answers them one after the other, and the SET would wait behind them all.
            case PowerWanted when _looking || walk.NeedsDeviceAlone:
                break;
            case PowerWanted p:
                _looking = true;
                Read(0, p.Watcher);
                break;
            case PowerReadingReceived r:
                if (r.Watcher is not null) _looking = false;
                r.Watcher?.Tell(new PowerAnswered(r.Asked, r.Reading));
                // Watchers ask the first level. While another one is at work that has failed: it is dark, or it was caught lying.
                if (r.Watcher is null || _level == 0) Step(new PowerRead(r.Asked, r.Reading));
                break;
            case CheckProtection when walk.NeedsDeviceAlone:
                _nextCheck = After(_timers.RetryMost, message);
                break;
            case CheckProtection:
                Check();
                break;
            case ProtectionCame p:
                (_checking, _ready) = (false, p.Protection.Ready);
                quorum.Tell(new ProtectionSaid(host, p.Protection));
                if (p.Protection.RoundTrip is { } roundTrip) Step(new DeviceMeasured(roundTrip));
                // One next check, however many were asked for out of turn.
                _nextCheck?.Cancel();
                var pause = p.Protection.Ready ? _timers.ProtectionCheck : _timers.RetryMost;
                _nextCheck = After(_checkAgain ? TimeSpan.Zero : Jitter(pause), new CheckProtection());
                _checkAgain = false;
                break;
        }
    }

    private void Target(FenceTarget t)
    {
        _timers = t.Timers;
        var hasBooted = _boot is { } before && before != t.Incarnation;
        _boot = t.Incarnation;
        // Another mapping, or a new boot, in which a BMC has to be seen on before its off counts: look at once.
        if (bench.Fingerprint(host) is { } now && (now != _checked || hasBooted)) Check();
    }

    private void Seen(bool alive)
    {
        // A plug may be shown to be the host's only while the host is heard: look as soon as it is.
        var turned = alive && !_alive;
        _alive = alive;
        if (turned && !_ready && bench.Fingerprint(host) is not null) Check();
    }

    private void Stand(bool stands)
    {
        _stands = stands;
        if (!stands || _turned is not null) return;
        _turned = Now;
        After(Moment, new StillAwake());
    }

    private void Step(FenceMessage message)
    {
        var waited = Longer(Waited, _slept);
        _slept = TimeSpan.Zero;
        foreach (var effect in walk.Receive(message, Now, waited, newest?.Invoke()))
        {
            switch (effect)
            {
                case SayFence s:
                    var report = $"{s.Report.Outcome} after {s.Report.Sent} power command(s): {s.Report.Detail}";
                    FencerLog.Report(log, host.Value, report);
                    quorum.Tell(new FencerSaid(host, s.Report));
                    break;
                case WakeFencer w:
                    After(w.After, new Walk(new FenceTick()));
                    break;
                case ReadPower r:
                    _level = r.Level;
                    Read(r.Level, null);
                    break;
                case SendPowerOff s:
                    _level = s.Level;
                    var level = $"{s.Level + 1}";
                    FencerLog.Set(log, host.Value, level);
                    Pipe(async ct => new Walk(await bench.OffAsync(host, s.Level, _timers.DevicePatience, ct)), Unanswered);
                    break;
                case SendPowerOn s:
                    _level = s.Level;
                    Pipe(async ct => new Walk(await bench.OnAsync(host, s.Level, _timers.DevicePatience, ct)), Unanswered);
                    break;
            }
        }
    }

    private static Walk Unanswered(Exception e) => new(new SetDone(Answered: false, Refused: false, e.Message));

    private void Read(int level, IActorRef? watcher)
    {
        // Stamped before the question is sent: an answer is evidence about a time after this.
        var asked = Now;
        Pipe(async ct => new PowerReadingReceived(asked, await bench.ReadAsync(host, level, _timers.DevicePatience, ct), watcher),
            e => new PowerReadingReceived(asked, PowerReading.Unknown(e.Message), watcher));
    }

    private void Check()
    {
        if (!bench.AreUsed) { _checked = ""; return; }
        if (_checking) { _checkAgain = true; return; }
        _checking = true;
        _checked = bench.Fingerprint(host) ?? "";
        var print = _checked;
        var alive = _alive;
        Pipe(async ct => new ProtectionCame(await bench.CheckAsync(host, print, alive, _timers.DevicePatience, Now, ct)),
            e => new ProtectionCame(new Protection(false, false, print, e.Message, Now)));
    }

    private static TimeSpan Longer(TimeSpan a, TimeSpan b) => a > b ? a : b;

    private static TimeSpan Jitter(TimeSpan period) => period * (0.8 + (Random.Shared.NextDouble() * 0.4));
}

/// <summary>Two strings each: for any other argument types, the logger's code would be compiled during the first failover.</summary>
internal static partial class FencerLog
{
    [LoggerMessage(300, LogLevel.Warning, "{Host}: {Report}")]
    public static partial void Report(ILogger log, string host, string report);

    [LoggerMessage(301, LogLevel.Warning, "{Host}: sending power-off (level {Level})")]
    public static partial void Set(ILogger log, string host, string level);
}
