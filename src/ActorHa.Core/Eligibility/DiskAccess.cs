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
            LocalDisk when q.VmState.Pin is { } pin && v is null => q.Say($"cannot leave {pin.Host}: {pin.Reason}"),
            LocalDisk when q.VmState.Pin is { } pin && pin.Host != host => q.Say($"has a disk that only {pin.Host} has"),
            OldCopy when Replicas.OnlyHost(s, q.VmState) is { } newest && newest != host => q.Say($"has its newest data only on {newest}"),
            DiskInUse => q.Say(s.Derived.Disks(v!).WhyWait(vm)),
            FormerDisks when s.Derived.Disks(v!).HasFormerDisks(vm) => q.Say("leaves the disks of its former definition"),
            UnsettledDisks => q.Say(WhyUnsettled(vm, q.VmState)),
            UnrecordedDisks when q.Own.Owned && RunningDisks.IsUnrecorded(s, v!, q.Own) => "its new disks are not recorded yet",
            OldMemory when q.Request!.RestoresMemory && !s.MayRestore(vm, host) =>
                q.Say("has run since its memory was saved, so restoring it would corrupt its disks: start it without the saved memory"),
            RequestedDisks when q.Disks is { } disks => q.Say(WhyNotOn(s, v!, vm, disks)),
            _ => null,
        };
    }

    /// <summary>Why a VM that does not run waits for an operator; null if its disks are settled.</summary>
    public static string? WhyUnsettled(VmName vm, VmState state) => state.Unsettled is { } reason
        ? $"waits for a person: it may have changed to another disk just before it ended, because {reason} "
            + $"(check which image is the newest, then actorha vm start {vm})"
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
