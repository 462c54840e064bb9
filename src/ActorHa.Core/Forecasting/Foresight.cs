namespace ActorHa.Core;

/// <summary>The part of the <see cref="Forecast"/> that needs no report of another member: the VMs that would find no host.</summary>
public static class Foresight
{
    /// <summary>The VMs that would wait if a host failed now. Empty if no host would be left, which has its own alarm.</summary>
    public static IEnumerable<VmForecast> IfLost(ClusterState s, View v, MemberName host)
    {
        var usable = Eligibility.UsableHosts(s, v);
        if (!usable.Remove(host) || usable.Count == 0) return [];
        var recorded = new ForecastFacts([]) { Snapshot = (other, vm) => s.Vm(vm).Replication?.ReportOf(s, other)?.Snapshot };
        return Forecast.Outcomes(s, v, host, usable, recorded, wait: null)
            .Where(outcome => outcome.Target is null && s.Owns(host, outcome.Vm) && s.MayMove(outcome.Vm))
            .Where(outcome => !LacksReplica(s, outcome.Vm));
    }

    /// <summary>Those of them that would wait for memory.</summary>
    public static IEnumerable<VmName> WithoutRoom(ClusterState s, View v, MemberName host) =>
        IfLost(s, v, host).Where(outcome => outcome.Wait == WaitKind.Memory).Select(outcome => outcome.Vm);

    /// <summary>The status of the VM's replication reports that.</summary>
    private static bool LacksReplica(ClusterState s, VmName vm) =>
        s.Vm(vm).Replication is { } r && !ZfsReplicaHosts.ForFailover(s, s.Config.Vms[vm], r).Any();
}
