namespace ActorHa.Core;

/// <summary>Records what the health monitor finds. For what follows from a failure, see <see cref="RecoveryRules"/>.</summary>
internal static class HealthRules
{
    /// <summary>Findings that have not been repeated for this long lead to no action: the monitor may have stopped.</summary>
    public static readonly TimeSpan Stale = TimeSpan.FromSeconds(15);

    /// <summary>After a failover, many guests answer within the same second.</summary>
    private const int MaxPerEntry = 50;

    /// <summary>Why a guest is neither probed nor acted on at present; null = it is.</summary>
    /// <param name="s">The state.</param>
    /// <param name="vm">The VM.</param>
    /// <param name="seen">What its owner sees of it; null on other members.</param>
    public static string? WhyNotJudged(ClusterState s, VmName vm, VmObservation? seen)
    {
        if (s.Maintenance is not null) return "maintenance is on";
        if (s.OperationOf(vm) is { } operation) return $"{operation} is running";
        if (seen?.Activity.Task is { } task) return $"{task} is running";
        var state = s.Vm(vm);
        if (CheckPause.Of(state) is { } pause) return $"{pause.Operator} has paused its health checks";
        // The target of a move for lost storage keeps reading the disks, because it may have to fence the owner.
        if (seen is null && s.IsOwned(vm) && state.Health?.Restart is { Cause: FailureCause.Storage }) return null;
        if (s.PhaseOf(vm) != VmPhase.Active || !state.Wanted) return "it is not running";
        if (state.MoveTo is not null || state.Search is not null) return "it is being moved";
        return s.IsGoingDown(state.Owner!.Host) ? "it is being shut down" : null;
    }

    /// <summary>Whether a guest that should be in service is being backed up.</summary>
    public static bool IsInBackup(ClusterState s, VmName vm) =>
        s.Maintenance is null && s.OperationOf(vm)?.Task.Kind == OperationKind.Backup && s.Vm(vm) is { Active: true, Wanted: true }
        && CheckPause.Of(s.Vm(vm)) is null;

    /// <summary>Whether such a failure counts. Every guest's disks are monitored, and the rest only with a health block.</summary>
    public static bool IsMonitored(VmConfig? config, GuestFailure? failure) =>
        config is not null && (config.Health is not null || failure is null or { Cause: FailureCause.Storage });

    /// <summary>The owner records that guests answer, have failed, or no longer count as failed.</summary>
    public static Decision? Record(ClusterState s, View v, Refusals no)
    {
        List<(string Sentence, Event Event)>? changes = null;
        foreach (var own in s.Own(v))
        {
            if (own.State.Health is null && !v.Guests.Own.ContainsKey(own.Vm)) continue;
            if (own.State.Active && Change(s, v, own, no) is { } change && (changes ??= []).Count < MaxPerEntry) changes.Add(change);
        }
        return Entry("guest", changes);
    }

    /// <summary>A member records what it has found when it checked the failures that other hosts have recorded.</summary>
    public static Decision? Check(ClusterState s, View v, Refusals no)
    {
        List<(string Sentence, Event Event)>? changes = null;
        foreach (var (vm, (index, result)) in v.Guests.Others)
        {
            if (s.Vm(vm).Health?.Failure is not { } failure || failure.Index != index) continue;
            if (failure.Checks.GetValueOrDefault(v.Self)?.Result == result || (changes ??= []).Count >= MaxPerEntry) continue;
            changes.Add(($"{v.Self} {Describe(vm, failure.Cause, result)}", new GuestChecked(vm, s.Vm(vm).Epoch, index, v.Self, result)));
        }
        return Entry("guest-check", changes);
    }

    /// <summary>The finding about the present process of a VM; null = there is none.</summary>
    public static GuestReport? ReportOf(View v, in SeenVm own)
    {
        if (v.Guests.Own.GetValueOrDefault(own.Vm) is not { } report || report.Epoch != own.State.Epoch) return null;
        if (own.Seen.Condition == VmCondition.Unknown) return report.Finding == GuestFinding.StorageLost ? report : null;
        return report.Pid == own.Seen.Pid ? report : null;
    }

