using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// Computes a member's next decision from the newest committed state and its view. The first rule with something to record wins, and the
/// others say why they do not act. It runs again after each entry and each change of the view, so restarts, unknown outcomes and takeovers
/// share one code path, and nothing depends on remembering an earlier decision.
/// </summary>
public static class ClusterDecider
{
    // Facts about this member come first, then what stops a fence, then what fences, then the VMs. A rule that acts runs in maintenance
    // only if it reports there what it holds back.
    private static readonly ImmutableArray<(Rule Rule, Modes Modes)> Rules =
    [
        (DiskFactRules.FollowArrivals, Modes.Protected),
        (MemberRules.Join, Modes.All),
        (HardwareRules.Report, Modes.All),
        (SleepRules.Report, Modes.All),
        (HypervisorQuorum.Report, Modes.All),
        (InventoryRules.Guests, Modes.All),
        (RestoreRules.Report, Modes.Protected),
        (ObserveRules.Restored, Modes.Observing),
        (ObserveRules.Back, Modes.Observing),
        (FenceRules.WithdrawOwn, Modes.Protected),
        (FenceRules.WithdrawSeen, Modes.Protected),
        (FailedDrills.End, Modes.Protected),
        (FalseOffRules.Disarm, Modes.All),
        (PowerCutRules.Follow, Modes.Protected),
        (FenceRules.End, Modes.Protected),
        (FenceLevels.SkipDisarmed, Modes.Protected),
        (FenceRules.Prove, Modes.Protected),
        (FenceRules.CheckReported, Modes.Protected),
        (WatchdogRules.Expired, Modes.Protected),
        (UnneededFences.End, Modes.Protected),
        (MemberRules.Admit, Modes.All),
        (MemberRules.NotJoined, Modes.Protected),
        (TrialRules.Step, Modes.Observing),
        (FenceRules.Switch, Modes.Protected),
        (WatchdogDisputes.End, Modes.Normal | Modes.Stopped),
        (FenceRules.Progress, Modes.Protected),
        (FenceRules.Stall, Modes.Normal),
        (FenceRules.Request, Modes.Normal | Modes.Maintenance),
        (FailedDrills.RestorePower, Modes.Protected),
        (PowerRules.End, Modes.Protected),
        (PowerRules.Again, Modes.Protected),
        (DrillRules.Step, Modes.Protected),
        (WatchdogDrillRules.Step, Modes.Protected),
        (WatchdogDrillRules.Void, Modes.Protected),
        (ArmingRules.Arm, Modes.All),
        (WatchdogArming.Arm, Modes.Protected),
        (ObserveRules.Disarm, Modes.Observing),
        (ObserveRules.GiveBack, Modes.Observing),
        (DiskRules.Follow, Modes.Observing),
        (ObserveRules.Vms, Modes.Observing),
        (ObserveRules.Silence, Modes.Observing),
        (OperationRules.Begin, Modes.Normal | Modes.Stopped),
        (MigrationRules.Notice, Modes.Normal | Modes.Stopped),
        (StrayRules.Adopt, Modes.Normal | Modes.Stopped),
        (StrayRules.Stray, Modes.Protected),
        (DiskRules.Follow, Modes.Protected),
        (OutsideRules.Follow, Modes.Protected),
        (InventoryRules.Processes, Modes.Protected),
        (MigrationRules.Step, Modes.Protected),
        (ProcessRules.Observe, Modes.Protected),
        (OperationRules.Follow, Modes.Protected),
        (SearchRules.Search, Modes.Normal | Modes.Stopped),
        (SearchRules.Adopt, Modes.Normal | Modes.Stopped),
        (ReplicationRules.End, Modes.All),
        (ReplicaReports.Follow, Modes.All),
        (DiskRules.Pin, Modes.Protected),
        (GroupMoves.Follow, Modes.Normal),
        (MoveRules.Begin, Modes.Normal),
        (MoveRules.ConfirmRestart, Modes.Normal),
        (Evacuation.Next, Modes.Normal),
        (CheckPauseRules.End, Modes.Protected),
        (HealthRules.Record, Modes.Protected),
        (VmRules.Release, Modes.Protected),
        (RetryRules.TryAgain, Modes.Normal),
        (FreezeRules.Thaw, Modes.Normal),
        (IdentityRules.Follow, Modes.All),
        (DescribeRules.Describe, Modes.All),
        (GiveBackRules.Follow, Modes.Protected),
        (OperationRules.Relocate, Modes.Normal | Modes.Stopped),
        (VmRules.Take, Modes.Normal | Modes.Maintenance),
        (StartRules.Start, Modes.Normal | Modes.Maintenance),
        (ReplicationRules.Begin, Modes.Protected),
        (StartOrderRules.Follow, Modes.Normal | Modes.Maintenance),
        (DiskFactRules.Follow, Modes.All),
        (LinkRules.Reconnect, Modes.All),
        (LinkRules.NoteProgress, Modes.Normal),
        (LinkRules.Isolate, Modes.Normal),
        (StandbyRules.Empty, Modes.Normal),
        (HealthRules.Check, Modes.Protected),
        (RecoveryRules.Restart, Modes.Protected),
        (StorageRules.Fence, Modes.Normal | Modes.Maintenance),
        (FailbackRules.Forget, Modes.Protected),
        (FailbackRules.Next, Modes.Normal | Modes.Maintenance),
        (PowerRules.Lapse, Modes.Protected),
        (MemberRules.EndMaintenance, Modes.Maintenance | Modes.Stopped),
        (ClusterStopRules.End, Modes.Stopped | Modes.Maintenance),
        (PowerOffLifetime.Expire, Modes.All),
        (MemberRules.Forget, Modes.Protected),
        (SilenceRules.Record, Modes.All),
        (UnknownReplicas.Follow, Modes.Protected),
        (LostMembers.Warn, Modes.All),
        (MemberRules.Tolerance, Modes.All),
        (FenceLevels.Warn, Modes.All),
        (LinkRules.Warn, Modes.All),
        (WaitingVms.Warn, Modes.Normal | Modes.Maintenance),
        (VmRules.WarnOfStuck, Modes.Normal | Modes.Stopped),
        (FailureWarnings.Say, Modes.Protected),
        (AffinityWarnings.Say, Modes.Protected),
        (DiskRules.Warn, Modes.Protected),
        (DataWarnings.Say, Modes.All),
        (ReplicaWarnings.Say, Modes.All),
        (MemberRules.Names, Modes.All),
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
    public static Findings Decide(ClusterState s, View v) => Decide(s, v, Rules);

    /// <summary>The same with other rules.</summary>
    internal static Findings Decide(ClusterState s, View v, ImmutableArray<(Rule Rule, Modes Modes)> rules)
    {
        var no = new Refusals();
        if (s.ConfigNumber == 0)
            return new(
                null,
                [new(v.Self.Value, "no configuration has been applied yet: run actorha config apply FILE", AlarmKind.NoConfiguration)]);
        if (!v.Quorate) return new(null, [LostMajority.Alarm(s, v)]);
        if (Membership.WhyNoMember(s, v) is { } stranger) return new(null, [stranger]);
        if (MemberRules.OtherMachine(s, v) is { } other) return new(null, [new(v.Self.Value, other, AlarmKind.TwoOfOneName)]);
        var mode = ModeOf(s);
        foreach (var (rule, modes) in rules)
        {
            if ((modes & mode) != mode || rule(s, v, no) is not { Acts: true } decision) continue;
            // A decision that cannot be recorded does not block the later rules.
            if (decision.Events.Select(e => Readers.WhyNot(s, e)).FirstOrDefault(why => why is not null) is { } unread)
                no.Say(v.Self.Value, $"rule \"{decision.Rule}\" waits: {unread}");
            else if (LowSpacePolicy.WhyNot(v, decision.Events) is { } full) no.Say(v.Self.Value, $"rule \"{decision.Rule}\" waits: {full}");
            else if (JournalCodec.WhyTooLarge(decision.Events) is { } large)
                no.Alarm(AlarmKind.EntryTooLarge, v.Self.Value, $"rule \"{decision.Rule}\" makes {large}");
            else if (Signatures.WhyNot(s, v, decision.Events) is not { } unsigned) return new(decision, no.All);
            // A witness leaves it to the hosts, which have the same rule.
            else if (v.IsHost) return new(null, [new(v.Self.Value, unsigned, AlarmKind.NotSigned)]);
        }
        return new(null, no.All);
    }
}
