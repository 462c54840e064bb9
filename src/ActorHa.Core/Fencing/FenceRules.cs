using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// The rules for a fence request: challenge, power-off and proof, or withdrawal if the host is alive.
/// </summary>
internal static class FenceRules
{
    private static readonly TimeSpan StallsAfter = TimeSpan.FromSeconds(30);

    /// <summary>
    /// A host that can append refutes the challenge. Once a power-off is authorised, it may do so only when no command can still take
    /// effect (rule 11).
    /// </summary>
    public static Decision? WithdrawOwn(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost || s.Host(v.Self) is not { Request: { } r } me) return null;
        var isAgainstThisBoot = me.Boot == v.Boot && r.Incarnation == me.Joined;
        if (!isAgainstThisBoot) return null;

        if (r.Reason != FenceReason.SilentHost)
            return no.Say(v.Self.Value, $"{v.Self} is being powered off at the request of {r.Operator ?? r.Reason.PolicyName()}");
        if (!v.Well)
            return no.Alarm(
                AlarmKind.Degraded, v.Self.Value, $"{v.Self} is unhealthy, so it does not contest the fence request against it");
        if (r.EverSwitched && !PowerOffLifetime.IsOver(s, v, v.Self))
        {
            // Recorded so that a member that does not hear this host sends no further power-off.
            return r.Phase(me) == FencePhase.Disputed
                ? no.Say(v.Self.Value, $"{v.Self} is alive, but a power-off command may still take effect: request {r.Number} stays open")
                : Decision.Record(
                    "dispute",
                    $"{v.Self} is alive: request {r.Number} of {r.Asker} stays open while a power-off command may still take effect; "
                    + "no other is sent before it is asked again",
                    new FenceDisputed(r.Number, v.Self));
        }
        return Decision.Record(
            "withdraw-own",
            $"{v.Self} is alive: request {r.Number} of {r.Asker} is rejected",
            new FenceWithdrawn(r.Number, v.Self, v.Self, ByAnswer: false));
    }

    /// <summary>
    /// Until a power-off is authorised, any member that sees the host alive withdraws the request. So does a member that gets a response
    /// from another of its processes, unless the policy fences for a lost agent: that host cannot refute the request, and the requester may
    /// have missed its responses.
    /// </summary>
    public static Decision? WithdrawSeen(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in Others(s, v))
        {
            if (h.Request is not { EverSwitched: false, Reason: FenceReason.SilentHost } r) continue;
            var peer = v.Peer(host);
            var asked = v.Learned.Of(r.Index, v.Now);
            if (peer.Verdict == Verdict.Alive && peer.HeardAt > asked)
                return Decision.Record(
                    "withdraw-seen",
                    $"{host} is seen alive by {v.Self}: request {r.Number} of {r.Asker} is withdrawn",
                    new FenceWithdrawn(r.Number, host, v.Self))
                    .On(peer.Evidence);

            var hasResponded = peer.Verdict == Verdict.AgentSilent && peer.AnsweredAt >= asked;
            if (!hasResponded) continue;
            if (!LostHosts.IsGone(s, v, h, peer) || WasListeningTooBriefly(s, v, h, r))
                return Decision.Record(
                    "withdraw-seen",
                    $"{host} responds to {v.Self}, only its agent is down: request {r.Number} of {r.Asker} is withdrawn",
                    new FenceWithdrawn(r.Number, host, v.Self, ByAnswer: true))
                    .On(peer.Evidence);
        }
        return null;
    }

    /// <summary>
    /// A member that recently heard nobody cannot know how long an agent has been down. It withdraws the request once, so that the
    /// requester checks again, but not a second time.
    /// </summary>
    private static bool WasListeningTooBriefly(ClusterState s, View v, HostState h, FenceRequest r)
    {
        var grace = s.Config.Timers.AgentGrace;
        if (r.Asker == v.Self || v.HasHeardFor(grace, v.Now)) return false;
        var wasJustWithdrawn = h.Refuted.TryGetValue(r.Asker, out var withdrawal) && v.SinceLearned(withdrawal) < grace * 2;
        return !wasJustWithdrawn;
    }

    /// <summary>Records that the executor has stopped, or that its level has failed.</summary>
    public static Decision? EndAttempt(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.EachHost())
        {
            if (v.Fencers.GetValueOrDefault(host) is not { } report) continue;
            if (!v.OwnEntries.Contains(report.Switch)) continue;

            var request = h.Request?.Number ?? Epoch.None;
            var isOfCurrentAttempt = h.Request?.SwitchIndex == report.Switch && h.Request.Executor == v.Self;
            var hasLevelFailed = report.Outcome == FencerOutcome.LevelFailed && report.Level == h.Request?.Level;
            if (isOfCurrentAttempt && hasLevelFailed)
                return Decision.Record(
                    "level-failed",
                    $"level {FenceLevels.NumberOf(s, host, report.Level)} does not prove {host} off: {report.Detail}",
                    new FenceLevelFailed(request, host, report.Level, report.Detail));

            var hasUnrecordedStop = report.Outcome == FencerOutcome.StoodDown && h.OpenSwitches.Contains(report.Switch);
            if (!hasUnrecordedStop) continue;
            if (!isOfCurrentAttempt && !report.AllAnswered) continue;
            var ended = new FenceEnded(request, host, report.Switch, report.AllAnswered, report.Detail) { IsRefused = report.IsRefused };
            return Decision.Record("stand-down", $"{v.Self} stops sending power-off commands for {host}: {report.Detail}", ended);
        }
        return null;
    }

    /// <summary>Rule 4: records the proof. In the same entry, the survivor takes the VMs that it frees.</summary>
    public static Decision? Prove(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in Others(s, v))
        {
            if (h.Request is not { } r) continue;
            var isOurs = r.Executor == v.Self && r.ExecutorRun == v.Run;
            if (!isOurs) continue;
            if (v.Fencers.GetValueOrDefault(host) is not { Outcome: FencerOutcome.Proven, Proof: { } proof } report) continue;
            if (report.Switch != r.SwitchIndex)
            {
                no.Say(
                    host.Value,
                    $"stale proof about {host} from entry {report.Switch}: the power-off entry of request {r.Number} is {r.SwitchIndex}");
                continue;
            }
            if (WatchdogRules.NeedsTwoProofs(s, host))
            {
                if (WatchdogRules.Half(host, r, report, proof) is { } half) return half;
                continue;
            }
            var events = ImmutableArray.CreateBuilder<Event>();
            if (report.AllAnswered)
                events.Add(new FenceEnded(r.Number, host, report.Switch, true, "every power-off command was acknowledged"));
            var needsCheckByHost = !v.IsHost && s.Trust?.Key is not null;
            if (!needsCheckByHost) return Proven(s, v, host, proof, events);
            if (r.Reported is not null) continue;
            events.Add(new ProofReported(r.Number, host, proof));
            return Decision.Record("report-proof", $"{v.Self} has proven {host} off, which a host is to check", events).On(proof.Says);
        }
        return null;
    }

    /// <summary>A witness's proof counts when a host has no sign of life either, and does not read the power as on.</summary>
    public static Decision? CheckReported(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost) return null;
        foreach (var (host, h) in Others(s, v))
        {
            if (h.Request?.Reported is not { Method: Proof.Device } proof) continue;
            if (WatchdogRules.NeedsTwoProofs(s, host)) continue;
            var peer = v.Peer(host);
            var agrees = peer is { Verdict: Verdict.Silent or Verdict.PoweredOff, Power: not Power.On };
            if (agrees && !v.IsLate(s.Config.Timers)) return Proven(s, v, host, proof, []).On(peer.Evidence);
            no.Say(host.Value, $"a witness reports {host} off, but {v.Self} sees it as {peer.Verdict} with power {peer.Power}");
        }
        return null;
    }

    /// <summary>Rule 9: commits one executor before its first power-off command. A takeover uses the same entry.</summary>
    public static Decision? AuthorisePowerOff(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in Others(s, v))
        {
            // A host that the device has proven off needs no further power-off; only the second proof is missing.
            if (h.Request is not { Half: null } request) continue;
            var fence = new OpenFence(s, v, host, h, request);
            if (fence.WhyItsVmsWait() is { } alarm) no.Add(alarm);
            if (fence.IsExecutedHere) continue;
            if ((fence.WhyNotUs() ?? fence.WhyNotYet()) is not { } why) return fence.Next();
            no.Add(why);
        }
        return null;
    }

    /// <summary>An executor that makes progress with a slow device keeps its turn. Whoever took over would begin again.</summary>
    public static Decision? RecordProgress(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in Others(s, v))
        {
            if (h.Request is not { } r || !new OpenFence(s, v, host, h, r).IsExecutedHere) continue;
            if (v.Fencers.GetValueOrDefault(host) is not { } report || report.Switch != r.SwitchIndex) continue;
            var isOnSchedule = v.Now < report.NextStepBy;
            var isRecordDue = v.SinceLearned(r.ProgressIndex) >= s.Config.Timers.TakeoverAfter / 2;
            if (!isOnSchedule || !isRecordDue) continue;
            var progress = new FenceProgressed(host, r.SwitchIndex);
            return Decision.Record("fence-progress", $"{v.Self} is still fencing {host}: {report.Detail}", progress);
        }
        return null;
    }

    /// <summary>A fence that cannot be proven must not keep the next host from being fenced. That takes four hosts to matter.</summary>
    public static Decision? RecordStall(ClusterState s, View v, Refusals no)
    {
        if (s.Config.Hosts.Count < 4) return null;
        foreach (var (host, h) in Others(s, v))
        {
            if (!h.TakesFenceSlot) continue;
            var watchdogWait = h.Watchdog?.Wait() ?? TimeSpan.Zero;
            var limit = StallsAfter + watchdogWait;
            var stalled = new FenceStalled(h.Request!.Number, host);
            if (v.SinceLearned(h.Request.Index) > limit)
                return Decision.Record(
                    "fence-stalled", $"{host} is not proven off after {Spans.Of(limit)}: other fences no longer wait for that", stalled);
        }
        return null;
    }

    /// <summary>
    /// Requests the fencing of a host that is silent or off. If it reports power off, the same entry authorises the power-off.
    /// </summary>
    public static Decision? Request(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in Others(s, v))
        {
            if (h.IsClosed || !MayHaveVms(s, h)) continue;
            var peer = v.Peer(host);
            RaiseAlarmForVerdict(s, v, host, peer, no);
            if (!LostHosts.IsGone(s, v, h, peer)) continue;
            if (new SilentHost(s, v, host, h, peer).WhyNoRequest() is not { } why) return Requested(s, v, host, peer);
            no.Add(why);
        }
        return null;
    }

    /// <summary>A host that has not joined may still run VMs: after a restore of the journal, or those that were just added.</summary>
    private static bool MayHaveVms(ClusterState s, HostState h) =>
        h.IsLiving
        || HostReports.IsAwaited(s, h)
        || HostReports.IsToLook(s, h);

    private static void RaiseAlarmForVerdict(ClusterState s, View v, MemberName host, PeerView peer, Refusals no)
    {
        var isGraceOver = v.Now - peer.HeardAt > s.Config.Timers.AgentGrace;
        switch (peer.Verdict)
        {
            case Verdict.Contradiction:
                Raise(
                    AlarmKind.DeviceNotBelieved, $"{host} responds although its fence device reports power off: the device is not trusted");
                break;
            case Verdict.AgentSilent when isGraceOver && !s.Config.Policies.FenceWhenAgentLost:
                Raise(AlarmKind.AgentSilent, LostHosts.AgentIsAway(host));
                break;
            case Verdict.Alive when !peer.Direct && v.Links.Paths.IsEmpty:
                Raise(AlarmKind.LinkBroken, $"{host} is heard by others, but not by {v.Self}: the link between them is broken");
                break;
            case Verdict.Degraded:
                Raise(AlarmKind.Degraded, $"{host} reports that it is unhealthy: its search for VM processes fails or is late");
                break;
        }

        void Raise(AlarmKind kind, string because) => no.Alarm(kind, host.Value, because);
    }

    private static Decision Requested(ClusterState s, View v, MemberName host, PeerView peer)
    {
        var requested = FenceBrake.Requested(s, host, v.Self, FenceReason.SilentHost) with
        {
            Silence = PastFailover.SilenceToRecord(s, v, host),
        };
        var number = requested.Request;

        // An unprotected host gets a request too: it may refute it or rejoin, or an operator may confirm. It is not powered off.
        var canPowerOff = v.IsHost && Arming.WhyNot(s, host).Length == 0;
        if (peer.Verdict == Verdict.PoweredOff && canPowerOff)
            return Decision.Record(
                "request",
                $"{host} is silent and reports power off: fence requested ({number}), {v.Self} powers it off",
                [requested, .. PowerCutRules.Authorise(s, v, host, number)]).On(peer.Evidence);

        var because = $"{host} is {LostHosts.Say(peer.Verdict)} and we are quorate: fence requested ({number})";
        return Decision.Record("request", because, requested).On(peer.Evidence);
    }

    private static Decision Proven(ClusterState s, View v, MemberName host, Proof proof, IEnumerable<Event> before)
    {
        Event[] events = [.. before, HostFenced.Of(s, host, proof).Marked(s)];
        var takes = Takeover.Takes(s.Evolve(events, s.Index + 1), v);
        return new Decision("prove", $"{host} is proven off{takes.Behind}", [.. events, .. takes.Events], proof.Says);
    }

    private static ConfiguredHost[] Others(ClusterState s, View v) => s.Derived.Others(v.Self);
}
