using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Formats;

/// <summary>A Slack incoming webhook. Slack writes mentions and links in angle brackets, so escaping those disables them.</summary>
internal sealed class SlackFormat : IWebhookFormat
{
    /// <summary>Slack splits longer texts into several messages.</summary>
    private const int Limit = 4000;

    public WebhookMessage Compose(Notice notice, NotifyConfig channel)
    {
        var lines = NotificationText.Fit(NotificationText.Message(notice), Limit, line => Escape(line).Length);
        var text = Escape(string.Join('\n', lines));
        return WebhookMessage.Json(new { text, mrkdwn = false, link_names = false, unfurl_links = false, unfurl_media = false });
    }

    private static string Escape(string text) => text.Replace("&", "&amp;").Replace("<", "&lt;").Replace(">", "&gt;");
}
