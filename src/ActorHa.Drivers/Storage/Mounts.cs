using System.Text.RegularExpressions;

namespace ActorHa.Drivers.Storage;

/// <summary>A mounted file system.</summary>
/// <param name="Place">Where it is mounted.</param>
/// <param name="Type">Such as <c>nfs4</c>.</param>
/// <param name="Source">The device or the export, with the folder of it that is mounted.</param>
/// <param name="Options">The file system's mount options.</param>
internal sealed partial record Mount(string Place, string Type, string Source, string[] Options)
{
    /// <summary>The mount's device or export, without a folder.</summary>
    public string Device { get; private init; } = "";

    /// <summary>The kernel's number of the file system, as <c>MAJOR:MINOR</c>.</summary>
    public string Number { get; private init; } = "";

    /// <summary>Only one host can have it mounted.</summary>
    public bool IsLocal => Type is "ext2" or "ext3" or "ext4" or "xfs" or "btrfs" or "zfs" or "f2fs" or "tmpfs";

    /// <summary>It is a network or cluster file system. One that is neither this nor <see cref="IsLocal"/> may be either.</summary>
    public bool IsShared => Type
        is "nfs" or "nfs4" or "cifs" or "smb3" or "ceph" or "fuse.ceph-fuse" or "fuse.glusterfs"
        or "ocfs2" or "gfs2" or "lustre" or "gpfs" or "beegfs";

    /// <summary>Whether a path is a folder, or lies below it.</summary>
    public static bool Holds(string folder, string path) => folder == "/" || $"{path}/".StartsWith($"{folder}/", StringComparison.Ordinal);

    /// <summary>The mount that holds a path without symbolic links.</summary>
    public static Mount? Of(StorageSystem system, string path) =>
        All(system).Where(mount => Holds(mount.Place, path)).Reverse().MaxBy(mount => mount.Place.Length);

    /// <summary>The value of an option; null if it has none.</summary>
    public string? this[string option] =>
        Options.LastOrDefault(one => one.StartsWith($"{option}=", StringComparison.Ordinal))?[(option.Length + 1)..];

    /// <summary>The kernel writes a blank as <c>\040</c>.</summary>
    public static string Unescape(string text) => Octal().Replace(text, code => $"{(char)Convert.ToInt32(code.Value[1..], 8)}");

    private static IEnumerable<Mount> All(StorageSystem system)
    {
        foreach (var line in (system.Read("/proc/self/mountinfo") ?? "").Split('\n'))
            if (line.Split(" - ", 2) is [var left, var right]
                && left.Split(' ') is [_, _, var number, var root, var place, ..]
                && right.Split(' ') is [var type, var source, var options])
                yield return new(Unescape(place), type, Unescape(source.TrimEnd('/') + root.TrimEnd('/')), options.Split(','))
                {
                    Device = Unescape(source),
                    Number = number,
                };
    }

    [GeneratedRegex(@"\\[0-3][0-7]{2}")]
    private static partial Regex Octal();
}
