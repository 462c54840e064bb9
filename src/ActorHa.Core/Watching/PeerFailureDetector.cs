using ActorHa.Core.Wire;

namespace ActorHa.Core;

/// <summary>An input to one peer's failure detector.</summary>
public abstract record WatchMessage;

/// <summary>A valid heartbeat from the peer itself.</summary>
/// <param name="Boot">Key of its boot; see <see cref="BootKeys"/>.</param>
/// <param name="Sequence">Its number; replays are already dropped.</param>
/// <param name="MindAge">The time since its decision loop last ran, so that the heartbeat thread cannot hide a stalled agent.</param>
/// <param name="Well">Its hypervisor answers and its storage takes writes.</param>
/// <param name="ConfigNumber">Configuration that it decides by.</param>
/// <param name="At">Kernel's receive time on our clock.</param>
/// <param name="HeardUsAt">
/// When it received the heartbeat of ours that it echoes, on our clock; null when it echoes none of this boot.
/// </param>
/// <param name="JournalPosition">The newest journal entry that it has seen, see <see cref="JournalHead.Position"/>.</param>
public sealed record BeatHeard(
    ulong Boot, long Sequence, TimeSpan MindAge, bool Well, long ConfigNumber, Instant At, Instant? HeardUsAt, long JournalPosition = 0)
    : WatchMessage
{
    /// <summary>The message for a heartbeat that arrived at that time.</summary>
    /// <param name="beat">The heartbeat.</param>
    /// <param name="at">When it came, on our clock.</param>
    /// <param name="self">This member. The heartbeat's sighting of it is the echo of our heartbeats.</param>
    /// <param name="boot">Key of our boot.</param>
    public static BeatHeard Of(in Beat beat, Instant at, WireName self, ulong boot)
    {
        Instant? us = beat.TryFind(self, out var echo) && echo.BootPrefix == boot ? at - TimeSpan.FromMilliseconds(echo.AgeMs) : null;
        var age = TimeSpan.FromMilliseconds(beat.MindAgeMs);
        return new(WireIds.PrefixOf(beat.Boot), beat.Sequence, age, beat.IsWell, beat.ConfigNumber, at, us, beat.JournalPosition);
    }
}

/// <summary>Another member has heard the peer directly.</summary>
public sealed record PeerSighted(MemberName By, ulong Boot, long Sequence, Instant At) : WatchMessage;

/// <summary>The result of a power reading that was requested at that time.</summary>
public sealed record PowerAnswered(Instant Asked, PowerReading Reading) : WatchMessage;

/// <summary>Whether another process of the host answered a probe that was sent at that time.</summary>
public sealed record ProbeAnswered(Instant Asked, bool Answers) : WatchMessage;

/// <summary>The peer's newest boot according to the journal, and any fence request against it.</summary>
/// <param name="Boot">Key of its boot; 0 before it has joined.</param>
/// <param name="Timers">Those in force.</param>
/// <param name="Request">The open request against it.</param>
/// <param name="IsHost">Whether it is a host in the current configuration, which can change; null = as before.</param>
public sealed record LifeKnown(ulong Boot, Timers Timers, Epoch? Request = null, bool? IsHost = null) : WatchMessage
{
    /// <summary>The message for a peer's failure detector after the state has changed.</summary>
    public static LifeKnown Of(ClusterState s, MemberName peer)
    {
        var host = s.Host(peer);
        return new(BootKeys.Of(host.Boot), s.Config.Timers, host.Request?.Number, s.Config.Hosts.ContainsKey(peer));
    }
}

/// <summary>
/// A hint that the peer's power may have changed, such as a trap from its chassis. It triggers queries, but is never evidence, so a forged
/// one causes only a limited number of queries.
/// </summary>
public sealed record LookNow : WatchMessage;

/// <summary>Time has passed.</summary>
public sealed record WatchTick : WatchMessage;

/// <summary>The queries that a failure detector requests.</summary>
[Flags]
public enum WatchAsk
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>The peer's power.</summary>
    Power = 1,

    /// <summary>Whether another process of it answers.</summary>
    Probe = 2,
}

/// <summary>What follows from a message.</summary>
/// <param name="Ask">The queries to send.</param>
/// <param name="Seen">The view if anything in it has changed. The fencer must learn of every sign of life.</param>
/// <param name="News">
/// The view if the decision loop should know: a verdict, a reading, or signs of life that are a quarter of a second newer.
/// </param>
public readonly record struct WatchTurn(WatchAsk Ask, PeerView? Seen, PeerView? News);

