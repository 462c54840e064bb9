namespace ActorHa.Core;

/// <summary>Short key of a boot id: what sightings carry.</summary>
public static class BootKeys
{
    /// <summary>First 8 bytes (big-endian) of the boot id read as a UUID; 0 when it is none.</summary>
    public static ulong Of(BootId boot)
    {
        Span<byte> bytes = stackalloc byte[16];
        return Guid.TryParse(boot.Value, out var id) && id.TryWriteBytes(bytes, bigEndian: true, out _)
            ? System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(bytes)
            : 0;
    }
}
