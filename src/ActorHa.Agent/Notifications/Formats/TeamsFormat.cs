using System.Text.Json;
using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Formats;

/// <summary>An Adaptive Card for a webhook of Teams' Workflows. Its text is in TextRun elements, which have no Markdown.</summary>
internal sealed class TeamsFormat : IWebhookFormat
{
    /// <summary>Teams documents 28 KB, but has accepted a card of 24 KB and then dropped it (msteams-docs issue 11274).</summary>
    private const int Limit = 18_000;

    /// <summary>The older connectors report throttling in the text of an answer.</summary>
    public string RefusalMark => "Microsoft Teams endpoint returned HTTP error";

    public WebhookMessage Compose(Notice notice, NotifyConfig channel)
    {
        var lines = NotificationText.Fit(NotificationText.Message(notice), Limit, line => JsonSerializer.Serialize(Block(line, 1)).Length);
        var card = new Dictionary<string, object>
        {
            ["$schema"] = "http://adaptivecards.io/schemas/adaptive-card.json",
            ["type"] = "AdaptiveCard",
            ["version"] = "1.2",
            ["body"] = lines.Where(line => line.Length > 0).Select(Block),
        };
        var attachment = new { contentType = "application/vnd.microsoft.card.adaptive", content = card };
        return WebhookMessage.Json(new { type = "message", attachments = new[] { attachment } });
    }

    private static object Block(string text, int number) =>
        new { type = "RichTextBlock", inlines = new[] { new { type = "TextRun", text, weight = number == 0 ? "bolder" : "default" } } };
}
