using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Keeps etcd's leader on the witness, so that a host's death causes no election. If the leader's disk is slow, leadership moves to the
/// fastest member instead. A distant witness does not lead: it would slow all writes, and each outage of its line would force an election.
/// Every agent runs this, so it does not depend on a particular one.
/// </summary>
/// <param name="leadership">Finds and moves the leader.</param>
/// <param name="metrics">How fast each member's disk is.</param>
/// <param name="self">This member.</param>
/// <param name="isWitness">The leader belongs here.</param>
/// <param name="moved">Called after each move with the old leader, the new one and the reason.</param>
public sealed class EtcdLeaderPlacement(
    EtcdLeadership leadership, EtcdMetrics metrics, MemberName self, bool isWitness, Action<MemberName, MemberName, string> moved)
{
    /// <summary>The sync time from which a leader is replaced.</summary>
    public static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(50);

    /// <summary>The sync time below which the witness takes the lead. The gap to <see cref="Slow"/> prevents flapping.</summary>
    private static readonly TimeSpan Quick = TimeSpan.FromMilliseconds(40);

    /// <summary>The sync time from which one reading is enough. Below it, a single slow reading may be only a busy moment.</summary>
    private static readonly TimeSpan VerySlow = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a witness that has given up the lead waits before it may take it again.</summary>
    private static readonly TimeSpan RetakeDelay = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);

    /// <summary>The first reading in which the leader was slow; null while it is not.</summary>
    private StoreFigures? _firstSlowReading;

    private long? _gaveUpLeadAt;

    /// <summary>The network's round trip to each member, which is kept current. One that is missing counts as near.</summary>
    public IReadOnlyDictionary<MemberName, TimeSpan> RoundTrips { get; init; } = new Dictionary<MemberName, TimeSpan>();

    /// <summary>Whether another member is well within the limit of a near one. The gap to that limit prevents flapping.</summary>
    private bool IsNearOthers =>
        RoundTrips.Where(each => each.Key != self).Select(each => each.Value).DefaultIfEmpty().Min() < WitnessDistance.Near * 0.8;

    /// <summary>Checks the leader periodically until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            while (true)
            {
                await LookAsync(cancel);
                await Task.Delay(Every, cancel);
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // The agent stops.
        }
    }

    /// <summary>Looks once, and moves the leader where it belongs elsewhere.</summary>
    public async Task LookAsync(CancellationToken cancel)
    {
        var recent = metrics.Recent;
        var slow = SlowLeader(recent);
        var seen = slow is { } leader ? recent[leader] : null;
        if (metrics.LosesLargePacketsToMajority) await LeaveAsync(cancel);
        else if (!IsNearOthers) return;
        else if (await DistantLeaderAsync(cancel) is { } distant) await TakeFromAsync(distant, cancel);
        else if (seen is not null && IsSlowAgain(seen)) await HandOverAsync(slow!.Value, cancel);
        else if (seen is null && isWitness && IsQuick(metrics.Now)) await TakeOverAsync(cancel);
        _firstSlowReading = seen is null ? null : _firstSlowReading ?? seen;
    }

    /// <summary>The leader, if its disk is too slow; otherwise null.</summary>
    internal static MemberName? SlowLeader(IReadOnlyDictionary<MemberName, StoreFigures> recent)
    {
        foreach (var (member, metrics) in recent)
            if (metrics.Leads && metrics.Sync >= Slow) return member;
        return null;
    }

    /// <summary>The quickest of the others, where it is much quicker than the leader; null = it stays.</summary>
    internal static MemberName? Quicker(MemberName leader, IReadOnlyDictionary<MemberName, StoreFigures> recent)
    {
        if (!recent.TryGetValue(leader, out var slow)) return null;
        var quicker = recent.Where(m => m.Key != leader && m.Value.Sync < slow.Sync / 2).ToList();
        return quicker.Count > 0 ? quicker.MinBy(m => m.Value.Sync).Key : null;
    }

    private bool IsDistant(MemberName member) => RoundTrips.GetValueOrDefault(member) > WitnessDistance.Near;

    /// <summary>
    /// The leader, if it is distant while a majority is near. Otherwise all writes cross the line anyway, and a move could delay the
    /// failover of the missing host.
    /// </summary>
    private async Task<MemberName?> DistantLeaderAsync(CancellationToken cancel)
    {
        if (!RoundTrips.Keys.Any(IsDistant)) return null;
        var report = await leadership.LookAsync(cancel);
        if (report is not { Sure: true, Leader: { } leader } || !IsDistant(leader)) return null;
        var near = report.Members.Count(each => each.Answered && !IsDistant(each.Member));
        return near * 2 > report.Members.Length ? leader : null;
    }

    private async Task TakeFromAsync(MemberName leader, CancellationToken cancel)
    {
        if (await leadership.MoveToAsync(self, cancel))
            moved(leader, self, $"the round trip to {leader} takes {RoundTrips[leader].TotalMilliseconds:0} ms");
    }

    private bool IsSlowAgain(StoreFigures seen) =>
        seen.Sync >= VerySlow || (_firstSlowReading is not null && !ReferenceEquals(_firstSlowReading, seen));

    private bool IsQuick(StoreFigures? own)
    {
        if (_gaveUpLeadAt is { } at && Stopwatch.GetElapsedTime(at) < RetakeDelay) return false;
        return own is { Leads: false } && own.Sync < Quick;
    }

    private async Task HandOverAsync(MemberName leader, CancellationToken cancel)
    {
        // The other members' metrics may be a minute old, including which of them leads.
        await metrics.ReadOthersAsync(cancel);
        var recent = metrics.Recent.Where(each => !IsDistant(each.Key)).ToDictionary();
        if (SlowLeader(recent) != leader || Quicker(leader, recent) is not { } target) return;
        if ((await leadership.LookAsync(cancel)).Leader != leader) return;
        if (!await leadership.MoveToAsync(target, cancel)) return;
        if (leader == self) _gaveUpLeadAt = Stopwatch.GetTimestamp();
        moved(leader, target, $"the disk of {leader} syncs in {recent[leader].Sync.TotalMilliseconds:0} ms");
    }

    /// <summary>
    /// Gives up the lead because large packets are lost. As the leader, this member would block all writes at the first large entry.
    /// </summary>
    private async Task LeaveAsync(CancellationToken cancel)
    {
        if (metrics.Now is not { Leads: true }) return;
        var others = metrics.Recent.Where(m => m.Key != self).OrderBy(m => m.Value.Sync).Select(m => m.Key);
        foreach (var target in others)
        {
            if (!await leadership.MoveToAsync(target, cancel)) continue;
            moved(self, target, $"large packets between {self} and the others are lost");
            return;
        }
    }

    private async Task TakeOverAsync(CancellationToken cancel)
    {
        var report = await leadership.LookAsync(cancel);
        if (report is not { Sure: true, Leader: { } leader } || leader == self || IsDistant(leader)) return;
        if (await leadership.MoveToAsync(self, cancel))
            moved(leader, self, "if the leader is on a host, that host's failure forces an election");
    }
}