/// <summary>
/// Turns heartbeats, sightings, probe responses and power readings into a verdict about one peer. It decides nothing. All times run from
/// the last valid sign of life of the peer's newest boot, and do not restart when another member takes a fence over.
/// </summary>
public sealed class PeerFailureDetector(MemberName peer, bool isHost, Timers timers, Instant started)
{
    /// <summary>After this time a probe counts as unanswered.</summary>
    public static TimeSpan ProbeTimeout => TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan TellAgain = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AskAgain = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan HintAgain = TimeSpan.FromSeconds(1);

    /// <summary>A heartbeat that is merely late must not keep a fence device busy: early readings take a twentieth of its time.</summary>
    private const int EarlyPauseFactor = 20;
    private static readonly TimeSpan ShortestEarlyPause = TimeSpan.FromMilliseconds(50), LongestEarlyPause = TimeSpan.FromSeconds(10);

    // A response counts until three further probes have gone unanswered.
    private static TimeSpan AnswerHolds => AskAgain * 3;

    private bool _isHost = isHost;
    private Timers _timers = timers;
    private ulong _boot;
    private long _sequence;
    private Instant _lifeLearned = started;
    private Instant? _heard;
    private Instant? _hearsUs;
    private Instant? _direct;
    private Instant? _firstHeard;
    private bool _well = true;
    private TimeSpan _mindAge;
    private long _config;
    private long _journal;
    private Epoch? _request;
    private Instant? _askedPower;
    private Instant? _askedProbe;
    private Instant? _askedByHint;
    private Instant? _askedEarly;
    private Instant? _readEarly;
    private TimeSpan _earlyPause;
    private (Instant Asked, PowerReading Reading)? _power;
    private (Instant Asked, bool Answers)? _probe;
    private Instant? _answered;
    private Instant? _reached;
    private PeerView _seen = PeerView.Unheard;
    private PeerView _said = PeerView.Unheard;

    /// <summary>The peer.</summary>
    public MemberName Peer => peer;

    /// <summary>The newest view.</summary>
    public PeerView View => _seen;

    /// <summary>The next time at which the view may change, or a query is due, without any message.</summary>
    public Instant NextLook(Instant now)
    {
        var next = now + AskAgain;
        Sooner(EarlyProbeAt);
        Sooner(LastSign + _timers.LookAfter);
        Sooner(LastSign + (_timers.SuspectAfter - _timers.Challenge));
        Sooner(_direct + _timers.SuspectAfter);
        Sooner(_firstHeard + _timers.SuspectAfter);
        Sooner(_askedPower + AskAgain);
        Sooner(_readEarly + ShortestEarlyPause);
        Sooner(_readEarly + _earlyPause);
        Sooner(_readEarly + AskAgain);
        Sooner(_askedProbe + AskAgain);
        Sooner(_answered + AnswerHolds);
        return next;

        void Sooner(Instant? at)
        {
            if (at > now && at < next) next = at.Value;
        }
    }

    /// <summary>Processes a message.</summary>
    public WatchTurn Receive(WatchMessage message, Instant now)
    {
        switch (message)
        {
            case BeatHeard beat: Hear(beat); break;
            case PeerSighted sighting: Life(sighting.Boot, sighting.Sequence, sighting.At); break;
            case PowerAnswered power when power.Asked.IsNewerThan(_power?.Asked): Read(power, now); break;
            case ProbeAnswered probe: Probed(probe); break;
            case LifeKnown known: Learn(known, now); break;
        }
        var ask = Ask(now) | (message is LookNow ? Hinted(now) : WatchAsk.None);
        var view = Judge(now);
        var seen = view != _seen;
        _seen = view;
        var news = IsNews(view);
        if (news) _said = view;
        return new WatchTurn(ask, seen ? view : null, news ? view : null);
    }

    private void Hear(BeatHeard beat)
    {
        (_direct, _mindAge) = (beat.At, beat.MindAge);
        // Only an echo from the newest joined boot counts. One from a later boot would make a correct "off" for the joined one look like a
        // device error. An echo from a stalled agent counts, because its host has power.
        var isOfItsLife = !_isHost || _boot == 0 || beat.Boot == _boot;
        if (isOfItsLife && beat.HeardUsAt is { } us && us.IsNewerThan(_hearsUs)) _hearsUs = us;
        // The heartbeat thread must not hide a stalled agent.
        if (beat.MindAge > _timers.MindTimeout) return;
        if (Life(beat.Boot, beat.Sequence, beat.At)) (_well, _config, _journal) = (beat.Well, beat.ConfigNumber, beat.JournalPosition);
    }

