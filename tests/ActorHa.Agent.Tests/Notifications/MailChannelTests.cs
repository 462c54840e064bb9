using ActorHa.Agent.Notifications;
using ActorHa.Agent.Notifications.Channels;
using ActorHa.Core;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>What arrives at a mail server, and what an administrator reads if nothing does.</summary>
public sealed class MailChannelTests
{
    private readonly NotificationSender _sender = Channel.Sender(("ops-password", "right"));

    [Theory]
    [InlineData("tls")]
    [InlineData("starttls")]
    public async Task With_a_private_CA_and_refused_recipients_the_others_get_their_mail(string security)
    {
        using var server = new SmtpServer(security);
        var way = Way(server, $"security = {security}, user = ha, {server.CaFile}", "gone", "ann", "full", "bob");
        var refused = await SendAsync(way);
        var (to, mail, _, encrypted) = Assert.Single(server.Mails);
        Assert.Equal(["ann@example.org", "bob@example.org"], to);
        Assert.Equal(("[pony] ALARM: mail waits", true), (mail.Subject, encrypted));
        RefusedRecipient gone = new("gone@example.org", "550 5.1.1 no such user", IsTemporary: false);
        Assert.Equal([gone, new("full@example.org", "452 4.2.2 mailbox full", IsTemporary: true)], refused);
        Assert.Equal([("ops", gone)], _sender.Rejected(new Dictionary<string, NotifyConfig> { ["ops"] = way }));
        Assert.Empty(_sender.Rejected(new Dictionary<string, NotifyConfig> { ["ops"] = Way(server, "", "ann") }));
    }

    [Fact]
    public async Task If_every_recipient_is_refused_no_mail_is_sent()
    {
        using var server = new SmtpServer("none");
        Assert.Equal("gone@example.org", Assert.Single(await SendAsync(Way(server, "security = none", "gone"))).Address);
        Assert.Empty(server.Mails);
    }

    [Fact]
    public async Task Control_characters_reach_no_mail_and_no_line_is_too_long()
    {
        using var server = new SmtpServer("none");
        var text = "ümlaut eve\u001b[31m\u202e\0\r\nBcc: all@example.org " + new string('x', 1500);
        await SendAsync(Way(server, "security = none", "ann"), Channel.Alarm with { Text = text });
        var (_, mail, raw, _) = Assert.Single(server.Mails);
        Assert.StartsWith("[pony] ALARM: ümlaut eve [31m", mail.Subject, StringComparison.Ordinal);
        Assert.StartsWith("ümlaut eve [31m    Bcc: all@example.org", mail.TextBody, StringComparison.Ordinal);
        Assert.EndsWith("actorha alarm vm-waits", mail.TextBody!.TrimEnd(), StringComparison.Ordinal);
        Assert.DoesNotMatch("[\u001b\u202e\0]", mail.Subject + mail.TextBody);
        Assert.Empty(mail.Bcc);
        Assert.All(raw.Split("\r\n"), line => Assert.InRange(line.Length, 0, 998));
    }

    [Theory]
    [InlineData("starttls", "", "is from a CA that this member does not trust: for a private CA, set ca-file")]
    [InlineData("tls", "security = tls, ca-file = /no/such.crt", "ca-file /no/such.crt cannot be read on this member")]
    [InlineData("none", "", "does not offer STARTTLS")]
    [InlineData("none", "security = tls", "the TLS handshake with")]
    [InlineData("none", "security = none, user = eve", "refused the login of eve (535: 5.7.8 bad credentials): check ops-password-file")]
    [InlineData("starttls", "security = none, user = ha", "offers no login that can be used")]
    public async Task A_failure_says_what_to_change(string serverHas, string keys, string expected)
    {
        using var server = new SmtpServer(serverHas);
        Assert.Contains(expected, await FailureAsync(Way(server, keys, "ann")), StringComparison.Ordinal);
        Assert.Empty(server.Mails);
    }

    [Fact]
    public async Task A_ca_file_does_not_make_a_wrong_certificate_right()
    {
        using SmtpServer server = new("tls"), other = new("tls");
        Task<string> WithAsync(string caFile) => FailureAsync(Way(server, $"security = tls, {caFile}", "ann"));
        Assert.Contains("is not from a CA in", await WithAsync(other.CaFile), StringComparison.Ordinal);
        server.Certify("192.0.2.1");
        Assert.Contains("is for another name", await WithAsync(server.CaFile), StringComparison.Ordinal);
        server.Certify("127.0.0.1", DateTimeOffset.UtcNow.AddDays(-1));
        Assert.Contains("has expired", await WithAsync(server.CaFile), StringComparison.Ordinal);
        Assert.Empty(server.Mails);
    }

    [Fact]
    public async Task A_server_that_waits_for_TLS_is_explained()
    {
        using var server = new SmtpServer("tls");
        using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));
        var way = Way(server, "security = starttls", "ann");
        var failure = await Assert.ThrowsAsync<NotificationDeliveryException>(() => _sender.SendAsync("ops", way, Channel.Alarm, limit.Token));
        Assert.EndsWith("set security = tls", failure.Message, StringComparison.Ordinal);
    }

    private static NotifyConfig Way(SmtpServer server, string keys, params string[] to) => Channel.Parse($"""
        by = mail, server = "{server.Address}", from = "ha@example.org"
        to = [ {string.Join(", ", to.Select(n => $"\"{n}@example.org\""))} ]
        {keys}
        """);

    private Task<IReadOnlyList<RefusedRecipient>> SendAsync(NotifyConfig way, Notice? notice = null) =>
        Eventually.Done(_sender.SendAsync("ops", way, notice ?? Channel.Alarm, default));

    private async Task<string> FailureAsync(NotifyConfig way) =>
        (await Assert.ThrowsAsync<NotificationDeliveryException>(() => SendAsync(way))).Message;
}
