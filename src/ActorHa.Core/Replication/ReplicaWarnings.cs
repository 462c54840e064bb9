namespace ActorHa.Core;

/// <summary>Every member names the replicated VMs that could not fail over, or that wait for their data.</summary>
internal static class ReplicaWarnings
{
    /// <summary>A host reports its replica, and a source begins a migration, well within this time.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    /// <summary>Raises the alarms.</summary>
    public static Decision? Warn(ClusterState s, View v, Refusals no)
    {
        foreach (var vm in s.Derived.FollowedReplicas)
        {
            if (s.Vm(vm).Replication is not { } r) continue;
            foreach (var problem in Problems(s, v, vm, r)) no.Alarm(AlarmKind.Replication, vm.Value, $"{vm}: {problem}");
            if (WhyNoFailover(Trial.Of(s), v, vm, r) is { } why)
                no.Alarm(AlarmKind.Replication, vm.Value, $"{vm} could not fail over from {r.Source}: {why}");
            if (WhyDown(s, v, vm, r) is { } waits) no.Alarm(AlarmKind.VmWaits, vm.Value, $"{vm} {waits}");
        }
        return null;
    }

    private static IEnumerable<string> Problems(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (r.ReportOf(s, r.Source)?.Problem is { } jobs) yield return jobs;
        foreach (var (host, copy) in r.Hosts.Where(host => s.Host(host.Key).IsLiving))
        {
            if (copy.Failed is { } failed) yield return $"{host} could not {failed.Step.Describe(vm)}: {failed.Reason}";
            if (r.ReportOf(s, host) is { Use: ReplicaUse.NoRoom }) yield return WaitingJobs.ForRoom(s, vm, r, host);
            if (copy.Outdated is null) continue;
            if (copy.Failed is { Step.Aside: not null }) yield return WaitingJobs.ForUnkeptWrites(s, vm, r, host);

            // Just after a boot, the hosts may still have old cluster files.
            var orLoss = SourceWait.MayBeReturning(s, v, r) ? "" : $", or {DrbdCopies.WayOut(vm, host.Value)}";
            yield return s.Vm(vm).Home == host
                ? $"its configuration is on {host}, whose copy is outdated: do not migrate it, "
                    + $"but move that file back to {r.Source}{orLoss}"
                : $"the unsent writes on {host} are not kept yet: do not migrate it to {host}, and do not enable or delete its job";
        }
    }

    /// <summary>That no other host is left has an alarm of its own.</summary>
    private static string? WhyNoFailover(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (s.PhaseOf(vm) != VmPhase.Active || !s.Config.Vms[vm].Failover) return null;
        var others = s.Config.Hosts.Keys.Where(host => host != r.Source && s.Host(host).IsLiving).ToList();
        return others.Count == 0 || others.Exists(IsAboutToReport) ? null : ZfsReplicaHosts.WhyNoFailover(s, s.Config.Vms[vm], r);

        bool IsAboutToReport(MemberName host) => r.ReportOf(s, host) is null && r.On(host).Outdated is null && r.HeldJobs.IsEmpty
            && (v.SinceLearned(r.Since) < Grace || v.Now - v.Peer(host).BootLearnedAt < Grace);
    }

    /// <summary>A VM without an owner has its alarm from placement.</summary>
    private static string? WhyDown(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (s.Vm(vm) is not { Wanted: true, Active: false, Owner.Host: var owner } state || !s.IsOwned(vm) || owner == r.Source)
            return null;
        if (SourceWait.Lasts(s, v, vm))
            return r.EndIn(s) is { LacksDisks: true }
                ? $"waits for its disks on {r.Source}, whose pool may be missing, and otherwise starts on its replica by itself"
                : $"waits up to {Spans.Of(s.Config.Vms[vm].WaitForHost)} for {r.Source} to boot with all its writes, "
                    + "and otherwise starts on its replica by itself";
        // Its takeover waits too, and the start order says so.
        if (r.IsSourceLost(s) && StartDependencies.WhyWait(s, vm) is not null) return null;
        // Accepting a loss would not help.
        if (r.On(owner).Failed is { Step.Action: ReplicationAction.TakeOver } failed && v.SinceLearned(state.Since) >= Grace)
        {
            var advice = ZfsReplicaHosts.JoinAdvice(s, r) is { } join ? $". {join}" : "";
            if (r.Chosen == owner) advice += $". actorha vm start {vm} --use-copy-on {r.Source} takes that choice back";
            return $"waits until {owner} can prepare its replica, which is tried again: {failed.Reason}{advice}";
        }
        var isUnderWay = r.StepOf(s, r.Source) is not null && (r.Source == v.Self || v.Peer(r.Source).IsHeard);
        if (isUnderWay || v.SinceLearned(state.Since) < Grace) return null;

        // These waits end by themselves, so they offer no loss.
        if (r.Takeover?.Host == owner) return $"waits while {owner} prepares its replica";
        var isSourceBack = !r.IsSourceLost(s) && r.Chosen is null && (r.Source == v.Self || v.Peer(r.Source).IsHeard);
        if (isSourceBack) return $"waits for its last writes, which {r.Source} is about to send";
        return ZfsReplicaHosts.WhyWait(s, vm, r, offersLoss: !SourceWait.MayBeReturning(s, v, r));
    }
}
