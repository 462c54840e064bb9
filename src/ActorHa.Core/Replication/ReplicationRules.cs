using static ActorHa.Core.ReplicationAction;

namespace ActorHa.Core;

/// <summary>
/// Rules 25 and 26: a replicated VM's data comes to its owner by a migration while its source lives, and by a takeover of the replica
/// once the source is proven off or an operator has chosen that copy. No job sends to a host before its unsent writes are kept.
/// </summary>
internal static class ReplicationRules
{
    /// <summary>A VM that stays down is offered to the host of a failed migration or takeover again after this.</summary>
    private static readonly TimeSpan OfferAgainAfter = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(10);

    /// <summary>A host records what has become of its step.</summary>
    public static Decision? EndStep(ClusterState s, View v, Refusals no)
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
    public static Decision? BeginStep(ClusterState s, View v, Refusals no)
    {
        if (s.Derived.FollowedReplicas.Length == 0 || !s.IsPresentBoot(v)) return null;
        if (s.Host(v.Self) is not { IsLiving: true, IsClosed: false } me) return null;
        if (v.Stopping && !me.Leaving) return null;
        foreach (var vm in s.Derived.FollowedReplicas)
        {
            if (s.Vm(vm).Replication is not { } r || r.Since < s.Restored || r.StepOf(s, v.Self) is not null) continue;
            var failed = r.On(v.Self).Failed;
            if (failed is not null && IsSettled(s, v, vm, r, failed)) return ForgetFailure(v, vm, r);
            if (Next(s, v, vm, r) is not { } step) continue;
            if (failed?.Step.Action == step.Action && v.SinceLearned(failed.Index) < Pause(s, failed)) continue;
            var began = new ReplicationStepBegan(vm, v.Self, v.Run, step);
            // The driver knows only what its hypervisor needs. As a failure, this too gets the alarm, the pauses and another replica.
            if (step.Action == TakeOver && step.WhyNoStart(DiskClaims.Lacks(s, v, vm)) is { } why)
            {
                var refused = Ended(s, v, vm, r, step, new(why));
                return Decision.Record(refused.Rule, refused.Because, [began, .. refused.Events]);
            }
            return Decision.Record("replica-step", $"{v.Self} begins to {step.Describe(vm)}", began);
        }
        return null;
    }

    private static ReplicationStep? Next(ClusterState s, View v, VmName vm, VmReplication r)
    {
        // These steps only save data, so they wait neither for the host's admission nor for the end of a maintenance.
        var keeping = FailoverUndo.MayGoBack(s, vm) ? null : KeepingRules.Keeping(s, v, vm, r);
        var protection = JobRules.Disabling(s, v, vm, r) ?? keeping;
        if (s.Maintenance is not null) return protection;
        if (!s.Host(v.Self).IsFit) return (MaySendInQuarantine(s, v, r) ? Migration(s, v, vm, r) : null) ?? protection;

        var data = v.Self == r.Source ? Migration(s, v, vm, r) ?? TakingBack(s, v, vm, r) : Takeover(s, v, vm, r);
        return data ?? protection ?? JobRules.Enabling(s, v, vm, r) ?? LastRun(s, v, vm, r) ?? KeepingRules.Discarding(v, r);
    }

    /// <summary>A source in quarantine is not admitted for a long time, and a VM waits for its last writes.</summary>
    private static bool MaySendInQuarantine(ClusterState s, View v, VmReplication r) =>
        v.Self == r.Source
        && s.IsQuarantined(s.Host(v.Self))
        && PowerOffLifetime.IsOver(s, v, v.Self);

    private static ReplicationStep? Migration(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (r.Takeover is not null || r.Chosen is not null || r.IsSourceLost(s)) return null;
        if (s.Vm(vm).Owner is not { Host: var owner } || owner == v.Self) return null;
        // Somebody else has moved the configuration, and its new home has yet to say how.
        if (ReplicaReports.FactsSince(v, vm, r.Changed)?.Home is { } home && home != v.Self) return null;
        return NeedsItsData(Purpose.GetData, s, v, vm, owner) ? new(Migrate) { Peer = owner } : null;
    }

