namespace ActorHa.Core;

/// <summary>
/// Turns heartbeats, sightings, probe responses and power readings into a verdict about one peer. It decides nothing. All times run from
/// the last valid sign of life of the peer's newest boot, and do not restart when another member takes a fence over.
/// </summary>
public sealed class PeerFailureDetector(MemberName peer, bool isHost, Timers timers, Instant started)
{
    /// <summary>After this time a probe counts as unanswered.</summary>
    public static TimeSpan ProbeTimeout => TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(250);

    // A response counts until three further probes have gone unanswered.
    private static readonly TimeSpan AnswerHolds = PeerQueries.Interval * 3;

    private readonly SignsOfLife _signs = new(started);
    private readonly PeerQueries _queries = new();
    private readonly OffReadings _offReadings = new();
    private readonly LoadReadings _loadReadings = new();

    // The peer according to the journal.
    private bool _isHost = isHost;
    private Timers _timers = timers;
    private Epoch? _request;

    /// <summary>The newest heartbeat from the peer itself, of whichever boot.</summary>
    private BeatHeard? _lastBeat;

    /// <summary>The newest heartbeat that has counted as a sign of life.</summary>
    private BeatHeard? _lastValidBeat;

    /// <summary>The newest probe that has ended, with or without a response.</summary>
    private ProbeAnswered? _lastProbe;

    // When the newest probe with a response was sent, and when a response last ended a time in which the peer was unreachable.
    private Instant? _answeredAt;
    private Instant? _reachedAt;

    /// <summary>The view that was last reported to the decision loop.</summary>
    private PeerView _reported = PeerView.Unheard;

    /// <summary>The peer.</summary>
    public MemberName Peer => peer;

    /// <summary>The newest view.</summary>
    public PeerView View { get; private set; } = PeerView.Unheard;

    private Instant LastSign => _signs.Last;

    /// <summary>The last sign of life of the peer's agent, or of another of its processes.</summary>
    private Instant LastResponse => _answeredAt > LastSign ? _answeredAt.Value : LastSign;

    /// <summary>The next time at which the view may change, or a query is due, without any message.</summary>
    public Instant NextLook(Instant now)
    {
        ReadOnlySpan<Instant?> deadlines =
        [
            EarlyQueryAt(),
            LastSign + _timers.LookAfter,
            LastSign + (_timers.SuspectAfter - _timers.Challenge),
            _lastBeat?.At + _timers.SuspectAfter,
            _signs.FirstHeardAt + _timers.SuspectAfter,
            _answeredAt + AnswerHolds,
            _queries.NextDue(now),
        ];
        return PeerQueries.EarliestAfter(now, deadlines);
    }

    /// <summary>Processes a message.</summary>
    public DetectorResult Receive(DetectorMessage message, Instant now)
    {
        Action? handle = message switch
        {
            BeatHeard beat => () => OnHeartbeat(beat),
            PeerSighted sighting => () => _signs.TryAdd(sighting.Boot, sighting.Sequence, sighting.At, _isHost),
            PowerAnswered power => () => OnPowerRead(power, now),
            ProbeAnswered probe => () => OnProbeEnded(probe),
            BootKnown known => () => OnBootKnown(known, now),
            // These bring no evidence, and only make queries due.
            DetectorTick or PowerChangeHinted => null,
        };
        handle?.Invoke();

        var queries = DueQueries(now);
        if (message is PowerChangeHinted) queries |= _queries.ForHint(now, _isHost);

        var view = Judge(now);
        var hasChanged = view != View;
        var isNews = IsNews(view);
        View = view;
        if (isNews) _reported = view;
        return new DetectorResult(queries, hasChanged ? view : null, isNews ? view : null);
    }

    private void OnHeartbeat(BeatHeard beat)
    {
        _lastBeat = beat;

        // Only an echo from the newest joined boot counts. One from a later boot would make a correct "off" for the joined one look like a
        // device error. An echo from a stalled agent counts, because its host has power.
        var hasJoined = _isHost && _signs.Boot != 0;
        if (!hasJoined || beat.Boot == _signs.Boot) _signs.AddEcho(beat.HeardUsAt, beat.JournalPosition);

        // The heartbeat thread must not hide a stalled agent.
        if (IsStalled(beat)) return;
        if (_signs.TryAdd(beat.Boot, beat.Sequence, beat.At, _isHost)) _lastValidBeat = beat;
    }

    private void OnPowerRead(PowerAnswered power, Instant now)
    {
        _queries.OnPowerRead(power, now);
        _offReadings.Add(power, now, LastResponse, _timers.Settle);
        _loadReadings.Add(power, LastResponse);
    }

    private bool IsStalled(BeatHeard? beat) => beat?.DecisionLoopAge > _timers.MindTimeout;

    private void OnProbeEnded(ProbeAnswered probe)
    {
        if (probe.Answers && probe.Asked.IsNewerThan(_answeredAt))
        {
            if (WasOutOfReach(probe.Asked)) _reachedAt = probe.Asked;
            _answeredAt = probe.Asked;
        }
        if (probe.Asked.IsNewerThan(_lastProbe?.Asked)) _lastProbe = probe;
    }

    /// <summary>Whether the peer was unreachable until it answered the probe that was sent at that time.</summary>
    private bool WasOutOfReach(Instant asked)
    {
        var before = LastResponse;
        if (asked - before < _timers.SuspectAfter) return false;

        // Probes must have failed until just now. A member that was stalled and sent none knows nothing about reachability.
        return _lastProbe is { Answers: false } lost
            && lost.Asked > before
            && asked - lost.Asked < _timers.SuspectAfter;
    }

