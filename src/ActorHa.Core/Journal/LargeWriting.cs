using System.Buffers;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>
/// Writes a long string in segments, with the same result. Escaping it at once needs six times its length in memory, and the agent's heap
/// is small: it could not start on a journal with configurations of a megabyte.
/// </summary>
public sealed class LongTextConverter : JsonConverter<string>
{
    private const int Part = 4096;

    /// <inheritdoc/>
    public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString();

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options)
    {
        if (value.Length <= Part)
        {
            writer.WriteStringValue(value);
            return;
        }
        for (var at = 0; at < value.Length; at += Part)
            writer.WriteStringValueSegment(value.AsSpan(at, Math.Min(Part, value.Length - at)), isFinalSegment: at + Part >= value.Length);
    }
}

/// <summary>Hashes what is written to it, so that a large state is never in memory as a whole.</summary>
internal sealed class HashWriter : IBufferWriter<byte>, IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private byte[] _part = ArrayPool<byte>.Shared.Rent(16 << 10);

    /// <summary>Lower-case hexadecimal SHA-256 of all of it.</summary>
    public string End() => Convert.ToHexStringLower(_hash.GetHashAndReset());

    /// <inheritdoc/>
    public void Advance(int count) => _hash.AppendData(_part, 0, count);

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (sizeHint <= _part.Length) return _part;
        ArrayPool<byte>.Shared.Return(_part);
        _part = ArrayPool<byte>.Shared.Rent(sizeHint);
        return _part;
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <inheritdoc/>
    public void Dispose()
    {
        _hash.Dispose();
        ArrayPool<byte>.Shared.Return(_part);
    }
}
