using ActorHa.Agent.Os;
using ActorHa.Configuration;

namespace ActorHa.Agent.Notifications.Channels;

/// <summary>Reads one channel's secrets for one delivery, and removes all that it has read from the server's answers.</summary>
internal sealed class ChannelSecrets(string channel, IReadOnlyDictionary<string, Secret> secrets)
{
    private readonly SecretFilter _filter = new();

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
    public string Clean(string answer) => _filter.Clean(answer);

    /// <summary>Also removes this text from the answers.</summary>
    public void Hide(string text) => _filter.Hide(text);

    private string? Read(string name)
    {
        var text = secrets.GetValueOrDefault(name)?.RevealText();
        if (text is not null) Hide(text);
        return text;
    }
}