    private static ReplicationStep? Takeover(ClusterState s, View v, VmName vm, VmReplication r)
    {
        var isChosen = r.Chosen == v.Self;
        var isSourceReady = r.EndIn(s)?.At is not null || (isChosen && IsIdle(s, v, vm, r, r.Source));
        if (r.Takeover is not null || !isSourceReady) return null;
        if (!NeedsItsData(Purpose.TakeOver, s, v, vm, v.Self) || SourceWait.Lasts(s, v, vm)) return null;
        if (ReplicaReports.FactsSince(v, vm, 0) is not { } facts) return null;
        // Old files may have put the configuration on a third host.
        var peer = isChosen && facts.Home is { } home && home != v.Self && r.On(home).Outdated is not null ? home : r.Source;
        if (s.Host(peer).IsLiving && !IsIdle(s, v, vm, r, peer)) return null;

        var oldest = r.CompleteIn(s) is { } complete && complete.Host == v.Self
            ? complete.Snapshot.TakenAt
            : ZfsReplicaHosts.Oldest(s.Config.Vms[vm], LastWrites.PoweredUntil(s, v, r, r.OnClockOf(v.Self, facts.Snapshot)))
                + r.AheadOf(v.Self);
        var isDoubtful = r.NotBefore is not null && r.CurrentOn(v.Self, facts.Snapshot) is null;
        var mayHaveUnsentWrites = isDoubtful || r.On(v.Self).Outdated is not null;
        return new(TakeOver)
        {
            Peer = peer,
            IsPeerRunning = s.Host(peer).IsLiving,
            NotBefore = r.ChosenIn(s) == v.Self ? null : oldest,
            RollsBackFrom = mayHaveUnsentWrites ? DateTimeOffset.MaxValue : null,
            // An older look may still show the jobs that ActorHa has just enabled as disabled.
            Jobs = [.. facts.Jobs.Where(job => job.IsEnabled || v.Storage[vm].AsOf < r.Changed).Select(job => job.Id)],
        };
    }

    /// <summary>
    /// Old files have put the configuration on a host with an outdated copy, and the VM cannot start without it. So the source takes
    /// the configuration, and leaves its disks as they are.
    /// </summary>
    private static ReplicationStep? TakingBack(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (r.Takeover is not null || ReplicaReports.FactsSince(v, vm, r.Changed) is not { Home: { } home } facts) return null;
        if (r.On(home).Outdated is null) return null;

        var isHomeIdle = IsIdle(s, v, vm, r, home);
        if (s.Host(home).IsLiving && !isHomeIdle) return null;
        if (!NeedsItsData(Purpose.GetData, s, v, vm, v.Self)) return null;
        var enabled = facts.Jobs.Where(job => job.IsEnabled).Select(job => job.Id);
        return new(TakeOver) { Peer = home, IsPeerRunning = isHomeIdle, RollsBackFrom = DateTimeOffset.MaxValue, Jobs = [.. enabled] };
    }

    /// <summary>Whether a running host has no process of a VM and no step for it, so that the configuration can be taken from it.</summary>
    private static bool IsIdle(ClusterState s, View v, VmName vm, VmReplication r, MemberName host) =>
        s.Host(host).IsLiving
        && v.Peer(host).IsHeard
        && Presence.Of(s, vm, host).IsThere == false
        && r.StepOf(s, host) is null;

    private static bool NeedsItsData(Purpose purpose, ClusterState s, View v, VmName vm, MemberName owner) =>
        s.Owns(owner, vm)
        && s.PhaseOf(vm) is VmPhase.Assigned or VmPhase.Starting
        && v.Vms.GetValueOrDefault(vm)?.IsGone == true
        && Eligibility.Of(purpose, s, v, vm, owner) is null;

