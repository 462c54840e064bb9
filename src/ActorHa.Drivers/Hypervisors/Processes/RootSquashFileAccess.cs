using System.Runtime.InteropServices;
using System.Text;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Reaches files that root may not: an NFS server with <c>root_squash</c> treats root as nobody, while QEMU's user owns the images. Only
/// the calling thread's identity for file access changes, and only for one call.
/// </summary>
internal static class RootSquashFileAccess
{
    internal const int NotPermitted = 1, NoEntry = 2, NoAccess = 13, NoDirectory = 20;

    private const int CurrentDirectory = -100, AskServer = 0x2000;
    private const uint BasicFields = 0x7ff, InodeField = 0x100, BirthField = 0x800;
    private const int TypeBits = 0xf000, RegularFile = 0x8000, BlockDevice = 0x6000;
    private const int Invalid = 22, SetFlags = 4, MaxPath = 4096;

    private static int Direct => RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 0x10000 : 0x4000;

    /// <summary>
    /// Opens a file for reading; its descriptor, or -1 and why not. It is opened for direct I/O, for which Linux asks an NFS server for no
    /// delegation: after this host's death, that would keep others from opening the file for a whole lease.
    /// </summary>
    /// <param name="path">The file.</param>
    /// <param name="error">Why it could not be opened.</param>
    /// <param name="staysDirect">Whether it is also read past the page cache, where its file system can do that.</param>
    internal static int Open(string path, out int error, bool staysDirect = false)
    {
        const int flags = LinuxNative.OReadOnly | LinuxNative.OCloseOnExec | LinuxNative.ONonBlock;
        var descriptor = Call(path, () => LinuxNative.Open(path, flags | Direct, 0), out error);
        if (error == Invalid) return Call(path, () => LinuxNative.Open(path, flags, 0), out error);
        if (descriptor >= 0 && !staysDirect) _ = Fcntl(descriptor, SetFlags, LinuxNative.ONonBlock);
        return descriptor;
    }

    /// <summary>A path without symbolic links; null if there is no such file, or it cannot be seen.</summary>
    internal static string? Resolve(string path)
    {
        var buffer = new byte[MaxPath];
        if (Call(path, () => RealPath(path, buffer) == 0 ? -1 : 0, out _) < 0) return null;
        return Encoding.UTF8.GetString(buffer, 0, Array.IndexOf(buffer, (byte)0));
    }

    /// <summary>
    /// An ID that distinguishes a file from any other, even from its copy on a cloned disk; null if the file system has none.
    /// </summary>
    internal static string? Identify(string path)
    {
        if (Statx(CurrentDirectory, path, 0, BasicFields | BirthField, out var status) != 0 || (status.Fields & BirthField) == 0)
            return null;
        return $"{DiskIds.LocalFile}{status.Inode} of {status.BirthSeconds}.{status.BirthNanoseconds:000000000}";
    }

    /// <summary>A file's inode number; null if it cannot be seen.</summary>
    internal static ulong? InodeOf(string path)
    {
        var status = default(Status);
        return Call(path, () => Statx(CurrentDirectory, path, 0, InodeField, out status), out _) == 0 ? status.Inode : null;
    }

    /// <summary>Identifies a file or a block device on this host; null if it is neither, or cannot be seen.</summary>
    internal static DiskNumber? DiskNumberOf(string path)
    {
        var status = default(Status);
        if (Call(path, () => Statx(CurrentDirectory, path, 0, BasicFields, out status), out _) != 0) return null;
        return (status.Mode & TypeBits) switch
        {
            RegularFile => new(status.FileSystem, status.Inode),
            BlockDevice => new(status.Device, Inode: null),
            _ => null,
        };
    }

    /// <summary>When a file was last written to, by the clock of its server, which is asked; null if it cannot be seen.</summary>
    internal static Int128? WrittenAt(string path)
    {
        var status = default(Status);
        if (Call(path, () => Statx(CurrentDirectory, path, AskServer, BasicFields, out status), out _) != 0) return null;
        return (Int128)status.WrittenSeconds * 1_000_000_000 + status.WrittenNanoseconds;
    }

