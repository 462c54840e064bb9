using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>A command from an operator, or from the system that stops the agent, with the name of who gave it.</summary>
public closed record Command(string Operator);

/// <summary>Starts a VM, or stops it for good.</summary>
public sealed record WantVm(VmName Vm, bool Running, string Operator) : Command(Operator)
{
    /// <summary>A stop does not wait for the open operation, such as a backup, and kills a guest that does not shut down.</summary>
    public bool Force { get; init; }
}

/// <summary>Moves a VM; without a target to the best other host.</summary>
public sealed record MoveVm(VmName Vm, MemberName? Target, string Operator) : Command(Operator)
{
    /// <summary>Live or offline.</summary>
    public MoveMode Mode { get; init; }

    /// <summary>It does not wait for the open operation, such as a backup, and kills a guest that does not shut down.</summary>
    public bool Force { get; init; }
}

/// <summary>Begins or ends maintenance.</summary>
public sealed record SetMaintenance(bool On, TimeSpan? For, string Operator) : Command(Operator);

/// <summary>Powers a host on, or off with the same proof as a fence.</summary>
public sealed record PowerHost(MemberName Host, bool On, bool Force, string Operator) : Command(Operator)
{
    /// <summary>The self-test's guest, which may lose its power without <see cref="Force"/>.</summary>
    public VmName? Disposable { get; init; }
}

/// <summary>Powers a host without VMs off and on again, with the usual proof, and measures each step.</summary>
public sealed record DrillHost(MemberName Host, string Operator) : Command(Operator)
{
    /// <summary>Guests may lose their power: the unmanaged ones on the host, and any other if an untested plug is wrong.</summary>
    public bool Force { get; init; }

    /// <summary>The fence level to test, from 0; null = see <see cref="FenceLevels.ToDrill"/>.</summary>
    public int? Level { get; init; }

    /// <inheritdoc cref="PowerHost.Disposable"/>
    public VmName? Disposable { get; init; }
}

/// <summary>An operator states that the host's power is physically removed.</summary>
public sealed record ConfirmFence(MemberName Host, string TypedName, string Operator) : Command(Operator);

/// <summary>Resets a host's fence count, so that it may be admitted again.</summary>
public sealed record ReleaseHost(MemberName Host, string Operator) : Command(Operator);

/// <summary>Applies a configuration that has already been validated.</summary>
public sealed record ApplyConfig(string Text, string Sha256, ClusterConfig Config, long? Expected, string Operator) : Command(Operator)
{
    /// <summary>New keys that the text sets, even to their defaults, because the text is also parsed on every member.</summary>
    public IReadOnlyList<SchemaAddition> NewKeys { get; init; } = [];

    /// <summary>VMs that get the disks which the file names, also where they have written to newer ones.</summary>
    public IReadOnlyList<VmName> AllowOldDisks { get; init; } = [];

    /// <summary>VMs that it removes, and that go back to their hypervisors instead of being shut down.</summary>
    public IReadOnlyList<VmName> Release { get; init; } = [];

    /// <summary>VMs that it adds, and that were stopped when they were last seen.</summary>
    public IReadOnlyList<VmName> KeepStopped { get; init; } = [];

    /// <summary>What the history is to say about a change that no operator has seen.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>What a backup says about its VMs. It counts only with a cluster's first configuration.</summary>
    public IReadOnlyList<VmRestoredFromBackup> FromBackup { get; init; } = [];
}

/// <summary>The agent will stop and be back.</summary>
public sealed record AnnounceStop(TimeSpan Within, string Operator) : Command(Operator);

/// <summary>The host is being shut down.</summary>
public sealed record LeaveHost(string Operator) : Command(Operator)
{
    /// <summary>The host is going to boot again at once.</summary>
    public bool IsReboot { get; init; }
}

