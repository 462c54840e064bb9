using ActorHa.ProxmoxStandIn.Replication;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>A VM's <c>virtio0</c> on a storage of type <c>dir</c>, with the names and paths of pve-storage's base plugin.</summary>
internal sealed class FolderStorage(StandInNode node)
{
    /// <summary><c>STORAGE:0,import-from=FILE,format=raw</c> allocates a volume, and copies the file into it.</summary>
    internal void Import(string id, Configuration configuration)
    {
        if (configuration["virtio0"]?.Split(':', ',', '=') is not [var storage, "0", "import-from", var source, "format", "raw"]) return;
        var volume = $"{storage}:{id}/vm-{id}-disk-0.raw";
        var path = PathOf(volume) ?? throw new PveException($"storage '{storage}' does not exist");
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.Copy(source, path);
        configuration.Set("virtio0", $"{volume},size={new FileInfo(path).Length >> 20}M");
    }

    /// <summary>Null unless the drive is such a file.</summary>
    internal string? ImageOf(Configuration configuration) =>
        configuration["virtio0"] is { } drive && PathOf(drive.Split(',')[0]) is { } path && File.Exists(path) ? path : null;

    /// <summary><c>pvesm path</c>.</summary>
    internal int PrintPath(string volume)
    {
        Console.WriteLine(PathOf(volume) ?? throw new PveException($"unable to parse volume ID '{volume}'"));
        return 0;
    }

    private string? PathOf(string volume)
    {
        if (volume.Split(':') is not [var storage, var name]) return null;
        var section = Section.Read(node, "storage.cfg").Find(each => each.Kind == "dir" && each.Id == storage);
        return section?.Settings.GetValueOrDefault("path") is { } folder ? Path.Combine(folder, "images", name) : null;
    }
}