    /// <summary>The kind of failure that a finding is; null = it is none.</summary>
    public static FailureCause? CauseOf(GuestReport? report) => report?.Finding switch
    {
        GuestFinding.Fails => FailureCause.Probe,
        GuestFinding.Crashed => FailureCause.Crash,
        GuestFinding.StorageLost => FailureCause.Storage,
        _ => null,
    };

    private static Decision? Entry(string rule, List<(string Sentence, Event Event)>? changes) =>
        changes is null ? null : Decision.Record(rule, string.Join("; ", changes.Select(c => c.Sentence)), changes.Select(c => c.Event));

    private static (string, Event)? Change(ClusterState s, View v, in SeenVm own, Refusals no)
    {
        var (vm, state, seen, _) = own;
        var health = state.Health ?? GuestHealth.New;
        var ended = new GuestFailureEnded(vm, state.Epoch);
        if (IsInBackup(s, vm) && ReportOf(v, own) is { Finding: GuestFinding.FailsInBackup } down)
            no.Alarm(
                AlarmKind.GuestFailed,
                vm.Value,
                $"{vm} does not answer on {v.Self} ({down.Detail}): it is not restarted while {s.OperationOf(vm)} is running");
        var whyNotJudged = IsMonitored(own.Config, health.Failure) ? WhyNotJudged(s, vm, seen) : "it is no longer monitored";
        if (whyNotJudged is { } why)
            return health.Failure is null ? null : ($"the failure of {vm} is not acted on: {why}", ended);
        if (ReportOf(v, own) is not { } report) return null;
        if (CauseOf(report) is { } cause)
        {
            if (cause == health.Failure?.Cause) return null;
            return (new GuestFailure(cause, report.Detail, 0).Describe(vm, v.Self), new GuestFailed(vm, state.Epoch, cause, report.Detail));
        }
        if (report.Finding == GuestFinding.Answers) return Answered(v, own, health, report);
        if (report.Finding == GuestFinding.Doubtful)
            no.Alarm(AlarmKind.GuestUnchecked, vm.Value, $"{vm} on {v.Self} is not restarted: {report.Detail}");
        // Otherwise the failure stands until the probes answer. A restart must not go ahead on a finding that has been withdrawn.
        return health.Restart is null ? null : ($"{vm} is not restarted after all: its failure is no longer certain", ended);
    }

    private static (string, Event)? Answered(View v, in SeenVm own, GuestHealth health, GuestReport report)
    {
        var (vm, state, _, _) = own;
        if (own.Config!.Health is null or { Probes.IsEmpty: true })
        {
            if (health.Failure is not null) return ($"{vm} works again on {v.Self}", new GuestFailureEnded(vm, state.Epoch));
        }
        else if (!health.Answers || health.Verified != report.Detail)
        {
            // Times are given only from entries that this process has written: it knows when it learned of those.
            var (since, what) = health.Failure is { } failure
                ? (failure.Index, "its failure was noticed")
                : (state.Since, "it began to run");
            var isTimed = v.OwnEntries.Contains(since) && (health.Failure is not null || health.Since < state.Since);
            var after = TimeSpan.FromMilliseconds(Math.Round(v.SinceLearned(since).TotalMilliseconds));
            var time = isTimed ? $", {after.TotalSeconds:0.0} s after {what}" : "";
            var booted = isTimed && health.Failure is null ? after : (TimeSpan?)null;
            return ($"{vm} answers on {v.Self}{time}", new GuestAnswered(vm, state.Epoch, report.Detail, booted));
        }
        var isSteady = health.Restarts > 0 && v.SinceLearned(Math.Max(health.Since, state.Since)) > own.Config.SteadyAfter;
        return isSteady ? ($"the guest of {vm} is stable again", new GuestSteady(vm, state.Epoch)) : null;
    }

    private static string Describe(VmName vm, FailureCause cause, CheckResult result) => (cause, result) switch
    {
        (FailureCause.Storage, CheckResult.Works) => $"can read the disks of {vm}",
        (FailureCause.Storage, CheckResult.Fails) => $"cannot read the disks of {vm} either",
        (_, CheckResult.Works) => $"gets answers from {vm}",
        (_, CheckResult.Fails) => $"confirms the failure of {vm}",
        (_, CheckResult.SeveralFail) => $"reaches neither {vm} nor other guests",
        _ => $"cannot check {vm}",
    };
}
