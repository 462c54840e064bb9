using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Fencing by watchdog: arming this host's own, and using another host's armed watchdog as proof.</summary>
internal static class WatchdogRules
{
    /// <summary>Records that this host's watchdog is armed before VMs may start here, and disarms it when there are none.</summary>
    public static Decision? Arm(ClusterState s, View v, Refusals no)
    {
        var config = s.Config.Hosts.GetValueOrDefault(v.Self)?.Watchdog;
        var me = s.Host(v.Self);
        if (!v.IsHost || me.Boot != v.Boot || !me.IsLiving || me.IsClosed) return null;
        var failed = v.Watchdog.Condition == WatchdogCondition.Failed;
        if (me.Watchdog is { } promise)
        {
            Decision TakeBack(string rule, string because, string reason) =>
                Decision.Record(rule, because, new WatchdogDisarmed(v.Self, me.Joined, reason));
            if (failed)
                return TakeBack("watchdog-lost", $"the watchdog of {v.Self} cannot fence it now: {v.Watchdog.Detail}", v.Watchdog.Detail);
            if (v.Stopping) return TakeBack("watchdog-disarm", $"the agent of {v.Self} stops: its watchdog is disarmed", "the agent stops");
            if (config is null) return TakeBack("watchdog-disarm", $"{v.Self} has no watchdog any more: it is disarmed", "not configured");
            if (!Needed(s, v))
                return s.Maintenance is null
                    ? TakeBack("watchdog-disarm", $"no VM is on {v.Self}: its watchdog is disarmed", "no VM is here")
                    : TakeBack("watchdog-disarm", $"maintenance is on: the watchdog of {v.Self} is disarmed", "maintenance");
            SayWhatIsOdd(v, config, promise, no);
            var set = v.Watchdog.Condition == WatchdogCondition.Live ? v.Watchdog.Set : promise.Timeout;
            if (set != config.Timeout || promise.FeedFor != s.Config.Timers.QuorumTimeout)
                no.Say(
                    v.Self.Value,
                    $"the watchdog of {v.Self} keeps the values that it was armed with ({promise.Timeout.TotalSeconds:0} s, "
                    + $"quorum-timeout {promise.FeedFor.TotalSeconds:0.#} s): new values apply when it is next armed");
            return null;
        }
        if (config is null) return null;
        if (failed)
            return no.Alarm(
                AlarmKind.Watchdog,
                v.Self.Value,
                $"{v.Self} cannot be fenced by its watchdog: {v.Watchdog.Detail}; it takes and starts no VM");
        if (v.Stopping || !Needed(s, v)) return null;
        return v.Watchdog.Condition == WatchdogCondition.Live
            ? Decision.Record("watchdog-arm", $"the watchdog of {v.Self} is armed: {v.Watchdog.Detail}",
                new WatchdogArmed(v.Self, me.Joined, v.Watchdog.Timeout, s.Config.Timers.QuorumTimeout, v.Watchdog.Detail))
            : no.Say(v.Self.Value, $"the watchdog of {v.Self} is being opened");
    }

    /// <summary>Raises alarms for weaknesses that do not prevent arming.</summary>
    private static void SayWhatIsOdd(View v, WatchdogConfig config, ArmedWatchdog promise, Refusals no)
    {
        var wait = WatchdogTiming.Wait(promise.FeedFor, promise.Timeout);
        if (wait > config.TakeoverWithin)
            no.Alarm(
                AlarmKind.Watchdog,
                v.Self.Value,
                $"with the watchdog of {v.Self}, its VMs fail over after {wait.TotalSeconds:0} s, "
                + $"later than takeover-within = {config.TakeoverWithin.TotalSeconds:0} s: "
                + $"it resets the host after {promise.Timeout.TotalSeconds:0} s without a keepalive");
        if (v.Watchdog.StopsAtReboot)
            no.Alarm(
                AlarmKind.Watchdog,
                v.Self.Value,
                $"the kernel disables the watchdog of {v.Self} during a reboot, so a host that hangs then is not reset: "
                + "put watchdog.stop_on_reboot=0 on its command line");
    }

    /// <summary>
    /// Whether the timer must run: a VM is or may be here, would come here now, or another host is about to lose its VMs.
    /// </summary>
    public static bool Needed(ClusterState s, View v)
    {
        if (!v.IsHost || s.IsObserving) return false;
        // It would be no proof, and would reset the host for work on the network. What has begun here needs it until it is over.
        if (s.Maintenance is not null) return s.Derived.Seen(v).Any(vm => IsArriving(s, v, vm));
        if (VmProcesses.AnyHere(s, v) || s.Host(v.Self).IsInWatchdogDrill) return true;
        if (v.Stopping || !s.Host(v.Self).IsFit) return false;
        // A hook asks again and again while it waits for this.
        if (v.Now - v.StartRequestedAt < s.Config.Timers.QuorumTimeout) return true;
        return Array.Exists(s.Derived.Others(v.Self), static h => h.State.IsClosed) || Takeover.WouldTake(s, v);
    }

