using System.Text.RegularExpressions;
using ActorHa.Configuration;

namespace ActorHa.Import;

/// <summary>Names of others as names here: the same where it fits, else the nearest that does; never two the same.</summary>
/// <param name="otherwise">What a name without a usable letter becomes.</param>
internal sealed partial class NewNames(string otherwise)
{
    private const int Most = 32;

    /// <summary>Letters with marks, and how they are written without them.</summary>
    private static readonly Dictionary<char, string> Plain = new (string Letters, string As)[]
    {
        ("äæ", "ae"), ("öœ", "oe"), ("ü", "ue"), ("ß", "ss"), ("àáâãåāăą", "a"), ("çćčĉ", "c"), ("ďđð", "d"), ("èéêëēėęě", "e"),
        ("ğģ", "g"),
        ("ìíîïīįı", "i"), ("ķ", "k"), ("ĺļľł", "l"), ("ñńņň", "n"), ("òóôõøōő", "o"), ("ŕř", "r"), ("śşšș", "s"), ("ţťț", "t"),
        ("þ", "th"),
        ("ùúûūůűų", "u"), ("ýÿ", "y"), ("źżž", "z"),
    }.SelectMany(p => p.Letters.Select(l => (l, p.As))).ToDictionary();

    private readonly HashSet<string> taken = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> next = new(StringComparer.Ordinal);

    /// <summary>A name for one more thing.</summary>
    public string For(string name)
    {
        var fitting = Fitting(name);
        // The number goes on where it was: a thousand times the same name is read as quickly as a thousand names.
        for (var number = next.GetValueOrDefault(fitting, 1); ; number++)
        {
            var candidate = number == 1 ? fitting : WithNumber(fitting, number);
            if (!taken.Add(candidate)) continue;
            next[fitting] = number + 1;
            return candidate;
        }
    }

    private string Fitting(string name)
    {
        if (Names.IsName(name)) return name;
        var lower = Marks().Replace(Umlauts().Replace(name.ToLowerInvariant(), "$1e"), "");
        var plain = NoLetters().Replace(string.Concat(lower.Select(c => Plain.GetValueOrDefault(c, $"{c}"))), "-").Trim('-');
        if (plain.Length > Most) plain = plain[..Most].TrimEnd('-');
        return Names.IsName(plain) ? plain : otherwise;
    }

    private static string WithNumber(string name, int number)
    {
        var end = $"-{number}";
        return name[..Math.Min(name.Length, Most - end.Length)] + end;
    }

    /// <summary>Other systems write a letter and its mark one after the other.</summary>
    [GeneratedRegex("([aou])\u0308")]
    private static partial Regex Umlauts();

    [GeneratedRegex("[\u0300-\u036f]")]
    private static partial Regex Marks();

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex NoLetters();
}
