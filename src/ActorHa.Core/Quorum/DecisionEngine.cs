using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// The state machine of a member's decision loop, and its only writer to the journal. It appends one entry at a time, settles an unknown
/// outcome before it decides anything else, and derives all effects from the committed state.
/// </summary>
public sealed partial class DecisionEngine
{
    private const int CommandsWaiting = 64;
    private static readonly TimeSpan BehindIsLoud = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Calm = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Busy = TimeSpan.FromMilliseconds(25);

    // The journal as far as it has been read (see QuorumReading.cs), and this member's view.
    private ClusterState _state = ClusterState.Empty;
    private JournalHead _head = JournalHead.Empty;
    private View _view;

    /// <summary>When the loop last ran; null before the first time.</summary>
    private Instant? _turned;
    private ImmutableArray<VmDescription> _described = [];

    // Quorum probes are sent periodically, to learn whether a majority accepts writes.
    private readonly Majority _majority = new();
    private Instant _nextPulse;

    /// <summary>A quorum probe is in flight.</summary>
    private bool _pulsing;

    // What the other members report.

    /// <summary>Position of the newest entry seen by any member that is currently heard.</summary>
    private long _newestHeard;

    /// <summary>Since when that is newer than what is read here; null while it is not.</summary>
    private Instant? _behindSince;

    /// <summary>When the last member that was heard fell silent.</summary>
    private Instant? _hearsNobodySince;

    // What was last sent to the other actors, so that only changes are sent.
    private ImmutableArray<Refusal> _refusals = [];
    private Orders _orders = Orders.Nothing;

    /// <summary>The inputs from which those orders were derived.</summary>
    private (ClusterState State, ImmutableSortedSet<long> Own, bool Quorate) _orderedBy = (ClusterState.Empty, [], false);

    /// <summary>Until when this host's watchdog may be fed, and the order that followed.</summary>
    private WatchdogFeed _feed = WatchdogFeed.Empty;
    private WatchdogOrder _watchdog = WatchdogOrder.Nothing;

    /// <summary>An engine that has read nothing yet.</summary>
    /// <param name="view">This member's identity. Messages fill in the rest of the view.</param>
    /// <param name="seen">The highest head that this member ever saw (kept on its disk); null when it never saw one.</param>
    public DecisionEngine(View view, JournalHead? seen)
    {
        (_view, _seen) = (view, seen);
        _needsSignature = view.Keys?.AreRequired == true;
        (_nextPulse, _nextRead) = (view.Started, view.Started);
        _idPrefix = $"{view.Self}/{view.Run}/";
    }

    /// <summary>Newest committed state that is known here.</summary>
    public ClusterState State => IsHidden ? ClusterState.Empty : _state;

    /// <summary>Newest head that is known here.</summary>
    public JournalHead Head => _head;

    /// <summary>Position of the newest entry that this member ever saw. After a restore it can be beyond the journal's head.</summary>
    public long Newest => Math.Max(_head.Position, _seen?.Position ?? 0);

    /// <summary>This member's view.</summary>
    public View View => _view;

    /// <summary>Why nothing may be decided on this journal; null when it may.</summary>
    public string? ReadOnly => Superseded ?? _readOnly ?? _short ?? (IsHidden && (_atEnd || _loaded) ? Unsigned : null);

    /// <summary>Set while this member has heard of a recovery, and does not read the recovered journal.</summary>
    private string? Superseded =>
        Generations.IsOnlyHeardOf(_seen) && _head.Lineage < _seen!.Lineage ? LostMembers.Superseded(_view.Self) : null;

    /// <summary>Whether the journal has been read to its end once. Entries learned after that are new.</summary>
    public bool HasRead => _loaded;

    /// <summary>The current refusals.</summary>
    public ImmutableArray<Refusal> Refusals => _refusals;

    /// <summary>
    /// When the loop must next run even without a message; null before the first run. The interval is short while a fence request is open,
    /// because its challenge and timeouts are running. Any message in between also runs the loop.
    /// </summary>
    public Instant? NextTurn => _turned + (IsBusy ? Busy : Calm);

    private bool IsBusy
    {
        get
        {
            foreach (var (_, host) in Trial.Of(_state).EachHost())
                if (host is { IsClosed: true, IsLiving: true }) return true;
            return false;
        }
    }

