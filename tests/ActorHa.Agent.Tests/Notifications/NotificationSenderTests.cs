using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Tests.Os;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>What arrives at a mail server, a webhook and a command, each listening here.</summary>
public sealed class NotificationSenderTests : IDisposable
{
    private static readonly Notice Alarm = new(
        "id", "pony", "witness", NotificationKind.Alarm, "vm-waits", "mail waits: \"ümlaut\"\r\nBcc: all@example.org",
        new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero));

    private readonly NotificationSender _sender = new(target => target == "secret" ? new Secret("geheim") : null);
    private readonly TcpListener _server = new(IPAddress.Loopback, 0);

    public NotificationSenderTests() => _server.Start();

    public void Dispose()
    {
        _sender.Dispose();
        _server.Dispose();
    }

    private int Port => ((IPEndPoint)_server.LocalEndpoint).Port;

    /// <summary>Text of a guest or a device may stand in a sentence: it adds no header.</summary>
    [Fact]
    public async Task A_mail_has_one_line_as_its_subject_and_the_sentence_as_its_text()
    {
        var heard = SmtpAsync();
        await _sender.SendAsync("ops", Way(
            "mail",
            ("server", $"127.0.0.1:{Port}"),
            ("security", "none"),
            ("from", "ha@example.org"),
            ("to.0", "ann@example.org")), Alarm, default);
        var mail = await Eventually.Done(heard);
        Assert.Contains("RCPT TO:<ann@example.org>", mail, StringComparison.Ordinal);
        Assert.DoesNotContain("\nBcc:", mail[..mail.IndexOf("\n\n", StringComparison.Ordinal)], StringComparison.Ordinal);
        Assert.Contains("page     vm-waits", mail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(204, null)]
    [InlineData(500, "the answer was 500")]
    public async Task A_webhook_gets_json_and_its_token(int status, string? refusal)
    {
        var heard = HttpAsync(status);
        var sent = _sender.SendAsync("secret", Way("webhook", ("url", $"http://127.0.0.1:{Port}/hook")), Alarm, default);
        var request = await Eventually.Done(heard);
        Assert.StartsWith("POST /hook HTTP/1.1", request, StringComparison.Ordinal);
        Assert.Contains("Authorization: Bearer geheim", request, StringComparison.Ordinal);
        Assert.Contains("\"kind\":\"alarm\"", request, StringComparison.Ordinal);
        if (refusal is null) await sent;
        else Assert.StartsWith(refusal, (await Assert.ThrowsAsync<HttpRequestException>(() => sent)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_reads_json_and_says_why_it_failed()
    {
        if (OperatingSystem.IsWindows()) return;
        using var folder = new TempFolder();
        var told = Path.Combine(folder.Path, "told");
        await _sender.SendAsync("pager", Shell("cat >\"$0\"; echo \"$NOTICE_KIND\" >>\"$0\"", told), Alarm, default);
        Assert.EndsWith("}alarm\n", await File.ReadAllTextAsync(told), StringComparison.Ordinal);
        var fails = Shell("echo no credit >&2; exit 3", "");
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => _sender.SendAsync("pager", fails, Alarm, default));
        Assert.Equal("/bin/sh exited with code 3: no credit", refusal.Message);
    }

    [Fact]
    public async Task A_command_that_does_not_end_is_killed()
    {
        if (OperatingSystem.IsWindows()) return;
        using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));
        var hangs = Shell("sleep 600", "");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _sender.SendAsync("pager", hangs, Alarm, limit.Token));
    }

    private static NotifyConfig Shell(string script, string argument) =>
        Way("command", ("command.0", "/bin/sh"), ("command.1", "-c"), ("command.2", script), ("command.3", argument));

    private static NotifyConfig Way(string by, params (string Key, string Value)[] options) =>
        new(by, options.ToImmutableSortedDictionary(o => o.Key, o => o.Value));

    private async Task<string> SmtpAsync()
    {
        using var client = await _server.AcceptTcpClientAsync();
        using var reader = new StreamReader(client.GetStream(), Encoding.UTF8);
        await using var writer = new StreamWriter(client.GetStream()) { NewLine = "\r\n", AutoFlush = true };
        await writer.WriteLineAsync("220 here");
        var heard = new StringBuilder();
        var inMail = false;
        while (await reader.ReadLineAsync() is { } line)
        {
            heard.Append(line).Append('\n');
            if (inMail && line != ".") continue;
            if (line == "QUIT") break;
            await writer.WriteLineAsync(line == "DATA" ? "354 go on" : "250 well");
            inMail = line == "DATA";
        }
        await writer.WriteLineAsync("221 bye");
        return heard.ToString();
    }

    private async Task<string> HttpAsync(int status)
    {
        using var client = await _server.AcceptTcpClientAsync();
        var (stream, buffer, heard) = (client.GetStream(), new byte[65536], "");
        while (!heard.Contains("\"at\":", StringComparison.Ordinal))
            heard += Encoding.UTF8.GetString(buffer, 0, await stream.ReadAsync(buffer));
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status} X\r\nContent-Length: 0\r\n\r\n"));
        return heard;
    }
}
