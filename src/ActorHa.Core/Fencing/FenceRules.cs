using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// The life of a fence request: challenge, switching, proof; withdrawal where the host turns out to live. Each rule here
/// has its story, its mutant and its line in the protocol model under the same name.
/// </summary>
internal static class FenceRules
{
    private static readonly TimeSpan StallsAfter = TimeSpan.FromSeconds(30);

    /// <summary>A host that can append is not silent: it refutes the challenge. After switching only when no SET can take effect (kernel rule 11).</summary>
    public static Decision? WithdrawOwn(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost || s.Host(v.Self) is not { Request: { } r } me || me.Boot != v.Boot || r.Incarnation != me.Joined) return null;
        if (r.Operator is { } person) return no.Say(v.Self.Value, $"{v.Self} is being powered off at the request of {person}");
        if (!v.Well)
            return no.Alarm(
                AlarmKind.Degraded, v.Self.Value, $"{v.Self} is unhealthy, so it does not contest the fence request against it");
        if (r.EverSwitched && !MemberRules.Quiet(s, v, v.Self))
        {
            // Said before anybody switches it once more, who may be deaf to it (found by the simulation).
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
    /// Before switching any member that sees the host alive takes the request back; so does one that a process of it answers,
    /// where an agent that is away is no reason to ask (found by the simulation: it cannot refute, and the asker may have been deaf).
    /// </summary>
    public static Decision? WithdrawSeen(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in Others(s, v))
        {
            if (h.Request is not { EverSwitched: false, Operator: null } r) continue;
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
    /// Who heard nobody, now or a moment ago, cannot know since when an agent is away: it takes a request back once, so that the asker
    /// finds out (found by the simulation). Asked again, it lets it be.
    /// </summary>
    private static bool CannotSay(ClusterState s, View v, HostState h, FenceRequest r) =>
        r.Asker != v.Self && !v.HasHeardFor(s.Config.Timers.AgentGrace, v.Now) && !(h.Refuted.TryGetValue(r.Asker, out var taken) && v.SinceLearned(taken) < s.Config.Timers.AgentGrace * 2);

    /// <summary>The executor has stopped, or its level cannot prove anything: it says so.</summary>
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

    /// <summary>Kernel rule 4: proof is stored; in the same entry the survivor takes the VMs that are free now.</summary>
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
            events.Add(new HostFenced(r.Number, host, r.Incarnation, proof));
            var after = s.Evolve(events, s.Index + 1);
            var takes = Takeover.Takes(after, v);
            events.AddRange(takes.Events);
            return new Decision("prove", $"{host} is proven off{takes.Behind}", events.ToImmutable(), proof.Says);
        }
        return null;
    }

    /// <summary>Kernel rule 9: one executor, committed before its first SET; taking over is the same entry.</summary>
    public static Decision? Switch(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in Others(s, v))
        {
            // What the device has proven off needs no switching any more: the second proof is waited for.
            if (h.Request is not { Half: null } request) continue;
            var fence = new OpenFence(s, v, host, h, request);
            if (fence.WhyItsVmsWait() is { } stands) no.Add(stands);
            if (fence.IsInOurHands) continue;
            if ((fence.WhyNotUs() ?? fence.WhyNotYet()) is not { } why) return fence.Next();
            no.Add(why);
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

    /// <summary>A host that is silent, or whose power is off, is challenged; where it reads off both entries are one.</summary>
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
            if (peer is { Verdict: Verdict.Alive, Direct: false })
                no.Alarm(
                    AlarmKind.LinkBroken,
                    host.Value,
                    $"{host} is heard by others, but not by {v.Self}: the link between them is broken");
            if (peer.Verdict == Verdict.Degraded)
                no.Alarm(AlarmKind.Degraded, host.Value, $"{host} reports that it is unhealthy: its hypervisor does not answer");
            if (!LostHosts.IsGone(s, v, h, peer)) continue;
            if (new SilentHost(s, v, host, h, peer).WhyNoRequest() is { } why) { no.Add(why); continue; }

            var request = s.LastEpoch.Next();
            var asked = FenceBrake.Requested(s, request, host, v.Self, null);
            // A host that is not protected is asked for, too: it may refute, join anew, or a person may confirm. Nobody switches it.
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

    /// <summary>The mapping host → plugs was proven, or is wrong: armed, or not.</summary>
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
                // An older look than the one that was recorded last says nothing new: two members would overrule each other for ever.
                var newer = h.ArmingChanged == 0 || p.At > v.Learned.Of(h.ArmingChanged, v.Now);
                if (newer && p is { Ready: true } && h.Armed != p.Fingerprint)
                    return Decision.Record("arm", $"fencing of {host} is armed: {p.Detail}", new FencingArmed(host, p.Fingerprint, p.Detail));
                if (newer && p is { Wrong: true } && h.Armed.Length > 0)
                    return Decision.Record("disarm", $"fencing of {host} is off: {p.Detail}", new FencingDisarmed(host, p.Detail));
                if (!p.Ready) no.Alarm(AlarmKind.NotProtected, host.Value, $"{host} is not protected: {p.Detail}");
                // The device is well, and yet: the host could sleep, its map is not proven (docs/cases.md, 54).
                else if (why.Length > 0) no.Alarm(AlarmKind.NotProtected, host.Value, $"{host} is not protected: {why}");
            }
            else if (why.Length > 0) no.Alarm(AlarmKind.NotProtected, host.Value, $"{host} is not protected: {why}");
        }
        return null;
    }

    private static ConfiguredHost[] Others(ClusterState s, View v) => s.Derived.Others(v.Self);
}