/// <summary>What an operator's command records, or why it is refused. Pure, as everything that decides.</summary>
public static class CommandDecider
{
    /// <summary>Decides a command. A decision without events is a refusal, and its explanation is the reason.</summary>
    public static Decision Decide(ClusterState s, View v, Command command)
    {
        var decision = Choose(s, v, command);
        if (!decision.Acts) return decision;
        if (Signatures.WhyNot(s, v, decision.Events) is { } unsigned) return Decision.NotHere(unsigned);
        var why = WhyUnread(s, command, decision.Events.SelectMany(SchemaAdditions.In)) ?? LowSpacePolicy.WhyNot(v, decision.Events);
        return why is null ? decision : Decision.Refused(why);
    }

    private static string? WhyUnread(ClusterState s, Command command, IEnumerable<SchemaAddition> words)
    {
        if (command is not ApplyConfig c) return Readers.WhyNot(s, words);
        // A member that is being removed need not read the entry.
        bool Stays(MemberName m) => c.Config.Hosts.ContainsKey(m) || c.Config.Witnesses.Contains(m);
        return Readers.WhyNot(s, words, Stays) ?? Readers.WhyNot(s, c.NewKeys, Stays);
    }

    private static Decision Choose(ClusterState s, View v, Command command) => command switch
    {
        // This includes an agent stop, which would be announced in the other machine's name.
        _ when MemberRules.OtherMachine(s, v) is { } other => Decision.Refused(other),
        _ when Membership.HasMembers(s) && Membership.WhyNoMember(s, v) is { } stranger => Decision.NotHere(stranger.Because),
        not AnnounceStop when OutdatedMembers.WhyNotDecide(s, v) is { } outdated =>
            Decision.Refused(outdated.Because, isTemporary: !outdated.Alarm),
        ApplyConfig c => ConfigCommand.Apply(s, v, c),
        _ when s.ConfigNumber == 0 => Decision.Refused("no configuration has been applied yet: run actorha config apply FILE"),
        not TrustCommand when s.IsObserving && ModeCommands.WhileObserving(v, command) is { } answer => answer,
        ClaimDisks when !v.Quorate => Decision.Refused("not quorate: nothing can be recorded", isTemporary: true),
        _ when !v.Quorate => Decision.NotHere("not quorate: nothing can be recorded"),
        MoveVm or RequestStart or Unprotect when s.IsStopped => Decision.Refused($"{ClusterStop.Reason}: first run actorha cluster start"),
        TrustCommand c => TrustRules.Decide(s, v, c),
        AcceptJournal => Decision.Refused("only the decision loop can accept a journal"),
        Protect c => ModeCommands.Decide(s, v, c),
        Unprotect c => ModeCommands.Decide(s, v, c),
        WantVm c => Want(s, c),
        MoveVm c => MoveCommand.Answer(s, c),
        RecordUndoneChange c => DescribeRules.Decide(s, c),
        PauseChecks c => CheckPauseRules.Decide(s, c),
        CancelMove c => GroupMoves.Cancel(s, c),
        RequestStart c => StartGrants.Decide(s, v, c),
        ClaimDisks c => DiskClaims.Decide(s, v, c),
        ClaimReplica c => DiskClaims.Decide(s, v, c),
        DiscardCopy c => ReplicaCommands.Decide(s, c),
        UseCopy c when SavedMemory.IsGivenUpBy(s, c) => SavedMemory.GiveUp(s, c),
        UseCopy c when s.Vm(c.Vm).IsReplicaUnknown => UnknownReplicas.Choose(s, v, c),
        UseCopy c when s.Vm(c.Vm).Replication is { } r => ReplicaCommands.Decide(s, v, c, r),
        UseCopy c => DiskClaims.Decide(s, v, c),
        SetMaintenance c => Maintain(s, c),
        StopCluster c => ClusterStopRules.Decide(s, c),
        StartCluster c => ClusterStopRules.Decide(s, c),
        SetStandby c => StandbyRules.Order(s, c),
        PowerHost { On: true } c => PowerCommands.PowerOn(s, v, c),
        PowerHost c => PowerCommands.PowerOff(s, v, c),
        DrillHost c => DrillRules.Begin(s, v, c),
        DrillWatchdog c => WatchdogDrillRules.Begin(s, v, c),
        ConfirmFence c => ConfirmCommand.Confirm(s, v, c),
        ReleaseHost c when !s.Config.Hosts.ContainsKey(c.Host) => Decision.Refused($"there is no host {c.Host}"),
        ReleaseHost c =>
            Decision.Record(
                "host release", $"{c.Operator} releases {c.Host}: its fence count is reset", new HostReleased(c.Host, c.Operator)),
        AnnounceStop c => Decision.Record("agent stop", $"the agent of {v.Self} stops for at most {c.Within.TotalSeconds:0} s", new AgentStopAnnounced(v.Self, c.Within)),
        LeaveHost when !v.IsHost => Decision.Record("agent stop", $"the agent of {v.Self} stops", new AgentStopAnnounced(v.Self, TimeSpan.Zero)),
        LeaveHost c =>
            Decision.Record(
                "host leave",
                $"{v.Self} is being shut down: its VMs leave it",
                new HostLeaving(v.Self, s.Host(v.Self).Joined) { IsReboot = c.IsReboot }),
    };

