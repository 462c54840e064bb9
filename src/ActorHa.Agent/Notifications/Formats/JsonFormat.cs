using System.Text.Json;
using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Formats;

/// <summary>ActorHa's own JSON, for programs. Commands get it too. Fields may be added, but never renamed or removed.</summary>
internal sealed class JsonFormat : IWebhookFormat
{
    public static string NameOf(NotificationKind kind) => JsonNamingPolicy.CamelCase.ConvertName($"{kind}");

    public static string Serialize(Notice notice) => JsonSerializer.Serialize(Fields(notice));

    public WebhookMessage Compose(Notice notice, NotifyConfig channel) => WebhookMessage.Json(Fields(notice));

    private static object Fields(Notice notice) => new
    {
        id = PlainText.Of(notice.Id),
        cluster = notice.Cluster,
        member = notice.Member,
        kind = NameOf(notice.Kind),
        name = notice.Name,
        title = NotificationText.Title(notice),
        text = NotificationText.Text(notice),
        at = notice.At,
        body = string.Join('\n', NotificationText.Body(notice)),
        items = notice.Items.Select(Fields),
    };
}
