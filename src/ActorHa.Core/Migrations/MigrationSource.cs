namespace ActorHa.Core;

/// <summary>The source's next entry in a migration that ActorHa has begun, until the hand-over.</summary>
internal readonly struct MigrationSource(ClusterState s, View v, SeenVm found, VmOperation operation, VmMigration m)
{
    /// <summary>The target arms its watchdog and starts a process within this time.</summary>
    private static readonly TimeSpan PrepareWithin = TimeSpan.FromSeconds(60);

    /// <summary>The guest is paused until the target takes it over, which takes milliseconds.</summary>
    private static readonly TimeSpan HandOverWithin = TimeSpan.FromSeconds(15);

    private readonly VmName _vm = found.Vm;
    private readonly MigrationReport _report = found.Seen.Migration.Of(m.Id);
    private readonly bool _isPermitted = v.Permits(m.SourcePermission);

    /// <summary>What to record; null while it waits.</summary>
    public Decision? Next()
    {
        // Even if it has failed or was cancelled meanwhile: the target has the only copy, which may still be paused.
        if (HasLeft && !m.WasSent) return Sent();
        if (m.Failure is not null) return Cancel();
        if (WhyFail() is var (why, isImpossible))
            return Decision.Record(
                "migration-fail",
                $"the live migration of {_vm} to {m.Target} is aborted: {why}",
                new VmMigrationFailed(_vm, why, isImpossible),
                Advance(MigrationPhase.Cancelling));
        if (m.Phase == MigrationPhase.Ready && (m.IsCommittedByHypervisor || v.Now < MigrationOrders.FinishBy(v, m.Target)))
            return Decision.Record("migration-send", $"{v.Self} copies the memory of {_vm} to {m.Target}", Advance(MigrationPhase.Sending));
        if (m.Phase != MigrationPhase.Sending) return null;
        if (!m.IsCommittedByHypervisor) return _report.IsDone(MigrationStep.Finish) ? Sent() : null;
        // A task that an earlier agent process has begun goes on without it.
        var isOver = _isPermitted ? _report.IsDone(MigrationStep.Send) : IsIdle;
        return isOver ? MigrationEnd.Record(s, _vm, $"the hypervisor has finished migrating {_vm} to {m.Target}: all hosts search") : null;
    }

    /// <summary>A hypervisor that commits by itself has resumed the target if its task succeeded.</summary>
    private bool HasLeft => m.IsCommittedByHypervisor
        ? m.Phase >= MigrationPhase.Sending && IsIdle && !_report.IsDone(MigrationStep.Send) && HasNoGuest
        : _report.IsDone(MigrationStep.Send) || _report[MigrationStep.Finish] is { HasLeft: true };

    private bool IsIdle => OperationRecords.IsIdle(found.Seen, operation);

    private bool HasNoGuest => found.Seen.IsGone || found.Seen.Activity.IsInert == true;

    private bool HasProcess => !HasLeft && !found.Seen.IsGone;

    private Decision Sent()
    {
        var because = m.IsCommittedByHypervisor
            ? $"{v.Self} no longer has the guest of {_vm}: {m.Target} takes it over if it has arrived"
            : $"{v.Self} has sent all of {_vm}, and no longer runs its guest";
        return Decision.Record("migration-sent", because, Advance(MigrationPhase.Sent));
    }

    private Decision? Cancel()
    {
        if (m.Phase != MigrationPhase.Cancelling || !_isPermitted)
            return Decision.Record("migration-cancel", $"{v.Self} aborts the migration of {_vm}", Advance(MigrationPhase.Cancelling));
        return _report[MigrationStep.Cancel] is null || _report.IsWorking || (m.IsCommittedByHypervisor && !IsIdle)
            ? null
            : MigrationEnd.Record(s, _vm, $"the migration of {_vm} to {m.Target} was aborted: {m.Failure}");
    }

    private (string Why, bool IsImpossible)? WhyFail()
    {
        foreach (var step in (ReadOnlySpan<MigrationStep>)[MigrationStep.Finish, MigrationStep.Send])
            if (_report[step] is { HasFailed: true } answer && !HasLeft)
                return (answer.Text, answer.Outcome == MigrationOutcome.Impossible);
        if (!operation.Involves(s, m.Target)) return ($"{m.Target} was lost", false);
        // Nothing is left here to go back to, so it is worth waiting for the target.
        if (m.Phase == MigrationPhase.Sent && !HasProcess) return null;
        return (WhyNotWanted() ?? WhyStuck()) is { } why ? (why, false) : null;
    }

    private string? WhyNotWanted()
    {
        if (found.Config is null) return "it is no longer configured";
        if (!found.State.Wanted) return "an operator stopped it";
        if (s.Host(m.Target).IsClosed) return $"{m.Target} has a fence pending";
        if (m.Phase < MigrationPhase.Sending && !HasProcess) return "its process has ended";
        if (m.IsCommittedByHypervisor && m.Phase == MigrationPhase.Sending) return null;
        if (v.Stopping && !s.Host(v.Self).Leaving) return $"the agent of {v.Self} stops";
        return m.Phase >= MigrationPhase.Sending && !_isPermitted ? $"the agent of {v.Self} was restarted" : null;
    }

    private string? WhyStuck()
    {
        var age = v.SinceLearned(operation.Index);
        if (m.Phase < MigrationPhase.Sending && age > PrepareWithin) return $"{m.Target} was not ready within {Spans.Of(PrepareWithin)}";
        if (m.Phase == MigrationPhase.Sent)
        {
            var isLate = v.Now - found.Seen.MigrationSince > HandOverWithin;
            return isLate || v.Peer(m.Target).Verdict is Verdict.AgentSilent or Verdict.Silent ? $"{m.Target} did not take it over" : null;
        }
        var limit = s.Config.Policies.MigrationTimeout;
        if (age > limit)
            return $"it did not finish within {Spans.Of(limit)}; its guest may write memory faster than the network carries it";
        return v.Now - v.LeavingSince > limit ? $"{v.Self} is being shut down, and has waited for {Spans.Of(limit)}" : null;
    }

    private VmMigrationAdvanced Advance(MigrationPhase phase) => new(_vm, v.Self, v.Run, phase);
}
