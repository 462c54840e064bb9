using System.Runtime.InteropServices;

namespace ActorHa.Agent.Os;

/// <summary>The file system that contains a folder.</summary>
/// <param name="Mount">Where the file system is mounted.</param>
/// <param name="Kind">The file system's kind, as the kernel calls it.</param>
/// <param name="Total">The file system's size in bytes.</param>
/// <param name="Free">The space that is left for programs that are not root's, in bytes.</param>
/// <param name="Files">The number of inodes; 0 = not reported.</param>
/// <param name="FreeFiles">The number of free inodes.</param>
/// <param name="ReadOnly">Nothing can be written.</param>
public sealed partial record FileSystem(string Mount, string Kind, long Total, long Free, long Files, long FreeFiles, bool ReadOnly)
{
    private const string Mounts = "/proc/self/mounts";

    /// <summary>Asks the kernel; null where it does not know the folder, or this is no 64-bit Linux.</summary>
    public static FileSystem? Of(string folder)
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess) return null;
        // The buffer holds a struct statvfs with room to spare. Its layout is the same in 64-bit glibc and musl.
        var fields = new long[32];
        if (StatVfs(folder, fields) != 0) return null;
        var (mount, kind) = Find(Directory.ResolveLinkTarget(folder, returnFinalTarget: true)?.FullName ?? folder);
        var block = fields[1];
        return new FileSystem(mount, kind, fields[2] * block, fields[4] * block, fields[5], fields[7], (fields[9] & 1) != 0);
    }

    /// <summary>Finds the longest mount point that contains the folder. A later mount at the same point hides an earlier one.</summary>
    private static (string Mount, string Kind) Find(string folder)
    {
        var (mount, kind) = ("/", "");
        var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        foreach (var line in File.ReadLines(Mounts))
        {
            if (line.Split(' ') is not [_, var at, var type, ..] || at.Length < mount.Length) continue;
            // proc(5): blanks and their like are written as octal numbers.
            var place = at.Replace("\\040", " ", StringComparison.Ordinal);
            var leads = place == "/" || path == place || path.StartsWith(place + "/", StringComparison.Ordinal);
            if (leads) (mount, kind) = (place, type);
        }
        return (mount, kind);
    }

    [LibraryImport("libc", EntryPoint = "statvfs", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatVfs(string path, long[] fields);
}
