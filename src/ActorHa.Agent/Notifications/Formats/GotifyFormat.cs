using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Formats;

/// <summary>A message to Gotify's <c>/message</c>, which accepts the application's token as a bearer token.</summary>
internal sealed class GotifyFormat : IWebhookFormat
{
    /// <summary>In bytes. Gotify keeps a message in a column of type text, which holds 64 KiB in MySQL.</summary>
    private const int Limit = 60_000;

    public WebhookMessage Compose(Notice notice, NotifyConfig channel) => WebhookMessage.Json(new
    {
        title = NotificationText.Title(notice),
        message = string.Join('\n', NotificationText.Fit(NotificationText.Body(notice), Limit, System.Text.Encoding.UTF8.GetByteCount)),
        priority = notice.Kind is NotificationKind.Alarm or NotificationKind.Repeat ? 8 : 5,
        extras = new Dictionary<string, object> { ["client::display"] = new { contentType = "text/plain" } },
    });
}
