using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Values that are one of a few words. They may be written in any letter case, and are stored in one.</summary>
internal static class KeywordValues
{
    /// <summary>The allowed keyword that matches the text; null if none does.</summary>
    public static string? Find(IEnumerable<string> words, string? text) =>
        words.FirstOrDefault(word => word.Equals(text, StringComparison.OrdinalIgnoreCase));

    /// <summary>Reads a key whose value must be one of the keywords; null if the value is invalid.</summary>
    public static string? Word(this Section section, string key, params IReadOnlyCollection<string> words) =>
        section.Parsed(key, string.Join(" or ", words), text => Find(words, text));
}
