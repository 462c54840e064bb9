using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Storage.Zfs;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>
/// What a guest's file lists, and this host's volumes lack. The file moves whole in a takeover, but the disks go back to the last run. A
/// snapshot that they lack cannot be rolled back to, and every run and every migration fails on a volume that is missing.
/// </summary>
internal sealed class LostEntries
{
    /// <summary>A backup's snapshot of a container skips some volumes, and the next backup removes it.</summary>
    private const string OfBackup = "vzdump";

    private readonly string _text;
    private readonly List<ProxmoxVmLine> _lines;
    private readonly List<NamedVolume> _disks;

    /// <param name="vm">The guest.</param>
    /// <param name="zfs">This host's ZFS.</param>
    /// <param name="rolledBackTo">The snapshot that the disks went back to; null = none. A volume without it is of another time.</param>
    internal LostEntries(ReplicatedVm vm, ZfsPools zfs, ReplicaSnapshot? rolledBackTo)
    {
        (_text, _lines) = (vm.File.Text, [.. ProxmoxVmLine.Read(vm.File.Text)]);
        var lacking = vm.Named.FindAll(IsLacking);
        _disks = lacking.FindAll(named => named.IsDetached);
        Snapshots = [.. lacking.Select(named => named.Line.Snapshot).OfType<string>().Distinct().Where(name => name != OfBackup)];

        bool IsLacking(NamedVolume named)
        {
            // A pool that is not imported may have it.
            if (zfs.Find(named.Volume.Pool) is null) return false;
            if (named.Volume.In(zfs) is not { } own) return true;
            if (rolledBackTo is not null && !own.Snapshots.Contains(rolledBackTo.Name)) return true;
            return named is { IsDrive: true, Line.Snapshot: { } snapshot } && !own.Snapshots.Contains(snapshot);
        }
    }

    /// <summary>The names of the lost snapshots.</summary>
    internal List<string> Snapshots { get; }

    /// <summary>The datasets of the lost detached disks.</summary>
    internal List<string> Disks => _disks.ConvertAll(named => named.Volume.Dataset);

    /// <summary>The file without them. What descends from a lost snapshot gets that one's parent, as when Proxmox deletes it.</summary>
    internal string Remaining()
    {
        var byNumber = _lines.ToDictionary(line => line.Number);
        List<string> remaining = [];
        var isInLostSection = false;
        foreach (var (index, text) in _text.TrimEnd('\n').Split('\n').Index())
        {
            // Comments and empty lines belong to the section that they follow.
            var line = byNumber.GetValueOrDefault(index + 1);
            if (line is not null) isInLostSection = IsLost(line.Snapshot);
            if (isInLostSection || _disks.Exists(disk => disk.Line == line)) continue;

            if (line is not { Key: "parent" } || !IsLost(line.Value)) remaining.Add(text);
            else if (RemainingAncestorOf(line.Value) is { } parent) remaining.Add($"parent: {parent}");
        }
        return string.Join('\n', remaining).TrimEnd('\n') + '\n';
    }

    private bool IsLost(string? snapshot) => snapshot is not null && Snapshots.Contains(snapshot);

    /// <summary>The bound ends a circle of parents in a damaged file.</summary>
    private string? RemainingAncestorOf(string? snapshot)
    {
        for (var steps = 0; steps < Snapshots.Count && IsLost(snapshot); steps++)
            snapshot = _lines.Find(line => line.Snapshot == snapshot && line.Key == "parent")?.Value;
        return IsLost(snapshot) ? null : snapshot;
    }
}
