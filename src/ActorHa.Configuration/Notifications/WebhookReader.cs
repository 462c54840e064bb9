using System.Text.RegularExpressions;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Reads a webhook's keys, and finds the secrets among them. An option is left out while it has its default.</summary>
internal static partial class WebhookReader
{
    /// <summary>What <see cref="HeaderName"/> accepts, in words.</summary>
    public const string HeaderForm = "a header's name of letters, digits and -, other than Host, Content-Length and Transfer-Encoding";

    /// <summary>Services that refuse or misread the default format.</summary>
    private static readonly Dictionary<string, string> FormatOfHost = new()
    {
        ["api.telegram.org"] = "telegram",
        ["discord.com"] = "discord",
        ["hooks.slack.com"] = "slack",
        ["ntfy.sh"] = "ntfy",
    };

    public static IEnumerable<(string, string)> Read(string channel, Section section, ConfigWarnings doubts)
    {
        var format = section.Word("format", WebhookOptions.Formats);
        if (format is not (null or WebhookOptions.DefaultFormat)) yield return ("format", format);
        if (ChatId(section, format) is { } chat) yield return ("chat-id", chat);

        var seen = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var headers = Headers(channel, section.Child("headers"), seen, doubts).ToList();
        if (headers.Count > 0) yield return ("headers", string.Join(',', headers.Select(h => h.Name)));
        foreach (var (name, value) in headers) yield return ($"header.{name}", value);

        var secrets = Secrets(channel, section, seen).ToList();
        if (secrets.Count > 0) yield return ("secrets", string.Join(',', secrets));
        if (!secrets.Contains(WebhookOptions.Url)) yield return ("url", Url(channel, section, format, doubts));
        else if (section.Value("url") is not null) section.Refuse("url", "a URL, although secrets lists url", "only one of the two");
    }

    private static string? ChatId(Section section, string? format)
    {
        var chat = section.OptionalText("chat-id");
        if (format == "telegram" && chat is null) section.Refuse("chat-id", "nothing", "the ID of the chat that the bot writes to");
        if (format is not (null or "telegram") && chat is not null)
            section.Refuse("chat-id", $"a chat ID with format = {format}", "format = telegram");
        return chat;
    }

    private static string Url(string channel, Section section, string? format, ConfigWarnings doubts)
    {
        const string form = "a URL such as https://chat.example.org/hooks/ops, without a user name or password";
        if (section.Parsed("url", form, WebhookOptions.ParseUrl) is not { } url) return "";
        var needed = FormatOfHost.GetValueOrDefault(url.Host);
        if (format == WebhookOptions.DefaultFormat && needed is not null)
            doubts.Warn(section.OriginOf("url"), section.PathOf("format"), $"json for {url.Host}", $"format = {needed}");
        // Whoever knows the address of one of these chats can post to it.
        var isCredential = needed is not null || format is "discord" or "mattermost" or "slack" or "teams" or "telegram";
        if (isCredential || SecretOptions.IsCredential(url)) NoteSecret(channel, section, "url", url.OriginalString, doubts);
        return url.OriginalString;
    }

    private static IEnumerable<(string Name, string Value)> Headers(
        string channel, Section headers, HashSet<string> seen, ConfigWarnings doubts)
    {
        foreach (var name in headers.Keys)
        {
            var value = headers.Parsed(name, "one line of ASCII", t => WebhookOptions.IsHeaderValue(t) ? t : null);
            if (!HeaderName().IsMatch(name)) headers.Refuse(name, headers.KeyOriginOf(name), $"\"{name}\"", HeaderForm);
            else if (!seen.Add(name)) headers.Refuse(name, headers.KeyOriginOf(name), $"{name} a second time", "each header once");
            else if (value is not null) yield return (name, value);
            if (value is not null && SecretOptions.IsSecret(name)) NoteSecret(channel, headers, name, value, doubts);
        }
    }

    private static IEnumerable<string> Secrets(string channel, Section section, HashSet<string> seen)
    {
        foreach (var item in section.Texts("secrets"))
        {
            var name = item.Text.Equals(WebhookOptions.Url, StringComparison.OrdinalIgnoreCase) ? WebhookOptions.Url : item.Text;
            var inFile = $"{channel}-{name.ToLowerInvariant()}";
            // Not repeated in the message: it may be the secret itself, written here by mistake.
            if (!HeaderName().IsMatch(name)) section.Refuse("secrets", item.Origin, "another text", $"url, or {HeaderForm}");
            else if (!seen.Add(name)) section.Refuse("secrets", item.Origin, $"{name} a second time", "each name once, here or in headers");
            else if (!ConfigNames.IsName(inFile))
                section.Refuse("secrets", item.Origin, $"a secret that would be called {inFile}", "at most 32 characters");
            else yield return name;
        }
    }

    private static void NoteSecret(string channel, Section section, string key, string value, ConfigWarnings doubts) => doubts.Secret(
        section.OriginOf(key),
        section.PathOf(key),
        new(key, value),
        $"secrets = [{key}] instead, with member.secrets.{WebhookOptions.SecretName(channel, key)}-file on each member");

    /// <summary>The name of a header that a request may be given.</summary>
    [GeneratedRegex(@"^(?!(host|content-length|transfer-encoding)\z)[a-z][a-z0-9-]{0,63}\z", RegexOptions.IgnoreCase)]
    public static partial Regex HeaderName();
}
