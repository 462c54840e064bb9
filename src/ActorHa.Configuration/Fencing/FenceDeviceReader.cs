using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Fence devices: which driver, and the driver's own options. One line per driver in <see cref="Drivers"/>.</summary>
internal static class FenceDeviceReader
{
    private static readonly Dictionary<string, Func<Section, IEnumerable<(string, string)>>> Drivers = new()
    {
        ["fence-agent"] = FenceAgentReader.Read,
        ["ipmi"] = Ipmi,
        ["modular-server"] = ModularServer,
        ["redfish"] = HttpDeviceReader.Redfish,
        ["shelly"] = HttpDeviceReader.Shelly,
        ["tasmota"] = HttpDeviceReader.SmartPlug,
    };

    public static ImmutableSortedDictionary<string, DeviceConfig> Read(Section cluster, ConfigWarnings doubts)
    {
        var devices = ImmutableSortedDictionary.CreateBuilder<string, DeviceConfig>(StringComparer.Ordinal);
        // Which defaults hold depends on the driver, and only the entry itself says which that is.
        foreach (var (name, section) in cluster.NamedEntries("devices", TemplateOf))
        {
            var written = section.Text("driver");
            var driver = KeywordValues.Find(Drivers.Keys, written) ?? written;
            if (section.IsBad("driver")) section.AskAll();
            else if (!Drivers.TryGetValue(driver, out var read))
            {
                section.Refuse("driver", driver, string.Join(" or ", Drivers.Keys));
                section.AskAll();
            }
            else
            {
                devices.Add(name,
                    new(driver, read(section).ToImmutableSortedDictionary(o => o.Item1, o => o.Item2, StringComparer.Ordinal)));
                if (driver == "modular-server") LookAtPort(section, devices[name], doubts);
                continue;
            }
            devices.Add(name, new("", ImmutableSortedDictionary<string, string>.Empty)); // known by name, so that plugs are not blamed
        }
        return devices.ToImmutable();
    }

    private static HoconObject? TemplateOf(HoconObject? entry) =>
        entry?.Fields.GetValueOrDefault("driver")?.Value is HoconScalar written
            && KeywordValues.Find(Drivers.Keys, written.Text) is { } driver
            ? ReferenceConfig.Template("devices", driver)
            : null;

    private static IEnumerable<(string, string)> ModularServer(Section section)
    {
        foreach (var key in section.Keys.Where(k => k.Contains("password", StringComparison.Ordinal))) RefusePassword(section, key);
        foreach (var key in section.Keys.Where(k => k is "community" or "version" or "snmp-version" or "snmp_version").ToArray())
        {
            section.Value(key);
            section.Refuse(key, section.KeyOriginOf(key), $"\"{key}\"", "user, auth and level: the driver speaks SNMP version 3 only",
                "answers by v1 and v2c are not signed and prove nothing");
        }
        foreach (var option in Endpoint(section)) yield return option;
        yield return ("user",
            section.Parsed("user", "a user name of at most 32 characters", t => t.Length is > 0 and <= 32 ? t : null) ?? "");
        yield return ("auth", Word(section, "auth", "MD5", "SHA", "SHA-224", "SHA-256", "SHA-384", "SHA-512"));
        // Messages without authentication prove nothing: noAuthNoPriv is not offered.
        var level = section.Parsed("level", "authNoPriv or authPriv (unsigned answers cannot be trusted)",
            t => KeywordValues.Find(["authNoPriv", "authPriv"], t)) ?? "";
        yield return ("level", level);
        var privacy = Word(section, "privacy", "AES", "DES");
        if (level == "authPriv") yield return ("privacy", privacy);
        if (section.Value("serial") is not null)
            yield return ("serial",
                section.Parsed("serial", "a serial of 1 to 16 characters", t => t.Trim().Length is > 0 and <= 16 ? t : null) ?? "");
    }

    private static IEnumerable<(string, string)> Ipmi(Section section)
    {
        HttpDeviceReader.RefusePasswords(section);
        yield return ("port", section.Integer("port", 1, 65535).ToString(CultureInfo.InvariantCulture));
        var user = section.Parsed("user", "a user name of at most 16 characters", t => t.Length is > 0 and <= 16 ? t : null);
        yield return ("user", user ?? "");
        yield return ("privilege", Word(section, "privilege", "operator", "administrator"));
        // The other suites do not sign or do not encrypt, or ipmitool cannot use them.
        yield return ("cipher", Word(section, "cipher", "auto", "3", "8", "17"));
        yield return HttpDeviceReader.Timeout(section);
        yield return ("check-guid", section.Boolean("check-guid") ? "yes" : "no");
    }

    /// <summary>The options <c>address</c> and <c>port</c>.</summary>
    internal static IEnumerable<(string, string)> Endpoint(Section section)
    {
        // An address, not a name: name servers fail when hosts do.
        yield return ("address",
            section.Parsed("address", "an IP address without leading zeros (a name needs DNS, which may fail together with a host)",
                t => IsAddress(t) ? t : null) ?? "");
        yield return ("port", section.Integer("port", 1, 65535).ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>
    /// Warns if an address such as <c>[::1]:1161</c> has another port than the key <c>port</c>. The port in the address is ignored.
    /// </summary>
    private static void LookAtPort(Section section, DeviceConfig device, ConfigWarnings doubts)
    {
        var (address, port) = (device.Options["address"], device.Options["port"]);
        if (address.Split("]:") is not [_, var written]) return;
        if (written == port) return;
        doubts.Warn(section.OriginOf("address"), section.PathOf("address"), address, $"the address alone, and port = {written}",
            $"the chassis is contacted on port {port}");
    }

    internal static void RefusePassword(Section section, string key)
    {
        section.Value(key);
        section.Refuse(key, section.KeyOriginOf(key), "a password", "none here: member.secrets in each member's own file",
            "this configuration is copied to every member and kept in the journal for ever");
    }

    /// <summary>Accepts IPv4 only in canonical form: .NET would read 192.168.041.2 as 192.168.33.2, and 2 as 0.0.0.2.</summary>
    internal static bool IsAddress(string text) =>
        IPAddress.TryParse(text, out var address) && (text.Contains(':') || address.ToString() == text);

    private static string Word(Section section, string key, params string[] words) => section.Word(key, words) ?? "";
}
