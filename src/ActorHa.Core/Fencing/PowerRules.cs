namespace ActorHa.Core;

/// <summary>Powering hosts on: when it is allowed, how an order ends, the policy, and power-on without quorum.</summary>
internal static class PowerRules
{
    /// <summary>Why a witness switches nothing.</summary>
    public const string NoDevices = "only hosts use the fence devices (witness-fences = no)";

    /// <summary>
    /// After this time without quorum, a host that ActorHa powered off may be powered on (docs/internals/safety.md, "Further safeguards").
    /// A power-off always needs quorum.
    /// </summary>
    public static readonly TimeSpan WithoutQuorumAfter = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The longest time for which a power-on waits for the host's failover. Some VMs never get an outcome: one that has left the
    /// configuration, or that no host may take. A host that boots earlier starts nothing before it has joined.
    /// </summary>
    private static readonly TimeSpan AwaitsFailoverFor = TimeSpan.FromSeconds(30);

    /// <summary>Whether a fence has ended since the order was given, so that the checks made for the order are out of date.</summary>
    public static bool IsOvertaken(View v, MemberName host, PowerOnOrder order) => v.RequestEnded.GetValueOrDefault(host) > order.Index;

    /// <summary>Why a host may not be powered on; null when it may.</summary>
    public static string? WhyNot(ClusterState s, View v, MemberName host)
    {
        if (WhyNever(s, v, host) is { } never) return never;
        if (v.SinceLearned(v.RequestEnded.GetValueOrDefault(host)) > AwaitsFailoverFor) return null;

        // The failover is recorded when each VM is running, waiting with a reason, or refused.
        var open =
            s.Vms.FirstOrDefault(vm => vm.Value.Owner?.Host == host && !s.IsOwned(vm.Key) && vm.Value.Wanted && vm.Value.Waiting is null);
        return open.Value is not null ? $"the failover of {open.Key} is not recorded yet" : null;
    }

    /// <summary>Why the power-on is delayed by some seconds; null when it is not.</summary>
    private static string? WhyNotYet(ClusterState s, View v, MemberName host) =>
        PendingPowerOff.MayCome(s, v, host)
            ? $"a power-off command for {host} may still take effect: it can be powered on after that"
            : null;

    /// <summary>
    /// Why a host may not be powered on without quorum; null when it may. That only brings back a member, which starts nothing by itself.
    /// </summary>
    public static string? WhyNotWithoutQuorum(ClusterState s, View v, MemberName host)
    {
        if (WhyNever(s, v, host) is { } never) return never;
        if (s.Host(host).SwitchedOff is null) return $"not quorate, and {host} was not powered off by ActorHa: nothing can be recorded";
        // A majority's answer may be among the messages that it has not processed yet.
        if (v.IsLate(s.Config.Timers)) return $"{v.Self} was stalled or is behind: it waits for heartbeats before it powers {host} on";
        var since = v.Now - (v.NotQuorateSince ?? v.Now);
        if (since < WithoutQuorumAfter)
            return $"not quorate for {since.TotalSeconds:0} s: "
                + $"{host} may be powered on without a majority after {WithoutQuorumAfter.TotalSeconds:0} s";
        // A member that cannot write may still read. New entries show that others have a majority, so the power-on is up to them.
        return v.SinceLearned(s.Index) < WithoutQuorumAfter
            ? $"others have a majority, and recorded something {v.SinceLearned(s.Index).TotalSeconds:0} s ago: "
                + $"power {host} on from one of them"
            : null;
    }

    private static string? WhyNever(ClusterState s, View v, MemberName host)
    {
        if (!s.Config.Hosts.TryGetValue(host, out var config)) return $"there is no host {host}";
        if (!v.MayFence(s)) return NoDevices;
        var h = s.Host(host);
        if (h.IsClosed) return $"{host} is being fenced: it cannot be powered on until that has finished";
        if (v.Peer(host).Verdict == Verdict.Alive || host == v.Self) return $"{host} is alive";
        // Its hypervisor would start a second copy of a VM that is still configured there.
        var there = s.Vms.FirstOrDefault(vm => HomeOf(s, v, vm.Key) == host && s.IsOwned(vm.Key) && !s.Owns(host, vm.Key)
            && (vm.Value.Replication is not { Takeover: null } r || r.Source != host));
        if (there.Value is not null)
            return $"{there.Key} runs on {there.Value.Owner!.Host}, and is still configured on {host}, which would also start it: "
                + "it can be powered on when the hypervisor has moved the configuration (actorha alarm hypervisor-says)";
        return config.Fencing.IsEmpty ? $"{host} has no fence device that could power it on" : null;
    }

    /// <summary>
    /// The host on which a VM's hypervisor would start it by itself. The configuration follows the VM seconds after a failover. If quorum
    /// is lost before that is recorded, only the host that runs the VM knows.
    /// </summary>
    private static MemberName? HomeOf(ClusterState s, View v, VmName vm)
    {
        if (v.Quorate || !s.Owns(v.Self, vm)) return s.Vm(vm).Home;
        return v.Described.TryGetValue(vm, out var told) ? told.Home : s.Vm(vm).Home;
    }

