using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// Computes a member's next decision from the newest committed state and its view. The first rule with something to record wins, and the
/// others say why they do not act. It runs again after each entry and each change of the view, so restarts, unknown outcomes and takeovers
/// share one code path, and nothing depends on remembering an earlier decision.
/// </summary>
public static class ClusterDecider
{
    // The order is a priority: a rule records only when no rule above it has anything to record. A rule that acts runs in maintenance only
    // if it reports there what it holds back.
    internal static readonly ImmutableArray<(Rule Rule, Modes Modes)> Rules =
    [
        // What this member is and has. The later groups decide by these facts. A host describes its machine before it is admitted, and
        // lists its guests before any report or search, which vouches for that list.
        (DiskFactRules.RecordArrivals, Modes.Protected),
        (MemberRules.Join, Modes.All),
        (HardwareRules.Report, Modes.All),
        (SleepRules.Report, Modes.All),
        (HypervisorQuorum.Report, Modes.All),
        (InventoryRules.RecordGuests, Modes.All),
        (RestoreRules.Report, Modes.Protected),
        (ObserveRules.ReportAfterRestore, Modes.Observing),
        (ObserveRules.RecordReturn, Modes.Observing),

        // How an open fence ends. A sign of life, a false "off" and the power that was found are recorded before any proof. A failed
        // drill ends before EndAttempt would go on to the next level.
        (FenceRules.WithdrawOwn, Modes.Protected),
        (FenceRules.WithdrawSeen, Modes.Protected),
        (FailedDrills.End, Modes.Protected),
        (FalseOffRules.Disarm, Modes.All),
        (PowerCutRules.RecordPowerFound, Modes.Protected),
        (PowerCutRules.RecordStartAfterProof, Modes.Protected),
        (FenceRules.EndAttempt, Modes.Protected),
        (FenceLevels.SkipDisarmed, Modes.Protected),
        (FenceRules.Prove, Modes.Protected),
        (FenceRules.CheckReported, Modes.Protected),
        (WatchdogRules.ProveReset, Modes.Protected),
        (UnneededFences.End, Modes.Protected),

        // Admission and new power-offs. These follow the rules that end a fence, so a request that can be withdrawn gets no power-off.
        // An open request goes on before another is made.
        (MemberRules.Admit, Modes.All),
        (MemberRules.RecordNotJoined, Modes.Protected),
        (TrialRules.Step, Modes.Observing),
        (FenceRules.AuthorisePowerOff, Modes.Protected),
        (WatchdogDisputes.End, Modes.Normal | Modes.Stopped),
        (FenceRules.RecordProgress, Modes.Protected),
        (FenceRules.RecordStall, Modes.Normal),
        (FenceRules.Request, Modes.Normal | Modes.Maintenance),

        // Power-on, drills and arming. A drill is invalidated before the arming, and a watchdog is armed before any VM starts.
        (FailedDrills.RestorePower, Modes.Protected),
        (PowerRules.EndPowerOn, Modes.Protected),
        (PowerRules.OrderPowerOn, Modes.Protected),
        (DrillRules.Step, Modes.Protected),
        (WatchdogDrillRules.Step, Modes.Protected),
        (WatchdogDrillRules.InvalidateDrill, Modes.Protected),
        (ArmingRules.Arm, Modes.All),
        (WatchdogArming.Arm, Modes.Protected),

        // Observe mode, which records what the hosts do, and starts and stops nothing.
        (ObserveRules.Disarm, Modes.Observing),
        (ObserveRules.RecordGivenBack, Modes.Observing),
        (DiskRules.RecordChanges, Modes.Observing),
        (ObserveRules.RecordVms, Modes.Observing),
        (ObserveRules.RecordSilence, Modes.Observing),

        // What has happened to the VMs. Tasks and migrations come before StopStray, which would kill their processes. Changed
        // disks and a VM's departure are recorded before the end of its process, so that no restart uses old facts.
        (OperationRules.Begin, Modes.Normal | Modes.Stopped),
        (MigrationRules.RecordIncoming, Modes.Normal | Modes.Stopped),
        (StrayRules.StopStray, Modes.Protected),
        (DiskRules.RecordChanges, Modes.Protected),
        (OutsideRules.RecordDepartureOrArrival, Modes.Protected),
        (InventoryRules.RecordProcesses, Modes.Protected),
        (MigrationRules.Step, Modes.Protected),
        (ProcessRules.Observe, Modes.Protected),
        (OperationRules.AdoptOrEnd, Modes.Protected),
        (SearchRules.Search, Modes.Normal | Modes.Stopped),
        (AdoptionRules.Adopt, Modes.Normal | Modes.Stopped),
        (ReplicationRules.EndStep, Modes.All),
        (ReplicaReports.RecordChanges, Modes.All),
        (FailoverUndo.GoBack, Modes.Normal),
        (DiskRules.Pin, Modes.Protected),

        // Moves, stops and starts. A VM's identity and definition are recorded before a host takes or starts it.
        (GroupMoves.ContinueOrEnd, Modes.Normal),
        (TiedPartners.MoveBack, Modes.Normal),
        (MoveRules.Begin, Modes.Normal),
        (MoveRules.ConfirmRestart, Modes.Normal),
        (Evacuation.MoveNextVm, Modes.Normal),
        (CheckPauseRules.End, Modes.Protected),
        (HealthRules.Record, Modes.Protected),
        (VmRules.Release, Modes.Protected),
        (RetryRules.TryAgain, Modes.Normal),
        (FreezeRules.EndWait, Modes.Normal),
        (IdentityRules.RecordIdentity, Modes.All),
        (DescribeRules.Describe, Modes.All),
        (ShutdownTimeRules.Follow, Modes.All),
        (GiveBackRules.RecordDefinitions, Modes.Protected),
        (OperationRules.Relocate, Modes.Normal | Modes.Stopped),
        (VmRules.Take, Modes.Normal | Modes.Maintenance),
        (StartRules.Start, Modes.Normal | Modes.Maintenance),
        (ReplicationRules.BeginStep, Modes.Protected),
        (StartOrderRules.RecordTimeoutOrEnd, Modes.Normal | Modes.Maintenance),
        (DiskFactRules.RecordChanges, Modes.All),

        // Policies that move or restart running VMs. These follow the starts, so that they never delay the start of a VM that is down.
        (LinkRules.Reconnect, Modes.All),
        (LinkRules.NoteProgress, Modes.Normal),
        (LinkRules.Isolate, Modes.Normal),
        (StandbyRules.MoveNextVm, Modes.Normal),
        (HealthRules.Check, Modes.Protected),
        (RecoveryRules.Restart, Modes.Protected),
        (StorageRules.Fence, Modes.Normal | Modes.Maintenance),
        (FailbackRules.ResetAttempts, Modes.Protected),
        (FailbackRules.MoveBack, Modes.Normal | Modes.Maintenance),

        // Expiries, warnings and the checkpoint. Every other entry comes before the checkpoint.
        (PowerRules.DropPowerOn, Modes.Protected),
        (MemberRules.EndMaintenance, Modes.Maintenance | Modes.Stopped),
        (ClusterStopRules.End, Modes.Stopped | Modes.Maintenance),
        (PowerOffLifetime.Expire, Modes.All),
        (PowerCutRules.Lapse, Modes.All),
        (MemberRules.ResetFenceCount, Modes.Protected),
        (SilenceRules.Record, Modes.All),
        (UnknownReplicas.ChooseRunningCopy, Modes.Protected),
        (LostMembers.Warn, Modes.All),
        (MemberRules.WarnOfNoTolerance, Modes.All),
        (FenceLevels.Warn, Modes.All),
        (LinkRules.Warn, Modes.All),
        (WaitingVms.Warn, Modes.Normal | Modes.Maintenance),
        (VmRules.WarnOfStuck, Modes.Normal | Modes.Stopped),
        (PlannedStops.Warn, Modes.Normal | Modes.Maintenance),
        (FailureWarnings.Warn, Modes.Protected),
        (AffinityWarnings.Warn, Modes.Protected),
        (DiskRules.Warn, Modes.Protected),
        (DataWarnings.Warn, Modes.All),
        (ReplicaWarnings.Warn, Modes.All),
        (MemberRules.WarnOfSharedName, Modes.All),
        (TrustRules.Warn, Modes.All),
        (CheckpointRules.Take, Modes.All),
    ];