    /// <summary>
    /// Records the proof that another host's watchdog has reset it. The wait is measured on a host's clock, never on a witness's, which may
    /// be a VM that was paused.
    /// </summary>
    public static Decision? Expired(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost) return null;
        foreach (var (host, _) in s.Derived.Others(v.Self))
        {
            var two = NeedsTwo(s, host);
            if (s.Host(host).Request is not { } r || (!two && s.Config.Hosts[host].Watchdog is null && s.Host(host).Watchdog is null))
                continue;
            if (WhyNotExpired(s, v, host, r) is { } why) { no.Add(why); continue; }
            if (two && r.Half is null)
            {
                no.Alarm(
                    AlarmKind.TwoProofs,
                    host.Value,
                    $"{host} must have been reset by its watchdog; two proofs are required, the device has not proven it off");
                continue;
            }
            var promise = s.Host(host).Watchdog!;
            var wait = WatchdogTiming.Wait(promise.FeedFor, promise.Timeout);
            ImmutableArray<string> says =
            [
                .. r.Half?.Says ?? [],
                $"request {r.Number} (entry {r.Index}), watchdog of {r.Incarnation} armed in entry {promise.Index}: "
                    + $"{promise.Timeout.TotalSeconds:0} s, fed for {promise.FeedFor.TotalSeconds:0.#} s after a write",
                $"{v.Self} has known both for more than {wait.TotalSeconds:0.00} s",
            ];
            var proof = r.Half is { } half
                ? new Proof($"{half.Method} and {Method}", says) { WasRunning = half.WasRunning }
                : new Proof(Method, says);
            Event fenced = new HostFenced(r.Number, host, r.Incarnation, proof);
            var takes = Takeover.Takes(s.Evolve([fenced], s.Index + 1), v);
            return new Decision(
                "watchdog-expired",
                $"{host} has been reset by its watchdog{takes.Behind}",
                [fenced, .. takes.Events],
                [.. says, v.Peer(host).Evidence]);
        }
        return null;
    }

    /// <summary>Whether two proofs are required. The policy applies only to a host that owns VMs.</summary>
    public static bool NeedsTwo(ClusterState s, MemberName host) =>
        s.Config.Policies.RequireTwoProofs && s.Vms.Values.Any(vm => vm.Owner?.Host == host);

    /// <summary>Records the device's proof as the first of two.</summary>
    public static Decision? Half(MemberName host, FenceRequest r, FencerReport report, Proof proof) => r.Half is not null ? null
        : Decision.Record("half-proof", $"{host} is off according to its fence device: the first of two proofs",
            [
                .. report.AllAnswered
                    ? [new FenceEnded(r.Number, host, report.Switch, true, "every power-off command was acknowledged")]
                    : Array.Empty<Event>(),
                new FenceHalfProven(r.Number, host, r.Incarnation, proof),
            ]).On(proof.Says);

    /// <summary>The name of this kind of proof in the journal.</summary>
    internal const string Method = "watchdog";

    private static Refusal? WhyNotExpired(ClusterState s, View v, MemberName host, FenceRequest r)
    {
        Refusal Alarm(AlarmKind page, string because) => new(host.Value, because, page);
        Refusal Waits(string because) => new(host.Value, because);
        if (s.Host(host).Watchdog is not { } promise || promise.Incarnation != r.Incarnation)
        {
            var forWhom = NeedsTwo(s, host)
                ? $"; without that second proof its VMs wait for an operator (actorha fence confirm {host})"
                : "";
            return Alarm(AlarmKind.Watchdog, $"{host} cannot be fenced by its watchdog: it was not armed in its last boot{forWhom}");
        }
        if (WatchdogProtection.WhyNoProof(s, host) is { } why)
            return Alarm(
                AlarmKind.Watchdog,
                $"the watchdog of {host} is no proof, because {why}: "
                + $"its VMs wait for a fence device, or for an operator (actorha fence confirm {host})");
        if (s.Maintenance is not null)
            return Alarm(AlarmKind.Maintenance, $"{host}: its watchdog does not count as proof during maintenance");
        if (!s.Host(v.Self).IsFit) return Waits($"{v.Self} may not run VMs yet, or is being fenced, so it cannot declare {host} fenced");
        var wait = WatchdogTiming.Wait(promise.FeedFor, promise.Timeout);
        if (v.SinceLearned(Math.Max(r.Index, promise.Index)) < wait)
            return Waits($"{host} is reset by its watchdog within {wait.TotalSeconds:0.#} s of request {r.Number}: waiting");
        // The host must be completely silent by now. Otherwise its watchdog has not worked.
        return v.Peer(host).Verdict is Verdict.Silent or Verdict.PoweredOff ? null
            : Alarm(
                AlarmKind.DeviceNotBelieved,
                $"{host} must have been reset by its watchdog {wait.TotalSeconds:0.#} s after request {r.Number}, "
                + $"but it is {v.Peer(host).Verdict}: its watchdog is not trusted");
    }

    private static bool IsArriving(ClusterState s, View v, in SeenVm vm) =>
        vm.Seen.Condition == VmCondition.Starting || s.OperationOf(vm.Vm) is { IsMigrating: true, Migration: { } m } && m.Target == v.Self;
}
