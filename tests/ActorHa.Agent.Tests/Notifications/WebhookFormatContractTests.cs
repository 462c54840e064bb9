using ActorHa.Agent.Notifications;
using ActorHa.Agent.Notifications.Formats;
using ActorHa.Configuration;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>Every registered format, from the configuration's text over HTTP to its receiver in <see cref="FakeReceivers"/>.</summary>
public sealed class WebhookFormatContractTests
{
    public static TheoryData<string> Formats => [.. WebhookFormats.All.Keys];

    [Fact]
    public void The_configuration_the_registry_and_the_receivers_know_the_same_formats()
    {
        Assert.Equal(WebhookOptions.Formats.Order(), WebhookFormats.All.Keys.Order());
        Assert.Equal(FakeReceivers.All.Keys.Order(), WebhookFormats.All.Keys.Order());
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task A_message_begins_with_its_title_and_ends_with_the_command_to_type(string format)
    {
        var recovery = Channel.Alarm with
        {
            Kind = NotificationKind.Recovery,
            Name = NotificationNames.Recovery,
            Headline = "mail runs on rainbowdash again",
            Text = "mail runs on rainbowdash after 0.5 s",
        };
        var shown = await ShownAsync(format, recovery);
        Assert.StartsWith("[pony] recovered: mail runs on rainbowdash again\n", shown, StringComparison.Ordinal);
        Assert.Contains(recovery.Text, shown, StringComparison.Ordinal);
        Assert.EndsWith("actorha history --evidence", shown, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task Mentions_and_markup_stay_text_and_control_characters_are_removed(string format)
    {
        const string text = "@everyone <!channel> <@U1> *bold* [a](http://example.org) &amp; <b>ü😀</b> =?UTF-8?Q?x?=";
        var shown = await ShownAsync(format, Channel.Alarm with { Text = $"{text} ``` @here `\n# \u001b[31m\u202e" });
        Assert.StartsWith($"[pony] ALARM: {text}", shown, StringComparison.Ordinal);
        Assert.DoesNotMatch("[\u001b\u202e]|\n#", shown);
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task A_long_message_fits_the_receiver_and_keeps_its_beginning_and_its_end(string format)
    {
        foreach (var piece in new[] { "x", "<&", "😀", "€" })
        {
            var alarm = Channel.Alarm with { Text = "first " + string.Concat(Enumerable.Repeat(piece, 9000)) };
            var many = Enumerable.Range(0, 60).Select(i => alarm with { Id = $"{i}", Text = alarm.Text[..406] });
            foreach (var notice in new[] { alarm, NotificationRateLimiter.Summarise([.. many]) })
                Assert.Matches($@"(?s)^\[pony\] ALARM: first {piece}[^\uFFFD]*run: actorha [a-z -]+\z", await ShownAsync(format, notice));
        }
    }

    private static async Task<string> ShownAsync(string format, Notice notice)
    {
        using var server = new WebServer();
        var way = Channel.Parse($"by = webhook, format = {format}, secrets = [url]\n{(format == "telegram" ? "chat-id = -100" : "")}");
        var sender = Channel.Sender(("ops-url-password", $"{server.Url}/hook?thread_id=7"), ("ops-password", "token"));
        await Eventually.Done(sender.SendAsync("ops", way, notice, default));
        return FakeReceivers.All[format](Assert.Single(server.Requests));
    }
}
