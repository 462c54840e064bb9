using System.Collections.Immutable;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>What a site's storage is, where its hosts have drivers for it.</summary>
public enum StorageKind
{
    /// <summary>They have none.</summary>
    None,

    /// <summary>A server that knows a host by one name.</summary>
    Nfs,

    /// <summary>A server that tells a host's boots apart.</summary>
    Ceph,

    /// <summary>The first two VMs are on DRBD, with ActorHa's handler.</summary>
    Drbd,

    /// <summary>The same without the handler.</summary>
    PlainDrbd,

    /// <summary>The first VM has local disks that are replicated at intervals.</summary>
    Zfs,

    /// <summary>The same with <c>wait-for-host</c>.</summary>
    ZfsAfterAWait,
}

/// <summary>Faults of replication links, and disks with two names.</summary>
internal static class StorageFaults
{
    private const string Class = "storage";

    private static readonly FaultKind Cut = Script.Kind("replication link cut", Class, CutLink);

    private static readonly FaultKind CutThenLost = Script.Kind("replication link cut, then a host lost", Class, s =>
    {
        CutLink(s);
        s.After(s.UpTo(10), () => s.PowerOff(s.Pick(s.World.Hosts)));
    });

    private static readonly FaultKind Flapping = Script.Kind("replication link flaps, then a host is lost", Class, s =>
    {
        var at = 0.0;
        for (var i = 0; i < 7; i++)
        {
            var isCut = i % 2 == 0;
            s.After(at += s.UpTo(9), () => s.World.Storage.Replicas.ForEach(replica => replica.IsCut = isCut));
        }
        s.After(at + s.UpTo(14), () => s.PowerOff(s.Pick(s.World.Hosts)));
        s.AtTheEnd(() => Mend(s.World));
    });

    private static readonly FaultKind SecondName = Script.Kind("a disk under a second name", Class, s =>
    {
        var (before, other) = (s.Config, s.Pick([.. s.Config.Vms.Keys]));
        if (other == s.Vm || s.World.Storage.DisksOf(before.Vms[other].Definition).Names is not [var disk, ..]) return;
        if (s.World.Storage.Replicas.Count > 0) return;
        s.Apply(
            before with { Vms = before.Vms.SetItem(s.Vm, before.Vms[s.Vm] with { Definition = SimStorage.Definition([$"{disk}~2"]) }) });
        s.After(1, () => s.EndGuest());
        s.AtTheEnd(() => s.Apply(before));
    });

    public static readonly ImmutableArray<FaultKind> All = [Cut, CutThenLost, Flapping, SecondName];

    /// <summary>A third of the sites have drivers, and get one or two of these faults.</summary>
    public static Plan Add(Plan plan, Random own)
    {
        if (own.Next(3) > 0) return plan;
        StorageKind[] kinds = plan.Variant.Size == SiteSize.Two && plan.Variant.Lease == 0
            ? [StorageKind.Nfs, StorageKind.Ceph, StorageKind.Drbd, StorageKind.Drbd, StorageKind.Drbd, StorageKind.PlainDrbd]
            : [StorageKind.Nfs, StorageKind.Ceph];
        var kind = kinds[own.Next(kinds.Length)];
        var isReplicated = kind >= StorageKind.Drbd;
        var faults = Enumerable.Range(0, 1 + own.Next(2)).Select(_ => new Fault(
            own.NextDouble() * 100, (isReplicated ? All[own.Next(3)] : SecondName)
                .Name, own.Next(2), 20 + (own.NextDouble() * 50), own.Next(1 << 20)));
        return plan with
        {
            Variant = plan.Variant with { Storage = kind, Lease = isReplicated ? 0 : Math.Max(plan.Variant.Lease, 30) },
            Faults = [.. plan.Faults.Concat(faults).OrderBy(f => f.At)],
        };
    }

    /// <summary>Gives a world that storage.</summary>
    public static void Prepare(WorldModel world, StorageKind kind)
    {
        (world.Storage.HasDrivers, world.Storage.NamesBoots) = (kind != StorageKind.None, kind == StorageKind.Ceph);
        if (kind >= StorageKind.Zfs) world.Storage.Replication = new(world, new("vm0"));
        else if (kind >= StorageKind.Drbd)
            world.Storage.Replicas.AddRange(
                Enumerable.Range(0, 2).Select(i => new SimReplica(world, $"disk{i}", kind == StorageKind.Drbd)));
    }

    public static void Mend(WorldModel world) => world.Storage.Replicas.ForEach(replica => replica.IsCut = false);

    private static void CutLink(Script s)
    {
        s.World.Storage.Replicas.ForEach(replica => replica.IsCut = true);
        s.AtTheEnd(() => Mend(s.World));
    }
}
