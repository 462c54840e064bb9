using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What the applied file says of a VM whose definition in force has followed its running disks.</summary>
/// <param name="Digest">Of the file's definition.</param>
/// <param name="Disks">The disks that the file names.</param>
public sealed record FileDefinition(string Digest, DiskSet Disks);

/// <summary>A disk that a running VM has left for another one: its data is out of date, or a snapshot is based on it.</summary>
/// <param name="Name">The disk.</param>
/// <param name="Vm">The VM that has left it.</param>
/// <param name="WasInFile">A configuration file named it; the others are overlays that came and went.</param>
public sealed record ReplacedDisk(string Name, VmName Vm, bool WasInFile);

/// <summary>The host that a VM cannot leave, because one of its disks is on that host alone.</summary>
/// <param name="Host">The host.</param>
/// <param name="Reason">Names the disk, in the hypervisor driver's words.</param>
public sealed record VmPin(MemberName Host, string Reason);

/// <summary>A new configuration gives a VM other disks, or removes it, while its process may live and write to these.</summary>
[Since("0.3.0")]
public sealed record VmDisksKept(VmName Vm, DiskSet Disks) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Writes = Disks }) : s;
}

/// <summary>The disks of a running VM were changed at its hypervisor. The definition in force follows; the file's text stays.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Epoch">The ownership under which it runs.</param>
/// <param name="Definition">Its definition from now on.</param>
/// <param name="Disks">The disks in that.</param>
/// <param name="File">What the file says instead; null where it names the same disks.</param>
/// <param name="Replaced">Disks that it has left for others.</param>
[Since("0.3.0")]
public sealed record VmDisksChanged(
    VmName Vm, Epoch Epoch, string Definition, DiskSet Disks, FileDefinition? File, ImmutableArray<ReplacedDisk> Replaced) : Event
{
    /// <summary>A nightly backup leaves one overlay for each disk, perhaps under a new name each time.</summary>
    private const int MaxOverlays = 64;

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Vm(Vm).Epoch != Epoch || !s.Config.Vms.TryGetValue(Vm, out var config)) return s;
        var replaced = s.ReplacedDisks.RemoveAll(disk => Disks.Has(disk.Name)).AddRange(Replaced);
        var oldest = replaced.Where(disk => !disk.WasInFile).SkipLast(MaxOverlays);
        return s.With(Vm, v => v with { File = File, Writes = null }) with
        {
            Config = s.Config with { Vms = s.Config.Vms.SetItem(Vm, config with { Definition = Definition }) },
            ReplacedDisks = replaced.RemoveRange(oldest),
        };
    }
}

/// <summary>
/// The file's definition of a VM, with these disks, is in force again: it has caught up, or an operator goes back on purpose.
/// </summary>
[Since("0.3.0")]
public sealed record VmDisksConfigured(VmName Vm, DiskSet Disks) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => !s.Vms.ContainsKey(Vm)
        ? s
        : s.With(Vm, v => v with { File = null }) with { ReplacedDisks = s.ReplacedDisks.RemoveAll(disk => Disks.Has(disk.Name)) };
}

/// <summary>A disk of the VM may be exchanged at any moment, for this reason; null = not any more, or an operator has checked.</summary>
[Since("0.3.0")]
public sealed record VmDisksUnsettled(VmName Vm, string? Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Unsettled = Reason }) : s;
}

/// <summary>The hypervisor's records of a VM's snapshots and checkpoints, to be restored with each start; null = there are none.</summary>
[Since("0.3.0")]
public sealed record VmSnapshotsRecorded(VmName Vm, string? Records) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Records = Records }) : s;
}

/// <summary>The VM has a disk that only one host has; null = not any more. A move that was ordered is dropped.</summary>
[Since("0.3.0")]
public sealed record VmPinned(VmName Vm, VmPin? Pin) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => !s.Vms.ContainsKey(Vm)
        ? s
        : s.With(Vm, v => v with { Pin = Pin, MoveTo = Pin is null ? v.MoveTo : null });
}
