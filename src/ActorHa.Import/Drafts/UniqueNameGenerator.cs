using System.Text.RegularExpressions;
using ActorHa.Configuration;

namespace ActorHa.Import;

/// <summary>Turns names from other programs into valid, unique ActorHa names. A name that is valid and free stays unchanged.</summary>
/// <param name="otherwise">The replacement for a name without a usable letter.</param>
internal sealed partial class UniqueNameGenerator(string otherwise)
{
    private const int MaxLength = 32;

    /// <summary>Letters with diacritics, and their ASCII spellings.</summary>
    private static readonly Dictionary<char, string> Plain = new (string Letters, string As)[]
    {
        ("äæ", "ae"), ("öœ", "oe"), ("ü", "ue"), ("ß", "ss"), ("àáâãåāăą", "a"), ("çćčĉ", "c"), ("ďđð", "d"), ("èéêëēėęě", "e"),
        ("ğģ", "g"),
        ("ìíîïīįı", "i"), ("ķ", "k"), ("ĺļľł", "l"), ("ñńņň", "n"), ("òóôõøōő", "o"), ("ŕř", "r"), ("śşšș", "s"), ("ţťț", "t"),
        ("þ", "th"),
        ("ùúûūůűų", "u"), ("ýÿ", "y"), ("źżž", "z"),
    }.SelectMany(p => p.Letters.Select(l => (l, p.As))).ToDictionary();

    private readonly HashSet<string> _taken = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _next = new(StringComparer.Ordinal);

    /// <summary>Reserves and returns the nearest valid name that is still free.</summary>
    public string For(string name)
    {
        var fitting = Fitting(name);
        // The suffix continues from its last value, so that many equal names do not take quadratic time.
        for (var number = _next.GetValueOrDefault(fitting, 1); ; number++)
        {
            var candidate = number == 1 ? fitting : WithNumber(fitting, number);
            if (!_taken.Add(candidate)) continue;
            _next[fitting] = number + 1;
            return candidate;
        }
    }

    private string Fitting(string name)
    {
        if (ConfigNames.IsName(name)) return name;
        var lower = Marks().Replace(Umlauts().Replace(name.ToLowerInvariant(), "$1e"), "");
        var plain = NoLetters().Replace(string.Concat(lower.Select(c => Plain.GetValueOrDefault(c, $"{c}"))), "-").Trim('-');
        if (plain.Length > MaxLength) plain = plain[..MaxLength].TrimEnd('-');
        return ConfigNames.IsName(plain) ? plain : otherwise;
    }

    private static string WithNumber(string name, int number)
    {
        var end = $"-{number}";
        return name[..Math.Min(name.Length, MaxLength - end.Length)] + end;
    }

    /// <summary>Matches an umlaut in decomposed form: a vowel followed by a combining diaeresis.</summary>
    [GeneratedRegex("([aou])\u0308")]
    private static partial Regex Umlauts();

    [GeneratedRegex("[\u0300-\u036f]")]
    private static partial Regex Marks();

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex NoLetters();
}