    /// <summary>The names in a folder that do not begin with a dot; none if it cannot be read.</summary>
    internal static IEnumerable<string> List(string folder)
    {
        List<(string Name, long Inode)>? entries = null;
        Call(folder, () => (entries = NativeDirectory.List(folder)) is null ? -1 : 0, out _);
        return entries?.Select(entry => entry.Name) ?? [];
    }

    /// <summary>The user ID of a file's owner; null if it cannot be seen.</summary>
    internal static uint? UserOf(string path) => Statx(CurrentDirectory, path, 0, BasicFields, out var status) == 0 ? status.User : null;

    /// <summary>Looks at a file without opening it; 0, or why it cannot be seen.</summary>
    internal static int Look(string path, out bool isRegular)
    {
        var status = default(Status);
        Call(path, () => Statx(CurrentDirectory, path, 0, BasicFields, out status), out var error);
        isRegular = error == 0 && (status.Mode & TypeBits) == RegularFile;
        return error;
    }

    /// <summary>Makes a call as this process; where that is refused, as the owner of the file or of a directory on the way to it.</summary>
    private static int Call(string path, Func<int> call, out int error)
    {
        var answer = Try(call, out error);
        var tried = new HashSet<(uint, uint)>();
        (uint User, uint Group)? owner = null;
        // A directory's owner may see the file's owner, who may open the file.
        while (error is NoAccess or NotPermitted)
        {
            owner = As(owner, () => OwnerOf(path));
            if (owner is not { } next || !tried.Add(next)) break;
            (answer, error) = As(owner, () => (Try(call, out var refusal), refusal));
        }

        return answer;
    }

    private static int Try(Func<int> call, out int error)
    {
        var answer = call();
        error = answer < 0 ? Marshal.GetLastPInvokeError() : 0;
        return answer;
    }

    private static (uint User, uint Group)? OwnerOf(string path)
    {
        for (var at = path; !string.IsNullOrEmpty(at); at = Path.GetDirectoryName(at))
            if (Statx(CurrentDirectory, at, 0, BasicFields, out var status) == 0) return (status.User, status.Group);
        return null;
    }

    private static T As<T>((uint User, uint Group)? owner, Func<T> act)
    {
        if (owner is not var (user, group)) return act();
        var (groupBefore, userBefore) = (SetFileGroup(group), SetFileUser(user));
        try
        {
            return act();
        }
        finally
        {
            _ = SetFileUser(userBefore);
            _ = SetFileGroup(groupBefore);
        }
    }

    [DllImport("libc", EntryPoint = "fcntl")]
    private static extern int Fcntl(int descriptor, int command, int argument);

    [DllImport("libc", EntryPoint = "realpath", SetLastError = true)]
    private static extern nint RealPath([MarshalAs(UnmanagedType.LPUTF8Str)] string path, [Out] byte[] resolved);

    [DllImport("libc", EntryPoint = "setfsuid")]
    private static extern uint SetFileUser(uint user);

    [DllImport("libc", EntryPoint = "setfsgid")]
    private static extern uint SetFileGroup(uint group);

    [DllImport("libc", EntryPoint = "statx", SetLastError = true)]
    private static extern int Statx(
        int directory, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, uint mask, out Status status);

    /// <summary><c>struct statx</c>: the same on all architectures.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct Status
    {
        [FieldOffset(0)]
        public uint Fields;

        [FieldOffset(20)]
        public uint User;

        [FieldOffset(24)]
        public uint Group;

        [FieldOffset(28)]
        public ushort Mode;

        [FieldOffset(32)]
        public ulong Inode;

        [FieldOffset(80)]
        public long BirthSeconds;

        [FieldOffset(88)]
        public uint BirthNanoseconds;

        [FieldOffset(112)]
        public long WrittenSeconds;

        [FieldOffset(120)]
        public uint WrittenNanoseconds;

        /// <summary>The major and minor number of a device node.</summary>
        [FieldOffset(128)]
        public ulong Device;

        /// <summary>The major and minor number of the file system that holds the file.</summary>
        [FieldOffset(136)]
        public ulong FileSystem;
    }
}

/// <summary>The kernel's numbers of a disk, which are the same under all of its paths.</summary>
/// <param name="Device">The block device, or the file system that holds the file.</param>
/// <param name="Inode">The file; null for a block device.</param>
internal readonly record struct DiskNumber(ulong Device, ulong? Inode);
