using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorHa.Core;

/// <summary>Bytes of entries and hashes of states. Deterministic: the same value gives the same bytes on every member.</summary>
public static class JournalCodec
{
    /// <summary>Every kind of event, by its name in the journal.</summary>
    public static readonly ImmutableSortedDictionary<string, Type> EventTypes = typeof(Event).Assembly.GetTypes()
        .Where(t => t.IsSubclassOf(typeof(Event)) && !t.IsAbstract)
        .ToImmutableSortedDictionary(t => t.Name, t => t, StringComparer.Ordinal);

    /// <summary>etcd refuses requests over 1.5 MiB (--max-request-bytes), and a refused entry would be resent forever.</summary>
    public const int MaxBytes = 1 << 20;

    /// <summary>The space reserved for an entry's explanation and evidence, which have their own limits.</summary>
    private const int Around = 128 << 10;

    private static readonly JsonSerializerOptions Plain = Make();

    private static readonly JsonSerializerOptions Options = new(Plain)
    {
        Converters = { new CachingConverter<ClusterConfig>(), new CachingConverter<VmState>() },
    };

    private static JsonSerializerOptions Make() => new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        // An unknown field was written by a newer version, and its effect is unknown too.
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { NameEvents, LeaveOutDefaults } },
    };

    /// <summary>The stored form.</summary>
    public static byte[] Encode(JournalEntry entry) => JsonSerializer.SerializeToUtf8Bytes(entry, Options);

    /// <summary>Why these events do not fit in one entry; null if they do.</summary>
    public static string? WhyTooLarge(params IEnumerable<Event> events)
    {
        var bytes = events.Sum(SizeOf) + Around;
        return bytes <= MaxBytes ? null : $"an entry of {bytes} bytes: the journal's limit is {MaxBytes}";
    }

    /// <summary>The bytes that an event takes in an entry.</summary>
    internal static long SizeOf(Event e) => JsonSerializer.SerializeToUtf8Bytes(e, e.GetType(), Options).Length;

    /// <summary>Whether two VMs' configurations have the same stored form. Their records compare lists by reference.</summary>
    internal static bool AreSame(VmConfig one, VmConfig other) =>
        JsonSerializer.SerializeToUtf8Bytes(one, Plain).AsSpan().SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(other, Plain));

    /// <summary>Reads a stored entry.</summary>
    /// <exception cref="UnknownEntryException">It is from a newer version, or is not an entry. The reader becomes read-only.</exception>
    public static JournalEntry Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var entry = JsonSerializer.Deserialize<JournalEntry>(bytes, Options) ?? throw new UnknownEntryException("an empty entry");
            // A missing field is read as null or default. Refuse it here, or applying the entry would fail later.
            return entry is { Id: not null, Because: not null, Previous: not null, StateAfter: not null, Events.IsDefault: false }
                && !entry.Events.Contains(null!)
                ? entry
                : throw new UnknownEntryException("an entry with missing fields");
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or FormatException)
        {
            throw new UnknownEntryException($"an entry that this version cannot read: {Said(e)}", e);
        }
    }

    /// <summary>The error message without its position in the JSON.</summary>
    private static string Said(Exception e) => e.Message.Split(" Path: ")[0];

    /// <summary>Hash of stored bytes: lower-case hexadecimal SHA-256.</summary>
    public static string Hash(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));

    /// <summary>Hash of a state: equal on all members that have read the same journal.</summary>
    public static string Hash(ClusterState s) => s.Derived.Hash;

    /// <summary>Computes the hash.</summary>
    internal static string WorkHash(ClusterState s)
    {
        using var hash = new HashWriter();
        using (var writer = new Utf8JsonWriter(hash, new JsonWriterOptions { Encoder = Options.Encoder, SkipValidation = true }))
            JsonSerializer.Serialize(writer, s, Options);
        return hash.End();
    }

    /// <summary>The serialised state, from which its hash is computed.</summary>
    public static byte[] Encode(ClusterState s) => JsonSerializer.SerializeToUtf8Bytes(s, Options);

    /// <summary>Deserialises a state. Continuing from it gives the same result as replaying every entry.</summary>
    /// <exception cref="UnknownEntryException">A newer version wrote it, or it is no state at all.</exception>
    public static ClusterState DecodeState(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize<ClusterState>(bytes, Options) ?? throw new UnknownEntryException("an empty state");
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or FormatException)
        {
            throw new UnknownEntryException($"a state that this version cannot read: {Said(e)}", e);
        }
    }

    /// <summary>One event as JSON, for display.</summary>
    public static string Print(Event e) => JsonSerializer.Serialize(e, Options);

    /// <summary>Keeps the bytes of the large parts of a state. Most entries change few of them, and each entry needs the hash.</summary>
    private sealed class CachingConverter<T> : JsonConverter<T> where T : class
    {
        private readonly ConditionalWeakTable<T, byte[]> _written = [];

        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<T>(ref reader, Plain);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
        {
            var bytes = _written.GetValue(value, static part => JsonSerializer.SerializeToUtf8Bytes(part, Plain));
            writer.WriteRawValue(bytes, skipInputValidation: true);
        }
    }

    /// <summary>
    /// Omits a new field while it has its default, so that entries and states that do not use it keep their bytes and their hash.
    /// </summary>
    private static void LeaveOutDefaults(JsonTypeInfo info)
    {
        foreach (var field in info.Properties)
        {
            if (field.AttributeProvider is not PropertyInfo property) continue;
            if (!property.GetCustomAttributes<SinceAttribute>().Any(m => m.Word is null)) continue;
            var isDefault = SchemaAdditions.IsDefault(property);
            field.ShouldSerialize = (_, value) => !isDefault(value);
        }
    }

    private static void NameEvents(JsonTypeInfo info)
    {
        if (info.Type != typeof(Event)) return;
        info.PolymorphismOptions = new JsonPolymorphismOptions
        {
            TypeDiscriminatorPropertyName = "event",
            UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FailSerialization,
        };
        foreach (var (name, type) in EventTypes) info.PolymorphismOptions.DerivedTypes.Add(new JsonDerivedType(type, name));
    }
}

/// <summary>The journal contains something that this version cannot read, so nothing may be decided on it.</summary>
public sealed class UnknownEntryException(string message, Exception? inner = null) : Exception(message, inner);