    /// <summary>Records that a power-on was executed, or has failed.</summary>
    public static Decision? EndPowerOn(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.EachHost())
        {
            if (v.Fencers.GetValueOrDefault(host) is not { Outcome: FencerOutcome.Proven or FencerOutcome.LevelFailed } report) continue;

            // A policy gives an outlet its power back. Whether the host then draws any is up to its cord and its firmware.
            var isOutletOn = report.Found == Power.On && h.PowerOn?.Operator == PowerOnOrder.ByPolicy;
            var done = report.Outcome == FencerOutcome.Proven || isOutletOn;
            if (h.PowerOn is { } order && order.Executor == v.Self && order.Run == v.Run && report.Switch == order.Index)
                return Decision.Record("power-on", $"{host}: {report.Detail}", new PowerOnEnded(host, done, report.Detail));
            // A power-on without quorum is recorded as soon as quorum returns.
            if (v.OnWithoutQuorum.TryGetValue(host, out var on) && report.Switch == on.Number)
                return Decision.Record(
                    "power-on",
                    $"{host} was powered on without quorum by {on.Operator}: {report.Detail}",
                    new PowerOnEnded(host, done, report.Detail));
        }
        return null;
    }

    /// <summary>Explains why this member's power-on is waiting, or drops it if it will never be executed.</summary>
    public static Decision? DropPowerOn(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.EachHost())
        {
            if (h.PowerOn is not { } order || order.Executor != v.Self) continue;
            // A drill replaces the order with its own.
            if (h.Drill is not null) continue;
            if (IsOvertaken(v, host, order)) return Drop(host, order, "a fence has superseded it");
            // The order's age is unknown, and somebody may be working on the machine by now.
            if (order.Run != v.Run) return Drop(host, order, $"the agent of {v.Self} has restarted");
            if (WhyNotYet(s, v, host) is { } why) no.Say(host.Value, why);
        }
        return null;
    }

    /// <summary>Cancels a power-on order.</summary>
    public static Decision Drop(MemberName host, PowerOnOrder order, string why) => Decision.Record(
        "power-on",
        $"the request of {order.Operator} to power {host} on is dropped: {why}",
        new PowerOnEnded(host, false, why));

    /// <summary>The policy that powers a fenced host on after its failover, unless it has been fenced too often.</summary>
    public static Decision? OrderPowerOn(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.EachHost())
        {
            if (h.Drill is not null) continue;
            var answer = AutomaticPowerOn.Of(s, v, host);
            if (!answer.IsWantedNow || HasOpenOrder(s, v, h)) continue;

            var decision = answer switch
            {
                PowerReturn.Unwanted or PowerReturn.AwaitsRestartOfSite or PowerReturn.AwaitsDevice => null,
                PowerReturn.Quarantined(var fences) when s.Maintenance is null => no.Alarm(
                    AlarmKind.Quarantine,
                    host.Value,
                    $"{host} was fenced {fences} times: it stays off until released (actorha host release {host})"),
                PowerReturn.Quarantined or PowerReturn.AwaitsEndOfMaintenance =>
                    no.Say(host.Value, $"{host} is not powered on: maintenance is on"),
                PowerReturn.AwaitsVote or PowerReturn.Due when (WhyNot(s, v, host) ?? WhyNotYet(s, v, host)) is { } why =>
                    no.Say(host.Value, why),
                PowerReturn.AwaitsVote(var vote) => no.Add(vote),
                PowerReturn.Due due => OrderInTurn(s, v, host, due, no),
            };
            if (decision is not null) return decision;
        }
        return null;
    }

    /// <summary>Whether a recent order is still to be executed. One of this member's previous agent is not.</summary>
    private static bool HasOpenOrder(ClusterState s, View v, HostState h)
    {
        if (h.PowerOn is not { } order) return false;
        var isOfPreviousAgent = order.Executor == v.Self && order.Run != v.Run;
        return !isOfPreviousAgent && v.SinceLearned(order.Index) < s.Config.Timers.TakeoverAfter * 4;
    }

    /// <summary>The surviving host powers it on. The witness steps in if no host does.</summary>
    private static Decision? OrderInTurn(ClusterState s, View v, MemberName host, PowerReturn.Due due, Refusals no)
    {
        var turn = v.IsHost ? TimeSpan.Zero : s.Config.Timers.TakeoverAfter;
        var waits = PendingPowerOff.MayCome(s, v with { Now = v.Now - turn }, host) || due.SincePauseEnded < turn;
        if (waits) return no.Say(host.Value, $"{host} will be powered on by policy: waiting");
        if (v.IsHost && !s.Host(v.Self).IsFit) return null;
        return Decision.Record(
            "power-on-again",
            $"{host} was fenced: {v.Self} powers it on (policy)",
            new PowerOnOrdered(host, v.Self, v.Run, PowerOnOrder.ByPolicy));
    }

    /// <summary>Hosts that the policy powers on without quorum, because quorum may never return without them.</summary>
    public static IEnumerable<MemberName> AgainWithoutQuorum(ClusterState s, View v) =>
        from host in s.Hosts.Keys
        where AutomaticPowerOn.Of(s, v, host) is PowerReturn.Due { IsByPolicy: true }
        where IsDue(v, host) && WhyNotWithoutQuorum(s, v, host) is null
        select host;

    /// <summary>The first attempt is immediate. Each later one waits until the time without quorum has doubled.</summary>
    private static bool IsDue(View v, MemberName host) => !v.OnWithoutQuorum.TryGetValue(host, out var on)
        || (v.Fencers.GetValueOrDefault(host) is { Outcome: FencerOutcome.LevelFailed } report && report.Switch == on.Number
            && v.Now - (v.NotQuorateSince ?? v.Now) >= WithoutQuorumAfter * Math.Pow(2, Math.Min(-on.Number, 10)));
}
