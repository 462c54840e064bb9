using System.Net;
using System.Text;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Channels;

/// <summary>Reads one channel's secrets for one delivery, and removes all that it has read from the server's answers.</summary>
internal sealed class ChannelSecrets(string channel, IReadOnlyDictionary<string, Secret> secrets)
{
    private const int MaxAnswer = 200;

    /// <summary>Shorter parts of an address, such as "api", are common words.</summary>
    private const int ShortestPart = 4;

    private readonly List<string> _hidden = [];

    /// <summary>The key of the mail password or bearer token in <c>member.secrets</c>.</summary>
    public string PasswordKey => $"{channel}-password-file";

    /// <summary>The mail password or bearer token; null if this member has none.</summary>
    public string? Password() => Read($"{channel}-password");

    /// <summary>The key of a secret address or header in <c>member.secrets</c>.</summary>
    public string KeyOf(string option) => $"{WebhookOptions.SecretName(channel, option)}-file";

    /// <summary>A secret address or header.</summary>
    public string Required(string option) => Read(WebhookOptions.SecretName(channel, option))?.Trim() ?? throw Missing(KeyOf(option));

    /// <summary>The error for a key that this member lacks.</summary>
    public static NotificationDeliveryException Missing(string key) =>
        new($"this member has no {key} in member.secrets: add it to the member's file, and restart the agent");

    /// <summary>A server's answer as one short line without secrets.</summary>
    public string Clean(string answer)
    {
        foreach (var secret in _hidden.OrderByDescending(secret => secret.Length))
            answer = answer.Replace(secret, "***", StringComparison.OrdinalIgnoreCase);
        // Cut before the blanks are collapsed: the end of a partly read answer may be the beginning of a secret.
        return string.Join(' ', PlainText.Short(answer, MaxAnswer).Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }

    private string? Read(string name)
    {
        var text = secrets.GetValueOrDefault(name)?.RevealText();
        if (text is not null) Hide(text);
        return text;
    }

    /// <summary>Hides a text and each of its parts: a server may repeat only the path of an address, or a token without "Bearer".</summary>
    private void Hide(string text)
    {
        var parts = text.Split(['/', '?', '&', '=', ':', ' '], StringSplitOptions.TrimEntries).Where(part => part.Length >= ShortestPart);
        foreach (var part in parts.Append(text).Where(part => part.Length > 1))
        {
            _hidden.AddRange([part, Uri.EscapeDataString(part), Uri.UnescapeDataString(part), WebUtility.HtmlEncode(part)]);
            _hidden.Add(Convert.ToBase64String(Encoding.UTF8.GetBytes(part)));
        }
    }
}
