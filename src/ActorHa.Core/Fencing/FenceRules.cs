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
        if (!v.IsHost || s.Host(v.Self) is not { Request: { } r } me || me.Boot != v.Boot || r.Incarnation != me.Joined) return null;
        if (r.Reason != FenceReason.SilentHost)
            return no.Say(v.Self.Value, $"{v.Self} is being powered off at the request of {r.Operator ?? r.Reason.PolicyName()}");
        if (!v.Well)
            return no.Alarm(
                AlarmKind.Degraded, v.Self.Value, $"{v.Self} is unhealthy, so it does not contest the fence request against it");
        if (r.EverSwitched && !MemberRules.Quiet(s, v, v.Self))
        {
            // Recorded so that a member that does not hear this host sends no further power-off.
            return r.Phase(me) == FencePhase.Disputed
                ? no.Say(v.Self.Value, $"{v.Self} is alive, but a power-off command may still take effect: request {r.Number} stays open")
                : Decision.Record(
                    "dispute",
                    $"{v.Self} is alive: request {r.Number} of {r.Asker} stays open while a power-off command may still take effect; "
                    + "no other is sent without a new challenge",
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
                return Decision.Record("withdraw-seen", $"{host} is seen alive by {v.Self}: request {r.Number} of {r.Asker} is withdrawn", new FenceWithdrawn(r.Number, host, v.Self))
                    .On(peer.Evidence);
            if (peer.Verdict == Verdict.AgentSilent
                && (!LostHosts.IsGone(s, v, h, peer) || CannotSay(s, v, h, r))
                && peer.AnsweredAt >= asked)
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
    private static bool CannotSay(ClusterState s, View v, HostState h, FenceRequest r) =>
        r.Asker != v.Self && !v.HasHeardFor(s.Config.Timers.AgentGrace, v.Now) && !(h.Refuted.TryGetValue(r.Asker, out var taken) && v.SinceLearned(taken) < s.Config.Timers.AgentGrace * 2);

    /// <summary>Records that the executor has stopped, or that its level has failed.</summary>
    public static Decision? End(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.EachHost())
        {
            if (v.Fencers.GetValueOrDefault(host) is not { } report || !v.OwnEntries.Contains(report.Switch)) continue;
            var current = h.Request is { } r && r.SwitchIndex == report.Switch && r.Executor == v.Self;
            if (current && report.Outcome == FencerOutcome.LevelFailed && report.Level == h.Request!.Level)
                return Decision.Record("level-failed", $"level {report.Level + 1} does not prove {host} off: {report.Detail}", new FenceLevelFailed(h.Request.Number, host, report.Level, report.Detail));
            if (report.Outcome != FencerOutcome.StoodDown || !h.OpenSwitches.Contains(report.Switch)) continue;
            if (current || report.AllAnswered)
                return Decision.Record("stand-down", $"{v.Self} stops sending power-off commands for {host}: {report.Detail}",
                    new FenceEnded(h.Request?.Number ?? Epoch.None, host, report.Switch, report.AllAnswered, report.Detail));
        }
        return null;
    }

    /// <summary>Rule 4: records the proof. In the same entry, the survivor takes the VMs that it frees.</summary>
    public static Decision? Prove(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in Others(s, v))
        {
            if (h.Request is not { } r || r.Executor != v.Self || r.ExecutorRun != v.Run) continue;
            if (v.Fencers.GetValueOrDefault(host) is not { Outcome: FencerOutcome.Proven, Proof: { } proof } report) continue;
            if (report.Switch != r.SwitchIndex)
            {
                no.Say(
                    host.Value,
                    $"stale proof about {host} from entry {report.Switch}: the power-off entry of request {r.Number} is {r.SwitchIndex}");
                continue;
            }
            if (WatchdogRules.NeedsTwo(s, host))
            {
                if (WatchdogRules.Half(host, r, report, proof) is { } half) return half;
                continue;
            }
            var events = ImmutableArray.CreateBuilder<Event>();
            if (report.AllAnswered)
                events.Add(new FenceEnded(r.Number, host, report.Switch, true, "every power-off command was acknowledged"));
            if (v.IsHost || s.Trust?.Key is null) return Proven(s, v, host, proof, events);
            if (r.Reported is not null) continue;
            events.Add(new ProofReported(r.Number, host, proof));
            return Decision.Record("report-proof", $"{v.Self} has proven {host} off, which a host is to check", events).On(proof.Says);
        }
        return null;
    }

    /// <summary>A witness's proof counts when a host has no sign of life either, and does not read the power as on.</summary>
    public static Decision? CheckReported(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in Others(s, v))
        {
            if (!v.IsHost || h.Request?.Reported is not { Method: Proof.Device } proof || WatchdogRules.NeedsTwo(s, host)) continue;
            var peer = v.Peer(host);
            var agrees = peer is { Verdict: Verdict.Silent or Verdict.PoweredOff, Power: not Power.On };
            if (agrees && !v.IsLate(s.Config.Timers)) return Proven(s, v, host, proof, []).On(peer.Evidence);
            no.Say(host.Value, $"a witness reports {host} off, but {v.Self} sees it as {peer.Verdict} with power {peer.Power}");
        }
        return null;
    }

    /// <summary>Rule 9: commits one executor before its first power-off command. A takeover uses the same entry.</summary>
    public static Decision? Switch(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in Others(s, v))
        {
            // A host that the device has proven off needs no further power-off; only the second proof is missing.
            if (h.Request is not { Half: null } request) continue;
            var fence = new OpenFence(s, v, host, h, request);
            if (fence.WhyItsVmsWait() is { } stands) no.Add(stands);
            if (fence.IsInOurHands) continue;
            if ((fence.WhyNotUs() ?? fence.WhyNotYet()) is not { } why) return fence.Next();
            no.Add(why);
        }
        return null;
    }

    /// <summary>An executor that makes progress with a slow device keeps its turn. Whoever took over would begin again.</summary>
    public static Decision? Progress(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in Others(s, v))
        {
            if (h.Request is not { } r || !new OpenFence(s, v, host, h, r).IsInOurHands) continue;
            if (v.Fencers.GetValueOrDefault(host) is not { } report || report.Switch != r.SwitchIndex) continue;
            if (!(v.Now < report.NextStepBy) || v.SinceLearned(r.ProgressIndex) < s.Config.Timers.TakeoverAfter / 2) continue;
            var progress = new FenceProgressed(host, r.SwitchIndex);
            if (s.AllRead(progress))
                return Decision.Record("fence-progress", $"{v.Self} is still fencing {host}: {report.Detail}", progress);
        }
        return null;
    }

    /// <summary>A fence that cannot be proven must not keep the next host from being fenced. That takes four hosts to matter.</summary>
    public static Decision? Stall(ClusterState s, View v, Refusals no)
    {
        if (s.Config.Hosts.Count < 4) return null;
        foreach (var (host, h) in Others(s, v))
        {
            if (!h.TakesFenceSlot) continue;
            var limit = StallsAfter + (h.Watchdog is { } armed ? WatchdogTiming.Wait(armed.FeedFor, armed.Timeout) : TimeSpan.Zero);
            var stalled = new FenceStalled(h.Request!.Number, host);
            if (v.SinceLearned(h.Request.Index) > limit && s.AllRead(stalled))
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
            var peer = v.Peer(host);
            if (h.IsClosed || !(h.IsLiving || HostReports.IsAwaited(s, h) || HostReports.IsToLook(s, h))) continue;
            if (peer.Verdict == Verdict.Contradiction)
            {
                no.Alarm(
                    AlarmKind.DeviceNotBelieved,
                    host.Value,
                    $"{host} responds although its fence device reports power off: the device is not trusted");
                continue;
            }
            if (peer.Verdict == Verdict.AgentSilent && peer.HeardAt is { } at && v.Now - at > s.Config.Timers.AgentGrace && !s.Config.Policies.FenceWhenAgentLost)
                no.Alarm(AlarmKind.AgentSilent, host.Value, LostHosts.AgentIsAway(host));
            if (peer is { Verdict: Verdict.Alive, Direct: false } && v.Links.Paths.IsEmpty)
                no.Alarm(
                    AlarmKind.LinkBroken,
                    host.Value,
                    $"{host} is heard by others, but not by {v.Self}: the link between them is broken");
            if (peer.Verdict == Verdict.Degraded)
                no.Alarm(AlarmKind.Degraded, host.Value, $"{host} reports that it is unhealthy: its hypervisor does not answer");
            if (!LostHosts.IsGone(s, v, h, peer)) continue;
            if (new SilentHost(s, v, host, h, peer).WhyNoRequest() is { } why) { no.Add(why); continue; }

            var asked = FenceBrake.Requested(s, host, v.Self, FenceReason.SilentHost);
            var request = asked.Request;
            // An unprotected host gets a request too: it may refute it or rejoin, or an operator may confirm. It is not powered off.
            return peer.Verdict == Verdict.PoweredOff && v.IsHost && Arming.WhyNot(s, host).Length == 0
                ? Decision.Record(
                    "request",
                    $"{host} is silent and reports power off: fence requested ({request}), {v.Self} powers it off",
                    asked,
                    new FenceSwitching(request, host, v.Self, v.Run)).On(peer.Evidence)
                : Decision.Record(
                    "request",
                    $"{host} is {LostHosts.Say(peer.Verdict)} and we are quorate: fence requested ({request})",
                    asked).On(peer.Evidence);
        }
        return null;
    }

    /// <summary>Arms fencing when the mapping from host to plugs is verified, and disarms it when the mapping is wrong.</summary>
    public static Decision? Arm(ClusterState s, View v, Refusals no)
    {
        foreach (var configured in s.Derived.Configured)
        {
            var (host, h) = configured;
            if (WatchdogProtection.IsAllOf(s.Config.Hosts[host]))
            {
                if (WatchdogProtection.WhyNotProven(s, host) is { } unproven)
                    no.Alarm(AlarmKind.NotProtected, host.Value, $"{host} is not protected: {unproven}");
                continue;
            }
            if (s.Config.Hosts[host].Watchdog is not null && WatchdogProtection.HasFailed(h))
                no.Alarm(AlarmKind.Watchdog, host.Value, $"{host} is not protected by its watchdog: it has failed its drill");
            var why = configured.Unarmed;
            if (v.Protections.GetValueOrDefault(host) is { } p && p.Fingerprint == configured.Fingerprint)
            {
                // A check older than the last recorded one is ignored, or two members would overrule each other forever.
                var newer = h.ArmingChanged == 0 || p.At > v.Learned.Of(h.ArmingChanged, v.Now);
                var isToArm = newer && p.Ready && h.Armed != p.Fingerprint;
                if (isToArm && (v.IsHost || !OnlyHostsArm(s)))
                    return Decision.Record("arm", $"fencing of {host} is armed: {p.Detail}", new FencingArmed(host, p.Fingerprint, p.Detail));
                if (newer && p is { Wrong: true } && h.Armed.Length > 0)
                    return Decision.Record("disarm", $"fencing of {host} is off: {p.Detail}", new FencingDisarmed(host, p.Detail));
                var needsAHost = OnlyHostsArm(s) && !p.Wrong && h.Armed != p.Fingerprint;
                if (needsAHost) no.Alarm(AlarmKind.NotProtected, host.Value, $"{host} is not protected: {WhyNoHostArms(v, p)}");
                else if (!p.Ready) no.Alarm(AlarmKind.NotProtected, host.Value, $"{host} is not protected: {p.Detail}");
                // The device works, but the host could sleep, or its plug is not verified (docs/cases.md, 54).
                else if (why.Length > 0) no.Alarm(AlarmKind.NotProtected, host.Value, $"{host} is not protected: {why}");
            }
            else if (why.Length > 0) no.Alarm(AlarmKind.NotProtected, host.Value, $"{host} is not protected: {why}");
        }
        return null;
    }

    /// <summary>In a cluster whose hosts sign their entries, a witness may disarm fencing, but not arm it.</summary>
    private static bool OnlyHostsArm(ClusterState s) => s.Trust?.Key is not null;

    private static string WhyNoHostArms(View v, Protection check)
    {
        const string Rule = "a host must reach the fence device to arm fencing";
        return check.Ready ? $"{Rule}, and so far only {v.Self} has" : $"{check.Detail}; {Rule}";
    }

    private static Decision Proven(ClusterState s, View v, MemberName host, Proof proof, IEnumerable<Event> before)
    {
        var r = s.Host(host).Request!;
        Event[] events = [.. before, new HostFenced(r.Number, host, r.Incarnation, proof).Marked(s)];
        var takes = Takeover.Takes(s.Evolve(events, s.Index + 1), v);
        return new Decision("prove", $"{host} is proven off{takes.Behind}", [.. events, .. takes.Events], proof.Says);
    }

    private static ConfiguredHost[] Others(ClusterState s, View v) => s.Derived.Others(v.Self);
}
