namespace ActorHa.Core;

/// <summary>What a person is told about a job that stays disabled: the room that it needs, the writes at stake, the command.</summary>
internal static class WaitingJobs
{
    /// <summary>The message for a host that could not copy its outdated disks aside.</summary>
    public static string ForUnkeptWrites(ClusterState s, VmName vm, VmReplication r, MemberName host)
    {
        var (own, source) = (r.On(host), r.ReportOf(s, r.Source));
        var from = (source?.Former ?? source?.Snapshot) is { } common ? $" from {Time(common.TakenAt)}" : "";
        return $"its job to {host} stays disabled until the unsent writes{from}{Until(own.Outdated!)} are kept: {own.Failed!.Reason}. "
            + $"Remove that cause, or give them up: actorha replica discard {vm} {own.Outdated}";
    }

    /// <summary>The message for a host that has no room for a whole replica.</summary>
    public static string ForRoom(ClusterState s, VmName vm, VmReplication r, MemberName host)
    {
        var waits = $"its job to {host} stays disabled: {r.ReportOf(s, host)?.Problem}. Free space there";
        if (r.On(host).Kept is not [var oldest, ..]) return waits;
        return $"{waits}, or give up {Sizes.Of(oldest.Bytes)} with the unsent writes{Until(oldest.Name)}: "
            + $"actorha replica discard {vm} {oldest.Name}";
    }

    private static string Until(string copy) => KeptCopy.TimeOf(copy) is { } time ? $" until the failover at {Time(time)}" : "";

    private static string Time(DateTimeOffset time) => FormattableString.Invariant($"{time.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC");
}
