using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>What a site's storage is.</summary>
public enum StorageKind
{
    /// <summary>Shared disks, without faults of their own.</summary>
    None,

    /// <summary>A server that knows a host by one name.</summary>
    Nfs,

    /// <summary>A server that tells a host's boots apart.</summary>
    Ceph,

    /// <summary>Each host has its own file under the name of the first VM's disk, on a file system that is listed in its fstab.</summary>
    LocalFile,

    /// <summary>The same with a device that has no identity.</summary>
    LocalDevice,

    /// <summary>The first two VMs are on DRBD, with ActorHa's handler.</summary>
    Drbd,

    /// <summary>The same without the handler.</summary>
    PlainDrbd,

    /// <summary>With the handler, and both hosts may be Primary.</summary>
    DrbdTwoPrimaries,

    /// <summary>The same without the handler.</summary>
    PlainDrbdTwoPrimaries,

    /// <summary>The first VM has local disks that are replicated at intervals.</summary>
    Zfs,

    /// <summary>The same with <c>wait-for-host</c>.</summary>
    ZfsAfterAWait,

    /// <summary>The first two VMs are replicated, in the same pools.</summary>
    ZfsOfTwo,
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
        s.AtTheEnd(() => MendLink(s.World));
    });

    private static readonly FaultKind SecondName = Script.Kind("a disk under a second name", Class, s =>
    {
        var (before, other) = (s.Config, s.Pick([.. s.Config.Vms.Keys]));
        if (other == s.Vm || s.World.Storage.DisksOf(before.Vms[other].Definition).Names is not [var disk, ..]) return;
        if (s.World.Storage.Replicas.Count + s.World.Storage.Namesakes.Count > 0) return;
        s.Apply(
            before with { Vms = before.Vms.SetItem(s.Vm, before.Vms[s.Vm] with { Definition = SimStorage.Definition([$"{disk}~2"]) }) });
        s.After(1, () => s.EndGuest());
        s.AtTheEnd(() => s.Apply(before));
    });

    private static readonly ImmutableArray<FaultKind> OfReplicas = [Cut, CutThenLost, Flapping, .. CopyFaults.OfReplicas];

    public static readonly ImmutableArray<FaultKind> All = [.. OfReplicas.Union(CopyFaults.OfNamesakes), SecondName];

    private static readonly StorageKind[] Shared = [StorageKind.Nfs, StorageKind.Ceph];

    private static readonly StorageKind[] OfTwoHosts =
    [
        .. Shared, StorageKind.LocalFile, StorageKind.LocalDevice, StorageKind.Drbd, StorageKind.Drbd, StorageKind.Drbd,
        StorageKind.PlainDrbd, StorageKind.DrbdTwoPrimaries, StorageKind.DrbdTwoPrimaries, StorageKind.PlainDrbdTwoPrimaries,
    ];

    /// <summary>A third of the sites have a special kind of storage, and get one or two of these faults.</summary>
    public static Plan Add(Plan plan, Random own)
    {
        if (own.Next(3) > 0) return plan;
        var kinds = plan.Variant.Size == SiteSize.Two && plan.Variant.Lease == 0 ? OfTwoHosts : Shared;
        var kind = kinds[own.Next(kinds.Length)];
        var isReplicated = kind >= StorageKind.Drbd;
        var among = kind switch
        {
            >= StorageKind.Drbd => OfReplicas,
            >= StorageKind.LocalFile => CopyFaults.OfNamesakes,
            _ => [SecondName],
        };
        var faults = Enumerable.Range(0, 1 + own.Next(2)).Select(_ => new Fault(
            own.NextDouble() * 100, among[own.Next(among.Length)].Name, own.Next(2), 20 + (own.NextDouble() * 60), own.Next(1 << 20)))
            .ToList();
        return plan with
        {
            // Protection begins only when all hosts are back.
            Fate = faults.Exists(fault => fault.Kind == CopyFaults.ByHand.Name) ? Fate.Healed : plan.Fate,
            Variant = plan.Variant with { Storage = kind, Lease = isReplicated ? 0 : Math.Max(plan.Variant.Lease, 30) },
            Faults = [.. plan.Faults.Concat(faults).OrderBy(f => f.At)],
        };
    }

    /// <summary>Gives a world that storage.</summary>
    public static void Prepare(WorldModel world, StorageKind kind)
    {
        (world.Storage.HasDrivers, world.Storage.NamesBoots) = (kind != StorageKind.None, kind == StorageKind.Ceph);
        if (kind >= StorageKind.Zfs) ReplicationFaults.Prepare(world, kind);
        else if (kind >= StorageKind.Drbd) world.Storage.Replicas.AddRange([Resource("disk0"), Resource("disk1")]);
        else if (kind >= StorageKind.LocalFile) AddLocalDisk(world, hasId: kind == StorageKind.LocalFile);

        SimReplica Resource(string disk) => new(world, disk, isGuarded: kind is StorageKind.Drbd or StorageKind.DrbdTwoPrimaries)
        {
            AllowsTwoPrimaries = kind >= StorageKind.DrbdTwoPrimaries,
        };
    }

    /// <summary>Repairs the links, disks and settings of all DRBD resources.</summary>
    public static void Mend(WorldModel world)
    {
        MendLink(world);
        foreach (var replica in world.Storage.Replicas)
        {
            replica.WithoutHandler.Clear();
            foreach (var host in world.Hosts) replica.Attach(host);
        }
    }

    /// <summary>Cuts the replication link until the fault ends.</summary>
    public static void CutLink(Script s)
    {
        s.World.Storage.Replicas.ForEach(replica => replica.IsCut = true);
        s.AtTheEnd(() => MendLink(s.World));
    }

    /// <summary>While the site settles, its operator chooses the first host's disk for the VM's first start.</summary>
    private static void AddLocalDisk(WorldModel world, bool hasId)
    {
        var vm = new VmName("vm0");
        world.Storage.Namesakes.Add(new(world, "disk0", hasId) { IsOnMount = hasId });
        for (var second = 6.0; second < 13; second += 0.5) world.Time.After(TimeSpan.FromSeconds(second), Choose);

        void Choose()
        {
            var state = world.Journal.State.Vm(vm);
            if (state is { Active: false, Copies.IsEmpty: false, Storage: not { IsAccepted: true } })
                world.Hosts[0].Command(new UseCopy(vm, state.Owner?.Host ?? world.Hosts[0].Name, Script.Operator));
        }
    }

    private static void MendLink(WorldModel world) => world.Storage.Replicas.ForEach(replica => replica.IsCut = false);
}
