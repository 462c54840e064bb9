using System.Collections.Immutable;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Parses QEMU's arguments as far as is needed to find conflicts between two VMs or two settings.</summary>
internal static partial class QemuArgumentParser
{
    private const long Mebibyte = 1L << 20;
    private const int MaxKey = 127;

    /// <summary>The arguments of a VM's definition; none where that is another hypervisor's text.</summary>
    public static ImmutableArray<HoconScalar> ArgumentsOf(Section vm) => vm.Value("definition") is HoconList ? vm.Texts("definition") : [];

    /// <summary>Replaces the placeholders whose values are the same on every host.</summary>
    public static string Filled(string text, string vm) =>
        text.Replace("{vm}", vm, StringComparison.Ordinal).Replace("{run}", $"/run/{vm}", StringComparison.Ordinal);

    /// <summary>The option's name with a single dash; empty if the argument is not an option.</summary>
    public static string Option(string argument) => argument switch
    {
        ['-', '-', ..] => argument[1..],
        ['-', ..] => argument,
        _ => "",
    };

    /// <summary>
    /// An argument of options: <c>key=value,key=value</c>, where a comma inside a value stands twice; or the same as JSON, where keys
    /// inside each other become <c>file.filename</c>.
    /// </summary>
    public static List<(string Key, string Value)> Options(string argument) => InJson(argument) ??
    [
        .. argument.Replace(",,", "\0", StringComparison.Ordinal).Split(',')
            .Select(o => o.Replace('\0', ',').Split('=', 2)).Where(o => o.Length == 2).Select(o => (o[0], o[1])),
    ];

    /// <summary>Whether an argument has a word without a value, as <c>server</c>, or switches it on.</summary>
    public static bool Says(string argument, string word) =>
        $",{argument},".Contains($",{word},", StringComparison.Ordinal) || Options(argument).Exists(o => o.Key == word && IsOn(o.Value));

    /// <summary>Whether the value is one of QEMU's spellings of true.</summary>
    public static bool IsOn(string value) => value is "on" or "yes" or "true" or "y";

    /// <summary>Memory of the guest by <c>-m</c>, in bytes; null where that says something else.</summary>
    public static long? Memory(string argument)
    {
        var size = Options(argument).FirstOrDefault(o => o.Key == "size").Value ?? argument.Split(',')[0];
        if (Size().Match(size) is not { Success: true } match || !long.TryParse(match.Groups[1].Value, out var number)) return null;
        var unit = match.Groups[2].Value.ToUpperInvariant() switch
        {
            "K" => 1L << 10,
            "G" => 1L << 30,
            "T" => 1L << 40,
            "B" => 1,
            _ => Mebibyte,
        };
        return number < long.MaxValue / unit ? number * unit : null;
    }

    private static List<(string Key, string Value)>? InJson(string argument)
    {
        if (!argument.StartsWith('{')) return null;
        try
        {
            using var json = JsonDocument.Parse(argument);
            return [.. Flat("", json.RootElement)];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException) // the last two: half a character
        {
            return null;
        }
    }

    private static IEnumerable<(string Key, string Value)> Flat(string key, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().SelectMany(p => Flat(Below(key, p.Name), p.Value)),
        JsonValueKind.Array => value.EnumerateArray().SelectMany((item, at) => Flat(Below(key, $"{at}"), item)),
        JsonValueKind.String => [(key, value.GetString()!)],
        _ => [(key, value.GetRawText())],
    };

    /// <summary>QEMU's own keys are short; a long one would be copied for each key inside it.</summary>
    private static string Below(string outer, string key) =>
        outer.Length == 0 ? key : $"{outer[..Math.Min(outer.Length, MaxKey)]}.{key}";

    [GeneratedRegex("^([0-9]{1,15})([bkmgtBKMGT]?)$")]
    private static partial Regex Size();
}
