namespace ActorHa.Core;

/// <summary>
/// An open request against another host, as this member sees it: whether it switches that host off now, and what it waits for where it
/// does not (kernel rule 9).
/// </summary>
internal readonly struct OpenFence(ClusterState s, View v, MemberName host, HostState h, FenceRequest request)
{
    private readonly PeerView _peer = v.Peer(host);
    private readonly FencePhase _phase = request.Phase(h);
    private readonly Timers _timers = s.Config.Timers;

    /// <summary>Why its VMs wait, where that takes long: said whoever is at work.</summary>
    public Refusal? WhyItsVmsWait()
    {
        if (_phase == FencePhase.Disputed)
            return Alarm(
                AlarmKind.SetMayStrike,
                $"{host} reports in the journal that it is alive; its fence stays pending while a power-off command may still take effect");
        if (!request.EverSwitched) return null;
        if (_peer.Verdict == Verdict.AgentSilent && !IsGone) return Alarm(AlarmKind.AgentSilent, LostHosts.AgentIsAway(host));
        if (v.SinceLearned(request.Index) <= _timers.TakeoverAfter) return null;
        return Alarm(
            AlarmKind.NotProvenOff,
            $"{host} is still not proven off by its fence device (level {request.Level + 1}; power {_peer.Power}): "
            + $"its VMs wait for that, {OrForWhom}");
    }

    /// <summary>This very process may switch it by an entry of its own: its fencer is at it.</summary>
    public bool IsInOurHands =>
        request.Executor == v.Self
        && request.ExecutorRun == v.Run
        && v.OwnEntries.Contains(request.SwitchIndex)
        // The host has said since that it lives: that entry permits nothing any more.
        && _phase is not (FencePhase.Disputed or FencePhase.ChallengedAnew);

    /// <summary>Why this member may not switch it at all; null when it may.</summary>
    public Refusal? WhyNotUs()
    {
        if (s.Maintenance is not null) return Alarm(AlarmKind.Maintenance, $"{host} is not powered off: maintenance is on");
        if (v.IsHost && !s.Host(v.Self).IsFit) return Waits($"{v.Self} cannot fence: it is not admitted, or has a fence pending");
        if (WatchdogProtection.IsAllOf(s.Config.Hosts[host]) && WatchdogProtection.WhyNot(s, host) is null)
            return Waits($"{host} has no fence device: its VMs wait for its watchdog");
        // A wrong plug would cut the power of who survives.
        if (Arming.WhyNot(s, host) is { Length: > 0 } unarmed)
            return Alarm(AlarmKind.NotProtected, $"{host} is not protected: {unarmed}; its VMs wait for it, {OrForWhom}");
        // A person who orders it has looked: what is heard here does not matter.
        if (request.Operator is not null) return null;
        if (_peer.Verdict == Verdict.AgentSilent && LostHosts.NobodyToTakeOver(s, v, host))
            return Waits(
                $"{host} is not powered off as {request.Asker} requested: no other host is alive to take its VMs, "
                + $"or {v.Self} receives no heartbeats");
        if (v.IsLate(_timers)) return Waits($"{v.Self} was stalled or is behind: it waits for heartbeats before it powers {host} off");
        return IsGone ? null : Waits($"{host} is not powered off as {request.Asker} requested: this member sees it as {_peer.Verdict}");
    }

    /// <summary>Why it is not switched yet: another is at it, or the host has time left to answer; null when it is our turn.</summary>
    public Refusal? WhyNotYet()
    {
        if (IsInOthersHands) return Waits($"{host} is being fenced by {request.Executor}");
        if (!request.EverSwitched && v.SinceLearned(request.Index) < OurTurn)
            return Waits($"{host} is challenged (request {request.Number}): not powered off yet");
        if (HasPause) return Waits($"{host}: the last fencing attempt failed and will be retried");
        if (!HasSpoken) return null;
        if (_phase != FencePhase.Disputed)
            return v.SinceLearned(request.Challenged) < Challenge
                ? Waits($"{host} is challenged again (request {request.Number}): not powered off yet")
                : null;
        // Who has heard it since it spoke may say that it is gone again. Who has not is deaf to it, and asks later.
        if (v.HasSignOf(_peer, since: h.Spoke) || v.SinceLearned(h.Spoke) >= _timers.AgentGrace) return null;
        return Waits($"{v.Self} receives no heartbeats from {host}, which reports that it is alive: not challenged again yet");
    }

    /// <summary>What follows when nothing speaks against it: the host is switched off, or first asked again whether it lives.</summary>
    public Decision Next() => HasSpoken && _phase == FencePhase.Disputed
        ? Decision.Record(
            "challenge",
            $"{host} reported that it is alive, but is {LostHosts.Say(_peer.Verdict)} again: challenged again (request {request.Number})",
            new FenceChallenged(request.Number, host)).On(_peer.Evidence)
        : Decision.Record("switch", WhySwitched, new FenceSwitching(request.Number, host, v.Self, v.Run)).On(_peer.Evidence);

    private string WhySwitched => _phase switch
    {
        FencePhase.Disputed => $"{host} reported that it is alive, but is {LostHosts.Say(_peer.Verdict)}: {v.Self} powers it off",
        FencePhase.ChallengedAnew => $"{host} did not answer the new challenge of request {request.Number}: {v.Self} powers it off",
        _ when request.Executor == v.Self =>
            $"{host}: the last power-off entry is not from this agent: {v.Self} records a new one and powers it off",
        FencePhase.Challenged => $"{host} did not answer request {request.Number}: {v.Self} powers it off",
        _ => $"{host} is still not proven off: {v.Self} takes over",
    };

    private bool IsGone => LostHosts.IsGone(s, v, h, _peer);

    /// <summary>Another member has switched it, and made progress not long ago.</summary>
    private bool IsInOthersHands =>
        request.Executor is { } other
        && other != v.Self
        && v.SinceLearned(request.ProgressIndex) < Patience;

    /// <summary>The last try ended without proof a moment ago.</summary>
    private bool HasPause =>
        request is { EverSwitched: true, Executor: null }
        && v.SinceLearned(request.ProgressIndex) < Pause;

    /// <summary>The host has said in the journal that it lives, and may say so again: it is never switched unasked.</summary>
    private bool HasSpoken =>
        // Nobody disputes a person's order.
        request.Operator is null
        && h.Spoke > request.Index
        // The device's "off" needs no ears.
        && _peer.Verdict != Verdict.PoweredOff;

    /// <summary>From when on we switch: the host has its time to answer, and others may come first.</summary>
    private TimeSpan OurTurn
    {
        get
        {
            // A person has looked, and what reads off gives no answer.
            var needsNoAnswer = request.Operator is not null || _peer.Verdict == Verdict.PoweredOff;
            var challenge = needsNoAnswer ? TimeSpan.Zero : Challenge;
            // The surviving host executes; the witness, and hosts that did not ask, come in only on a stall.
            var isFirst = v.IsHost && (request.Asker == v.Self || s.Config.Witnesses.Contains(request.Asker));
            return isFirst ? challenge : challenge + _timers.TakeoverAfter;
        }
    }

    /// <summary>The time that the host, or who speaks for it, has to refute the request.</summary>
    private TimeSpan Challenge
    {
        get
        {
            // Since when an agent is away cannot be known by who was deaf a moment ago: it has its grace from the question.
            if (_peer.Verdict == Verdict.AgentSilent)
                return v.HasHeardFor(_timers.AgentGrace, v.Now) ? _timers.Challenge : _timers.AgentGrace;
            // Where the agent was away before the host fell silent nobody there can refute: whomever a process of it answers still is given
            // the time to learn of the request, also where its watch on the journal says nothing.
            var wasAway = _peer.LivedAt != _peer.HeardAt;
            // Whether it was cannot be known by who has been deaf since it last heard the host.
            var deafSince = !(v.HearsSince <= _peer.HeardAt);
            return deafSince || wasAway ? _timers.Challenge + _timers.Reread : _timers.Challenge;
        }
    }

    /// <summary>Pause after a try that ended without proof; doubles with each.</summary>
    private TimeSpan Pause =>
        TimeSpan.FromTicks(Math.Min(_timers.RetryMost.Ticks, _timers.RetryFirst.Ticks << Math.Clamp(request.Switches - 1, 0, 20)));

    /// <summary>Time without progress before somebody else takes over; doubles with each switching, to at most 16 times.</summary>
    private TimeSpan Patience => _timers.TakeoverAfter * (1 << Math.Clamp(request.Switches - 1, 0, 4));

    /// <summary>What else ends the waiting of its VMs than its fence device.</summary>
    private string OrForWhom
    {
        get
        {
            var person = $"or for an operator (actorha fence confirm {host})";
            if (WatchdogProtection.WhyNoProof(s, host) is not null) return person;
            return h.Watchdog is null ? person : $"for its watchdog, {person}";
        }
    }

    private Refusal Waits(string because) => new(host.Value, because);

    private Refusal Alarm(AlarmKind page, string because) => new(host.Value, because, page);
}