    private void Read(PowerAnswered power, Instant now)
    {
        _power = (power.Asked, power.Reading);
        if (power.Reading.Power == Power.Unknown) return;
        var pause = (now - power.Asked) * EarlyPauseFactor;
        _earlyPause = TimeSpan.FromTicks(Math.Clamp(pause.Ticks, ShortestEarlyPause.Ticks, LongestEarlyPause.Ticks));
    }

    private void Probed(ProbeAnswered probe)
    {
        if (probe.Answers && probe.Asked.IsNewerThan(_answered))
        {
            if (WasOutOfReach(probe.Asked)) _reached = probe.Asked;
            _answered = probe.Asked;
        }
        if (probe.Asked.IsNewerThan(_probe?.Asked)) _probe = (probe.Asked, probe.Answers);
    }

    /// <summary>Whether it was unreachable until it answered this probe.</summary>
    private bool WasOutOfReach(Instant asked)
    {
        var before = _answered > LastSign ? _answered.Value : LastSign;
        if (asked - before < _timers.SuspectAfter) return false;
        // Probes must have failed until just now. A member that was stalled and sent none knows nothing about reachability.
        return _probe is { Answers: false } lost
            && lost.Asked > before
            && asked - lost.Asked < _timers.SuspectAfter;
    }

    private void Learn(LifeKnown known, Instant now)
    {
        (_timers, _isHost) = (known.Timers, known.IsHost ?? _isHost);
        // The target of a new fence request is probed at once. If its agent is down, only a probe response can show that it is alive.
        if (known.Request is { } request && request != _request) _askedProbe = null;
        _request = known.Request;
        if (known.Boot == _boot || !_isHost) return;
        // What was heard before is about another boot.
        (_boot, _sequence, _lifeLearned) = (known.Boot, 0, now);
        (_heard, _firstHeard, _hearsUs, _reached, _readEarly) = (null, null, null, null, null);
    }

    /// <summary>Whether the decision loop should know. Every heartbeat changes the times, but the loop need not run for each.</summary>
    private bool IsNews(PeerView view)
    {
        if (!view.IsButLater(_said)) return true;
        // A response from a host with a fence pending is reported at once.
        if (_request is not null && view.AnsweredAt is { } answered && answered.IsNewerThan(_said.AnsweredAt)) return true;
        return IsMuchNewer(view.HeardAt, _said.HeardAt)
            || IsMuchNewer(view.HearsUs, _said.HearsUs)
            || IsMuchNewer(view.AnsweredAt, _said.AnsweredAt);
    }

    private static bool IsMuchNewer(Instant? now, Instant? said) => now is { } n && !(said is { } s && n - s < TellAgain);

    /// <summary>
    /// A heartbeat counts once, whether direct or sighted by another member: only a higher sequence of the newest boot is new.
    /// </summary>
    private bool Life(ulong boot, long sequence, Instant at)
    {
        // The witness does not join, so any boot of it is the current one.
        if (!_isHost && boot != _boot) (_boot, _sequence) = (boot, 0);
        if (boot != _boot || sequence <= _sequence) return false;
        _sequence = sequence;
        if (at.IsNewerThan(_heard)) _heard = at;
        _firstHeard ??= at;
        return true;
    }

    private bool Recent(Instant? at, Instant now) => at is { } a && now - a < _timers.SuspectAfter;

    /// <summary>The join counts as a sign of life, because earlier queries were about the previous boot.</summary>
    private Instant LastSign => _heard ?? _lifeLearned;

    /// <summary>
    /// A dead host's probe times out when look-after ends, so that the verdict then waits only for the power state. It is not sent before
    /// a heartbeat is half an interval late.
    /// </summary>
    private Instant? EarlyProbeAt =>
        _isHost ? _heard + TimeSpan.FromTicks(Math.Max((_timers.LookAfter - ProbeTimeout).Ticks, _timers.Beat.Ticks * 3 / 2)) : null;

    /// <summary>The power is read then too: an "off" is the first of the two readings, so <c>settle</c> runs beside look-after.</summary>
    private WatchAsk AskEarly(Instant now)
    {
        if (EarlyProbeAt is not { } at || now < at) return WatchAsk.None;
        var ask = WatchAsk.None;
        if (_askedEarly is not { } asked || asked <= LastSign) (ask, _askedEarly) = (WatchAsk.Probe, now);
        if (now - _readEarly < _earlyPause || IsReadEarly(now)) return ask;
        (_readEarly, _earlyPause) = (now, LongestEarlyPause);
        return ask | WatchAsk.Power;
    }

