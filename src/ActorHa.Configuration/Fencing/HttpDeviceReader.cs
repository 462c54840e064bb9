using System.Globalization;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>The options of Redfish BMCs and of smart plugs.</summary>
internal static class HttpDeviceReader
{
    private const int MacDigits = 12, FingerprintDigits = 64;

    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(1), MaxTimeout = TimeSpan.FromSeconds(30);

    public static IEnumerable<(string, string)> Redfish(Section section)
    {
        RefusePasswords(section);
        foreach (var option in FenceDeviceReader.Endpoint(section)) yield return option;
        var user = section.Parsed("user", "a user name without a colon", t => t.Length > 0 && !t.Contains(':') ? t : null);
        yield return ("user", user ?? "");
        yield return Timeout(section);
        foreach (var option in Trust(section)) yield return option;
        if (section.Boolean("old-ciphers")) yield return ("old-ciphers", "yes");
    }

    /// <summary>With HTTPS, the port is 443 unless one is given.</summary>
    public static IEnumerable<(string, string)> Shelly(Section section)
    {
        var (options, trust) = (SmartPlug(section).ToList(), Trust(section).ToList());
        if (section.Boolean("https"))
            return [.. options.Select(o => o.Item1 == "port" && !section.Sets("port") ? ("port", "443") : o), ("https", "yes"), .. trust];
        foreach (var (key, _) in trust) section.Violate(key, "https = no", "https = yes", "only HTTPS has a certificate");
        return options;
    }

    public static IEnumerable<(string, string)> SmartPlug(Section section)
    {
        RefusePasswords(section);
        foreach (var option in FenceDeviceReader.Endpoint(section)) yield return option;
        yield return ("mac", Hex(section, "mac", MacDigits, "the plug's MAC address, such as \"a8:03:2a:b1:23:45\""));
        yield return ("metering", section.Boolean("metering") ? "yes" : "no");
        if (!section.Boolean("login")) yield return ("secrets", "");
    }

    /// <summary>The expected form of a smart plug's relay number if the plug is invalid; null otherwise.</summary>
    public static string? WhyNoPlug(DeviceConfig device, string plug)
    {
        if (!device.IsSmartPlug()) return null;
        var first = device.Driver == "shelly" ? 0 : 1;
        var isRelay =
            int.TryParse(plug, NumberStyles.None, CultureInfo.InvariantCulture, out var n) && $"{n}" == plug && n >= first && n <= 32;
        return isRelay ? null : $"the number of a relay, of which the first is {first}";
    }

    private static IEnumerable<(string, string)> Trust(Section section)
    {
        var (isPinned, hasCa) = (section.Value("fingerprint") is not null, section.Value("ca-file") is not null);
        if (isPinned && hasCa) section.Violate("ca-file", "fingerprint as well", "only one of them", "a pinned certificate needs no CA");
        if (isPinned) yield return ("fingerprint", Hex(section, "fingerprint", FingerprintDigits, "a certificate's SHA-256 fingerprint"));
        if (hasCa) yield return ("ca-file", section.Parsed("ca-file", "an absolute path", t => t.StartsWith('/') ? t : null) ?? "");
    }

    public static (string, string) Timeout(Section section) =>
        ("timeout-ms", section.Parsed("timeout", "a duration of 1s to 30s", Milliseconds) ?? "");

    public static void RefusePasswords(Section section)
    {
        foreach (var key in section.Keys.Where(key => key.Contains("password", StringComparison.Ordinal)).ToList())
            FenceDeviceReader.RefusePassword(section, key);
    }

    private static string? Milliseconds(string text) =>
        Units.TryDuration(text, out var time) && time >= MinTimeout && time <= MaxTimeout ? $"{time.TotalMilliseconds:0}" : null;

    /// <summary>As tools print it: in either case, with or without separators.</summary>
    private static string Hex(Section section, string key, int digits, string expected) => section.Parsed(key, expected, text =>
    {
        var bare = string.Concat(text.Where(c => c is not (':' or '-' or ' ')));
        return bare.Length == digits && bare.All(char.IsAsciiHexDigit) ? bare.ToLowerInvariant() : null;
    }) ?? "";
}
