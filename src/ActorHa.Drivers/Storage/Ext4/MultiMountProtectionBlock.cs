using System.Runtime.InteropServices;
using System.Text;
using ActorHa.Drivers.Hypervisors.Processes;
using Microsoft.Win32.SafeHandles;
using static System.Buffers.Binary.BinaryPrimitives;

namespace ActorHa.Drivers.Storage.Ext4;

/// <summary>The multi-mount protection of an ext4 file system (Linux, <c>fs/ext4/mmp.c</c>).</summary>
/// <param name="MountedBy">The host that has mounted it and not unmounted it; null if none has, or <c>e2fsck</c> is running.</param>
/// <param name="Wait">How long a mount waits after that host's death.</param>
internal sealed record MultiMountProtectionBlock(string? MountedBy, TimeSpan Wait)
{
    /// <summary>The wait with the default update interval of <c>mkfs.ext4</c>.</summary>
    internal static readonly TimeSpan UsualWait = WaitOf(5);

    private const int Page = 4096, Size = 1024;
    private const uint Magic = 0x4D4D50, HighestSequence = 0xE24D4D4F, Feature = 0x100;

    /// <summary>Reads a volume's MMP block, bypassing the page cache; null if it has none.</summary>
    /// <exception cref="IOException">The volume cannot be read.</exception>
    internal static MultiMountProtectionBlock? Read(string path)
    {
        var fd = RootSquashFileAccess.Open(path, out var error, staysDirect: true);
        // A mount point that is added at the next start has no volume yet.
        if (fd < 0)
            return error == RootSquashFileAccess.NoEntry ? null : throw new IOException($"{path}: {Marshal.GetPInvokeErrorMessage(error)}");
        using var volume = new SafeFileHandle(fd, ownsHandle: true);
        var super = Read(volume, Size).AsSpan();
        if (ReadUInt16LittleEndian(super[0x38..]) != 0xEF53 || (ReadUInt32LittleEndian(super[0x60..]) & Feature) == 0) return null;
        var (shift, number) = (ReadUInt32LittleEndian(super[0x18..]), ReadUInt64LittleEndian(super[0x168..]));
        if (shift > 6 || number >= 1UL << 40) return null;
        var block = Read(volume, (long)number * Size << (int)shift).AsSpan();
        if (ReadUInt32LittleEndian(block) != Magic) return null;
        var node = Encoding.UTF8.GetString(block.Slice(0x10, 64)).Split('\0')[0];
        return new(ReadUInt32LittleEndian(block[4..]) <= HighestSequence ? node : null, WaitOf(ReadUInt16LittleEndian(super[0x166..])));
    }

    /// <summary>The kernel waits twice: for the old sequence number to change, and for its own to stay.</summary>
    private static TimeSpan WaitOf(int updateSeconds)
    {
        var check = Math.Clamp(2 * updateSeconds, 5, 300);
        return TimeSpan.FromSeconds(2 * Math.Min((2 * check) + 1, check + 60));
    }

    private static unsafe byte[] Read(SafeFileHandle volume, long offset)
    {
        var buffer = NativeMemory.AlignedAlloc(Page, Page);
        try
        {
            var page = new Span<byte>(buffer, Page);
            // RandomAccess.Read ignores the offset on a descriptor with O_NONBLOCK.
            var length = ReadAt(volume, buffer, Page, offset / Page * Page);
            if (length < 0) throw new IOException(Marshal.GetLastPInvokeErrorMessage());
            page[(int)length..].Clear();
            return page.Slice((int)(offset % Page), Size).ToArray();
        }
        finally
        {
            NativeMemory.AlignedFree(buffer);
        }
    }

    [DllImport("libc", EntryPoint = "pread", SetLastError = true)]
    private static extern unsafe nint ReadAt(SafeFileHandle file, void* buffer, nint count, long offset);
}
