using System.Text.RegularExpressions;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// What was left to a person and not filled in: marks of <c>actorha import</c>, and lines copied out of the reference, where it says that
/// each file has a value of its own. Where a number or a name is asked for they are refused as such; where any text will do they would be
/// taken for one, and a user or a plug of that name shows only when a host is lost.
/// </summary>
internal static partial class LeftOpen
{

    /// <summary>Tells of each that is no error already.</summary>
    public static void Look(HoconValue value, string key, IReadOnlyList<HoconError> errors, Doubts doubts)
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

    private static void Look(HoconScalar text, string key, Doubts doubts)
    {
        if (Mark().Match(text.Text) is { Success: true } mark)
            doubts.Fault(text.Origin, key, mark.Value, "a real value in place of the placeholder");
        if (text is { Quoted: false, Text: Section.Required })
            doubts.Fault(text.Origin, key, Section.Required, "a value of your own", "reference.conf uses this word to mark required keys");
    }

    /// <summary>The mark itself, or a word that begins with it and stands for one thing in several places.</summary>
    [GeneratedRegex("FILL_IN(_[A-Z0-9_]+)?")]
    private static partial Regex Mark();
}
