namespace ActorHa.Core;

/// <summary>Ends observe mode.</summary>
/// <param name="Voters">How many voting members etcd has; null = it did not say.</param>
/// <param name="Operator">The operator's name.</param>
public sealed record Protect(int? Voters, string Operator) : Command(Operator);

/// <summary>Gives all VMs back to their hypervisors, and returns to observe mode.</summary>
public sealed record Unprotect(string Operator) : Command(Operator);

/// <summary>The commands that change the mode, and what observe mode refuses.</summary>
public static class ModeCommands
{
    /// <summary>With fewer, the loss of one member ends the quorum, and nothing could fail over.</summary>
    private const int LeastVoters = 3;

    /// <summary>Why a command that would act is refused.</summary>
    public const string OnlyObserves =
        "the cluster is in observe mode, in which it starts, stops and powers off nothing: run actorha protect first";

    /// <summary>What keeps protection from being turned on.</summary>
    public static IEnumerable<string> Obstacles(ClusterState s, View v, int? voters)
    {
        foreach (var member in s.Config.Hosts.Keys.Concat(s.Config.Witnesses))
            if (WhyNotReady(s, v, member) is { } why) yield return why;
        if (voters is null) yield return "etcd does not say how many voters it has: try again";
        if (voters < LeastVoters)
            yield return $"etcd has {voters} of the {LeastVoters} voters that a failover needs: join the other members";
        foreach (var (vm, config) in s.Config.Vms)
            if (WhyNotReady(s, vm, config) is { } why) yield return why;
    }

    /// <summary>Whether all members are there, and a host has yet to report on a new configuration or after its boot.</summary>
    public static bool IsReportDue(ClusterState s, View v) =>
        s.Config.Hosts.Keys.Concat(s.Config.Witnesses).All(m => s.Agents.ContainsKey(m) && (m == v.Self || v.Peer(m).IsHeard))
        && s.Config.Hosts.Keys.Any(host => ObservedHost.Of(s, host).ConfigNumber != s.ConfigNumber);

    /// <summary>
    /// Whether a VM is to run when protection begins. One that its hypervisor has stopped stays stopped; only ActorHa starts bare QEMU.
    /// </summary>
    public static bool IsToRun(ClusterState s, VmName vm) =>
        Trial.HostOf(s, vm) is not null
        || s.Vm(vm).StartsWithProtection
        || (!s.Config.Vms[vm].HasOtherStarters && s.Vm(vm).Wanted);

    /// <summary>The answer in observe mode; null for a command that is decided as in a protected cluster.</summary>
    internal static Decision? WhileObserving(View v, Command command) => command switch
    {
        Protect or Unprotect or AnnounceStop or LeaveHost or ReleaseHost or SetStandby { On: false } => null,
        // DRBD suspends its writes in every mode, and the record must be true when protection begins.
        ClaimReplica or UseCopy => null,
        // Without quorum, this member may not know that protection has been turned on.
        RequestStart when !v.Quorate => null,
        // A hook that has not learned yet that its VM was given back.
        RequestStart => Decision.Already("the cluster is in observe mode: the hypervisor may start any VM"),
        _ => Decision.Refused(OnlyObserves),
    };

    internal static Decision Decide(ClusterState s, View v, Protect c)
    {
        if (!s.IsObserving) return Decision.Already("the cluster is not in observe mode");
        if (Obstacles(s, v, c.Voters).ToList() is { Count: > 0 } obstacles) return Decision.Refused(string.Join("; ", obstacles));
        var began = new ProtectionBegan(c.Operator);
        return Decision.Record("protect", $"{c.Operator} ends observe mode: running VMs are adopted without a restart", began);
    }

    internal static Decision Decide(ClusterState s, View v, Unprotect c)
    {
        if (s.IsObserving) return Decision.Already("the cluster is in observe mode already");
        foreach (var (host, h) in s.Hosts)
        {
            if (h is { IsClosed: true, Counts: true }) return Decision.Refused($"{host} is being fenced: wait until that is over");
            if (h.WatchdogDrill is not null) return Decision.Refused($"{host} is in a watchdog drill: wait until that is over");
            if (h.Drill is not null || h.PowerOn is not null)
                return Decision.Refused($"{host} is being powered on: wait until that is over");
        }
        foreach (var vm in s.Vms.Keys)
            if (GiveBackRules.WhyBusy(s, vm) is { } why) return Decision.Refused(why);
        var unsettled = s.Config.Vms.Keys.Where(vm => DiskAccess.WhyUnsettled(vm, s.Vm(vm)) is not null);
        var warnings = unsettled.Select(vm => $"; {vm} may have newer data on another disk or host: check that before you start it");
        return Decision.Record(
            "unprotect",
            $"{c.Operator} begins observe mode: all VMs go back to their hypervisors{string.Concat(warnings)}",
            [.. GiveBackRules.All(s, v), new ProtectionEnded(c.Operator)]);
    }

    private static string? WhyNotReady(ClusterState s, View v, MemberName member)
    {
        var isHost = s.Config.Hosts.ContainsKey(member);
        if (!s.Agents.ContainsKey(member)) return $"{member} has not joined yet";
        if (member != v.Self && !v.Peer(member).IsHeard) return $"{member} sends no heartbeats: start it, or its agent";
        if (!isHost) return null;
        if (!s.Host(member).IsFit) return $"{member} may not run VMs yet";
        if (s.Observation!.IsGivingBack(member)) return $"{member} has not finished giving its VMs back";
        return ObservedHost.Of(s, member).ConfigNumber == s.ConfigNumber ? null : $"{member} has not said yet which VMs it runs";
    }

    private static string? WhyNotReady(ClusterState s, VmName vm, VmConfig config)
    {
        var hosts = s.Config.Hosts.Keys.ToDictionary(host => host, host => ObservedHost.Of(s, host));
        if (hosts.Where(h => h.Value.Running.Contains(vm)).Select(h => h.Key).ToList() is { Count: > 1 } both)
            return $"{vm} has a process on {string.Join(" and ", both)}: wait until its migration is over, or stop one";
        if (hosts.Values.Any(h => h.Busy.Contains(vm))) return $"its hypervisor is working on {vm}: wait until that task is over";
        if (hosts.Values.Any(h => h.UnderOtherHa.GetValueOrDefault(vm)))
            return $"Proxmox's HA manages {vm}: run ha-manager remove {config.Capabilities.OwnHaType}:{config.Definition}";
        var isUnknown = config.Capabilities.HasOwnHa && !hosts.Values.Any(h => h.UnderOtherHa.ContainsKey(vm));
        return isUnknown ? $"no host has read yet whether Proxmox's HA manages {vm}" : null;
    }
}
