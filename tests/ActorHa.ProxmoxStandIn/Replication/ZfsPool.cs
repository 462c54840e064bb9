using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using ActorHa.ProxmoxStandIn.Machines;

namespace ActorHa.ProxmoxStandIn.Replication;

/// <summary>A VM's drive on a <c>zfspool</c> storage.</summary>
internal sealed record ZfsDrive(string Key, string Volume, bool IsReplicated);

/// <summary>A snapshot of one volume.</summary>
internal sealed record ZfsSnapshot(string Name, string Guid, long Created);

/// <summary>The storages of type <c>zfspool</c>, with the commands of pve-storage's <c>ZFSPoolPlugin</c>.</summary>
internal sealed partial class ZfsPool(StandInNode node)
{
    /// <summary>Sorted by volume, as they are sent. None on a node without ZFS.</summary>
    internal List<ZfsDrive> DrivesOf(Configuration configuration) => Named(configuration.Current, DriveLine());

    /// <summary>qemu-server, <c>get_replicatable_volumes</c>: also detached disks, and the disks and the memory of snapshots.</summary>
    internal List<string> ReplicatedVolumesOf(Configuration configuration)
    {
        var named = Named(configuration.All, DriveLine()).Concat(Named(configuration.All, OtherVolumeLine()));
        return [.. named.Where(drive => drive.IsReplicated).Select(drive => drive.Volume).Distinct().Order(StringComparer.Ordinal)];
    }

    internal string DatasetOf(string volume) => $"{PoolOf(volume)}/{volume.Split(':')[1]}";

    /// <summary><c>pvesm path</c>; null for a volume of another type of storage.</summary>
    internal string? PathOf(string volume) => PoolOf(volume) is null ? null : $"/dev/zvol/{DatasetOf(volume)}";

    /// <summary>Allocates a VM's first volume, and copies an image into it. Null for another type of storage.</summary>
    internal string? Import(string storage, string vm, string image)
    {
        if (StorageOf(storage) is not { } section) return null;
        var name = $"vm-{vm}-disk-0";
        string[] sparse = section.Settings.GetValueOrDefault("sparse") == "1" ? ["-s"] : [];
        var bytes = Math.Min(new FileInfo(image).Length, node.ZfsVolumeLimit);
        Run(["create", .. sparse, "-V", $"{bytes >> 10}k", DatasetOf($"{storage}:{name}")]);
        string[] convert = ["convert", "-n", "--target-is-zero", "-f", "raw", "-O", "raw", image, $"{node.ZfsVolumes}/{name}"];
        using var copy = Process.Start("qemu-img", convert);
        copy.WaitForExit();
        return copy.ExitCode == 0 ? $"{storage}:{name}" : throw new PveException("copy failed");
    }

    /// <summary>The volumes of a storage that belong to a VM by their names.</summary>
    internal IEnumerable<string> VolumesOf(string storage, string vm) =>
        Rows("list", "-o", "name,volsize,origin,type,refquota", "-t", "volume,filesystem", "-d1", "-Hp", PoolOf(storage)!)
            .Select(row => row[0].Split('/')[^1]).Where(name => name.Split('-') is ["vm" or "subvol", var owner, _, ..] && owner == vm)
            .Select(name => $"{storage}:{name}");

    internal List<ZfsSnapshot> SnapshotsOf(string volume) =>
    [
        .. Rows("list", "-Hp", "-r", "-t", "snapshot", "-o", "name,guid,creation", DatasetOf(volume))
            .Select(row => new ZfsSnapshot(row[0].Split('@')[1], row[1], long.Parse(row[2], CultureInfo.InvariantCulture))),
    ];

    internal void Snapshot(string volume, string name) => Run("snapshot", $"{DatasetOf(volume)}@{name}");

    internal void DeleteSnapshot(string volume, string name) => Try("destroy", $"{DatasetOf(volume)}@{name}");

    /// <summary>Deletes a job's other snapshots, if the volume has that of its last run. Returns what remains.</summary>
    internal List<ZfsSnapshot> Prune(string volume, string job, long lastSync)
    {
        var (all, last) = (SnapshotsOf(volume), Job.SnapshotOf(job, lastSync));
        if (!all.Exists(s => s.Name == last)) return all;
        var stale = all.FindAll(s => s.Name != last && IsOf(job, s));
        stale.ForEach(s => DeleteSnapshot(volume, s.Name));
        return [.. all.Except(stale)];
    }

    internal static bool IsOf(string job, ZfsSnapshot snapshot) =>
        snapshot.Name.StartsWith($"__replicate_{job}_", StringComparison.Ordinal);

    internal bool Try(params string[] words)
    {
        try
        {
            Run(words);
            return true;
        }
        catch (PveException)
        {
            return false;
        }
    }

    internal byte[] Run(params string[] words)
    {
        using var zfs = Start(words);
        zfs.StandardInput.Close();
        return Finish(zfs);
    }

    internal Process Start(params string[] words) => Process.Start(new ProcessStartInfo(node.Zfs!, words)
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    })!;

    internal static byte[] Finish(Process zfs)
    {
        using var output = new MemoryStream();
        var errors = zfs.StandardError.ReadToEndAsync();
        zfs.StandardOutput.BaseStream.CopyTo(output);
        zfs.WaitForExit();
        return zfs.ExitCode == 0 ? output.ToArray() : throw new PveException($"zfs error: {errors.Result.Trim()}");
    }

    private List<ZfsDrive> Named(IEnumerable<string> lines, Regex pattern) => node.Zfs is null ? [] :
    [
        .. lines.Select(line => pattern.Match(line)).Where(m => m.Success && PoolOf(m.Groups[2].Value) is not null)
            .Select(m => new ZfsDrive(m.Groups[1].Value, m.Groups[2].Value, !m.Value.Contains("replicate=0", StringComparison.Ordinal)))
            .OrderBy(drive => drive.Volume, StringComparer.Ordinal),
    ];

    private IEnumerable<string[]> Rows(params string[] words) =>
        System.Text.Encoding.UTF8.GetString(Run(words)).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(row => row.Split('\t'));

    private string? PoolOf(string volume) => StorageOf(volume.Split(':')[0])?.Settings["pool"];

    private Section? StorageOf(string name) => Section.Read(node, "storage.cfg").Find(s => s.Kind == "zfspool" && s.Id == name);

    [GeneratedRegex(@"^(rootfs|(?:scsi|virtio|sata|mp)\d+): ([^,]+).*")]
    private static partial Regex DriveLine();

    [GeneratedRegex(@"^(vmstate|unused\d+): ([^,]+).*")]
    private static partial Regex OtherVolumeLine();
}
