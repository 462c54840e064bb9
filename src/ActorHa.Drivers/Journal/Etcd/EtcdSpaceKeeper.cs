using System.Diagnostics;
using ActorHa.Drivers.Journal.Etcd.Wire;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Brings etcd back to taking writes where there is room again. One member whose file has the size of the quota stops the writes of all,
/// also where most of the file is unused since a compaction: so it is with a host that was away while the others made room. Each agent
/// looks after its own member, and only while no write is taken anyway.
/// </summary>
/// <param name="members">Connections to etcd; the first is this member's own.</param>
/// <param name="figures">Knows the quota.</param>
/// <param name="told">Told what was done.</param>
public sealed class EtcdSpaceKeeper(EtcdMembers members, EtcdMetrics figures, Action<string> told)
{
    /// <summary>Below this part of its quota a member's alarm is taken back; above, it would come back at once.</summary>
    private const double HasRoom = 0.95;

    /// <summary>A member that is further behind may be taking a snapshot in, which must not meet a defragmentation.</summary>
    private const ulong CaughtUp = 1000;

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Lately = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>A gigabyte on a memory card.</summary>
    private static readonly TimeSpan DefragmentLimit = TimeSpan.FromMinutes(5);

    /// <summary>What gave nothing back gives nothing soon after.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromMinutes(10);

    private long? _defragmented;

    /// <summary>Looks again and again, until cancelled.</summary>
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

    /// <summary>Looks once; makes room, and takes this member's alarm back where there is some.</summary>
    public async Task LookAsync(CancellationToken cancel)
    {
        try
        {
            if (figures.Now is not { Quota: > 0 and var quota }) return;
            var before = await members.CallAsync(0, EtcdMethods.Status, Patience, cancel);
            var own = before.Header.MemberId;
            var raised = await members.CallAsync(0, EtcdMethods.Alarms, Patience, cancel);
            if (!raised.Alarms.Any(a => a.MemberId == own && a.Alarm == AlarmType.Nospace)) return;
            var after = before.DbSize < quota * HasRoom ? before : await MakeRoomAsync(before, cancel);
            if (after.DbSize >= quota * HasRoom) return;
            await members.CallAsync(0, EtcdMethods.Disarm(own), Patience, cancel);
            told($"its database here has {after.DbSize >> 20} MiB, after {before.DbSize >> 20}; it takes writes again");
        }
        catch (EtcdCallException)
        {
            // Looked at again soon.
        }
    }

    private async Task<StatusResponse> MakeRoomAsync(StatusResponse before, CancellationToken cancel)
    {
        if (_defragmented is { } at && Stopwatch.GetElapsedTime(at) < Rest) return before;
        var newest = await NewestAsync(cancel);
        if (newest > before.RaftAppliedIndex + CaughtUp) return before;
        _defragmented = Stopwatch.GetTimestamp();
        await members.CallAsync(0, EtcdMethods.Defragment, DefragmentLimit, cancel);
        return await members.CallAsync(0, EtcdMethods.Status, Patience, cancel);
    }

    /// <summary>How far the others are.</summary>
    private async Task<ulong> NewestAsync(CancellationToken cancel)
    {
        var report = await new EtcdLeadership(members).LookAsync(cancel);
        return report.Members.Max(m => m.RaftIndex);
    }
}
