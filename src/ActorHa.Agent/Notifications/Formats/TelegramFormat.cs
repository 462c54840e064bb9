using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Formats;

/// <summary>The method <c>sendMessage</c> of Telegram's Bot API. Without <c>parse_mode</c>, the text has no markup.</summary>
internal sealed class TelegramFormat : IWebhookFormat
{
    private const int Limit = 4096;

    public WebhookMessage Compose(Notice notice, NotifyConfig channel)
    {
        var text = string.Join('\n', NotificationText.Fit(NotificationText.Message(notice), Limit, line => line.Length));
        return WebhookMessage.Json(new
        {
            chat_id = channel.Options["chat-id"],
            text,
            // Telegram finds @names, /commands and links in plain text, but not in a preformatted block. It counts in UTF-16.
            entities = new[] { new { type = "pre", offset = 0, length = text.Length } },
            link_preview_options = new { is_disabled = true },
        });
    }
}
