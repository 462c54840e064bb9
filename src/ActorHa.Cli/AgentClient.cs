using System.Net.Sockets;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorHa.Ports.Api;

namespace ActorHa.Cli;

/// <summary>The agent gave no usable answer.</summary>
public sealed class NoAnswerException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>The request is not valid: the agent has answered with a 4xx status, or the command has refused it itself.</summary>
public sealed class BadRequestException(string message) : Exception(message);

/// <summary>Sends requests to the agent on this machine over its Unix socket. Every request has a timeout.</summary>
/// <param name="socket">Path of the agent's socket.</param>
/// <param name="requestTimeout">The timeout of one request, from connecting to the last byte.</param>
public sealed class AgentClient(string socket, TimeSpan requestTimeout)
{
    /// <summary>The default of <c>--timeout</c>.</summary>
    public const int DefaultTimeoutSeconds = 10;

    /// <summary>
    /// Escapes a quotation mark with two characters instead of six, so that the largest configuration fits into a request.
    /// </summary>
    private JsonSerializerOptions CompactJson => field ??= new(Json) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private static readonly Uri Agent = new("http://agent"); // The host name is never resolved.

    /// <summary>The path of the agent's socket.</summary>
    public string Socket => socket;

    /// <summary>How answers are read.</summary>
    public JsonSerializerOptions Json { get; init; } = CliJson.Default;

    /// <summary>Waits for an agent that is starting; null if requests are to fail at once.</summary>
    public AgentStartWait? StartWait { get; init; }

    /// <summary>Sends a query.</summary>
    /// <exception cref="NoAnswerException">No usable answer in time.</exception>
    /// <exception cref="BadRequestException">The agent does not understand.</exception>
    public Task<T> GetAsync<T>(string path, CancellationToken cancel) => AskAsync<T>("GET", path, null, "", cancel);

    /// <summary>Sends a command.</summary>
    /// <exception cref="NoAnswerException">No usable answer in time: the order may still take effect.</exception>
    /// <exception cref="BadRequestException">The agent does not understand.</exception>
    public Task<CommandResult> PostAsync<T>(string path, T command, CancellationToken cancel)
    {
        const string outcomeHint = "; the command may still have been accepted: see actorha history";
        return AskAsync<CommandResult>(
            "POST", path, JsonSerializer.SerializeToUtf8Bytes(command, CompactJson.GetTypeInfo<T>()), outcomeHint, cancel);
    }

    /// <summary>Sends a request that a host carries out, which may take this long.</summary>
    /// <exception cref="NoAnswerException">No usable answer in time.</exception>
    /// <exception cref="BadRequestException">The host has refused or failed.</exception>
    public Task<TAnswer> RequestAsync<TRequest, TAnswer>(string path, TRequest request, TimeSpan timeout, CancellationToken cancel) =>
        new AgentClient(socket, timeout) { StartWait = StartWait }
            .AskAsync<TAnswer>("POST", path, JsonSerializer.SerializeToUtf8Bytes(request, Json.GetTypeInfo<TRequest>()), "", cancel);

    private async Task<T> AskAsync<T>(string method, string path, byte[]? json, string outcomeHint, CancellationToken cancel)
    {
        try
        {
            var (status, body) = await ExchangeWhenStartedAsync(method, path, json, cancel);
            if (status is >= 200 and < 300)
                return JsonSerializer.Deserialize(body.Span, Json.GetTypeInfo<T>()) ?? throw new JsonException("null");
            var text = Terminal.Plain(Problem(status, body));
            if (status is >= 400 and < 500) throw new BadRequestException(text);
            throw new NoAnswerException($"the agent cannot answer: {text}{outcomeHint}");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new NoAnswerException($"the agent did not answer within {requestTimeout.TotalSeconds:0.##} s{outcomeHint}");
        }
        catch (IOException e)
        {
            throw new NoAnswerException($"the connection to the agent was lost{outcomeHint}", e);
        }
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            throw new NoAnswerException($"the agent's answer cannot be read (another version?){outcomeHint}", e);
        }
    }

    /// <summary>Sends an order again only if the agent has not received it, or has answered that it did nothing.</summary>
    private async Task<(int Status, ReadOnlyMemory<byte> Body)> ExchangeWhenStartedAsync(
        string method, string path, byte[]? json, CancellationToken cancel)
    {
        var mayRepeat = method == "GET";
        while (StartWait is { HasTimeLeft: true })
        {
            try
            {
                var answer = await ExchangeAsync(method, path, json, waits: true, cancel);
                if (answer.Status != ApiContract.TooEarly) return answer;
            }
            catch (NoAnswerException e) when (e.InnerException is SocketException { SocketErrorCode: not SocketError.AccessDenied })
            {
                if (!StartWait.IsUnitStarting(socket)) throw;
            }
            catch (IOException) when (mayRepeat)
            {
                // The agent has stopped during a query, as it does after a change of the members.
                mayRepeat = false;
                continue;
            }
            await StartWait.PauseAsync(cancel);
        }
        return await ExchangeAsync(method, path, json, waits: false, cancel);
    }

    private async Task<(int Status, ReadOnlyMemory<byte> Body)> ExchangeAsync(
        string method, string path, byte[]? json, bool waits, CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(requestTimeout);
        using var connection = await ConnectAsync(deadline.Token);
        return await AgentHttpExchange.AskAsync(connection, method, new Uri(Agent, path).PathAndQuery, json, waits, deadline.Token);
    }

    private string Problem(int status, ReadOnlyMemory<byte> body)
    {
        try
        {
            if (JsonSerializer.Deserialize(body.Span, Json.GetTypeInfo<ApiProblem>()) is { Error.Length: > 0 } problem) return problem.Error;
        }
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            // The body is not an ApiProblem, so only the status is reported.
        }
        return $"HTTP status {status}";
    }

    private async ValueTask<Socket> ConnectAsync(CancellationToken cancel)
    {
        var connection = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await connection.ConnectAsync(new UnixDomainSocketEndPoint(socket), cancel);
            return connection;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            connection.Dispose();
            throw new NoAnswerException(WhyNotConnected(e), e);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    private string WhyNotConnected(Exception e)
    {
        if (e is not SocketException { SocketErrorCode: var code }) return $"{socket} is not a valid socket path";
        if (code == SocketError.AccessDenied) return $"no permission for {socket}: only root may operate the cluster (sudo actorha …)";
        if (!Path.Exists(socket))
            return $"there is no socket {socket}: is the agent running? (use --socket or ACTORHA_SOCKET for another path)";
        if (code != SocketError.ConnectionRefused) return $"{socket}: {e.Message}";
        return new FileInfo(socket).Length > 0
            ? $"{socket} is a file, and not the agent's socket"
            : $"nothing is listening on {socket}: the agent is not running";
    }
}
