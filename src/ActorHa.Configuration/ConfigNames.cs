using System.Text.RegularExpressions;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Validates names. They are restricted because they appear in file names, journal keys and heartbeats.</summary>
public static partial class ConfigNames
{
    /// <summary>The form in words.</summary>
    public const string Form = "a name of a-z, 0-9 and -, at most 32, not beginning with -";

    private const int MaxLength = 32;

    /// <summary>Whether a text is a name.</summary>
    public static bool IsName(string text) => text.Length <= MaxLength && IsJoinedName(text);

    /// <summary>Whether a text is several names with dashes between them, as for the secret of a guest's probe.</summary>
    internal static bool IsJoinedName(string text) => Pattern().IsMatch(text);

    /// <summary>The entries of an object by name; entries without a proper name are refused and left out.</summary>
    internal static List<(string Name, Section Section)> NamedEntries(this Section section, string key, HoconObject? template) =>
        section.NamedEntries(key, _ => template);

    /// <summary>The entries with valid names, each with the defaults that are chosen from its content.</summary>
    internal static List<(string Name, Section Section)> NamedEntries(
        this Section section, string key, Func<HoconObject?, HoconObject?> templateOf)
    {
        var entries = section.Entries(key, templateOf).ToList();
        foreach (var (name, entry) in entries.Where(e => !IsName(e.Name)))
        {
            section.Refuse(key, entry.Origin, $"the name \"{name}\"", Form);
            entry.AskAll();
        }
        return entries.Where(e => IsName(e.Name)).ToList();
    }

    /// <summary>A name as a value.</summary>
    internal static string Name(this Section section, string key) => section.Parsed(key, Form, t => IsName(t) ? t : null) ?? "";

    [GeneratedRegex("^[a-z0-9][a-z0-9-]*\\z", RegexOptions.CultureInvariant)]
    private static partial Regex Pattern();
}
