using System.Text;
using ActorHa.Agent.Notifications.Formats;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Channels;

/// <summary>Posts a notification in the channel's format. No message of this class names any part of a secret address.</summary>
internal static class WebhookChannel
{
    private const int MaxAnswerBytes = 8192;

    public static async Task SendAsync(NotifyConfig channel, ChannelSecrets secrets, Notice notice, CancellationToken cancel)
    {
        var isSecret = WebhookOptions.Secrets(channel).Contains(WebhookOptions.Url);
        var url = isSecret ? SecretUrl(secrets) : new Uri(channel.Options["url"]);
        var server = isSecret ? "the server" : url.Authority;
        var format = WebhookFormats.Of(channel);
        using var request = Request(url, format.Compose(notice, channel), channel, secrets);
        // A configuration of an earlier release may have a token in these, and a server may repeat them.
        secrets.Hide(url.PathAndQuery);
        foreach (var (_, value) in WebhookOptions.Headers(channel)) secrets.Hide(value);
        var trust = new ServerCertificateValidator(channel);
        // Notifications are rare, so no connection is kept. A redirect would take the secret headers to another server.
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false };
        handler.SslOptions.RemoteCertificateValidationCallback = trust.Accepts;
        using var http = new HttpClient(handler);
        try
        {
            using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
            if (answer.IsSuccessStatusCode && format.RefusalMark is null) return;
            var text = await BeginningAsync(answer, cancel);
            if (answer.IsSuccessStatusCode && !text.Contains(format.RefusalMark!, StringComparison.Ordinal)) return;
            var status = $"{(int)answer.StatusCode} {secrets.Clean(answer.ReasonPhrase ?? "")}".TrimEnd();
            var said = secrets.Clean(text) is { Length: > 0 } clean ? $": {clean}" : "";
            var hint = (int)answer.StatusCode is >= 300 and < 400 ? " (redirects are not followed: use the final address)" : "";
            throw new NotificationDeliveryException($"the answer was {status}{said}{hint}");
        }
        catch (HttpRequestException e)
        {
            throw new NotificationDeliveryException(
                trust.Explain(e, server) ?? $"the request to {server} failed: {FailureText.OfConnection(e)}");
        }
    }

    private static Uri SecretUrl(ChannelSecrets secrets) =>
        WebhookOptions.ParseUrl(secrets.Required(WebhookOptions.Url))
        ?? throw new NotificationDeliveryException(
            $"{secrets.KeyOf(WebhookOptions.Url)} must contain only an HTTP URL without a user name");

    private static HttpRequestMessage Request(Uri url, WebhookMessage message, NotifyConfig channel, ChannelSecrets secrets)
    {
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase) { ["User-Agent"] = $"ActorHa/{Readers.Today}" };
        headers["Content-Type"] = message.ContentType;
        foreach (var (name, value) in message.Headers) headers[name] = value;
        if (secrets.Password() is { } token) headers["Authorization"] = HeaderValue($"Bearer {token}", secrets.PasswordKey);
        foreach (var (name, value) in WebhookOptions.Headers(channel)) headers[name] = value;
        foreach (var name in WebhookOptions.Secrets(channel).Where(name => name != WebhookOptions.Url))
            headers[name] = HeaderValue(secrets.Required(name), secrets.KeyOf(name));

        if (message.Query is { } query) url = new UriBuilder(url) { Query = url.Query.Length > 1 ? $"{url.Query}&{query}" : query }.Uri;
        // Bytes, so that the request has a Content-Length: many small servers and scripts cannot read chunks.
        var request = new HttpRequestMessage(HttpMethod.Post, url) { Content = new ByteArrayContent(Encoding.UTF8.GetBytes(message.Body)) };
        foreach (var (name, value) in headers)
            if (!request.Headers.TryAddWithoutValidation(name, value)) request.Content.Headers.TryAddWithoutValidation(name, value);
        return request;
    }

    private static string HeaderValue(string value, string key) =>
        WebhookOptions.IsHeaderValue(value) ? value : throw new NotificationDeliveryException($"{key} must contain one line of ASCII");

    private static async Task<string> BeginningAsync(HttpResponseMessage answer, CancellationToken cancel)
    {
        var bytes = new byte[MaxAnswerBytes];
        try
        {
            await using var stream = await answer.Content.ReadAsStreamAsync(cancel);
            return Encoding.UTF8.GetString(bytes, 0, await stream.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancel));
        }
        catch (IOException)
        {
            // The status alone decides then.
            return "";
        }
    }
}
