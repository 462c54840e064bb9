namespace ActorHa.Core;

/// <summary>The target's next entry in a migration.</summary>
internal readonly struct MigrationTarget(ClusterState s, View v, SeenVm found, VmOperation operation, VmMigration m)
{
    private readonly VmName _vm = found.Vm;
    private readonly MigrationReport _report = found.Seen.Migration.Of(m.Id);
    private readonly bool _isPermitted = v.Permits(m.TargetPermission);
    private readonly bool _isSourceLost = !operation.Involves(s, operation.Host);

    /// <summary>What to record; null while it waits.</summary>
    public Decision? Next(Refusals no)
    {
        if (m.Phase == MigrationPhase.HandedOver) return Resume();
        if (MigrationEnd.MayHandOver(s, operation)) return HandOver();
        if (_isSourceLost) return Fail("it did not finish");
        if (!m.IsOurs || m.Failure is not null) return null;
        if (m.Phase == MigrationPhase.Preparing) return Receive(no);
        if (m.IsCommittedByHypervisor && m.Phase > MigrationPhase.Receiving) return null;
        if (!_isPermitted) return Fail($"the agent of {v.Self} was restarted");
        if (v.Stopping) return Fail($"the agent of {v.Self} stops");
        if (m.Phase != MigrationPhase.Receiving || _report[MigrationStep.Receive] is not { } answer) return null;
        if (answer.HasFailed) return Fail(answer.Text, answer.Outcome == MigrationOutcome.Impossible);
        return Decision.Record(
            "migration-ready", $"{v.Self} is ready for {_vm}", Advance(MigrationPhase.Ready) with { Endpoint = answer.Text });
    }

    private Decision? Receive(Refusals no)
    {
        if (found.Config is null) return null;
        if (Eligibility.Of(Purpose.Receive, s, v, _vm, v.Self) is { } obstacle) return Fail(obstacle.Text);
        if (found.Seen.Condition == VmCondition.Running) return Fail($"{v.Self} already has a process of it");
        if (HostEligibility.WhyUnarmed(s, v) is { } unarmed) return no.Say(_vm.Value, $"{_vm} is not migrated yet: {unarmed}");
        return Decision.Record("migration-receive", $"{v.Self} prepares to receive {_vm}", Advance(MigrationPhase.Receiving));
    }

    private Decision? HandOver()
    {
        if (_report[MigrationStep.Await] is not { } answer) return null;
        if (answer.HasFailed) return Fail(answer.Text, answer.Outcome == MigrationOutcome.Impossible);
        if (found.Seen.Condition != VmCondition.Running || found.Seen.Pid != answer.Pid) return Fail($"its process on {v.Self} has ended");
        // That either ends within moments, or this host is fenced. The source does not wait forever.
        if (!s.Host(v.Self).IsFit) return null;
        if (HostEligibility.WhyUnarmed(s, v) is { } unarmed) return Fail(unarmed);
        var epoch = s.LastEpoch.Next();
        return Decision.Record(
            "hand-over",
            $"{v.Self} takes {_vm} over from {operation.Host} ({epoch}, pid {answer.Pid})",
            new VmHandedOver(_vm, v.Self, m.Incarnation, epoch, answer.Pid),
            Advance(MigrationPhase.HandedOver));
    }

    private Decision? Resume()
    {
        if (found.Seen.IsGone) return MigrationEnd.Record(s, _vm, $"{_vm} has ended on {v.Self} right after its migration");
        if (!_isPermitted) return Decision.Record("migration-resume", $"{v.Self} resumes {_vm}", Advance(MigrationPhase.HandedOver));
        return _report[MigrationStep.Resume] switch
        {
            null => null,
            { HasFailed: true } answer => MigrationEnd.Record(s, _vm, $"{_vm} could not be resumed on {v.Self}: {answer.Text}"),
            _ => MigrationEnd.Record(s, _vm, $"{_vm} was migrated live from {operation.Host} to {v.Self}"),
        };
    }

    /// <summary>If the source is still running, it cancels and ends the migration.</summary>
    private Decision Fail(string why, bool isImpossible = false) => _isSourceLost
        ? MigrationEnd.AfterLoss(s, found, $"{operation.Host} was lost during the migration of {_vm}, and {why}: all hosts search")
        : Decision.Record(
            "migration-fail", $"the live migration of {_vm} to {v.Self} is aborted: {why}", new VmMigrationFailed(_vm, why, isImpossible));

    private VmMigrationAdvanced Advance(MigrationPhase phase) => new(_vm, v.Self, v.Run, phase);
}
