using System.Buffers.Binary;
using System.Text;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>The header of a qcow2 image that has a backing file (QEMU's docs/interop/qcow2.txt). Reading one may hang.</summary>
/// <param name="Backing">The backing file's path.</param>
/// <param name="IsBackingRaw">The backing file is raw, so its first bytes are the guest's and no header.</param>
/// <param name="TableOffset">Where the image's L1 table begins.</param>
/// <param name="TableEntries">How many entries that table has.</param>
internal sealed record Qcow2Header(string Backing, bool IsBackingRaw, long TableOffset, uint TableEntries)
{
    /// <summary>The backing file's name and the extensions before it lie at the beginning of the first cluster.</summary>
    private const int Length = 4096, FixedLength = 72;

    /// <summary>QEMU opens no image with a larger L1 table.</summary>
    private const int MaxTableEntries = 4 << 20;

    private static ReadOnlySpan<byte> Magic => [(byte)'Q', (byte)'F', (byte)'I', 0xfb];

    private static ReadOnlySpan<byte> RawFormat => [0xe2, 0x79, 0x2a, 0xca, 0, 0, 0, 3, (byte)'r', (byte)'a', (byte)'w'];

    /// <summary>Null if the file cannot be read, is no qcow2 image, or has no backing image that is a file.</summary>
    internal static Qcow2Header? Of(string image)
    {
        var header = Read(image, offset: 0, Length);
        if (header.Length < FixedLength || !header.StartsWith(Magic)) return null;
        var (at, length) = (BinaryPrimitives.ReadInt64BigEndian(header[8..]), BinaryPrimitives.ReadInt32BigEndian(header[16..]));
        if (at <= 0 || length <= 0 || length > header.Length - at) return null;

        var name = Encoding.UTF8.GetString(header.Slice((int)at, length));
        var isOnNetwork = name.Split('/')[0].Contains(':', StringComparison.Ordinal);
        if (isOnNetwork || name.Contains('\0', StringComparison.Ordinal)) return null;
        return new(
            Path.Combine(Path.GetDirectoryName(image)!, name),
            IsBackingRaw: header[..(int)at].IndexOf(RawFormat) >= 0,
            TableOffset: BinaryPrimitives.ReadInt64BigEndian(header[40..]),
            TableEntries: BinaryPrimitives.ReadUInt32BigEndian(header[36..]));
    }

    /// <summary>Whether nothing was ever written to the image with this header.</summary>
    internal bool IsEmpty(string image)
    {
        if (TableOffset <= 0 || TableEntries > MaxTableEntries) return false;
        var length = (int)TableEntries * sizeof(long);
        var table = Read(image, TableOffset, length);
        return table.Length == length && !table.ContainsAnyExcept((byte)0);
    }

    /// <summary>Takes no lock, unlike <see cref="FileStream"/>. Returns fewer bytes if the file ends or cannot be read.</summary>
    private static ReadOnlySpan<byte> Read(string image, long offset, int length)
    {
        var descriptor = RootSquashFileAccess.Open(image, out _);
        if (descriptor < 0) return [];
        var bytes = new byte[length];
        var count = LinuxNative.ReadAt(descriptor, bytes, length, offset);
        _ = LinuxNative.Close(descriptor);
        return bytes.AsSpan(0, (int)Math.Max(0, count));
    }
}