    private static ReplicationStep? LastRun(ClusterState s, View v, VmName vm, VmReplication r) =>
        v.Self == r.Source && ZfsReplicaHosts.TargetOfLastRun(s, vm, r) is { } target ? new(Send) { Peer = target } : null;

    private static bool IsSettled(ClusterState s, View v, VmName vm, VmReplication r, FailedStep failed) => failed.Step.Action switch
    {
        Migrate => s.PhaseOf(vm) == VmPhase.Active || v.SinceLearned(failed.Index) > OfferAgainAfter,
        TakeOver when v.Self == r.Source => s.PhaseOf(vm) == VmPhase.Active,
        TakeOver when v.Self == r.Chosen => false,
        TakeOver => !r.IsSourceLost(s) || (!s.Owns(v.Self, vm) && v.SinceLearned(failed.Index) > OfferAgainAfter),
        Send => !s.IsGoingDown(v.Self),
        _ => ReplicaReports.FactsSince(v, vm, r.Changed)?.Home is not null && Next(s, v, vm, r) is null,
    };

    /// <summary>A step of an earlier boot is first ended as failed, because the second event would record it as done.</summary>
    private static Decision ForgetFailure(View v, VmName vm, VmReplication r)
    {
        Event[] interrupted = r.On(v.Self).Step is null ? [] : [new ReplicationStepEnded(vm, v.Self, "the host was lost")];
        var forgotten = new ReplicationStepEnded(vm, v.Self, null);
        return Decision.Record("replica", $"{vm}: the last failure on {v.Self} no longer counts", [.. interrupted, forgotten]);
    }

    private static TimeSpan Pause(ClusterState s, FailedStep failed) =>
        TimeSpan.FromTicks(Math.Min(MaxPause.Ticks, s.Config.Timers.RetryFirst.Ticks << Math.Min(failed.Count - 1, 20)));

    private static Decision Ended(ClusterState s, View v, VmName vm, VmReplication r, ReplicationStep step, ReplicationAnswer answer)
    {
        var ended = new ReplicationStepEnded(vm, v.Self, answer.Failure is { } text ? PlainText.Short(text) : null);
        if (ended.Failure is { } failure)
        {
            // So that standby does not shut the guest down again and again for the same move.
            var noted = step.Action == Migrate ? LeftHosts.Note(s, vm, step.Peer!.Value, LeaveCause.StartFailed) : [];
            return Decision.Record("replica-failed", $"{v.Self} could not {step.Describe(vm)}: {failure}", [ended, .. noted]);
        }
        if (step.Action == TakeOver && (r.Source == step.Peer || r.Chosen == v.Self))
        {
            var changed = ReplicaSources.Changed(s, v, vm, v.Self, answer.Snapshot);
            var because = changed.Describe() + answer.DescribeLost(r);
            return Decision.Record("replica-used", because, [ended, changed, .. KeepingRules.Bound(s, r, changed)]);
        }
        if (step.Aside is not null) return Decision.Record("replica-step", KeepingRules.Describe(v.Self, vm, step, answer), ended);
        if (step is { Action: Send, Peer: { } target } && answer.Snapshot is { } snapshot && HasStayedStopped(s, v, vm, r))
        {
            var completed = new VmReplicaCompleted(vm, new(target, s.Host(v.Self).Joined, snapshot));
            return Decision.Record("replica-step", $"{target} has every write of {vm}", ended, completed);
        }
        Event[] moved = step.Action == Migrate && r.Source == v.Self ? [new VmSourceMoved(vm, step.Peer!.Value)] : [];
        return Decision.Record("replica-step", $"{v.Self} is done: {step.Describe(vm)}", [ended, .. moved]);
    }

    /// <summary>Whether nothing can have written since this host began its step.</summary>
    private static bool HasStayedStopped(ClusterState s, View v, VmName vm, VmReplication r) =>
        v.Self == r.Source
        && s.Vm(vm).Since < r.StepOf(s, v.Self)!.Permission.Index
        && Presence.Of(s, vm, v.Self).IsThere == false;
}
