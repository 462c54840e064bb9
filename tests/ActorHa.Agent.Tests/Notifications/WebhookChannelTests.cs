using ActorHa.Agent.Notifications;
using ActorHa.Agent.Notifications.Channels;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>What arrives at a webhook, and what is reported of its answer.</summary>
public sealed class WebhookChannelTests
{
    private const string SecretPath = "/services/T0/B0/MADE-UP-SECRET?token=hidden%2Btoken";

    [Fact]
    public async Task A_failure_does_not_repeat_a_token_that_is_in_the_configuration()
    {
        using var server = new WebServer { Answer = request => (403, $"{request.Target} {request.Headers["X-Team"]}") };
        var channel = Channel.Parse($"by = webhook, url = \"{server.Url}/in/Tr0ub4dor\", headers.X-Team = hunter2");

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => Channel.Sender().SendAsync("ops", channel, Channel.Alarm, default));

        Assert.Equal("the answer was 403 X: *** ***", failure.Message);
    }

    [Fact]
    public async Task A_webhook_gets_the_released_fields_with_a_length_its_token_and_its_headers()
    {
        using var server = new WebServer(tls: true);
        var sender = Channel.Sender(("ops-password", "token"), ("ops-x-api-key-password", "key"));
        await SendAsync(sender, $"url = \"{server.Url}/hook\", {server.CaFile}, headers {{ X-Team = ops }}, secrets = [X-Api-Key]");
        var request = Assert.Single(server.Requests);
        Assert.StartsWith(
            """{"id":"id","cluster":"pony","member":"witness","kind":"alarm","name":"vm-waits","title":"[pony] ALARM: mail waits",""" +
            """ "text":"mail waits","at":"2026-01-02T03:04:05+00:00",""".TrimStart(),
            request.Body,
            StringComparison.Ordinal);
        string[] names = ["Authorization", "X-Team", "X-Api-Key", "Content-Type"];
        Assert.Equal(["Bearer token", "ops", "key", "application/json; charset=utf-8"], names.Select(name => request.Headers[name]));
        Assert.DoesNotContain("Transfer-Encoding", request.Headers);
    }

    [Theory]
    [InlineData("json", 400, "{\"message\":\n  \"content is empty\u001b\"}", "the answer was 400 X: {\"message\": \"content is empty \"}")]
    [InlineData("json", 302, "", "the answer was 302 X (redirects are not followed: use the final address)")]
    [InlineData("teams", 200, "Microsoft Teams endpoint returned HTTP error 429", "the answer was 200 X: Microsoft Teams endpoint")]
    public async Task The_text_of_a_refusal_is_shown(string format, int status, string text, string expected)
    {
        using var server = new WebServer { Answer = _ => (status, text) };
        var failure = await FailureAsync(Channel.Sender(), $"format = {format}, url = \"{server.Url}/hook\"");
        Assert.StartsWith(expected, failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_secret_address_is_used_and_never_printed_even_if_the_server_repeats_it()
    {
        using var server = new WebServer
        {
            Answer = r => (404, $"no {Uri.UnescapeDataString(r.Target)} on {r.Headers["Host"]} for {r.Headers["X-Key"].Split(' ')[1]}"),
        };
        var sender = Channel.Sender(("ops-url-password", server.Url + SecretPath), ("ops-x-key-password", "Token hidden-key"));
        var failure = await FailureAsync(sender, "secrets = [url, X-Key]");
        Assert.Equal(SecretPath, Assert.Single(server.Requests).Target);
        Assert.StartsWith("the answer was 404 X: no ", failure, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"SECRET|hidden|127\.0", failure);
    }

    [Fact]
    public async Task No_other_failure_prints_a_secret_address_either()
    {
        using var server = new WebServer(tls: true);
        Task<string> WithAsync(string url) => FailureAsync(Channel.Sender(("ops-url-password", url)), "secrets = [url]");
        Assert.Equal(
            "the certificate of the server is from a CA that this member does not trust: for a private CA, set ca-file",
            await WithAsync(server.Url + SecretPath));
        Assert.Equal("ops-url-password-file must contain only an HTTP URL without a user name", await WithAsync("MADE-UP-SECRET"));
        Assert.DoesNotMatch(@"SECRET|127\.0", await WithAsync($"http://{server.Address}{SecretPath}"));
        var missing = await FailureAsync(Channel.Sender(), "secrets = [url]");
        Assert.StartsWith("this member has no ops-url-password-file in member.secrets", missing, StringComparison.Ordinal);
    }

    private static async Task SendAsync(NotificationSender sender, string keys) =>
        await Eventually.Done(sender.SendAsync("ops", Channel.Parse($"by = webhook, {keys}"), Channel.Alarm, default));

    private static async Task<string> FailureAsync(NotificationSender sender, string keys) =>
        (await Assert.ThrowsAsync<NotificationDeliveryException>(() => SendAsync(sender, keys))).Message;
}