    private void OnBootKnown(BootKnown known, Instant now)
    {
        _timers = known.Timers;
        _isHost = known.IsHost ?? _isHost;

        // The target of a new fence request is probed at once. If its agent is down, only a probe response can show that it is alive.
        if (known.Request is { } request && request != _request) _queries.MakeProbeDue();
        _request = known.Request;
        _queries.Know(known.Off, now, _timers);

        if (known.Boot == _signs.Boot || !_isHost) return;
        _signs.BeginBoot(known.Boot, now);
        _queries.ForgetEarlyReading();
        _reachedAt = null;
    }

    private DetectorQueries DueQueries(Instant now)
    {
        if (now - LastSign >= _timers.LookAfter) return _queries.ForSilence(now, LastSign, LastResponse, _isHost);
        return now >= EarlyQueryAt() ? _queries.ForLateHeartbeat(now, LastSign) : DetectorQueries.None;
    }

    /// <summary>
    /// A dead host's probe should time out when look-after ends, so that the verdict then waits only for the power state. No probe is sent
    /// before a heartbeat is half an interval late.
    /// </summary>
    private Instant? EarlyQueryAt()
    {
        if (!_isHost) return null;
        var delay = Math.Max((_timers.LookAfter - ProbeTimeout).Ticks, _timers.Beat.Ticks * 3 / 2);
        return _signs.HeardAt + TimeSpan.FromTicks(delay);
    }

    /// <summary>Whether the decision loop should know. Every heartbeat changes the times, but the loop need not run for each.</summary>
    private bool IsNews(PeerView view)
    {
        if (!view.DiffersOnlyInTimes(_reported)) return true;

        // A response from a host with a fence pending is reported at once.
        var hasNewResponse = view.AnsweredAt is { } answered && answered.IsNewerThan(_reported.AnsweredAt);
        if (_request is not null && hasNewResponse) return true;

        return IsMuchNewer(view.HeardAt, _reported.HeardAt)
            || IsMuchNewer(view.HearsUs, _reported.HearsUs)
            || IsMuchNewer(view.AnsweredAt, _reported.AnsweredAt);
    }

    private static bool IsMuchNewer(Instant? current, Instant? reported) =>
        reported is null ? current is not null : current - reported >= ReportInterval;

    private bool IsRecent(Instant? at, Instant now) => now - at < _timers.SuspectAfter;

    private PeerView Judge(Instant now)
    {
        // Queries from before the peer's last sign of life are out of date.
        var power = _queries.LastPower is { } read && read.Asked > LastSign ? read.Reading : null;
        var answers = _answeredAt > LastSign && now - _answeredAt < AnswerHolds;
        var asked = _lastProbe?.Asked > LastSign;
        var verdict = Judge(now - LastSign, asked, answers, power?.Power);
        return new PeerView
        {
            Verdict = verdict,
            Evidence = DescribeEvidence(verdict, asked, answers, power),
            Boot = _isHost ? _signs.Boot : null,
            BootLearnedAt = _signs.BootLearnedAt,
            EverHeard = _signs.HeardAt is not null,
            HeardAt = _signs.HeardAt,
            HearsUs = _signs.HeardUsAt,
            EchoPosition = _signs.EchoPosition,
            AnsweredAt = _answeredAt,
            ReachedAt = _reachedAt,
            // While the peer boots, another member may hear it a moment before we do.
            Direct = IsRecent(_lastBeat?.At, now) || IsRecent(_signs.FirstHeardAt, now),
            IsNewlyRelayed = DownGuests.IsNewlyRelayed(_signs.HeardAt - _lastBeat?.At),
            Power = power?.Power ?? Power.Unknown,
            IsPowerOld = power is not null && _queries.IsPowerOld,
            OffSince = _offReadings.Since(now, LastResponse),
            PowerBackAt = _loadReadings.PowerBackAt,
            ConfigNumber = _lastValidBeat?.ConfigNumber ?? 0,
            JournalPosition = _lastValidBeat?.JournalPosition ?? 0,
        };
    }

    /// <summary>The table of verdicts (docs/internals/architecture.md).</summary>
    /// <param name="silence">Time since its last sign of life.</param>
    /// <param name="asked">Whether it was probed since.</param>
    /// <param name="answers">Whether it has responded since.</param>
    /// <param name="power">Its power, read since; null = not read.</param>
    private Verdict Judge(TimeSpan silence, bool asked, bool answers, Power? power)
    {
        if (silence < _timers.LookAfter)
        {
            if (_signs.HeardAt is null) return Verdict.Unheard;
            return _lastValidBeat is { Well: false } ? Verdict.Degraded : Verdict.Alive;
        }
        if (answers)
        {
            // Only a reading requested after the response counts, because a booting host was off a moment before.
            var isDenied = power == Power.Off && _queries.LastPower!.Asked >= _answeredAt;
            return isDenied ? Verdict.Contradiction : Verdict.AgentSilent;
        }
        if (!asked) return Verdict.Looking;
        var drawsNoPower = power == Power.NoLoad && _loadReadings.ShowNoPower(LastResponse);
        if (power == Power.Off || drawsNoPower) return Verdict.PoweredOff;
        return silence >= _timers.SuspectAfter - _timers.Challenge ? Verdict.Silent : Verdict.Looking;
    }

    private string DescribeEvidence(Verdict verdict, bool asked, bool answers, PowerReading? power)
    {
        if (verdict is Verdict.Alive or Verdict.Unheard or Verdict.Degraded)
            return IsStalled(_lastBeat) ? "its decision loop is stalled" : "";
        var beats = _signs.HeardAt is null ? "never heard" : "silent";
        var others = answers ? "its etcd member answers" : "no process of it answers";
        var read = power is null ? "not read" : $"{power.Power} ({power.Detail})";
        return $"{beats}; {(asked ? others : "probing")}; power {read}";
    }
}
