using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>Names of disks, sorted and compared by value. A name is the same text however a definition spells it.</summary>
[JsonConverter(typeof(AsArray))]
public sealed class DiskSet : IEquatable<DiskSet>
{
    /// <summary>No disk.</summary>
    public static readonly DiskSet Empty = new([]);

    /// <summary>The set of these names.</summary>
    public DiskSet(IEnumerable<string> names) => Names = [.. names.Distinct().Order(StringComparer.Ordinal)];

    /// <summary>The names, in ordinal order.</summary>
    public ImmutableArray<string> Names { get; }

    /// <summary>Whether it has no disk.</summary>
    public bool IsEmpty => Names.IsEmpty;

    /// <summary>The disks of either set.</summary>
    public DiskSet Union(DiskSet? other) => other is null || other.IsEmpty ? this : new(Names.Concat(other.Names));

    /// <summary>The disks that the other set lacks.</summary>
    public DiskSet Except(DiskSet other) => new(Names.Except(other.Names));

    /// <summary>Whether it has this disk.</summary>
    public bool Has(string name) => Names.BinarySearch(name, StringComparer.Ordinal) >= 0;

    /// <inheritdoc/>
    public bool Equals(DiskSet? other) => other is not null && Names.SequenceEqual(other.Names);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as DiskSet);

    /// <inheritdoc/>
    public override int GetHashCode() => Names.Length;

    /// <inheritdoc/>
    public override string ToString() => string.Join(", ", Names);

    private sealed class AsArray : JsonConverter<DiskSet>
    {
        public override DiskSet Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(JsonSerializer.Deserialize<string[]>(ref reader, options) ?? []);

        public override void Write(Utf8JsonWriter writer, DiskSet value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value.Names, options);
    }
}
