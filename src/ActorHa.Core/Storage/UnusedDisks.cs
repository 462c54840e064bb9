using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>All of <see cref="ClusterState.UnusedDisks"/>.</summary>
[Since("0.7.0")]
public sealed record UnusedDisksRecorded(ImmutableArray<VmStorage> Records) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s with { UnusedDisks = Records };
}

/// <summary>Version 0.7.0 remembered which host had the newest data of a local disk that no VM had. Its records still count once.</summary>
internal static class UnusedDisks
{
    /// <summary>Gives each record to the next VM that has its disk, unless that VM has a record of its own.</summary>
    public static IEnumerable<Event> HandOver(ClusterState s, View v, ClusterConfig next)
    {
        var used = new DiskSet(next.Vms.SelectMany(vm => v.DisksOf(vm.Key, vm.Value).Names));
        if (!s.UnusedDisks.Any(record => record.HasAny(used))) yield break;
        foreach (var (vm, config) in next.Vms.Where(vm => s.Vm(vm.Key).Storage is null))
        {
            var disks = v.DisksOf(vm, config);
            if (Of(s, disks) is { } unused && next.Hosts.ContainsKey(unused.Host))
                yield return new VmStorageRecorded(vm, unused.Only(disks));
        }
        var stillUnused = s.UnusedDisks.Select(record => record.Only(record.Names().Except(used)));
        yield return new UnusedDisksRecorded([.. stillUnused.Where(record => !record.Names().IsEmpty)]);
    }

    /// <summary>The newest record of one of these disks; null = none, or people may have brought the disk to another host since.</summary>
    private static VmStorage? Of(ClusterState s, DiskSet disks)
    {
        if (s.UnusedDisks.LastOrDefault(record => record.HasAny(disks)) is not { } unused) return null;
        var guestsElsewhere = s.Config.Hosts.Keys.Where(host => host != unused.Host).SelectMany(host => HostInventory.Unmanaged(s, host));
        var mayHaveMoved = guestsElsewhere.Any(guest => unused.HasAny(guest.Disks));
        return mayHaveMoved ? null : unused;
    }
}
