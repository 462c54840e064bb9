using System.Collections.Concurrent;
using System.Text;
using MimeKit;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>
/// SMTP as in RFC 5321, with STARTTLS (RFC 3207), implicit TLS (RFC 8314) and AUTH PLAIN (RFC 4954). It refuses gone@ for good and full@
/// for now, and knows the user ha with the password "right".
/// </summary>
internal sealed class SmtpServer(string security) : LoopbackServer
{
    public ConcurrentQueue<(string[] To, MimeMessage Mail, string Raw, bool Encrypted)> Mails { get; } = new();

    protected override async Task ServeAsync(Stream stream)
    {
        var encrypted = security == "tls";
        if (encrypted) stream = await EncryptAsync(stream);
        var (reader, to) = (new StreamReader(stream, Encoding.Latin1), new List<string>());
        await SayAsync("220 test");
        while (await reader.ReadLineAsync() is { } line)
        {
            switch (line.Split(' ', ':'))
            {
                // As Postfix does with reject_non_fqdn_helo_hostname.
                case ["EHLO", var name] when !name.Contains('.') && !name.StartsWith('['):
                    await SayAsync("504 5.5.2 need fully-qualified hostname");
                    break;
                case ["EHLO", ..]:
                    await SayAsync(security == "starttls" && !encrypted ? "250-test\r\n250 STARTTLS" : "250-test\r\n250 AUTH PLAIN");
                    break;
                case ["STARTTLS"]:
                    await SayAsync("220 ready");
                    (stream, encrypted) = (await EncryptAsync(stream), true);
                    reader = new StreamReader(stream, Encoding.Latin1);
                    break;
                case ["AUTH", "PLAIN", var login]:
                    await SayAsync(login == Convert.ToBase64String("\0ha\0right"u8) ? "235 2.7.0 ok" : "535 5.7.8 bad credentials");
                    break;
                case ["RCPT", _, "<gone@example.org>"]:
                    await SayAsync("550 5.1.1 no such user");
                    break;
                case ["RCPT", _, "<full@example.org>"]:
                    await SayAsync("452 4.2.2 mailbox full");
                    break;
                case ["RCPT", _, var address]:
                    to.Add(address.Trim('<', '>'));
                    await SayAsync("250 ok");
                    break;
                case ["DATA"]:
                    await SayAsync("354 go on");
                    var raw = new StringBuilder();
                    while (await reader.ReadLineAsync() is { } data and not ".") raw.Append(data).Append("\r\n");
                    Mails.Enqueue(([.. to], MimeMessage.Load(new MemoryStream(Encoding.Latin1.GetBytes($"{raw}"))), $"{raw}", encrypted));
                    await SayAsync("250 queued");
                    break;
                default:
                    await SayAsync(line == "QUIT" ? "221 bye" : "250 ok");
                    break;
            }
        }

        async Task SayAsync(string answer) => await stream.WriteAsync(Encoding.ASCII.GetBytes(answer + "\r\n"));
    }
}
