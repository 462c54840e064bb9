using System.Text.Json;
using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Formats;

/// <summary>
/// Turns a notification into the request that one kind of receiver expects. It must stay within the receiver's limits, and no text in
/// a notification may act as markup or mention anybody.
/// </summary>
public interface IWebhookFormat
{
    /// <summary>A text by which the receiver reports a refusal in an answer with a status of success; null if it never does.</summary>
    string? RefusalMark => null;

    /// <summary>The request for this notification.</summary>
    WebhookMessage Compose(Notice notice, NotifyConfig channel);
}

/// <summary>The content of a webhook's POST request.</summary>
public sealed record WebhookMessage(string ContentType, string Body)
{
    /// <summary>Further headers.</summary>
    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>A parameter to add to the address.</summary>
    public string? Query { get; init; }

    /// <summary>A body in JSON, with the names as they are written.</summary>
    public static WebhookMessage Json(object body) => new("application/json; charset=utf-8", JsonSerializer.Serialize(body));
}
