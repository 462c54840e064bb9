namespace ActorHa.Core;

/// <summary>Switching hosts on: when it is allowed, how an order ends, what policy does, and the way out when the majority itself is off.</summary>
internal static class PowerRules
{
    /// <summary>
    /// Without quorum a host that we switched off may be switched on after this (docs/safety.md, "Beside the rules"); off never.
    /// </summary>
    public static readonly TimeSpan WithoutQuorumAfter = TimeSpan.FromSeconds(60);

    /// <summary>A fence has come and gone since the order: what was looked at before it was given holds no more.</summary>
    public static bool IsOvertaken(View v, MemberName host, PowerOnOrder order) => v.RequestEnded.GetValueOrDefault(host) > order.Index;

    /// <summary>Why a host may not be ordered on; null when it may.</summary>
    public static string? WhyNot(ClusterState s, View v, MemberName host)
    {
        if (WhyNever(s, v, host) is { } never) return never;
        // Power-on only after the recovery is recorded: each VM running, waiting with its reason, or refused.
        var open = s.Vms.FirstOrDefault(vm => vm.Value.Owner?.Host == host && !s.IsOwned(vm.Key) && vm.Value.Wanted && vm.Value.Waiting is null);
        return open.Value is not null ? $"the failover of {open.Key} is not recorded yet" : null;
    }

    /// <summary>Why its power is held back for some seconds; null when it is not.</summary>
    private static string? WhyNotYet(ClusterState s, View v, MemberName host) =>
        PendingPowerOff.MayCome(s, v, host)
            ? $"a power-off command for {host} may still take effect: it can be powered on after that"
            : null;

    /// <summary>Why a host may not be switched on without quorum; null when it may: it only brings a member back, which starts nothing by itself.</summary>
    public static string? WhyNotWithoutQuorum(ClusterState s, View v, MemberName host)
    {
        if (WhyNever(s, v, host) is { } never) return never;
        if (s.Host(host).SwitchedOff is null) return $"not quorate, and {host} was not powered off by ActorHa: nothing can be recorded";
        // What it has not read yet may be the answer of a majority (found by the simulation).
        if (v.IsLate(s.Config.Timers)) return $"{v.Self} was stalled or is behind: it waits for heartbeats before it powers {host} on";
        var since = v.Now - (v.NotQuorateSince ?? v.Now);
        if (since < WithoutQuorumAfter)
            return $"not quorate for {since.TotalSeconds:0} s: "
                + $"{host} may be powered on without a majority after {WithoutQuorumAfter.TotalSeconds:0} s";
        // Who cannot write may still read. What others record is recorded by a majority, and the host is theirs to switch on (found by the simulation).
        return v.SinceLearned(s.Index) < WithoutQuorumAfter
            ? $"others have a majority, and recorded something {v.SinceLearned(s.Index).TotalSeconds:0} s ago: "
                + $"power {host} on from one of them"
            : null;
    }

    private static string? WhyNever(ClusterState s, View v, MemberName host)
    {
        if (!s.Config.Hosts.TryGetValue(host, out var config)) return $"there is no host {host}";
        var h = s.Host(host);
        if (h.IsClosed) return $"{host} is being fenced: it cannot be powered on until that has finished";
        if (v.Peer(host).Verdict == Verdict.Alive || host == v.Self) return $"{host} is alive";
        // Its hypervisor starts at boot what is configured there: a second copy.
        var there = s.Vms.FirstOrDefault(vm => HomeOf(s, v, vm.Key) == host && s.IsOwned(vm.Key) && !s.Owns(host, vm.Key));
        if (there.Value is not null)
            return $"{there.Key} runs on {there.Value.Owner!.Host}, and is still configured on {host}, which would also start it: "
                + "it can be powered on when the hypervisor has moved the configuration (actorha alarm hypervisor-says)";
        return config.Fencing.IsEmpty ? $"{host} has no fence device that could power it on" : null;
    }

    /// <summary>
    /// The host that a VM's hypervisor would start it on by itself. Its configuration follows it seconds after a recovery. Where the
    /// majority is lost before that is recorded, only the host that runs it knows.
    /// </summary>
    private static MemberName? HomeOf(ClusterState s, View v, VmName vm)
    {
        if (v.Quorate || !s.Owns(v.Self, vm)) return s.Vm(vm).Home;
        return v.Described.TryGetValue(vm, out var told) ? told.Home : s.Vm(vm).Home;
    }

