using System.Net.Sockets;
using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd.Wire;
using Grpc.Core;
using Grpc.Net.Client;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Makes gRPC calls to one etcd member over one HTTP/2 connection, which is opened on demand. Each call has its own timeout and waits for
/// no other, so a frozen member blocks nothing else.
/// </summary>
internal sealed class EtcdChannel : IDisposable
{
    private readonly GrpcChannel _channel;
    private readonly CallInvoker _calls;
    /// <summary>The size limit of a response in bytes, so that a wrong length cannot exhaust the agent's memory.</summary>
    private const int MaxMessage = (EtcdTransactions.FirstPage + 1) * Core.JournalCodec.MaxBytes;

    private Socket? _socket;

    public EtcdChannel(EtcdEndpoint endpoint, EtcdTls? tls, TimeSpan connectTimeout)
    {
        Name = endpoint.Name;
        // The socket is kept so that HangUp ends the connection at once; disposing the handler would wait for the streams in use.
        var dialer = new EtcdDialer(endpoint, tls) { Connected = socket => Volatile.Write(ref _socket, socket) };
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = connectTimeout,
            ConnectCallback = dialer.ConnectAsync,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            PooledConnectionLifetime = Timeout.InfiniteTimeSpan,
            EnableMultipleHttp2Connections = false,
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            // No HTTP/2 pings: etcd hangs up on a client that pings an idle connection (grpc-keepalive-min-time 5 s, and
            // never without a stream). EtcdConnections asks for the members instead, which a frozen process cannot answer.
        };
        _channel = GrpcChannel.ForAddress(endpoint.Address, new GrpcChannelOptions
        {
            HttpHandler = handler,
            DisposeHttpClient = true,
            MaxReceiveMessageSize = MaxMessage,
            MaxSendMessageSize = null,
            // EtcdHedgedCall decides about retries and their member, because a repeated append must be identical.
            MaxRetryAttempts = 1,
            DisableResolverServiceConfig = true,
        });
        _calls = _channel.CreateCallInvoker();
    }

    public MemberName Name { get; }

    /// <summary>The network's round trip to the member; null while there is no connection.</summary>
    public TimeSpan? RoundTrip => TcpRoundTrip.Of(Volatile.Read(ref _socket));

    /// <summary>Makes a unary call.</summary>
    /// <param name="request">The request.</param>
    /// <param name="timeout">Bound of the whole call, connecting included.</param>
    /// <param name="cancel">Cancels the call.</param>
    /// <exception cref="EtcdCallException">No complete and positive answer in time.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancel"/>.</exception>
    public async Task<T> CallAsync<T>(EtcdRequest<T> request, TimeSpan timeout, CancellationToken cancel)
        where T : class
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        try
        {
            using var call = request.Send(_calls, new CallOptions(cancellationToken: limit.Token));
            return await call.ResponseAsync;
        }
        catch (Exception fault) when (fault is RpcException or OperationCanceledException or ObjectDisposedException)
        {
            cancel.ThrowIfCancellationRequested();
            throw Explain(fault, limit.IsCancellationRequested, timeout);
        }
    }

    /// <summary>Runs a watch stream: sends the first request, repeats the second periodically, and passes on each response.</summary>
    /// <param name="first">The request that creates the watch.</param>
    /// <param name="progress">The progress request, which shows that the member is alive.</param>
    /// <param name="every">How often.</param>
    /// <param name="onResponse">Called for each answer; false ends the call.</param>
    /// <param name="maxSilence">Longest silence: without an answer for this long the call ends.</param>
    /// <param name="cancel">Cancels the call.</param>
    /// <exception cref="EtcdCallException">The stream ended; why.</exception>
    public async Task WatchAsync(
        WatchRequest first, WatchRequest progress, TimeSpan every, Func<WatchResponse, bool> onResponse,
        TimeSpan maxSilence, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(maxSilence);
        // Without this header, a watch on a member that is cut off from the others stays open and silent.
        var options = new CallOptions(new Metadata { { "hasleader", "true" } }, cancellationToken: limit.Token);
        using var call = new Watch.WatchClient(_calls).Watch(options);
        var asking = AskAsync(call.RequestStream, first, progress, every, limit.Token);
        try
        {
            while (await call.ResponseStream.MoveNext(limit.Token))
            {
                if (!onResponse(call.ResponseStream.Current)) return;
                limit.CancelAfter(maxSilence);
            }
            throw new EtcdCallException(EtcdCallException.Unavailable, "the member ended the stream");
        }
        catch (Exception fault) when (fault is RpcException or OperationCanceledException or ObjectDisposedException)
        {
            cancel.ThrowIfCancellationRequested();
            throw Explain(fault, limit.IsCancellationRequested, maxSilence);
        }
        finally
        {
            await limit.CancelAsync();
            await asking;
        }
    }

    /// <summary>Closes the connection. Running calls fail, and the next call reconnects.</summary>
    public void HangUp() => Interlocked.Exchange(ref _socket, null)?.Dispose();

    public void Dispose()
    {
        HangUp();
        _channel.Dispose();
    }

    private static async Task AskAsync(
        IClientStreamWriter<WatchRequest> requests, WatchRequest first, WatchRequest progress, TimeSpan every, CancellationToken over)
    {
        try
        {
            await requests.WriteAsync(first, over);
            using var timer = new PeriodicTimer(every);
            while (await timer.WaitForNextTickAsync(over)) await requests.WriteAsync(progress, over);
        }
        catch (Exception end) when (end is RpcException or OperationCanceledException or InvalidOperationException)
        {
            // The reader of the responses reports why the call has ended.
        }
    }

    private static EtcdCallException Explain(Exception fault, bool late, TimeSpan timeout)
    {
        if (late)
            return new EtcdCallException(EtcdCallException.DeadlineExceeded, $"no answer within {timeout.TotalSeconds:0.###} s", fault);
        if (fault is not RpcException refusal) return new(EtcdCallException.Unavailable, FailureText.OfConnection(fault), fault);
        var why = refusal.Status.DebugException is { } transport ? FailureText.OfConnection(transport) : refusal.Status.Detail;
        return new EtcdCallException((int)refusal.StatusCode, why, fault);
    }
}
