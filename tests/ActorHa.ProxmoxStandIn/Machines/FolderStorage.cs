using ActorHa.ProxmoxStandIn.Replication;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>A VM's <c>virtio0</c> on a <c>dir</c> or <c>nfs</c> storage, with the names and paths of pve-storage's base plugin.</summary>
internal sealed class FolderStorage(StandInNode node)
{
    /// <summary>Allocates a VM's first volume, and copies an image into it.</summary>
    internal string Import(string storage, string id, string source)
    {
        var volume = $"{storage}:{id}/vm-{id}-disk-0.raw";
        var path = PathOf(volume) ?? throw new PveException($"storage '{storage}' does not exist");
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.Copy(source, path);
        return volume;
    }

    /// <summary>Null unless the drive is such a file.</summary>
    internal string? ImageOf(Configuration configuration) =>
        configuration["virtio0"] is { } drive && PathOf(drive.Split(',')[0]) is { } path && File.Exists(path) ? path : null;

    /// <summary><c>pvesm path</c>, also for a ZFS volume.</summary>
    internal int PrintPath(string volume)
    {
        var path = PathOf(volume) ?? new ZfsPool(node).PathOf(volume);
        Console.WriteLine(path ?? throw new PveException($"unable to parse volume ID '{volume}'"));
        return 0;
    }

    private string? PathOf(string volume)
    {
        if (volume.Split(':') is not [var storage, var name]) return null;
        var section = Section.Read(node, "storage.cfg").Find(each => each.Kind is "dir" or "nfs" && each.Id == storage);
        return section?.Settings.GetValueOrDefault("path") is { } folder ? Path.Combine(folder, "images", name) : null;
    }
}
