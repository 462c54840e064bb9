using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>All of <see cref="ClusterState.UnusedDisks"/>.</summary>
[Since("0.7.0")]
public sealed record UnusedDisksRecorded(ImmutableArray<VmStorage> Records) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s with { UnusedDisks = Records };
}

/// <summary>Remembers which host has the newest data of a local disk while no managed VM has that disk.</summary>
internal static class UnusedDisks
{
    /// <summary>Nothing says that a disk was deleted, so the oldest records are dropped.</summary>
    private const int MaxRecords = 100;

    /// <summary>The records after a new configuration; null = they stay as they are.</summary>
    public static UnusedDisksRecorded? After(ClusterState s, View v, ClusterConfig next)
    {
        var used = new DiskSet(next.Vms.SelectMany(vm => v.DisksOf(vm.Key, vm.Value).Names));
        var left = (
            from vm in s.Config.Vms
            let disks = v.DisksOf(vm.Key, vm.Value).Except(used)
            where s.Vm(vm.Key).Storage?.HasAny(disks) == true
            where MayBeLocal(s, vm.Key)
            select s.Vm(vm.Key).Storage!.Only(disks)).ToList();
        if (left.Count == 0 && !s.UnusedDisks.Any(record => record.HasAny(used))) return null;

        var stillUnused = s.UnusedDisks.Select(record => record.Only(record.Names().Except(used)));
        return new([.. stillUnused.Where(record => !record.Names().IsEmpty).Concat(left).TakeLast(MaxRecords)]);
    }

    /// <summary>The newest record of one of these disks; null = none, or people may have brought the disk to another host since.</summary>
    public static VmStorage? Of(ClusterState s, DiskSet disks)
    {
        if (s.UnusedDisks.LastOrDefault(record => record.HasAny(disks)) is not { } unused) return null;
        var guestsElsewhere = s.Config.Hosts.Keys.Where(host => host != unused.Host).SelectMany(host => HostInventory.Unmanaged(s, host));
        var mayHaveMoved = guestsElsewhere.Any(guest => unused.HasAny(guest.Disks));
        return mayHaveMoved ? null : unused;
    }

    private static bool MayBeLocal(ClusterState s, VmName vm)
    {
        // The record of a DRBD resource outlasts its VM anyway.
        if (!s.Vm(vm).Storage!.Replicas.IsEmpty) return false;
        // What a host has reported of its own disks ends with its boot.
        return s.Config.Hosts.Keys.Any(host => !s.Host(host).IsLiving || !NewestData.OfCopies(s, vm, host).IsYes);
    }
}
