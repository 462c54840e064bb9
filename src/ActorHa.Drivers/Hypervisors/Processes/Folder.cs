using System.Runtime.InteropServices;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Lists a directory without examining its entries. .NET's own listing examines each link's target, and each file on FUSE.
/// </summary>
internal static class Folder
{
    /// <summary>The entries whose names do not begin with a dot; null if the folder cannot be read.</summary>
    internal static List<(string Name, long Inode)>? List(string path)
    {
        var directory = Native.OpenDirectory(path);
        if (directory == 0) return null;
        List<(string, long)> entries = [];
        // In struct dirent of 64-bit Linux, the inode number is at offset 0 and the name at 19.
        while (Native.ReadDirectory(directory) is not 0 and var entry)
            if (Marshal.PtrToStringUTF8(entry + 19) is [not '.', ..] name) entries.Add((name, Marshal.ReadInt64(entry)));
        var isWhole = Marshal.GetLastPInvokeError() == 0;
        _ = Native.CloseDirectory(directory);
        return isWhole ? entries : null;
    }
}
