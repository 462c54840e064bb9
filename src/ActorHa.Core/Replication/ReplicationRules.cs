using static ActorHa.Core.ReplicationAction;

namespace ActorHa.Core;

/// <summary>
/// Rules 25 and 26: a replicated VM's data comes to its owner by a migration while its source lives, and by a takeover of the replica
/// once the source is proven off. No job sends to a host before its unsent writes are kept.
/// </summary>
internal static class ReplicationRules
{
    /// <summary>A VM that stays down is offered to the target of a failed migration again after this.</summary>
    private static readonly TimeSpan MigrateAgainAfter = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(10);

    /// <summary>A host records what has become of its step.</summary>
    public static Decision? End(ClusterState s, View v, Refusals no)
    {
        foreach (var vm in s.Derived.FollowedReplicas)
        {
            if (s.Vm(vm).Replication is not { } r || r.StepOf(s, v.Self) is not { } open || !s.IsPresentBoot(v)) continue;
            if (!v.Permits(open.Permission)) return Ended(s, v, vm, r, open.Step, new($"the agent of {v.Self} was restarted"));
            if (v.Vms.GetValueOrDefault(vm)?.Replicated is { } done && done.Index == open.Permission.Index)
                return Ended(s, v, vm, r, open.Step, done.Answer);
        }
        return null;
    }

    /// <summary>A host permits itself the next step.</summary>
    public static Decision? Begin(ClusterState s, View v, Refusals no)
    {
        if (s.Derived.FollowedReplicas.Length == 0 || !s.IsPresentBoot(v) || s.Host(v.Self) is not { IsFit: true } me) return null;
        if (v.Stopping && !me.Leaving) return null;
        foreach (var vm in s.Derived.FollowedReplicas)
        {
            if (s.Vm(vm).Replication is not { } r || r.Since < s.Restored || r.StepOf(s, v.Self) is not null) continue;
            var failed = r.On(v.Self).Failed;
            if (failed is not null && IsSettled(s, v, vm, r, failed))
                return Decision.Record(
                    "replica", $"{vm}: the last failure on {v.Self} no longer counts", new ReplicationStepEnded(vm, v.Self, null));
            if (Next(s, v, vm, r) is not { } step) continue;
            if (failed?.Step.Action == step.Action && v.SinceLearned(failed.Index) < Pause(s, failed)) continue;
            return Decision.Record(
                "replica-step", $"{v.Self} begins to {step.Describe(vm)}", new ReplicationStepBegan(vm, v.Self, v.Run, step));
        }
        return null;
    }

    private static ReplicationStep? Next(ClusterState s, View v, VmName vm, VmReplication r)
    {
        var step = v.Self == r.Source ? Migration(s, v, vm, r) ?? Jobs(s, v, vm, r) : Takeover(s, v, vm, r) ?? Keeping(s, v, vm, r);
        return step ?? (r.On(v.Self).GivenUp is [var copy, ..] ? new(Discard) { Copy = copy } : null);
    }

    private static ReplicationStep? Migration(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (r.Takeover is not null || s.Vm(vm).Owner is not { Host: var owner } || owner == v.Self) return null;
        return NeedsItsData(s, v, vm, owner) ? new(Migrate) { Peer = owner } : null;
    }

    private static ReplicationStep? Takeover(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (r.EndIn(s) is not { At: { } lastWrite } end || r.Takeover is not null || !NeedsItsData(s, v, vm, v.Self)) return null;
        if (ReplicaHosts.IsSourceAwaited(s, v, vm) || ReplicaReports.FactsSince(v, vm, 0) is not { } facts) return null;
        DateTimeOffset?[] limits = [ReplicaHosts.Oldest(s.Config.Vms[vm], lastWrite), r.NotBefore];
        return new(TakeOver)
        {
            Peer = r.Source,
            NotBefore = end.AcceptedOn == v.Self ? null : limits.Max(),
            RollsBackFrom = r.On(v.Self).Outdated is null ? r.NotBefore : DateTimeOffset.MaxValue,
            // An older look may still show the jobs that ActorHa has just enabled as disabled.
            Jobs = [.. facts.Jobs.Where(job => job.IsEnabled || v.Storage[vm].AsOf < r.Changed).Select(job => job.Id)],
        };
    }

