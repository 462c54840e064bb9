using System.Text.RegularExpressions;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Finds placeholders that were not filled in: <c>FILL_IN</c> from <c>actorha import</c>, and <c>REQUIRED</c> copied from reference.conf. A
/// key that accepts any text, such as a user or a plug, would accept them, and the mistake would show only in a failover.
/// </summary>
internal static partial class PlaceholderCheck
{

    /// <summary>Reports each placeholder that has not already caused an error.</summary>
    public static void Look(HoconValue value, string key, IReadOnlyList<HoconError> errors, ConfigWarnings doubts)
    {
        switch (value)
        {
            case HoconObject block:
                foreach (var (name, field) in block.Fields) Look(field.Value, key.Length > 0 ? $"{key}.{name}" : name, errors, doubts);
                break;
            case HoconList list:
                // An argument of a program may be called REQUIRED.
                foreach (var item in list.Items)
                    if (item is not HoconScalar { Text: Section.Required }) Look(item, key, errors, doubts);
                break;
            case HoconScalar text when errors.All(e => e.Origin != text.Origin):
                Look(text, key, doubts);
                break;
        }
    }

    private static void Look(HoconScalar text, string key, ConfigWarnings doubts)
    {
        if (Mark().Match(text.Text) is { Success: true } mark)
            doubts.Fault(text.Origin, key, mark.Value, "a real value in place of the placeholder");
        if (text is { Quoted: false, Text: Section.Required })
            doubts.Fault(text.Origin, key, Section.Required, "a value of your own", "reference.conf uses this word to mark required keys");
    }

    /// <summary>Matches <c>FILL_IN</c>, also with a suffix that names a value used in several places.</summary>
    [GeneratedRegex("FILL_IN(_[A-Z0-9_]+)?")]
    private static partial Regex Mark();
}