    /// <summary>A stopped cluster can be in maintenance too. A rule must then name both.</summary>
    private static Modes ModeOf(ClusterState s)
    {
        if (s.IsObserving) return Modes.Observing;
        var stopped = s.IsStopped ? Modes.Stopped : Modes.None;
        if (s.Maintenance is not null) return Modes.Maintenance | stopped;
        return s.IsStopped ? Modes.Stopped : Modes.Normal;
    }

    /// <summary>This member's next entry, if any, and all current refusals.</summary>
    public static Findings Decide(ClusterState s, View v)
    {
        var findings = Decide(s, v, Rules);
        return findings.Next is { Rule: "active" } running ? findings with { Next = WithStarts(s, v, running) } : findings;
    }

    /// <summary>
    /// A start that has ended makes room for the next, which shares its entry. All rules are evaluated for that, so a start never
    /// overtakes an entry that would have come between the two.
    /// </summary>
    private static Decision WithStarts(ClusterState s, View v, Decision running)
    {
        if (s.Derived.Unstarted.Length == 0) return running;
        var after = s.Evolve(running.Events, s.Index + 1);
        return Decide(after, v, Rules).Next is { Rule: "start" } starts ? Decision.Together(running, starts) : running;
    }

    /// <summary>The first decision of these rules.</summary>
    internal static Findings Decide(ClusterState s, View v, ImmutableArray<(Rule Rule, Modes Modes)> rules)
    {
        if (WhyNotDecide(s, v) is { } alarm) return new(null, [alarm]);

        var no = new Refusals();
        if (OutdatedMembers.WhyNotDecide(s, v) is { } outdated)
        {
            no.Add(outdated);
            rules = [(MemberRules.Join, Modes.All)];
        }

        var mode = ModeOf(s);
        foreach (var (rule, modes) in rules)
        {
            if ((modes & mode) != mode) continue;
            if (rule(s, v, no) is not { Acts: true } decision) continue;

            // A decision that cannot be recorded does not block the later rules.
            if (WhyUnrecordable(s, v, decision) is { } wait)
            {
                no.Add(wait);
                continue;
            }

            var unsigned = Signatures.WhyNot(s, v, decision.Events);
            if (unsigned is null) return new(decision, no.All);

            // A witness goes on to the next rule. It leaves this decision to the hosts, which have the same rule.
            if (v.IsHost) return new(null, [new(v.Self.Value, unsigned, AlarmKind.NotSigned)]);
        }
        return new(null, no.All);
    }

