namespace ActorHa.Core;

/// <summary>
/// While a site is at rest, most quorum probes only read, because each write goes to every voter's disk. A read does not pass through
/// etcd's log and may be stale, so nothing acts on one: a power-off, a live migration and a watchdog's feeding all rest on writes.
/// </summary>
public static class RestingProbes
{
    /// <summary>A write also shows that etcd has room and working disks. Members ignore the alarms in a probe of over 30 s.</summary>
    internal static readonly TimeSpan WriteEvery = TimeSpan.FromSeconds(20);

    /// <summary>A site is at rest this long after its last entry.</summary>
    private static readonly TimeSpan RestsAfter = TimeSpan.FromSeconds(30);

    /// <summary>The longest time between two writes of a running member.</summary>
    public static TimeSpan LongestPause(ClusterState s, View v) => s.Config.Timers.Pulse + (IsAtRest(s, v) ? WriteEvery : TimeSpan.Zero);

    /// <summary>Whether a read is enough for this member.</summary>
    internal static bool MayRead(ClusterState s, View v)
    {
        var hasWatchdog = s.Config.Hosts.GetValueOrDefault(v.Self)?.Watchdog is not null || s.Host(v.Self).Watchdog is not null;
        return !hasWatchdog && IsAtRest(s, v) && !MigrationOrders.NeedsFastProbes(s, v.Self);
    }

    /// <summary>The previous release takes a member that does not write for a dead one when it forms the management cluster.</summary>
    private static bool IsAtRest(ClusterState s, View v) =>
        v.SinceLearned(s.Index) > RestsAfter
        && !s.Hosts.Values.Any(host => host.IsClosed)
        && s.AllRunThisRelease();
}
