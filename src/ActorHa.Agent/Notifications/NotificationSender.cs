using System.Diagnostics;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorHa.Configuration;
using ActorHa.Core;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;

namespace ActorHa.Agent.Notifications;

/// <summary>Sends a notice by mail, webhook or command.</summary>
/// <param name="secretOf">The password of a target, or null.</param>
public sealed class NotificationSender(Func<string, Secret?> secretOf) : IDisposable
{
    private const int MostOutput = 200;
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(5);

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
    };

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, PooledConnectionIdleTimeout = Idle });

    /// <summary>Sends it; throws with the reason where it was not taken.</summary>
    public Task SendAsync(string target, NotifyConfig way, Notice notice, CancellationToken cancel) => way.By switch
    {
        "mail" => MailAsync(target, way, notice, cancel),
        "webhook" => PostAsync(target, way, notice, cancel),
        "command" => RunAsync(way, notice, cancel),
        _ => throw new NotSupportedException($"unknown notification channel {way.By}"),
    };

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    /// <summary>What a webhook and a command are given.</summary>
    internal static object Body(Notice n) => new { n.Id, n.Cluster, n.Member, n.Kind, n.Name, n.Title, n.Text, n.At };

    private async Task MailAsync(string target, NotifyConfig way, Notice notice, CancellationToken cancel)
    {
        using var mail = new MimeMessage();
        mail.From.Add(MailboxAddress.Parse(way.Options["from"]));
        mail.To.AddRange(way.List("to").Select(MailboxAddress.Parse));
        mail.Subject = notice.Title;
        mail.Date = notice.At;
        mail.Headers.Add("Auto-Submitted", "auto-generated");
        mail.Body = new TextPart("plain")
        {
            Text = $"""
                {notice.Text}

                cluster  {notice.Cluster}
                said by  {notice.Member}
                at       {notice.At:yyyy-MM-dd HH:mm:ss}Z
                page     {notice.Name}

                """,
        };
        var server = new Uri($"smtp://{way.Options["server"]}");
        using var client = new SmtpClient();
        var security = way.Options["security"] switch
        {
            "tls" => SecureSocketOptions.SslOnConnect,
            "none" => SecureSocketOptions.None,
            _ => SecureSocketOptions.StartTls,
        };
        await client.ConnectAsync(server.Host, server.Port, security, cancel);
        if (way.Options.TryGetValue("user", out var user))
        {
            var password = secretOf(target)
                ?? throw new InvalidOperationException($"this member has no {target}-password-file in member.secrets");
            await client.AuthenticateAsync(user, password.RevealText(), cancel);
        }
        await client.SendAsync(mail, cancel);
        await client.DisconnectAsync(true, cancel);
    }

    private async Task PostAsync(string target, NotifyConfig way, Notice notice, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, way.Options["url"]);
        request.Content = JsonContent.Create(Body(notice), options: Json);
        if (secretOf(target) is { } token) request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token.RevealText());
        using var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
        if (!answer.IsSuccessStatusCode) throw new HttpRequestException($"the answer was {(int)answer.StatusCode} {answer.ReasonPhrase}");
    }

    private static async Task RunAsync(NotifyConfig way, Notice notice, CancellationToken cancel)
    {
        var words = way.List("command").ToArray();
        var start = new ProcessStartInfo(words[0], words[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        start.Environment["NOTICE_KIND"] = JsonNamingPolicy.CamelCase.ConvertName($"{notice.Kind}");
        start.Environment["NOTICE_TITLE"] = notice.Title;
        start.Environment["NOTICE_TEXT"] = notice.Text;
        using var program = Process.Start(start) ?? throw new InvalidOperationException($"{words[0]} did not start");
        try
        {
            // Drained while it runs: a program that fills a pipe nobody reads would never end.
            var said = BeginningAsync(program.StandardError.BaseStream, cancel);
            _ = program.StandardOutput.BaseStream.CopyToAsync(Stream.Null, cancel);
            await WriteAsync(program, notice);
            await program.WaitForExitAsync(cancel);
            if (program.ExitCode == 0) return;
            throw new InvalidOperationException($"{words[0]} exited with code {program.ExitCode}: {await said}");
        }
        catch (OperationCanceledException)
        {
            program.Kill(entireProcessTree: true);
            throw;
        }
    }

    /// <summary>What it says first; the rest is drained.</summary>
    private static async Task<string> BeginningAsync(Stream said, CancellationToken cancel)
    {
        var bytes = new byte[MostOutput * 4];
        var length = await said.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancel);
        await said.CopyToAsync(Stream.Null, cancel);
        return PlainText.Short(Encoding.UTF8.GetString(bytes, 0, length).Trim(), MostOutput);
    }

    private static async Task WriteAsync(Process program, Notice notice)
    {
        try
        {
            await program.StandardInput.WriteAsync(JsonSerializer.Serialize(Body(notice), Json));
            program.StandardInput.Close();
        }
        catch (IOException)
        {
            // It does not want to read.
        }
    }
}