    /// <summary>Why this member evaluates no rule at all; null = it does.</summary>
    private static Refusal? WhyNotDecide(ClusterState s, View v)
    {
        if (s.ConfigNumber == 0)
            return new(v.Self.Value, "no configuration has been applied yet: run actorha config apply FILE", AlarmKind.NoConfiguration);
        if (!v.Quorate) return LostMajority.Alarm(s, v);
        if (Membership.WhyNoMember(s, v) is { } stranger) return stranger;
        if (MemberRules.OtherMachine(s, v) is { } other) return new(v.Self.Value, other, AlarmKind.TwoOfOneName);
        return null;
    }

    /// <summary>Why a decision cannot be an entry now: an older member could not read it, or the journal has no room for it.</summary>
    private static Refusal? WhyUnrecordable(ClusterState s, View v, Decision decision)
    {
        var unread = Readers.WhyNot(s, decision.Events.SelectMany(SchemaAdditions.In));
        var wait = unread ?? LowSpacePolicy.WhyNot(v, decision.Events);
        if (wait is not null) return new(v.Self.Value, $"rule \"{decision.Rule}\" waits: {wait}");
        if (JournalCodec.WhyTooLarge(decision.Events) is { } large)
            return new(v.Self.Value, $"rule \"{decision.Rule}\" makes {large}", AlarmKind.EntryTooLarge);
        return null;
    }
}
