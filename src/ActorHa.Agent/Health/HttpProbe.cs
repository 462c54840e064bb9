using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Agent.Health;

/// <summary>Requests a URL over a new connection, without a proxy, and reads only the headers.</summary>
internal sealed class HttpProbe : IDisposable
{
    private static readonly HttpRequestOptionsKey<Socket> Connection = new(nameof(Connection));

    private readonly HttpMessageInvoker _withSecrets = Client(new());

    [SuppressMessage("Security", "CA5359", Justification = "It sends no secret, and an expired certificate must not restart a guest.")]
    private readonly HttpMessageInvoker _withoutSecrets = Client(new() { RemoteCertificateValidationCallback = (_, _, _, _) => true });

    /// <summary>The secrets are the URL and headers. Over HTTPS they go only to a server that this member trusts.</summary>
    public async Task<ProbeAnswer> RunAsync(ProbeConfig probe, IReadOnlyList<(string Name, string Value)> secrets, CancellationToken cancel)
    {
        var address = secrets.FirstOrDefault(secret => secret.Name == WebhookOptions.Url).Value ?? probe.Target;
        var headers = secrets.Where(secret => secret.Name != WebhookOptions.Url).ToList();
        if (WebhookOptions.ParseUrl(address) is not { } url)
            return new(ProbeOutcome.Unknown, "its secret url must be an HTTP URL without a user name");
        if (!headers.TrueForAll(header => WebhookOptions.IsHeaderValue(header.Value)))
            return new(ProbeOutcome.Unknown, "a secret header must be one line of ASCII");

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(probe.Timeout);
        // Connected here, because a guest that cannot be reached and a service that does not answer are judged differently.
        var (socket, failure) = await TcpProbe.ConnectAsync(url, probe.Timeout, timeout.Token);
        if (socket is null) return failure!;
        using var connection = socket;
        using var request = new HttpRequestMessage(HttpMethod.Get, url) { Headers = { ConnectionClose = true } };
        request.Headers.UserAgent.ParseAdd("actorha");
        foreach (var (name, value) in headers) request.Headers.TryAddWithoutValidation(name, value);
        request.Options.Set(Connection, socket);
        try
        {
            using var response = await (secrets.Count > 0 ? _withSecrets : _withoutSecrets).SendAsync(request, timeout.Token);
            var status = (int)response.StatusCode;
            return status is >= 200 and < 400 ? ProbeAnswer.Ok : new(ProbeOutcome.Fails, $"{url.Authority} answers with status {status}");
        }
        catch (OperationCanceledException)
        {
            return new(ProbeOutcome.Fails, $"{url.Authority} has not answered the request within {Spans.Of(probe.Timeout)}");
        }
        catch (HttpRequestException e) when (secrets.Count > 0 && e.InnerException is AuthenticationException)
        {
            return new(ProbeOutcome.Unknown, $"{url.Authority} gets no secret, because this member does not trust its certificate");
        }
        catch (Exception e) when (e is HttpRequestException or SocketException)
        {
            return new(ProbeOutcome.Fails, $"{url.Authority}: {FailureText.OfConnection(e)}");
        }
    }

    public void Dispose()
    {
        _withSecrets.Dispose();
        _withoutSecrets.Dispose();
    }

    private static HttpMessageInvoker Client(SslClientAuthenticationOptions tls) => new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseProxy = false,
        UseCookies = false,
        MaxResponseDrainSize = 0,
        PooledConnectionLifetime = TimeSpan.Zero,
        SslOptions = tls,
        // The handler cancels a request by closing its stream, which ends a read only if the stream owns the socket.
        ConnectCallback = (context, _) => context.InitialRequestMessage.Options.TryGetValue(Connection, out var socket)
            ? ValueTask.FromResult<Stream>(new NetworkStream(socket, ownsSocket: true))
            : throw new InvalidOperationException("the request has no connection"),
    });
}
