using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Watching;

/// <summary>Derives early warnings from etcd's metrics. Every member reads the metrics of all members.</summary>
public static class EtcdAlarms
{
    /// <summary>
    /// The sync time from which a disk counts as slow. With another member lost, each decision waits for one or two of its syncs.
    /// </summary>
    public static readonly TimeSpan SlowDisk = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Above this share of etcd's quota, only entries that keep VMs running are written. The whole file counts, used or not.
    /// </summary>
    public const double NearlyFull = 0.8;

    /// <summary>Why etcd has little room left; empty = it has enough, or nobody knows.</summary>
    public static string WhyNearlyFull(IReadOnlyDictionary<MemberName, StoreFigures> members)
    {
        if (members.Count == 0) return "";
        var (member, store) = members.OrderBy(m => m.Key).MaxBy(m => Part(m.Value));
        return Part(store) < NearlyFull ? "" : SayPart(member, store);
    }

    /// <summary>The alarms that follow from these figures.</summary>
    public static IEnumerable<AlarmDto> Of(IReadOnlyDictionary<MemberName, StoreFigures> members)
    {
        foreach (var (member, store) in members.OrderBy(m => m.Key))
        {
            if (store.Sync >= SlowDisk) yield return AlarmKind.SlowDisk.Raise(SaySlow(member, store), member.Value);
            if (Part(store) >= NearlyFull) yield return AlarmKind.EtcdFull.Raise(SayFull(member, store), member.Value);
        }
    }

    /// <summary>An alarm that names the members behind a network path that drops large packets.</summary>
    /// <param name="self">The member that has tested the paths.</param>
    /// <param name="voters">The number of peers that it has tested.</param>
    /// <param name="lost">The peers that only small packets have reached.</param>
    public static AlarmDto? Behind(MemberName self, int voters, IReadOnlyList<MemberName> lost)
    {
        if (lost.Count == 0) return null;
        // If all peers are affected, the fault is at this member.
        var behind = lost.Count == voters && voters > 1 ? self.Value : string.Join(", ", lost);
        var between = $"{self} and {string.Join(", ", lost)}";
        return AlarmKind.LargePackets.Raise($"{behind} is behind a path that drops large packets, which are lost between {between}: "
            + "everything looks healthy, but a failover would fail; check MTU, VLAN and tunnels there", self.Value);
    }

    private static string SaySlow(MemberName member, StoreFigures store) =>
        $"the disk under etcd of {member} needs {store.Sync.TotalMilliseconds:0} ms for a sync: "
            + "if another member fails, every decision will wait for it";

    private static string SayFull(MemberName member, StoreFigures store)
    {
        // Defragmentation frees the unused space.
        var way = store.Used < store.Quota * NearlyFull / 2 ? "etcdctl defrag there" : "a larger --quota-backend-bytes on every member";
        return $"{SayPart(member, store)}, {store.Bytes >> 20} of {store.Quota >> 20} MiB: "
            + $"at 100 % it rejects writes and no VM can fail over; {way} makes room";
    }

    private static double Part(StoreFigures store) => store.Quota > 0 ? (double)store.Bytes / store.Quota : 0;

    private static string SayPart(MemberName member, StoreFigures store) =>
        $"etcd's database on {member} uses {Part(store) * 100:0} % of its quota";
}