    /// <summary>Whether the early reading is on its way or has said "off". After any other answer the power may have gone since.</summary>
    private bool IsReadEarly(Instant now) => _readEarly > LastSign && now - _readEarly < AskAgain
        && (_power is not { } read || read.Asked < _readEarly || read.Reading.Power == Power.Off);

    private WatchAsk Ask(Instant now)
    {
        if (now - LastSign < _timers.LookAfter) return AskEarly(now);
        var ask = WatchAsk.None;
        if (_isHost && Due(_askedPower, now) && !IsReadEarly(now)) (ask, _askedPower) = (ask | WatchAsk.Power, now);
        if (Due(_askedProbe, now)) (ask, _askedProbe) = (ask | WatchAsk.Probe, now);
        return ask;
    }

    /// <summary>
    /// Queries at once, so that the results are ready when look-after ends. The rules for the verdict do not change. These queries are
    /// counted separately, because a forged hint must not postpone those that silence triggers.
    /// </summary>
    private WatchAsk Hinted(Instant now)
    {
        if (_askedByHint is { } before && now - before < HintAgain) return WatchAsk.None;
        _askedByHint = now;
        return _isHost ? WatchAsk.Power | WatchAsk.Probe : WatchAsk.Probe;
    }

    private bool Due(Instant? asked, Instant now) => asked is not { } a || a < LastSign || now - a >= AskAgain;

    private PeerView Judge(Instant now)
    {
        // Queries from before its last sign of life are out of date.
        var power = _power is { } read && read.Asked > LastSign ? read.Reading : null;
        var answers = _answered is { } answered && answered > LastSign && now - answered < AnswerHolds;
        var asked = _probe is { } probe && probe.Asked > LastSign;
        var verdict = Judge(now - LastSign, asked, answers, power?.Power);
        return new PeerView
        {
            Verdict = verdict,
            Evidence = Tell(verdict, asked, answers, power),
            Life = _isHost ? _boot : null,
            LifeLearned = _lifeLearned,
            EverHeard = _heard is not null,
            HeardAt = _heard,
            HearsUs = _hearsUs,
            AnsweredAt = _answered,
            ReachedAt = _reached,
            // While it boots, another member may hear it a moment before we do.
            Direct = Recent(_direct, now) || Recent(_firstHeard, now),
            Power = power?.Power ?? Power.Unknown,
            ConfigNumber = _config,
            JournalPosition = _journal,
        };
    }

    /// <summary>The table of verdicts (docs/architecture.md).</summary>
    /// <param name="silence">Time since its last sign of life.</param>
    /// <param name="asked">Whether it was probed since.</param>
    /// <param name="answers">Whether it has responded since.</param>
    /// <param name="power">Its power, read since; null = not read.</param>
    private Verdict Judge(TimeSpan silence, bool asked, bool answers, Power? power)
    {
        if (silence < _timers.LookAfter)
        {
            if (_heard is null) return Verdict.Unheard;
            return _well ? Verdict.Alive : Verdict.Degraded;
        }
        if (answers)
        {
            // Only a reading requested after the response counts, because a booting host was off a moment before.
            var isDenied = power == Power.Off && _power!.Value.Asked >= _answered;
            return isDenied ? Verdict.Contradiction : Verdict.AgentSilent;
        }
        if (!asked) return Verdict.Looking;
        if (power is Power.Off or Power.NoLoad) return Verdict.PoweredOff;
        return silence >= _timers.SuspectAfter - _timers.Challenge ? Verdict.Silent : Verdict.Looking;
    }

    private string Tell(Verdict verdict, bool asked, bool answers, PowerReading? power)
    {
        if (verdict is Verdict.Alive or Verdict.Unheard or Verdict.Degraded)
            return _mindAge > _timers.MindTimeout ? "its decision loop is stalled" : "";
        var beats = _heard is null ? "never heard" : "silent";
        var others = answers ? "its etcd member answers" : "no process of it answers";
        var read = power is null ? "not read" : $"{power.Power} ({power.Detail})";
        return $"{beats}; {(asked ? others : "probing")}; power {read}";
    }
}

/// <summary>Short key of a boot id: what sightings carry.</summary>
public static class BootKeys
{
    /// <summary>First 8 bytes (big-endian) of the boot id read as a UUID; 0 when it is none.</summary>
    public static ulong Of(BootId boot)
    {
        Span<byte> bytes = stackalloc byte[16];
        return Guid.TryParse(boot.Value, out var id) && id.TryWriteBytes(bytes, bigEndian: true, out _)
            ? System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(bytes)
            : 0;
    }
}
