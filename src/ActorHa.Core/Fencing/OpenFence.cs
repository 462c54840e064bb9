namespace ActorHa.Core;

/// <summary>
/// An open fence request against another host, as this member sees it: whether it powers that host off now, or what it waits for (rule 9).
/// </summary>
internal readonly struct OpenFence(ClusterState s, View v, MemberName host, HostState h, FenceRequest request)
{
    private readonly PeerView _peer = v.Peer(host);
    private readonly FencePhase _phase = request.Phase(h);
    private readonly Timers _timers = s.Config.Timers;

    /// <summary>Why the host's VMs wait, if that takes long. Reported whichever member is the executor.</summary>
    public Refusal? WhyItsVmsWait()
    {
        if (_phase == FencePhase.Disputed)
            return Alarm(
                AlarmKind.SetMayStrike,
                $"{host} reports in the journal that it is alive; its fence stays pending while a power-off command may still take effect");
        if (!request.EverSwitched) return null;
        if (_peer.Verdict == Verdict.AgentSilent && !IsGone) return Alarm(AlarmKind.AgentSilent, LostHosts.AgentIsAway(host));
        if (v.SinceLearned(request.Index) <= _timers.TakeoverAfter) return null;
        if (FenceNeeds.OfOpen(s, v, host, request).WhyNot is not null) return null;
        var level = FenceLevels.NumberOf(s, host, request.Level);
        return Alarm(
            AlarmKind.NotProvenOff,
            $"{host} is still not proven off by its fence device (level {level}; power {_peer.Power}): "
            + $"its VMs wait for that, {OtherWaysToEnd}");
    }

    /// <summary>Whether this agent process has committed the power-off itself, so that its fencer is executing it.</summary>
    public bool IsExecutedHere =>
        request.Executor == v.Self
        && request.ExecutorRun == v.Run
        && v.OwnEntries.Contains(request.SwitchIndex)
        // A later dispute by the host voids that entry's permission.
        && _phase is not (FencePhase.Disputed or FencePhase.ChallengedAnew);

    /// <summary>Why this member may not power it off at all; null when it may.</summary>
    public Refusal? WhyNotUs()
    {
        if (s.Maintenance is not null) return Alarm(AlarmKind.Maintenance, $"{host} is not powered off: maintenance is on");
        var awaitsCheckByHost = !v.IsHost && request.Reported is not null;
        if (!v.MayFence(s) || awaitsCheckByHost) return Waits($"{v.Self} leaves the fence of {host} to a host");
        if (v.IsHost && !s.Host(v.Self).IsFit) return Waits($"{v.Self} cannot fence: it may not run VMs yet, or is being fenced");
        if (!v.IsHost && LostMembers.WhyStillAsking(s, v) is { } asking) return asking;
        if (WatchdogProtection.IsAllOf(s.Config.Hosts[host]) && WatchdogProtection.WhyNot(s, host) is null)
            return Waits($"{host} has no fence device: its VMs wait for its watchdog");
        // A wrong plug would cut the survivor's power.
        if (Arming.WhyNot(s, host) is { Length: > 0 } unarmed)
            return Alarm(AlarmKind.NotProtected, $"{ArmingRules.CannotBeFenced(s, host, unarmed)}; its VMs wait for it, {OtherWaysToEnd}");
        // An operator's request does not depend on this member's verdict.
        if (request.Reason.IsByPerson()) return null;
        if (HasDeadDevices)
            return Alarm(
                AlarmKind.NotProtected,
                $"{host} cannot be fenced by a device: none has answered for a long time; its VMs wait for one, {OtherWaysToEnd}");
        if (request.Reason.IsPolicy()) return WhyStale() ?? WhyUnneeded();
        if (_peer.Verdict == Verdict.AgentSilent && LostHosts.NobodyToTakeOver(s, v, host))
            return Waits(
                $"{host} is not powered off as {request.Asker} requested: no other host is alive to take its VMs, "
                + $"or {v.Self} receives no heartbeats");
        if (WhyStale() is { } stale) return stale;
        if (!IsGone) return Waits($"{host} is not powered off as {request.Asker} requested: this member sees it as {_peer.Verdict}");
        return WhyUnneeded();
    }

    private Refusal? WhyStale() => v.IsLateFor(_timers, host)
        ? Waits($"{v.Self} was stalled or is behind: it waits for heartbeats before it powers {host} off")
        : null;

    private Refusal? WhyUnneeded()
    {
        if (FenceNeeds.OfOpen(s, v, host, request).WhyNot is not { } unneeded) return null;
        if (!request.EverSwitched) return unneeded;
        // The executor may see a need that this member cannot, such as a host that reports power off.
        if (IsExecutedByAnother) return Waits($"{host} is being fenced by {request.Executor}");
        return Alarm(
            AlarmKind.NotProvenOff,
            $"the fence of {host} is no longer needed, so no further power-off command is sent. "
            + $"Its request stays open until the host answers, or an operator ends it (actorha power off {host})");
    }

    /// <summary>
    /// Why it is not powered off yet: another member is doing it, or the host still has time to answer. Null when it is our turn.
    /// </summary>
    public Refusal? WhyNotYet()
    {
        if (IsExecutedByAnother) return Waits($"{host} is being fenced by {request.Executor}");
        if (!request.EverSwitched && v.SinceLearned(request.Index) < OurTurn)
            return Waits($"{host} is asked whether it is alive (request {request.Number}): not powered off yet");
        if (HasPause) return Waits($"{host}: the last fencing attempt failed and will be retried");
        if (!HasSpoken) return null;
        if (_phase != FencePhase.Disputed)
            return v.SinceLearned(request.Challenged) < Challenge
                ? Waits($"{host} is asked again whether it is alive (request {request.Number}): not powered off yet")
                : null;
        if (HasListenedSinceDispute) return null;
        return Waits($"{v.Self} receives no heartbeats from {host}, which reports that it is alive: it is not asked again yet");
    }

    /// <summary>The next step when nothing prevents it: the power-off, or first a new challenge.</summary>
    public Decision Next() => HasSpoken && _phase == FencePhase.Disputed
        ? NewChallenge()
        : Decision.Record("switch", WhySwitched, PowerCutRules.Authorise(s, v, host, request.Number)).On(_peer.Evidence);

    /// <summary>Whether a host that has disputed the request seems to have failed again.</summary>
    public bool MayBeChallengedAgain => IsGone && WhyStale() is null && HasListenedSinceDispute;

    /// <summary>The entry that ends a dispute.</summary>
    public Decision NewChallenge() => Decision.Record(
        "challenge",
        $"{host} reported that it is alive, but is {LostHosts.Say(_peer.Verdict)} again: challenged again (request {request.Number})",
        new FenceChallenged(request.Number, host) { Silence = PastFailover.SilenceToRecord(s, v, host) }).On(_peer.Evidence);

    /// <summary>A member that has heard the host since its dispute may challenge it at once. Any other may miss its heartbeats.</summary>
    private bool HasListenedSinceDispute => v.HasSignOf(_peer, since: h.Spoke) || v.SinceLearned(h.Spoke) >= _timers.AgentGrace;

    private string WhySwitched => _phase switch
    {
        FencePhase.Disputed => $"{host} reported that it is alive, but is {LostHosts.Say(_peer.Verdict)}: {v.Self} powers it off",
        FencePhase.ChallengedAnew => $"{host} did not answer the new challenge of request {request.Number}: {v.Self} powers it off",
        _ when request.Executor == v.Self =>
            $"{host}: the last power-off entry is not from this agent: {v.Self} records a new one and powers it off",
        FencePhase.Challenged => $"{host} did not answer request {request.Number}: {v.Self} powers it off",
        _ => $"{host} is still not proven off: {v.Self} takes over",
    };

    /// <summary>
    /// Whether all its fence devices had failed long before it fell silent, and still do not answer. After a power failure, that is
    /// assumed of a host that this agent has never heard. A command could give no proof, but would keep the host from taking guests for
    /// <c>set-lifetime</c> after its return.
    /// </summary>
    private bool HasDeadDevices =>
        !request.EverSwitched
        && _peer.Power == Power.Unknown
        && v.Protections.GetValueOrDefault(host)?.UnansweredSince is { } since
        && (!_peer.EverHeard || v.HeardOf(_peer) - since >= Timers.DamagedAfter);

    private bool IsGone => LostHosts.IsGone(s, v, h, _peer);

    /// <summary>Another member is the executor, and has made progress recently.</summary>
    private bool IsExecutedByAnother =>
        request.Executor is { } other
        && other != v.Self
        && v.SinceLearned(request.ProgressIndex) < TakeoverTimeout;

    /// <summary>The last attempt ended without proof a moment ago.</summary>
    private bool HasPause =>
        request is { EverSwitched: true, Executor: null }
        && v.SinceLearned(request.ProgressIndex) < Pause;

    /// <summary>The host has recorded that it is alive, so it is never powered off without a new challenge.</summary>
    private bool HasSpoken =>
        request.Reason == FenceReason.SilentHost
        && h.Spoke > request.Index
        // An "off" reading does not depend on receiving heartbeats.
        && _peer.Verdict != Verdict.PoweredOff;

    /// <summary>
    /// How long after the request this member powers the host off: the host has time to answer, and other members may go first.
    /// </summary>
    private TimeSpan OurTurn
    {
        get
        {
            // Only a silent host is challenged, and not if it reports power off.
            var needsNoAnswer = request.Reason != FenceReason.SilentHost || _peer.Verdict == Verdict.PoweredOff;
            var challenge = needsNoAnswer ? TimeSpan.Zero : Challenge;
            // The surviving host executes. The witness, and hosts that did not make the request, step in only if it stalls.
            var isFirst = v.IsHost && (request.Asker == v.Self || s.Config.Witnesses.Contains(request.Asker));
            return isFirst ? challenge : challenge + _timers.TakeoverAfter;
        }
    }

    /// <summary>The time that the host, or a member that sees it alive, has to refute the request.</summary>
    private TimeSpan Challenge
    {
        get
        {
            // A member that recently heard nobody cannot know how long an agent has been down, so the grace period runs from the request.
            if (_peer.Verdict == Verdict.AgentSilent)
                return v.HasHeardFor(_timers.AgentGrace, v.Now) ? _timers.Challenge : _timers.AgentGrace;
            // If the agent was down before the host fell silent, the host cannot refute the request. Members that still get a response from
            // it need time to learn of the request, even if their watch on the journal has failed.
            var wasAway = _peer.LivedAt != _peer.HeardAt;
            // A member that has lost all heartbeats at some point since it last heard the host cannot rule that out.
            var deafSince = !(v.HearsSince <= _peer.HeardAt);
            return deafSince || wasAway ? _timers.Challenge + _timers.Reread : _timers.Challenge;
        }
    }

    /// <summary>The pause after an attempt that ended without proof. It doubles with each attempt.</summary>
    private TimeSpan Pause =>
        TimeSpan.FromTicks(Math.Min(_timers.RetryMost.Ticks, _timers.RetryFirst.Ticks << Math.Clamp(request.Switches - 1, 0, 20)));

    /// <summary>The time without progress before another member takes over. It doubles with each attempt, up to 16 times.</summary>
    private TimeSpan TakeoverTimeout => _timers.TakeoverAfter * (1 << Math.Clamp(request.Switches - 1, 0, 4));

    /// <summary>What else, besides the fence device, can end its VMs' wait.</summary>
    private string OtherWaysToEnd
    {
        get
        {
            var person = $"or for an operator (actorha fence confirm {host})";
            if (WatchdogProtection.WhyNoProof(s, host) is not null) return person;
            return h.Watchdog is null ? person : $"for its watchdog, {person}";
        }
    }

    private Refusal Waits(string because) => new(host.Value, because);

    private Refusal Alarm(AlarmKind kind, string because) => new(host.Value, because, kind);
}
