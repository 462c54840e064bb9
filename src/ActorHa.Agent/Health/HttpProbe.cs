using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using ActorHa.Core;

namespace ActorHa.Agent.Health;

/// <summary>Requests a URL over a new connection, without a proxy, and reads only the headers.</summary>
internal sealed class HttpProbe : IDisposable
{
    private static readonly HttpRequestOptionsKey<Socket> Connection = new(nameof(Connection));

    [SuppressMessage("Security", "CA5359", Justification = "It sends no secret, and an expired certificate must not restart a guest.")]
    private readonly HttpMessageInvoker _client = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseProxy = false,
        UseCookies = false,
        MaxResponseDrainSize = 0,
        PooledConnectionLifetime = TimeSpan.Zero,
        SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true },
        // The handler cancels a request by closing its stream, which ends a read only if the stream owns the socket.
        ConnectCallback = (context, _) => context.InitialRequestMessage.Options.TryGetValue(Connection, out var socket)
            ? ValueTask.FromResult<Stream>(new NetworkStream(socket, ownsSocket: true))
            : throw new InvalidOperationException("the request has no connection"),
    });

    public async Task<ProbeAnswer> RunAsync(ProbeConfig probe, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(probe.Timeout);
        var url = new Uri(probe.Target);
        // Connected here, because a guest that cannot be reached and a service that does not answer are judged differently.
        var (socket, failure) = await TcpProbe.ConnectAsync(url, probe.Timeout, timeout.Token);
        if (socket is null) return failure!;
        using var connection = socket;
        using var request = new HttpRequestMessage(HttpMethod.Get, url) { Headers = { ConnectionClose = true } };
        request.Headers.UserAgent.ParseAdd("actorha");
        request.Options.Set(Connection, socket);
        try
        {
            using var response = await _client.SendAsync(request, timeout.Token);
            var status = (int)response.StatusCode;
            return status is >= 200 and < 400 ? ProbeAnswer.Ok : new(ProbeOutcome.Fails, $"{url.Authority} answers with status {status}");
        }
        catch (OperationCanceledException)
        {
            return new(ProbeOutcome.Fails, $"{url.Authority} has not answered the request within {Spans.Of(probe.Timeout)}");
        }
        catch (Exception e) when (e is HttpRequestException or SocketException)
        {
            return new(ProbeOutcome.Fails, $"{url.Authority}: {FailureText.OfConnection(e)}");
        }
    }

    public void Dispose() => _client.Dispose();
}
