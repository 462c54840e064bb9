using System.Diagnostics;
using ActorHa.Drivers.Journal.Etcd.Wire;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Defragments the local etcd member and clears its NOSPACE alarm. One member whose file has reached the quota blocks all writes, even if a
/// compaction has freed most of it. That happens to a host that was down while the others freed space. This runs only while writes are
/// being refused anyway.
/// </summary>
/// <param name="members">Connections to etcd; the first is this member's own.</param>
/// <param name="metrics">Knows the quota.</param>
/// <param name="log">Logs what was done.</param>
public sealed class EtcdSpaceReclaimer(EtcdConnections members, EtcdMetrics metrics, Action<string> log)
{
    /// <summary>The share of the quota below which the alarm is cleared. Above it, the alarm would return at once.</summary>
    private const double MaxUsedShare = 0.95;

    /// <summary>
    /// The largest lag in Raft entries for a defragmentation. A member that is further behind may be receiving a snapshot.
    /// </summary>
    private const ulong MaxLag = 1000;

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Lately = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The timeout of a defragmentation, long enough for a gigabyte on a memory card.</summary>
    private static readonly TimeSpan DefragmentLimit = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The time between two defragmentations. It begins short, because the first one may come before this member has finished a compaction.
    /// It doubles, because a database that is really full gains nothing and cannot be read meanwhile.
    /// </summary>
    private TimeSpan _pause;
    private long? _defragmented;

    /// <summary>Checks periodically while writes are refused, until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                await Task.Delay(Every, cancel);
                if (members.WasFullWithin(Lately)) await LookAsync(cancel);
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // The agent stops.
        }
    }

    /// <summary>Defragments if necessary, and clears the local member's alarm if there is enough space.</summary>
    public async Task LookAsync(CancellationToken cancel)
    {
        try
        {
            if (metrics.Now is not { Quota: > 0 and var quota }) return;
            var before = await members.CallAsync(0, EtcdMethods.Status, CallTimeout, cancel);
            var own = before.Header.MemberId;
            var raised = await members.CallAsync(0, EtcdMethods.Alarms, CallTimeout, cancel);
            if (!raised.Alarms.Any(a => a.MemberId == own && a.Alarm == AlarmType.Nospace)) return;
            var after = before.DbSize < quota * MaxUsedShare ? before : await MakeRoomAsync(before, cancel);
            if (after.DbSize >= quota * MaxUsedShare) return;
            await members.CallAsync(0, EtcdMethods.Disarm(own), CallTimeout, cancel);
            log($"its database here has {after.DbSize >> 20} MiB, after {before.DbSize >> 20}; it takes writes again");
        }
        catch (EtcdCallException)
        {
            // The next check tries again.
        }
    }

    private async Task<StatusResponse> MakeRoomAsync(StatusResponse before, CancellationToken cancel)
    {
        var sinceLast = _defragmented is { } at ? Stopwatch.GetElapsedTime(at) : TimeSpan.MaxValue;
        if (sinceLast < _pause) return before;
        var newest = await NewestAsync(cancel);
        if (newest > before.RaftAppliedIndex + MaxLag) return before;

        var isRepeated = sinceLast < 2 * LongestPause;
        _pause = isRepeated ? 2 * _pause : Every;
        if (_pause > LongestPause) _pause = LongestPause;
        try
        {
            await members.CallAsync(0, EtcdMethods.Defragment, DefragmentLimit, cancel);
        }
        finally
        {
            _defragmented = Stopwatch.GetTimestamp();
        }

        return await members.CallAsync(0, EtcdMethods.Status, CallTimeout, cancel);
    }

    /// <summary>The highest Raft index of any member.</summary>
    private async Task<ulong> NewestAsync(CancellationToken cancel)
    {
        var report = await new EtcdLeadership(members).LookAsync(cancel);
        return report.Members.Max(m => m.RaftIndex);
    }
}
