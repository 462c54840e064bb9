using System.Runtime.InteropServices;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Lists a directory without examining its entries. .NET's own listing examines each link's target, and each file on FUSE.
/// </summary>
internal static class NativeDirectory
{
    /// <summary>The entries whose names do not begin with a dot; null if the folder cannot be read.</summary>
    internal static List<(string Name, long Inode)>? List(string path)
    {
        var directory = LinuxNative.OpenDirectory(path);
        if (directory == 0) return null;
        List<(string, long)> entries = [];
        // In struct dirent of 64-bit Linux, the inode number is at offset 0 and the name at 19.
        while (LinuxNative.ReadDirectory(directory) is not 0 and var entry)
            if (Marshal.PtrToStringUTF8(entry + 19) is [not '.', ..] name) entries.Add((name, Marshal.ReadInt64(entry)));
        var isWhole = Marshal.GetLastPInvokeError() == 0;
        _ = LinuxNative.CloseDirectory(directory);
        return isWhole ? entries : null;
    }
}