    /// <summary>An order to switch a host on was carried out, or could not be.</summary>
    public static Decision? End(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.EachHost())
        {
            if (v.Fencers.GetValueOrDefault(host) is not { Outcome: FencerOutcome.Proven or FencerOutcome.LevelFailed } report) continue;
            var done = report.Outcome == FencerOutcome.Proven;
            if (h.PowerOn is { } order && order.Executor == v.Self && order.Run == v.Run && report.Switch == order.Index)
                return Decision.Record("power-on", $"{host}: {report.Detail}", new PowerOnEnded(host, done, report.Detail));
            // What was done without a majority is told as soon as there is one.
            if (v.OnWithoutQuorum.TryGetValue(host, out var on) && report.Switch == on.Number)
                return Decision.Record(
                    "power-on",
                    $"{host} was powered on without quorum by {on.Operator}: {report.Detail}",
                    new PowerOnEnded(host, done, report.Detail));
        }
        return null;
    }

    /// <summary>An order of this member's that is not carried out says why: it waits, or it never will be.</summary>
    public static Decision? Lapse(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.EachHost())
        {
            if (h.PowerOn is not { } order || order.Executor != v.Self) continue;
            // A drill gives its own order in that place.
            if (h.Drill is not null) continue;
            if (IsOvertaken(v, host, order)) return Drop(host, order, "a fence has superseded it");
            // Nobody knows how old it is: somebody may have their hands in the machine by now.
            if (order.Run != v.Run) return Drop(host, order, $"the agent of {v.Self} has restarted");
            if (WhyNotYet(s, v, host) is { } why) no.Say(host.Value, why);
        }
        return null;
    }

    /// <summary>Nothing more is sent by that order.</summary>
    public static Decision Drop(MemberName host, PowerOnOrder order, string why) => Decision.Record(
        "power-on",
        $"the request of {order.Operator} to power {host} on is dropped: {why}",
        new PowerOnEnded(host, false, why));

    /// <summary>Policy: a host that was fenced gets its power back once its recovery is recorded; not one that is fenced again and again.</summary>
    public static Decision? Again(ClusterState s, View v, Refusals no)
    {
        if (s.Config.Policies.PowerOnAfterFence == PowerOnPolicy.StayOff) return null;
        foreach (var (host, h) in s.EachHost())
        {
            if (!StaysOff(h) || h.Drill is not null) continue;
            if (h.PowerOn is { } order && !(order.Executor == v.Self && order.Run != v.Run) && v.SinceLearned(order.Index) < s.Config.Timers.TakeoverAfter * 4) continue;
            if (s.Maintenance is not null) { no.Say(host.Value, $"{host} is not powered on: maintenance is on"); continue; }
            if (h.Fences >= s.Config.Policies.MaxFences)
            {
                no.Alarm(
                    AlarmKind.Quarantine,
                    host.Value,
                    $"{host} was fenced {h.Fences} times: it stays off until released (actorha host release {host})");
                continue;
            }
            if ((WhyNot(s, v, host) ?? WhyNotYet(s, v, host)) is { } why) { no.Say(host.Value, why); continue; }
            // The surviving host switches; the witness comes in when nobody did.
            var turn = v.IsHost ? TimeSpan.Zero : s.Config.Timers.TakeoverAfter;
            var waits = PendingPowerOff.MayCome(s, v with { Now = v.Now - turn }, host)
                || v.SinceLearned(h.SwitchedOff!.TriedIndex) < Pause(s.Config.Timers, h.SwitchedOff) + turn;
            if (waits) { no.Say(host.Value, $"{host} will be powered on by policy: waiting"); continue; }
            if (v.IsHost && !s.Host(v.Self).IsFit) continue;
            return Decision.Record(
                "power-on-again",
                $"{host} was fenced and its failover is recorded: {v.Self} powers it on (policy)",
                new PowerOnOrdered(host, v.Self, v.Run, "policy"));
        }
        return null;
    }

    /// <summary>Hosts that policy switches on although nobody has a majority: without them there may never be one again.</summary>
    public static IEnumerable<MemberName> AgainWithoutQuorum(ClusterState s, View v) =>
        s.Config.Policies.PowerOnAfterFence == PowerOnPolicy.StayOff || s.Maintenance is not null
            ? []
            : s.Hosts.Where(e => StaysOff(e.Value) && e.Value.Fences < s.Config.Policies.MaxFences && IsDue(v, e.Key) && WhyNotWithoutQuorum(s, v, e.Key) is null).Select(e => e.Key);

    /// <summary>The first try at once, later ones after twice the time without quorum.</summary>
    private static bool IsDue(View v, MemberName host) => !v.OnWithoutQuorum.TryGetValue(host, out var on)
        || (v.Fencers.GetValueOrDefault(host) is { Outcome: FencerOutcome.LevelFailed } report && report.Switch == on.Number
            && v.Now - (v.NotQuorateSince ?? v.Now) >= WithoutQuorumAfter * Math.Pow(2, Math.Min(-on.Number, 10)));

    /// <summary>Switched off by us, not by a person's order, and not back.</summary>
    private static bool StaysOff(HostState h) => h is { IsLiving: false, IsClosed: false, SwitchedOff.ByOperator: false };

    /// <summary>None before the first try; then doubling.</summary>
    private static TimeSpan Pause(Timers t, SwitchedOff off) => off.Tries == 0
        ? TimeSpan.Zero
        : TimeSpan.FromTicks(Math.Min(t.RetryMost.Ticks, t.RetryFirst.Ticks << Math.Clamp(off.Tries - 1, 0, 20)));
}
