using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorHa.Ports.Api;

/// <summary>Converts an enum to and from its JSON name. Numbers are refused, so that a stray 7 cannot be taken for a command.</summary>
/// <typeparam name="T">The enum, whose JSON names are given by <see cref="JsonStringEnumMemberNameAttribute"/>.</typeparam>
public sealed class WordConverter<T> : JsonConverter<T> where T : struct, Enum
{
    private static readonly Dictionary<string, T> Values =
        Enum.GetValues<T>().ToDictionary(WordOf, v => v, StringComparer.OrdinalIgnoreCase);

    /// <inheritdoc/>
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.String && Values.TryGetValue(reader.GetString()!, out var value)) return value;
        var found = reader.TokenType switch
        {
            JsonTokenType.String => "another word",
            JsonTokenType.Number => "a number",
            _ => "no word",
        };
        throw new JsonException($"{typeof(T).Name}: found {found}, expected {string.Join(" or ", Values.Keys)}");
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteStringValue(WordOf(value));

    private static string WordOf(T value) =>
        typeof(T).GetField($"{value}")?.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name ?? $"{value}";
}
