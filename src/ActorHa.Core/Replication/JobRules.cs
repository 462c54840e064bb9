using static ActorHa.Core.ReplicationAction;

namespace ActorHa.Core;

/// <summary>Rule 26: no job sends to a host before its unsent writes are kept and its pool has room. Every other job is to run.</summary>
internal static class JobRules
{
    /// <summary>The step against the jobs that would do harm. They run on the host that has the configuration.</summary>
    public static ReplicationStep? Disabling(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (FactsAtHome(v, vm, r) is not { } facts) return null;
        // A host that returns alone may have the hypervisor's files from before the failover. Its job would overwrite the current data.
        var hasOldData = v.Self != r.Source;
        var harmful = facts.Jobs.Where(job => job.IsEnabled && (hasOldData || IsHarmedByARun(s, r, job.Target))).ToList();
        return harmful.Count > 0 ? new(DisableJobs) { Jobs = [.. harmful.Select(job => job.Id)] } : null;
    }

    /// <summary>The step for the jobs that ActorHa has disabled, and for those that pause after a failure.</summary>
    public static ReplicationStep? Enabling(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (v.Self != r.Source || FactsAtHome(v, vm, r) is not { } facts) return null;
        var paused = facts.Jobs.Where(job => job is { IsEnabled: true, Failure: not null } && IsBack(s, v, r, job.Target));
        var barred = facts.Jobs.Where(job => !MayReceive(s, r, job.Target));
        var due = r.HeldJobs.Union(paused.Select(job => job.Id)).Except(barred.Select(job => job.Id)).ToList();
        return due.Count > 0 ? new(EnableJobs) { Jobs = [.. due] } : null;
    }

    private static ReplicationFacts? FactsAtHome(View v, VmName vm, VmReplication r) =>
        r.Takeover is null && ReplicaReports.FactsSince(v, vm, r.Changed) is { } facts && facts.Home == v.Self ? facts : null;

    private static bool IsHarmedByARun(ClusterState s, VmReplication r, MemberName host) =>
        r.On(host).Outdated is not null || r.Chosen == host || r.ReportOf(s, host) is { Use: ReplicaUse.NoRoom };

    /// <summary>A machine outside the cluster reports nothing.</summary>
    private static bool MayReceive(ClusterState s, VmReplication r, MemberName host)
    {
        if (IsHarmedByARun(s, r, host)) return false;
        return !s.Config.Hosts.ContainsKey(host) || r.ReportOf(s, host) is not null;
    }

    /// <summary>
    /// A host reports after each boot, and when its replica becomes too old. A job that keeps failing gets one run for each report.
    /// </summary>
    private static bool IsBack(ClusterState s, View v, VmReplication r, MemberName host) =>
        s.Host(host).IsFit && v.Peer(host).IsHeard && r.On(host).Reported > r.Changed;
}