    /// <summary>Processes a message, and returns the effects.</summary>
    /// <param name="message">The message.</param>
    /// <param name="now">This member's monotonic clock.</param>
    /// <param name="wall">Its wall clock.</param>
    /// <param name="waited">How long the message waited in the mailbox.</param>
    public IReadOnlyList<QuorumEffect> Receive(QuorumMessage message, Instant now, DateTimeOffset wall, TimeSpan waited = default)
    {
        var todo = new List<QuorumEffect>();
        message = InputSanitizer.Plain(message);
        // Ticks come several times a second, so such a gap means a stall, whichever message ends it.
        if (waited > View.TooLate || now - _view.Now > View.TooLate) _view = _view with { LateAt = now };
        // Heartbeats that were sent during the stall may be lost.
        if (now - _view.Now > View.TooLate && _view.HearsSince is not null) _view = _view with { HearsSince = now };
        // A newer sign of life alone changes nothing that time would not, so it is stored and left for the next run.
        var canWait = message is PeerSaid said && now < NextTurn && said.View.IsButLater(_view.Peer(said.Peer));
        Hear(message, now, todo);
        if (canWait) return todo;
        var timers = _state.Config.Timers;
        var quorate = _majority.IsQuorate(now, timers);
        if (quorate && !_view.Quorate && MustListen(now)) _view = _view with { DeafEntries = _view.OwnEntries };
        // Quorum can return before the first heartbeat. That counts once: a deaf member whose quorum comes and goes would wait for ever.
        if (quorate && !_view.Quorate && !(_view.CutOffUntil > _hearsNobodySince)) Reconnected(now);
        var missing = _majority.IsThere(now, timers) ? (Instant?)null : NotQuorateSince(now);
        _view = _view with { Now = now, Wall = wall, Quorate = quorate, NotQuorateSince = missing };
        Beat(now, todo);
        Think(now, wall, todo);
        Hold(todo);
        _turned = now;
        return todo;
    }

    /// <summary>Stores a VM's report for the next run of the loop, so that many reports can share one run.</summary>
    public void Store(VmStatusReported report, Instant now) => Hear(InputSanitizer.Plain(report), now, []);

    private Instant NotQuorateSince(Instant now) =>
        _view.NotQuorateSince is { } noticed ? _majority.MissingSince(noticed, _state.Config.Timers) : now;

    private void Hear(QuorumMessage message, Instant now, List<QuorumEffect> todo)
    {
        switch (message)
        {
            // A failure detector that has not learned of the newest join yet reports on the previous boot.
            case PeerSaid { View.Life: { } life } old when life != BootKeys.Of(_state.Host(old.Peer).Boot): break;
            case PeerSaid p:
                if (_state.Config.Hosts.ContainsKey(p.Peer) && _view.Silences.Note(_state, _view, p.Peer, p.View) is var silences
                    && !ReferenceEquals(silences, _view.Silences))
                    _view = _view with { Silences = silences };
                _view = HostRecovery.Hear(_view, p.Peer, p.View.Verdict, now);
                Know(_view.Peers.SetItem(p.Peer, p.View), now);
                if (p.View.IsHeard) ToldOf(JournalHead.LineOf(p.View.JournalPosition), now);
                break;
            case LinksSaid l: _view = _view with { Links = l.Links }; break;
            case FencerSaid f: _view = _view with { Fencers = _view.Fencers.SetItem(f.Host, f.Report) }; break;
            case ProtectionSaid p when _view.MayFence(_state):
                var proven = p.Protection.Ready ? p.Protection.At : _view.Protections.GetValueOrDefault(p.Host)?.ReadyAt;
                _view = _view with { Protections = _view.Protections.SetItem(p.Host, p.Protection with { ReadyAt = proven }) };
                break;
            case VmStatusReported v: _view = _view with { Vms = _view.Vms.SetItem(v.Vm, v.Seen) }; break;
            case VmsDescribed d:
                // What is derived from the descriptions is kept for as long as they are the same object.
                if (d.Vms.SequenceEqual(_described)) break;
                _described = d.Vms;
                // While a VM's driver changes, both hypervisors may describe it.
                _view = _view with { Described = d.Vms.DistinctBy(vm => vm.Vm).ToImmutableSortedDictionary(vm => vm.Vm, vm => vm) };
                break;
            case GuestsListed l: _view = _view with { Listed = l }; break;
            case LacksSaid l: _view = _view with { Lacks = _view.Lacks.Looked(l.Missing, now) }; break;
            case FailoverLacksReported l: _view = _view with { FailoverLacks = _view.FailoverLacks.Looked(l.Missing, now) }; break;
            case StorageSaid d: _view = _view with { Storage = d.Vms, UnmanagedReplicas = d.UnmanagedReplicas }; break;
            case GuestsSaid g: _view = _view with { Guests = g }; break;
            case SleepSaid sleep: _view = _view with { CanSleep = sleep.CanSleep }; break;
            case WellSaid w: _view = HostRecovery.HearOwn(_view, w.Well, now) with { Well = w.Well, WhyUnwell = w.Detail }; break;
            case WatchdogSaid w: _view = _view with { Watchdog = _watchdog.Believe(w.Report) }; break;
            case GiveBackSaid g: _view = _view with { GiveBack = g }; break;
            case StopBegun: _view = _view with { Stopping = true }; break;
            case CommandReceived { Command: AcceptJournal } c:
                Take(c, todo);
                break;
            case CommandReceived c when _commands.Count >= CommandsWaiting:
                todo.Add(new AnswerCommand(c.Ticket, false, "too many commands are waiting", 0));
                break;
            case CommandReceived c: _commands.Enqueue(c); break;
            case JournalWoken: Read(todo); break;
            case StateCopied c: Offer(c, todo); break;
            case GenerationHeard g: HearOfGeneration(g.Generation, todo); break;
            case OtherAuthoritySeen o: _view = _view with { OtherAuthority = o.Hosts }; break;
            case HistoryArchived a: _view = _view with { Growth = _view.Growth with { Archived = a.Position } }; break;
            case CheckpointRead c:
                _reading = false;
                Offer(c, todo);
                break;
            case PulseSettled p:
                _pulsing = false;
                _view = _view with { Full = p.Full, NearlyFull = p.NearlyFull };
                _view = _view with { VotersSay = p.Accepted ? "" : p.Detail };
                if (p.Accepted) Accepted(p, todo);
                if (p.Accepted) Meet(p, now);
                if (p.Accepted) NoteWriters(p);
                if (p.Accepted && _readOnly is null) _feed = _feed.Pulsed(p.Sent, p.Head, _head);
                break;
            case TailFailed:
                _reading = false;
                // A requested read is retried at the next periodic read; for an append with unknown outcome, at the next tick.
                break;
            case TailRead t:
                _reading = false;
                Learn(t, now, todo);
                break;
            case AppendSettled a: Settle(a, now, todo); break;
        }
    }