    private static bool NeedsItsData(ClusterState s, View v, VmName vm, MemberName owner) =>
        s.Owns(owner, vm)
        && s.PhaseOf(vm) is VmPhase.Assigned or VmPhase.Starting
        && v.Vms.GetValueOrDefault(vm)?.IsGone == true
        && Eligibility.Of(Purpose.GetData, s, v, vm, owner) is null;

    /// <summary>While the source is down, the disks stay in place: an operator may have to go back to them.</summary>
    private static ReplicationStep? Keeping(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (r.On(v.Self).Outdated is not { } name || !s.Host(r.Source).IsLiving || !v.Peer(r.Source).IsHeard) return null;
        if (Presence.Of(s, vm, v.Self).IsThere != false) return null;
        return ReplicaReports.FactsSince(v, vm, r.Changed)?.Home == r.Source ? new(Keep) { Copy = name } : null;
    }

    private static ReplicationStep? Jobs(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (r.Takeover is not null || ReplicaReports.FactsSince(v, vm, r.Changed) is not { } facts || facts.Home != v.Self) return null;
        var harmful = facts.Jobs.Where(job => job.IsEnabled && r.On(job.Target).Outdated is not null).Select(job => job.Id).ToList();
        if (harmful.Count > 0) return new(DisableJobs) { Jobs = [.. harmful] };
        var free = r.HeldJobs.RemoveRange(facts.Jobs.Where(job => !MayReceive(s, r, job.Target)).Select(job => job.Id));
        return free.IsEmpty ? null : new(EnableJobs) { Jobs = free };
    }

    /// <summary>A machine outside the cluster reports nothing.</summary>
    private static bool MayReceive(ClusterState s, VmReplication r, MemberName host)
    {
        if (r.On(host).Outdated is not null) return false;
        return !s.Config.Hosts.ContainsKey(host) || r.ReportOf(s, host) is { Use: not ReplicaUse.NoRoom };
    }

    private static bool IsSettled(ClusterState s, View v, VmName vm, VmReplication r, FailedStep failed) => failed.Step.Action switch
    {
        Migrate => s.PhaseOf(vm) == VmPhase.Active || v.SinceLearned(failed.Index) > MigrateAgainAfter,
        TakeOver => s.Host(r.Source).IsLiving,
        _ => ReplicaReports.FactsSince(v, vm, r.Changed)?.Home is not null && Next(s, v, vm, r) is null,
    };

    private static TimeSpan Pause(ClusterState s, FailedStep failed) =>
        TimeSpan.FromTicks(Math.Min(LongestPause.Ticks, s.Config.Timers.RetryFirst.Ticks << Math.Min(failed.Count - 1, 20)));

    private static Decision Ended(ClusterState s, View v, VmName vm, VmReplication r, ReplicationStep step, ReplicationAnswer answer)
    {
        var ended = new ReplicationStepEnded(vm, v.Self, answer.Failure is { } text ? PlainText.Short(text) : null);
        if (ended.Failure is { } failure)
        {
            // So that standby does not shut the guest down again and again for the same move.
            var noted = step.Action == Migrate ? LeftHosts.Note(s, vm, step.Peer!.Value, LeaveCause.StartFailed) : [];
            return Decision.Record("replica-failed", $"{v.Self} could not {step.Describe(vm)}: {failure}", [ended, .. noted]);
        }
        if (step.Action == TakeOver && r.Source == step.Peer)
        {
            var changed = ReplicaReports.Changed(s, v, vm, v.Self, answer.Snapshot);
            return Decision.Record("replica-used", changed.Describe(), ended, changed);
        }
        Event[] moved = step.Action == Migrate && r.Source == v.Self ? [new VmSourceMoved(vm, step.Peer!.Value)] : [];
        return Decision.Record("replica-step", $"{v.Self} is done: {step.Describe(vm)}", [ended, .. moved]);
    }
}
