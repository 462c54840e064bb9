namespace ActorHa.Core;

/// <summary>How a <see cref="ClusterStop"/> begins and ends. The rules that do not apply meanwhile are left out by the decider.</summary>
internal static class ClusterStopRules
{
    /// <summary>Moves are cancelled, and backups are not waited for.</summary>
    internal static Decision Decide(ClusterState s, StopCluster c)
    {
        if (s.Maintenance is { } m) return Decision.Refused(m.Refusal);
        var earlier = s.IsStopped ? s.Stop : null;
        if (earlier is not null && !Changes(c, earlier)) return Decision.Already($"{ClusterStop.Reason} already");
        var moves = s.Config.Vms.Keys.SelectMany(vm => MoveRules.Cancel(s, new(vm, c.Operator)).Events);
        return Decision.Record(
            "cluster stop",
            $"{c.Operator} stops the cluster: all VMs are shut down, and no host is fenced",
            [new ClusterStopBegan(c.Operator, c.Hold || earlier?.IsHeld == true, c.For), .. moves]);
    }

    internal static Decision Decide(ClusterState s, StartCluster c) => s.IsStopped
        ? Decision.Record("cluster start", $"{c.Operator} starts the cluster", new ClusterStopEnded(c.Operator))
        : Decision.Already("the cluster is not stopped");

    /// <summary>The stop ends when its time is over, or when the hosts have booted again.</summary>
    internal static Decision? End(ClusterState s, View v, Refusals no)
    {
        if (!s.IsStopped || s.Stop is not { } stop) return null;
        if (v.SinceLearned(stop.Index) > stop.For)
            return Decision.Record(
                "cluster start", $"the cluster starts: it was stopped for {Spans.Of(stop.For.Value)}", new ClusterStopEnded("time"));
        if (!stop.IsHeld && AreHostsBack(s, v, stop))
            return Decision.Record("cluster start", $"the cluster starts: {v.Self} has booted again", new ClusterStopEnded("boot"));
        var until = stop.IsHeld ? "" : "until the hosts have booted again, or ";
        return no.Alarm(
            AlarmKind.ClusterStopped, "cluster",
            $"{stop.Operator} has stopped the cluster: no VM starts {until}until actorha cluster start");
    }

    /// <summary>Why the owner does not stop the VM yet; null if it does.</summary>
    internal static string? WhyNotYet(ClusterState s, View v, in SeenVm own)
    {
        // A host that is being shut down already cannot wait for the others.
        if (!s.IsStopped || !own.State.Active || s.Host(v.Self).Leaving || v.SinceLearned(s.Stop!.Index) > StopOrder.Limit) return null;
        var first = StopOrder.WaitsFor(
            s, v, own.Vm, other => s.Vm(other).Owner is { } owner && (owner.Host == v.Self || v.Peer(owner.Host).IsHeard));
        return first.Count == 0 ? null : $"{own.Vm} is stopped on {v.Self} after {string.Join(", ", first)}";
    }

    /// <summary>A second stop restarts the time limit. A UPS's limit does not end a stop that an operator holds without one.</summary>
    private static bool Changes(StopCluster c, ClusterStop earlier)
    {
        if (c.Hold && !earlier.IsHeld) return true;
        if (earlier is { IsHeld: true, For: null }) return false;
        return c.For is not null || earlier.For is not null;
    }

    /// <summary>
    /// This host has booted since. A host that is still up in its old boot may be about to go down, so it is waited for without a limit.
    /// One that is silent may be booting.
    /// </summary>
    private static bool AreHostsBack(ClusterState s, View v, ClusterStop stop)
    {
        bool HasBooted(MemberName host) => !stop.Boots.TryGetValue(host, out var before) || s.Host(host).Joined > before;
        if (!v.IsHost || v.Stopping || s.Host(v.Self) is not { IsFit: true, Leaving: false } me || me.Boot != v.Boot) return false;
        if (!HasBooted(v.Self)) return false;
        foreach (var host in stop.Boots.Keys.Where(host => host != v.Self && s.Config.Hosts.ContainsKey(host)))
        {
            var verdict = v.Peer(host).Verdict;
            if (!HasBooted(host) && verdict is Verdict.Alive or Verdict.Degraded or Verdict.AgentSilent) return false;
            var isBack = HasBooted(host) && s.Host(host).IsFit && verdict == Verdict.Alive;
            if (!isBack && v.Now - v.Started < s.Config.Timers.StartupGrace) return false;
        }
        return true;
    }
}