    private void Know(ImmutableSortedDictionary<MemberName, PeerView> peers, Instant now)
    {
        var hears = false;
        _newestHeard = 0;
        foreach (var (_, peer) in peers)
        {
            if (!peer.IsHeard) continue;
            (hears, _newestHeard) = (true, Math.Max(_newestHeard, peer.JournalPosition));
        }
        if (!hears && _view.HearsSince is not null) _hearsNobodySince = now;
        if (hears) Reconnected(now);
        _view = _view with { Peers = peers, HearsSince = hears ? _view.HearsSince ?? now : null };
    }

    /// <summary>The network works. If nobody has been heard for long enough, this member was cut off until now.</summary>
    private void Reconnected(Instant now)
    {
        if (_view.HearsSince is null && now - _hearsNobodySince >= _state.Config.Timers.SuspectAfter)
            _view = _view with { CutOffUntil = now };
    }

    /// <summary>Quorum probes and periodic reads continue whatever else happens, because a watch may stay silent forever.</summary>
    private void Beat(Instant now, List<QuorumEffect> todo)
    {
        if (!_pulsing && (now >= _nextPulse || IsFastProbeDue(now)))
        {
            (_pulsing, _pulsedAt, _nextPulse) = (true, now, now + _state.Config.Timers.Pulse);
            todo.Add(Pulse(now));
        }
        if (now >= _nextRead || _readAgain) Read(todo);
        if (_pending is { Unknown: true }) Read(todo);
    }

    /// <summary>A majority has accepted a quorum probe.</summary>
    private void Accepted(PulseSettled pulse, List<QuorumEffect> todo)
    {
        if (pulse.Head is not { } head || head.Position <= _head.Position)
        {
            _majority.Took(pulse.Sent);
            return;
        }
        _majority.TookAhead(pulse.Sent, head);
        ToldOf(head.Lineage, pulse.Sent);
        Read(todo);
    }

    /// <summary>
    /// Rule 27: a member that hears of a recovery stops for good, also across a reboot. An operator has confirmed it as disconnected, so a
    /// host kills its VMs, like one that finds itself fenced. A replacement that is just starting goes on when it has read that generation.
    /// </summary>
    private void HearOfGeneration(long generation, List<QuorumEffect> todo)
    {
        if (!Generations.WasRecoveredSince(JournalHead.LineOf(Newest), generation)) return;
        _seen = new JournalHead(generation, 0, "");
        todo.Add(new KeepSeenHead(_seen));
        if (!_loaded) return;
        Distrust(LostMembers.Superseded(_view.Self));
        _view = _view with { Replaced = _view.IsHost };
        _orderedBy = (ClusterState.Empty, [], false);
    }

    /// <summary>Notes that this generation of the journal exists.</summary>
    private void ToldOf(long line, Instant at)
    {
        if (_loaded && line > _head.Lineage) _majority.ToldOf(line, at);
    }

