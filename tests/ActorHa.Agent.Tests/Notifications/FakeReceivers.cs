using System.Net;
using System.Text;
using System.Text.RegularExpressions;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>
/// What each service shows of a request. A receiver fails the test if the service would refuse or cut the request, or would treat some of
/// its text as markup or as a mention. Each names the source of its rules.
/// </summary>
internal static partial class FakeReceivers
{
    public static readonly Dictionary<string, Func<WebRequest, string>> All = new()
    {
        ["json"] = request => $"{request.Json["title"]}\n{request.Json["body"]}",
        ["discord"] = Discord,
        ["gotify"] = Gotify,
        ["mattermost"] = Mattermost,
        ["ntfy"] = Ntfy,
        ["slack"] = Slack,
        ["teams"] = Teams,
        ["telegram"] = Telegram,
    };

    /// <summary>
    /// discord/discord-api-docs: developers/resources/webhook.mdx, "Execute Webhook" (content, its 2,000 characters, wait), message.mdx
    /// (an empty allowed_mentions.parse), and the API reference (User-Agent).
    /// </summary>
    private static string Discord(WebRequest request)
    {
        var content = Text(request, "content");
        Assert.InRange(content.Length, 1, 2000);
        Assert.Empty(request.Json["allowed_mentions"]!["parse"]!.AsArray());
        Assert.EndsWith("?thread_id=7&wait=true", request.Target, StringComparison.Ordinal);
        Assert.StartsWith("DiscordBot (", request.Headers["User-Agent"], StringComparison.Ordinal);
        return CodeSpans(content);
    }

    /// <summary>
    /// gotify/server: model/message.go (message is required, id and priority are numbers), auth/authentication.go (a bearer token), and
    /// ui/src/message/extras.ts (Markdown only if client::display asks for it).
    /// </summary>
    private static string Gotify(WebRequest request)
    {
        Assert.Equal("Bearer token", request.Headers["Authorization"]);
        Assert.Null(request.Json["id"]);
        Assert.InRange((int)request.Json["priority"]!, 0, 10);
        Assert.Equal("text/plain", (string?)request.Json["extras"]!["client::display"]!["contentType"]);
        return $"{Text(request, "title")}\n{Text(request, "message")}";
    }

    /// <summary>
    /// mattermost/mattermost: HandleIncomingWebhook requires text, and getExplicitMentions looks for mentions in the text nodes of the
    /// Markdown only, which a code span is not.
    /// </summary>
    private static string Mattermost(WebRequest request) => CodeSpans(Text(request, "text"));

    /// <summary>
    /// binwiederhier/ntfy: docs/publish.md (plain text unless X-Markdown is set; 4,096 bytes), server/server.go (a body that reaches the
    /// limit is an attachment; X-Title, X-Priority), and server/util.go (headers in RFC 2047).
    /// </summary>
    private static string Ntfy(WebRequest request)
    {
        Assert.InRange(Encoding.UTF8.GetByteCount(request.Body), 1, 4095);
        Assert.StartsWith("text/plain", request.Headers["Content-Type"], StringComparison.Ordinal);
        Assert.DoesNotContain("X-Markdown", request.Headers);
        Assert.Matches("^[1-5]$", request.Headers["X-Priority"]);
        return $"{MimeKit.Utils.Rfc2047.DecodeText(Encoding.ASCII.GetBytes(request.Headers["X-Title"]))}\n{request.Body}";
    }

    /// <summary>Slack's guide "Formatting message text": its three control characters must be entities.</summary>
    private static string Slack(WebRequest request)
    {
        var text = Text(request, "text");
        Assert.InRange(text.Length, 1, 4000);
        Assert.DoesNotMatch("[<>]|&(?!amp;|lt;|gt;)", text);
        Assert.Equal((false, false), ((bool)request.Json["mrkdwn"]!, (bool)request.Json["link_names"]!));
        return WebUtility.HtmlDecode(text);
    }

    /// <summary>
    /// MicrosoftDocs/msteams-docs: add-incoming-webhook.md (the envelope, 28 KB). The Adaptive Cards schema: TextRun exists since 1.2 and
    /// has no Markdown.
    /// </summary>
    private static string Teams(WebRequest request)
    {
        Assert.InRange(Encoding.UTF8.GetByteCount(request.Body), 1, 20_000);
        Assert.Equal("message", Text(request, "type"));
        var attachment = Assert.Single(request.Json["attachments"]!.AsArray())!;
        Assert.Equal("application/vnd.microsoft.card.adaptive", (string?)attachment["contentType"]);
        var card = attachment["content"]!;
        Assert.Equal(("AdaptiveCard", "1.2"), ((string?)card["type"], (string?)card["version"]));
        var runs = card["body"]!.AsArray().SelectMany(block => block!["inlines"]!.AsArray()).ToList();
        Assert.All(runs, run => Assert.Equal("TextRun", (string?)run!["type"]));
        return string.Join('\n', runs.Select(run => (string?)run!["text"]));
    }

    /// <summary>
    /// The Bot API's sendMessage: chat_id, and a text of 1 to 4,096 characters. tdlib/telegram-bot-api, get_formatted_text in Client.cpp:
    /// without parse_mode, the text is taken as it is, with the given entities.
    /// </summary>
    private static string Telegram(WebRequest request)
    {
        var text = Text(request, "text");
        Assert.InRange(text.Length, 1, 4096);
        Assert.Equal("-100", Text(request, "chat_id"));
        Assert.Null(request.Json["parse_mode"]);
        var entity = Assert.Single(request.Json["entities"]!.AsArray())!;
        Assert.Equal(("pre", 0, text.Length), ((string?)entity["type"], (int)entity["offset"]!, (int)entity["length"]!));
        return text;
    }

    private static string Text(WebRequest request, string field)
    {
        Assert.StartsWith("application/json", request.Headers["Content-Type"], StringComparison.Ordinal);
        return (string)request.Json[field]!;
    }

    /// <summary>CommonMark, "Code spans": their content is literal. Nothing but the title's emphasis may be outside of them.</summary>
    private static string CodeSpans(string markdown)
    {
        Assert.Matches(@"^\*{4}\n*\z", CodeSpan().Replace(markdown, ""));
        return string.Join('\n', CodeSpan().Matches(markdown).Select(span => span.Groups[1].Value));
    }

    [GeneratedRegex("`([^`\n]+)`")]
    private static partial Regex CodeSpan();
}
