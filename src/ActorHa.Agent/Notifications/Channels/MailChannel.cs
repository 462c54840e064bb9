using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using ActorHa.Core;
using MailKit;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;

namespace ActorHa.Agent.Notifications.Channels;

/// <summary>Sends a mail. Only this class uses MailKit, so that the library is not loaded before the first mail.</summary>
internal static class MailChannel
{
    /// <summary>Sends it to all recipients that the server accepts, and returns the others.</summary>
    public static async Task<IReadOnlyList<RefusedRecipient>> SendAsync(
        NotifyConfig channel, ChannelSecrets secrets, Notice notice, CancellationToken cancel)
    {
        var trust = new ServerCertificateValidator(channel);
        using var mail = Compose(channel.Options["from"], channel.List("to"), notice);
        var request = new SendRequest(mail, channel, secrets);
        // A private CA seldom publishes a revocation list, and a public one may be out of reach during an outage.
        using var client = new SmtpClient { CheckCertificateRevocation = false };
        client.ServerCertificateValidationCallback = trust.Accepts;
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await ConnectAsync(client, socket, channel, cancel);
            if (channel.Options.TryGetValue("user", out var user))
                await client.AuthenticateAsync(user, secrets.Password() ?? throw ChannelSecrets.Missing(secrets.PasswordKey), cancel);
            await client.SendAsync(FormatOptions.Default, request, cancel);
        }
        catch (NoRecipientException)
        {
            // The caller sees that from the refusals.
        }
        catch (Exception e) when (e is not (NotificationDeliveryException or OperationCanceledException))
        {
            throw new NotificationDeliveryException(Explain(e, channel, trust, secrets, client.IsConnected));
        }
        await QuitAsync(client, cancel);
        return request.Refused;
    }

    /// <summary>The mail from root to root, as sendmail reads it. The local mail server adds its domain.</summary>
    public static string ForRoot(Notice notice)
    {
        using var mail = Compose("ActorHa <root>", ["<root>"], notice);
        using var text = new MemoryStream();
        mail.WriteTo(text);
        return Encoding.UTF8.GetString(text.ToArray());
    }

    private static MimeMessage Compose(string sender, IEnumerable<string> recipients, Notice notice)
    {
        var from = MailboxAddress.Parse(sender);
        var domain = from.Domain.Length > 0 ? from.Domain : "localhost";
        // The same on every member, so that mail programs can hide a duplicate.
        var id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{notice.Cluster}/{notice.Id}")))[..32];
        var mail = new MimeMessage { Subject = NotificationText.Title(notice), Date = notice.At, MessageId = $"{id}@{domain}" };
        mail.From.Add(from);
        mail.To.AddRange(recipients.Select(MailboxAddress.Parse));
        mail.Headers.Add("Auto-Submitted", "auto-generated");
        mail.Body = new TextPart("plain") { Text = string.Join('\n', NotificationText.Body(notice)) + "\n" };
        // A line may be longer than SMTP allows.
        mail.Prepare(EncodingConstraint.SevenBit, maxLineLength: 998);
        return mail;
    }

    private static async Task ConnectAsync(SmtpClient client, Socket socket, NotifyConfig channel, CancellationToken cancel)
    {
        var server = new Uri($"smtp://{channel.Options["server"]}");
        var security = channel.Options["security"] switch
        {
            "tls" => SecureSocketOptions.SslOnConnect,
            "none" => SecureSocketOptions.None,
            _ => SecureSocketOptions.StartTls,
        };
        try
        {
            var name = await FullNameAsync(cancel);
            await socket.ConnectAsync(server.IdnHost, server.Port, cancel);
            // Many servers refuse a greeting with a short name. RFC 5321 allows an address in its place.
            var own = ((IPEndPoint)socket.LocalEndPoint!).Address;
            client.LocalDomain = name ?? $"{(own.IsIPv4MappedToIPv6 ? own.MapToIPv4() : new(own.GetAddressBytes()))}";
            await client.ConnectAsync(socket, server.IdnHost, server.Port, security, cancel);
        }
        catch (OperationCanceledException) when (security != SecureSocketOptions.SslOnConnect)
        {
            throw new NotificationDeliveryException(
                $"{channel.Options["server"]} does not answer: check the firewall; "
                + "if the port expects TLS, as 465 does, set security = tls");
        }
    }

    /// <summary>This machine's name with its domain; null if it has none, or the name server is down.</summary>
    private static async Task<string?> FullNameAsync(CancellationToken cancel)
    {
        try
        {
            var name = (await Dns.GetHostEntryAsync(Dns.GetHostName(), cancel).WaitAsync(TimeSpan.FromSeconds(1), cancel)).HostName;
            return name.Contains('.') && !name.EndsWith(".localdomain", StringComparison.Ordinal) ? name : null;
        }
        catch (Exception e) when (e is SocketException or TimeoutException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>The mail is accepted by now, so a failure here must not make the outbox send it again.</summary>
    private static async Task QuitAsync(SmtpClient client, CancellationToken cancel)
    {
        try
        {
            await client.DisconnectAsync(quit: true, cancel);
        }
        catch (Exception e) when (e is IOException or ProtocolException or OperationCanceledException)
        {
        }
    }

    private static string Explain(
        Exception failure, NotifyConfig channel, ServerCertificateValidator trust, ChannelSecrets secrets, bool isConnected)
    {
        var server = channel.Options["server"];
        var text = secrets.Clean(failure.Message);
        return failure switch
        {
            AuthenticationException => $"{server} refused the login of {channel.Options["user"]} ({text}): check {secrets.PasswordKey}",
            ServiceNotAuthenticatedException => $"{server} requires a login ({text}): set user, and {secrets.PasswordKey}",
            NotSupportedException when isConnected => $"{server} offers no login that can be used: check security, or remove user",
            NotSupportedException => $"{server} does not offer STARTTLS: use another port, or security = none in a closed network",
            SmtpCommandException { ErrorCode: SmtpErrorCode.SenderNotAccepted } e =>
                $"{server} refused the sender {channel.Options["from"]} ({(int)e.StatusCode} {text}): check from",
            SmtpCommandException e => $"{server} refused the mail ({(int)e.StatusCode} {text})",
            _ when trust.Explain(failure, server) is { } reason => reason,
            SslHandshakeException => $"the TLS handshake with {server} failed: port 465 needs security = tls, 587 and 25 need starttls",
            _ => $"the connection to {server} failed: {secrets.Clean(FailureText.Of(failure))}",
        };
    }

    /// <summary>MailKit gives up at the first refused recipient unless these methods are overridden.</summary>
    private sealed class SendRequest(MimeMessage mail, NotifyConfig channel, ChannelSecrets secrets) : SmtpSendRequest(mail)
    {
        public List<RefusedRecipient> Refused { get; } = [];

        public override void OnRecipientNotAccepted(MailboxAddress recipient, SmtpResponse response)
        {
            var code = (int)response.StatusCode;
            var answer = $"{code} {secrets.Clean(response.ResponseText)}";
            var written = channel.List("to")
                .Where(to => MailboxAddress.Parse(to).Address.Equals(recipient.Address, StringComparison.OrdinalIgnoreCase));
            Refused.AddRange(written.Select(to => new RefusedRecipient(to, answer, IsTemporary: code < 500)));
        }

        public override void OnNoRecipientsAccepted() => throw new NoRecipientException();
    }

    private sealed class NoRecipientException : Exception;
}