    private void Think(Instant now, DateTimeOffset wall, List<QuorumEffect> todo)
    {
        if (Accept() is { } accepted) { AppendOrAnswer(accepted, now, wall, todo); return; }
        if (ReadOnly is { } why) { Refuse([new(_view.Self.Value, $"read-only: {why}", _distrusted)], todo); AnswerAll(why, todo); }
        else if (!_loaded) Refuse([new(_view.Self.Value, "the journal has not been read yet")], todo);
        else Decide(now, wall, todo);
        if (_loaded && !IsHidden) Order(todo);
    }

    private void Decide(Instant now, DateTimeOffset wall, List<QuorumEffect> todo)
    {
        var behind = _view.Quorate && IsBehind(now, todo);
        if (_pending is null && !behind && NextCommand(todo) is { } next) Append(next.Decision, next.Command, now, wall, todo);
        // A command that hit the rate limit keeps its alarm; the rules are evaluated in the next run.
        else if (_pending is null && !behind)
        {
            var findings = ClusterDecider.Decide(_state, _view);
            // A run that acts stops at its rule, so only a run without an action has all refusals.
            if (findings.Next is { } decision) Append(decision, null, now, wall, todo);
            else Refuse(now - _goneSince > _state.Config.Timers.Reread * 2 ? findings.Refusals.Add(Gone()) : findings.Refusals, todo);
        }
        else if (!_view.Quorate)
        {
            // The pending append may never be answered without quorum. Continue with what needs no quorum, and report the refusals.
            if (NextCommand(todo) is { } waits) Requeue(waits.Command, todo);
            Refuse(ClusterDecider.Decide(_state, _view).Refusals, todo);
        }
    }

    private void Order(List<QuorumEffect> todo)
    {
        // An unreadable entry may have revoked its permissions, so all are dropped. A boot that is recorded as ended still kills its VMs.
        if (_readOnly is not null) _view = _view with { OwnEntries = [], OnWithoutQuorum = _view.OnWithoutQuorum.Clear() };
        // Orders depend only on the state, the own entries and quorum, except those that go by the clock.
        var byTheClock = Orders.GoByTheClock(_state, _view);
        var isAsBefore = ReferenceEquals(_orderedBy.State, _state)
            && ReferenceEquals(_orderedBy.Own, _view.OwnEntries)
            && _orderedBy.Quorate == _view.Quorate;
        if (isAsBefore && !byTheClock) return;
        _orderedBy = byTheClock ? (ClusterState.Empty, [], false) : (_state, _view.OwnEntries, _view.Quorate);
        var orders = Orders.Of(_state, _view);
        if (Same(orders, _orders)) return;
        _orders = orders;
        todo.Add(new Obey(orders));
    }

    /// <summary>
    /// Whether a member that is heard has seen a newer entry. An append would then lose the race. If it would not, the journal was restored
    /// while this member was away, and a VM may be running under an entry that it lacks. For the same reason, an agent that has just
    /// started first waits for the others' heartbeats.
    /// </summary>
    private bool IsBehind(Instant now, List<QuorumEffect> todo)
    {
        if (now - _view.Started < _state.Config.Timers.Beat * 3 && _state.Config.Hosts.Keys.Concat(_state.Config.Witnesses).Any(m => m != _view.Self && !_view.Peer(m).EverHeard)) return true;
        if (_newestHeard <= _head.Position) { _behindSince = null; return false; }
        if (_behindSince is null) Read(todo);
        _behindSince ??= now;
        if (now - _behindSince < BehindIsLoud) return true;
        var who = _view.Peers.First(p => p.Value.IsHeard && p.Value.JournalPosition == _newestHeard).Key;
        var why = $"{who} has seen entry {JournalHead.Name(_newestHeard)}, the journal as {_view.Self} reads it ends at {JournalHead.Name(_head.Position)}: nothing is decided on it";
        Refuse([new(_view.Self.Value, $"read-only: {why}", AlarmKind.ReadOnly)], todo);
        AnswerAll(why, todo);
        return true;
    }

    private void Hold(List<QuorumEffect> todo)
    {
        // Nothing is known before the journal is read. A timer that an earlier agent left running keeps running.
        if (!_loaded || !_view.IsHost) return;
        var order = _feed.Order(_state, _view, _pending?.Entry.Events.OfType<WatchdogArmed>().FirstOrDefault()).After(_watchdog);
        if (order == _watchdog) return;
        _watchdog = order;
        _view = _view with { Watchdog = order.Believe(_view.Watchdog) };
        todo.Insert(0, new HoldWatchdog(order));
    }

    private void Refuse(ImmutableArray<Refusal> refusals, List<QuorumEffect> todo)
    {
        if (refusals.SequenceEqual(_refusals)) return;
        _refusals = refusals;
        todo.Add(new RefusalsChanged(refusals));
    }

    private static bool Same(Orders a, Orders b) =>
        a.KillAll == b.KillAll && a.Spared.SequenceEqual(b.Spared) && a.Vms.SequenceEqual(b.Vms) && a.Fences.SequenceEqual(b.Fences);
}
