using System.Text;
using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Formats;

/// <summary>A message to the address of an ntfy topic: plain text, with its title and priority in headers.</summary>
internal sealed class NtfyFormat : IWebhookFormat
{
    /// <summary>In bytes. ntfy turns a body of 4,096 or more into an attachment.</summary>
    private const int Limit = 4095;

    public WebhookMessage Compose(Notice notice, NotifyConfig channel)
    {
        var body = string.Join('\n', NotificationText.Fit(NotificationText.Body(notice), Limit, Encoding.UTF8.GetByteCount));
        // RFC 2047, which ntfy decodes. Always used, so that a title that looks encoded is not decoded twice.
        var title = $"=?UTF-8?B?{Convert.ToBase64String(Encoding.UTF8.GetBytes(NotificationText.Title(notice)))}?=";
        var priority = notice.Kind is NotificationKind.Alarm or NotificationKind.Repeat ? "4" : "3";
        return new WebhookMessage("text/plain; charset=utf-8", body) { Headers = [("X-Title", title), ("X-Priority", priority)] };
    }
}
