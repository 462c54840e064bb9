using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Values that are one of a few words. They may be written in any letter case, and are stored in one.</summary>
internal static class KeywordValues
{
    /// <summary>The allowed word that matches the text; null if none does.</summary>
    public static string? Find(IEnumerable<string> words, string? text) =>
        words.FirstOrDefault(word => word.Equals(text, StringComparison.OrdinalIgnoreCase));

    /// <summary>The word of a key; null if it is refused.</summary>
    public static string? Word(this Section section, string key, params IReadOnlyCollection<string> words) =>
        section.Parsed(key, string.Join(" or ", words), text => Find(words, text));
}
