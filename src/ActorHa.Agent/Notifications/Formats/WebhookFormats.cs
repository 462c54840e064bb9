using ActorHa.Agent.Notifications.Channels;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Formats;

/// <summary>The registry of formats. The configuration accepts the names in <see cref="WebhookOptions.Formats"/>.</summary>
public static class WebhookFormats
{
    /// <summary>All formats by name.</summary>
    public static IReadOnlyDictionary<string, IWebhookFormat> All { get; } = new Dictionary<string, IWebhookFormat>
    {
        [WebhookOptions.DefaultFormat] = new JsonFormat(),
        ["discord"] = new DiscordFormat(),
        ["gotify"] = new GotifyFormat(),
        ["mattermost"] = new MattermostFormat(),
        ["ntfy"] = new NtfyFormat(),
        ["slack"] = new SlackFormat(),
        ["teams"] = new TeamsFormat(),
        ["telegram"] = new TelegramFormat(),
    };

    /// <summary>Whether a channel has ActorHa's own format, which is for programs.</summary>
    public static bool IsJson(NotifyConfig channel) => All.GetValueOrDefault(NameOf(channel)) is JsonFormat;

    /// <summary>The format of a channel.</summary>
    public static IWebhookFormat Of(NotifyConfig channel)
    {
        var name = NameOf(channel);
        return All.GetValueOrDefault(name) ?? throw new NotificationDeliveryException($"this version does not know the format {name}");
    }

    private static string NameOf(NotifyConfig channel) => channel.Options.GetValueOrDefault("format", WebhookOptions.DefaultFormat);
}
