using static ActorHa.Core.ObstacleKind;

namespace ActorHa.Core;

/// <summary>Whether a host has a VM's current data, and nothing else writes to it (rule 21).</summary>
internal static class DiskAccess
{
    /// <summary>The message for this obstacle; null if it does not apply.</summary>
    public static string? Check(ObstacleKind kind, in Question q)
    {
        var (s, v, vm, host) = q;
        return kind switch
        {
            LocalDisk when q.VmState.Pin is { } pin && !NewestData.OfLocalDisk(q.VmState, host).IsYes =>
                q.Say(v is null ? $"cannot leave {pin.Host}: {pin.Reason}" : $"has a disk that only {pin.Host} has"),
            OldCopy when q.VmState.Storage is not null && NewestData.OfCopies(s, vm, host) is { IsYes: false } data =>
                q.Say($"cannot run on {host}: {data.Reason}"),
            OutdatedCopy when q.VmState.Replication is { } r && (r.On(host).Outdated is not null || r.Takeover is not null) =>
                q.Say($"may have newer data on {r.Source} than on {host}"),
            OutdatedCopy when q.VmState.Replication?.Chosen is { } chosen => q.Say($"is to start on the copy that {chosen} has"),

            // An operator's own migration can copy whole disks.
            NoReplica when q is { VmState.Replication: { } r, Request: null } && ZfsReplicaHosts.WhyNot(s, q.Config, r, host) is { } why =>
                q.Say($"has its newest data on {r.Source}, and {why}"),
            DataElsewhere => q.Say(WhyDataElsewhere(s, vm, host)),
            DiskInUse => q.Say(s.Derived.Disks(v!).WhyWait(vm)),
            // Rule 21: two guests that people have started on one disk at least share their host's cache.
            SecondWriter => s.Derived.Disks(v!).SecondWriter(vm),
            FormerDisks when s.Derived.Disks(v!).HasFormerDisks(vm, q.VmState) => q.Say("leaves the disks of its former definition"),
            UnsettledDisks => q.Say(WhyWaitForAPerson(s, vm)),
            UnrecordedDisks when q.Own.Owned && RunningDisks.IsUnrecorded(s, v!, q.Own) => "its new disks are not recorded yet",
            OldMemory when q.Request!.RestoresMemory && !s.MayRestore(vm, host) =>
                q.Say("has run since its memory was saved, so restoring it would corrupt its disks: start it without the saved memory"),
            UnmountedShare when q.Request!.UnmountedShare is { } share => q.Say($"would write to a local folder: {host} lacks {share}"),
            RequestedDisks when q.Disks is { } disks => q.Say(WhyNotOn(s, v!, vm, disks)),
            _ => null,
        };
    }

    /// <summary>Whether a host has no obstacle of <see cref="Purpose.Candidate"/>. Other obstacles depend on this answer.</summary>
    public static bool HasData(ClusterState s, VmName vm, MemberName host)
    {
        foreach (var kind in Purpose.Candidate.Obstacles)
            if (Check(kind, new Question(s, null, vm, host)) is not null) return false;
        return true;
    }

    /// <summary>Why a replicated VM cannot start on a host yet; null if its current data is there, and stays there.</summary>
    private static string? WhyDataElsewhere(ClusterState s, VmName vm, MemberName host) => s.Vm(vm).Replication switch
    {
        null when UnsentWrites.Of(s, vm)?.SourceInsteadOf(s, host) is { } source => $"waits for its newest data, which was on {source}",
        null => null,
        { Takeover.Host: var other } => $"waits while {other} prepares its replica",
        var r when r.Source != host => $"waits for its newest data, which is on {r.Source}",
        var r when r.StepOf(s, host)?.Step is { Action: ReplicationAction.Migrate } step => $"is being sent to {step.Peer}",
        _ => null,
    };

    /// <summary>Why a VM that does not run waits until a person has said where its newest data is; null = it does not.</summary>
    public static string? WhyWaitForAPerson(ClusterState s, VmName vm) => WhyWaitForAPerson(s, vm, s.Vm(vm));

    /// <summary>The same for a VM whose state is at hand.</summary>
    public static string? WhyWaitForAPerson(ClusterState s, VmName vm, VmState state) =>
        WhyUnsettled(vm, state) ?? SameNamedDisks.WhyWait(s, vm, state);

    /// <summary>The part of that which the journal would forget with the VM; null if its disks are settled.</summary>
    public static string? WhyUnsettled(VmName vm, VmState state) => state.Unsettled is { } reason
        ? $"waits for a person: it may have changed to another disk just before it ended, because {reason} "
            + $"(check which image is the newest, then actorha vm start {vm})"
        : WhyReplicaIsUnknown(vm, state);

    private static string? WhyReplicaIsUnknown(VmName vm, VmState state) => state.IsReplicaUnknown
        ? "waits for a person: the cluster was recovered, and a lost host may have newer data "
            + $"(to accept that loss, run actorha vm start {vm} --use-copy-on HOST)"
        : null;

    /// <summary>Why a VM without an owner cannot have its disks, also counting the VMs that the same entry assigns.</summary>
    public static string? WhyNotFree(ClusterState s, View v, VmName vm, IEnumerable<Event> taken)
    {
        var disks = s.Derived.Disks(v);
        if (disks.WhyWait(vm) is { } why) return why;
        foreach (var other in taken.OfType<VmAssigned>())
            if (disks.NeededBy(vm).Names.FirstOrDefault(disks.NeededBy(other.Vm).Has) is { } disk)
                return new DiskConflict(disk, other.Vm, other.Host).Reason;
        return null;
    }

    private static string? WhyNotOn(ClusterState s, View v, VmName vm, DiskSet disks) =>
        s.ReplacedDisks.FirstOrDefault(old => disks.Has(old.Name)) is { } replaced
            ? $"would start on {replaced.Name}, which {replaced.Vm} has left for a newer disk"
            : s.Derived.Disks(v).Conflict(vm, disks)?.Reason;
}