    private static Decision Want(ClusterState s, WantVm c)
    {
        var isForcedStop = c is { Force: true, Running: false };
        Event[] kills = isForcedStop ? [.. PlannedStops.Force(s, [c.Vm])] : [];
        var isConfigured = s.Config.Vms.ContainsKey(c.Vm);
        // The guest of a removed VM may not have shut down.
        if (!isConfigured && kills.Length == 0) return Decision.Refused($"there is no VM {c.Vm}");
        if (s.Maintenance is { } m) return Decision.Refused(m.Refusal);
        var state = s.Vm(c.Vm);
        var isDown = s.PhaseOf(c.Vm) is VmPhase.Waiting or VmPhase.Stopped or VmPhase.Assigned;
        if (c.Running && state.Outside is not null)
            return Decision.Record(
                "vm start",
                $"{c.Operator} starts {c.Vm}, and states that it does not run outside the cluster",
                new VmWanted(c.Vm, true, c.Operator), new VmReturned(c.Vm));
        if (c.Running && isDown && state.Unsettled is not null)
            return Decision.Record(
                "vm start",
                $"{c.Operator} starts {c.Vm} on the disks of its definition, although {state.Unsettled}",
                new VmWanted(c.Vm, true, c.Operator), new VmDisksUnsettled(c.Vm, null));
        var isDone = state.Wanted == c.Running && (!c.Running || s.IsOwned(c.Vm) && state.GaveUpOn.IsEmpty && state.Failures == 0);
        Event[] overrides = isForcedStop ? [.. OperationRecords.Override(s, [c.Vm], c.Operator)] : [];
        Event[] stopped = isConfigured ? [new VmWanted(c.Vm, false, c.Operator)] : [];
        var how = overrides.Length > 0 ? $" without waiting for {s.OperationOf(c.Vm)}" : ", and killed if it does not shut down";
        if (overrides.Length + kills.Length > 0)
            return Decision.Record("vm stop", $"{c.Operator} wants {c.Vm} stopped{how}", [.. stopped, .. overrides, .. kills]);
        if (isDone && !state.StartedByHand && TimedOutStop.Of(state) is null)
            return Decision.Already($"{c.Vm} is {(c.Running ? "set to run" : "stopped by an operator")} already");
        return Decision.Record(c.Running ? "vm start" : "vm stop", $"{c.Operator} wants {c.Vm} {(c.Running ? "running" : "stopped")}", new VmWanted(c.Vm, c.Running, c.Operator));
    }

    private static Decision Maintain(ClusterState s, SetMaintenance c)
    {
        if (!c.On) return s.Maintenance is null
            ? Decision.Already("maintenance is already off")
            : Decision.Record("maintenance off", $"{c.Operator} ends maintenance", Searches.EndMaintenance(s, c.Operator));
        if (s.Hosts.FirstOrDefault(h => h.Value is { IsClosed: true, Counts: true }) is { Value: not null } closed)
            return Decision.Refused($"{closed.Key} is being fenced: wait until that is over");
        var length = c.For is { } t ? $" for {Spans.Of(t)}" : "";
        return Decision.Record(
            "maintenance on",
            $"{c.Operator} begins maintenance{length}: nothing is started, stopped or fenced",
            new MaintenanceBegan(c.Operator, c.For));
    }
}
