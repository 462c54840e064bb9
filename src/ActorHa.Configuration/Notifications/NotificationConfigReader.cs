using System.Collections.Immutable;
using System.Net.Mail;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Reads the notification channels in <c>cluster.notify</c>. Each kind of channel has a line in <see cref="Channels"/>.</summary>
internal static class NotificationConfigReader
{
    private static readonly Dictionary<string, Func<string, Section, ConfigWarnings, IEnumerable<(string, string)>>> Channels = new()
    {
        ["command"] = (_, section, _) => Command(section),
        [NotifyConfig.LocalMail] = (_, _, _) => [],
        ["mail"] = (_, section, doubts) => Mail(section, doubts),
        ["webhook"] = Webhook,
    };

    public static ImmutableSortedDictionary<string, NotifyConfig> Read(
        Section cluster, ImmutableSortedDictionary<string, DeviceConfig> devices, ConfigWarnings doubts)
    {
        var targets = ImmutableSortedDictionary.CreateBuilder<string, NotifyConfig>(StringComparer.Ordinal);
        foreach (var (name, section) in cluster.NamedEntries("notify", TemplateOf))
        {
            if (devices.ContainsKey(name))
            {
                var why = "both have their password under that name";
                cluster.Refuse("notify", section.Origin, $"{name}, which is a fence device", "a name of its own", why);
            }
            var written = section.Text("by");
            var by = KeywordValues.Find(Channels.Keys, written) ?? written;
            if (Channels.TryGetValue(by, out var read))
            {
                var options = read(name, section, doubts).ToImmutableSortedDictionary(o => o.Item1, o => o.Item2, StringComparer.Ordinal);
                targets.Add(name, new(by, options));
                continue;
            }
            if (!section.IsBad("by")) section.Refuse("by", by, string.Join(" or ", Channels.Keys));
            section.AskAll();
        }
        return targets.ToImmutable();
    }

    private static HoconObject? TemplateOf(HoconObject? entry)
    {
        if (entry?.Fields.GetValueOrDefault("by")?.Value is not HoconScalar { Text: var by }) return null;
        return KeywordValues.Find(Channels.Keys, by) is { } channel ? ReferenceConfig.Template("notify", channel) : null;
    }

    private static IEnumerable<(string, string)> Mail(Section section, ConfigWarnings doubts)
    {
        RefusePasswords(section);
        var server = One(section, "server", "a mail server with its port, such as mail.example.org:587", IsServer);
        yield return ("server", server);
        yield return ("security", Security(section, server, doubts));
        yield return ("from", One(section, "from", "a mail address", IsAddress));
        if (section.OptionalText("user") is { } user) yield return ("user", user);
        if (CaFile(section) is { } file) yield return ("ca-file", file);
        foreach (var item in Items(section, "to", "at least one mail address", IsAddress)) yield return item;
        // A fault and no error: a configuration that is in force with such a text must stay readable.
        foreach (var several in section.Texts("to").Where(item => IsAddress(item.Text) && HasSeveralAddresses(item.Text)))
            doubts.Fault(several.Origin, section.PathOf("to"), "several addresses in one text", "each address in quotes of its own");
    }

    private static string Security(Section section, string server, ConfigWarnings doubts)
    {
        var security = section.Word("security", "starttls", "tls", "none") ?? "";
        if (!server.EndsWith(":465", StringComparison.Ordinal)) return security;
        if (!section.Sets("security")) return "tls";
        if (security is "starttls" or "none")
            doubts.Warn(section.OriginOf("security"), section.PathOf("security"), $"{security} on port 465", "security = tls",
                "a server on this port expects TLS from the first byte, and will not answer");
        return security;
    }

    private static IEnumerable<(string, string)> Webhook(string name, Section section, ConfigWarnings doubts)
    {
        RefusePasswords(section);
        if (CaFile(section) is { } file) yield return ("ca-file", file);
        foreach (var option in WebhookReader.Read(name, section, doubts)) yield return option;
    }

    private static string? CaFile(Section section) => section.Value("ca-file") is null
        ? null
        : One(section, "ca-file", "an absolute path, such as /etc/ssl/site-ca.crt", t => t.StartsWith('/') && !t.Any(char.IsControl));

    private static IEnumerable<(string, string)> Command(Section section)
    {
        var words = Items(section, "command", "a program and its arguments", t => t.Length > 0).ToList();
        // A search of PATH could find different programs on different members.
        if (words is [(_, var program), ..] && !program.StartsWith('/'))
            section.Refuse("command", program, "the absolute path of a program, such as /usr/local/bin/page");
        return words;
    }

    private static void RefusePasswords(Section section)
    {
        foreach (var key in section.Keys.Where(k => k.Contains("password", StringComparison.Ordinal)))
            FenceDeviceReader.RefusePassword(section, key);
    }

    private static string One(Section section, string key, string form, Func<string, bool> isOne) =>
        section.Parsed(key, form, t => isOne(t) ? t : null) ?? "";

    private static IEnumerable<(string, string)> Items(Section section, string key, string form, Func<string, bool> isOne)
    {
        var items = section.Texts(key);
        if (items.IsEmpty && !section.IsBad(key)) section.Refuse(key, "an empty list", form);
        foreach (var wrong in items.Where(i => !isOne(i.Text) || i.Text.Any(char.IsControl)))
            section.Refuse(key, wrong.Origin, wrong.Describe(), form);
        return items.Select((item, i) => ($"{key}.{i}", item.Text));
    }

    private static bool IsServer(string text)
    {
        if (!Uri.TryCreate($"smtp://{text}", UriKind.Absolute, out var uri) || uri.UserInfo.Length > 0) return false;
        return uri.Port > 0 && text.EndsWith($":{uri.Port}", StringComparison.Ordinal);
    }

    private static bool IsAddress(string text) =>
        MailAddress.TryCreate(text, out var address) && !text.Any(char.IsControl) && address.Host.Length > 0;

    /// <summary>The framework reads all but the last address as a name. A name in quotes or before brackets may have an @.</summary>
    private static bool HasSeveralAddresses(string text)
    {
        var unquoted = string.Concat(text.Split('"').Where((_, index) => index % 2 == 0));
        var isNamed = unquoted.Count(c => c == '<') == 1 && unquoted.TrimEnd().EndsWith('>') && unquoted.IndexOfAny([',', ';']) < 0;
        return unquoted.Count(c => c == '@') > 1 && !isNamed;
    }
}
