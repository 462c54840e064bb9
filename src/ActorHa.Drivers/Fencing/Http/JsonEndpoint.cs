using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json;
using ActorHa.Core;

namespace ActorHa.Drivers.Fencing.Http;

/// <summary>A device has not answered, or not as it must. The message is for people, and holds no secret.</summary>
internal sealed class FenceDeviceException(string message) : Exception(PlainText.Short(message))
{
    /// <summary>The device has received the request, but its answer was cut short.</summary>
    public bool IsBrokenAnswer { get; init; }

    /// <summary>The device has refused the user or the password.</summary>
    public bool IsLoginRefused { get; private init; }

    /// <summary>The device has answered, but not with the resource that was asked for.</summary>
    public bool IsResourceMissing { get; init; }

    public static FenceDeviceException LoginRefused(string message) => new(message) { IsLoginRefused = true };
}

/// <summary>An answer. Its body is undefined where it is no JSON.</summary>
internal sealed record JsonAnswer(HttpStatusCode Status, JsonElement Body, HttpResponseHeaders Headers)
{
    public bool IsSuccess => (int)Status is >= 200 and < 300;
}

/// <summary>A fence device's HTTP server. It uses no proxy, and follows redirects only within its own address and port.</summary>
internal sealed class JsonEndpoint : IDisposable
{
    private const int MaxAnswerBytes = 512 << 10, MaxRedirects = 3;

    /// <summary>The end of a request's call. Its timeout is the only one, and also covers connecting and the TLS handshake.</summary>
    private static readonly HttpRequestOptionsKey<CancellationToken> CallEnd = new(nameof(CallEnd));

    private readonly HttpClient _http;
    private readonly FenceDeviceTls? _tls;

    /// <param name="address">The device's scheme, address and port.</param>
    /// <param name="options">The device's options, which say how its certificate is trusted.</param>
    /// <exception cref="FormatException">An option is invalid.</exception>
    public JsonEndpoint(Uri address, IReadOnlyDictionary<string, string> options)
    {
        _tls = address.Scheme == Uri.UriSchemeHttps ? new(options) : null;
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            // Longer than the pause between two checks: a BMC may need a second for a TLS handshake.
            PooledConnectionIdleTimeout = TimeSpan.FromMinutes(5),
            ConnectCallback = ConnectAsync,
        };
        if (_tls is not null) handler.SslOptions = _tls.Options;
        _http = new(handler) { BaseAddress = address, Timeout = Timeout.InfiniteTimeSpan };
        _http.DefaultRequestHeaders.Accept.Add(new("application/json"));
        _http.DefaultRequestHeaders.CacheControl = new() { NoCache = true };
    }

    /// <summary>The address from the options <c>address</c> and <c>port</c>.</summary>
    public static Uri AddressOf(string scheme, IReadOnlyDictionary<string, string> options) =>
        new($"{scheme}://{new IPEndPoint(IPAddress.Parse(Option(options, "address")), int.Parse(Option(options, "port")))}");

    /// <exception cref="FormatException">The option is missing.</exception>
    public static string Option(IReadOnlyDictionary<string, string> options, string name) =>
        options.GetValueOrDefault(name) ?? throw new FormatException($"the option {name} is missing");

    /// <summary>Sends one request, with the same method and body wherever it is redirected to (DSP0266 requires that).</summary>
    /// <exception cref="FenceDeviceException">There is no answer.</exception>
    public async Task<JsonAnswer> SendAsync(
        HttpMethod method, string? path, object? body, DeviceCall call, Action<HttpRequestHeaders>? add = null)
    {
        // Paths come from the device. One that led to another server would leak the session's token.
        if (path is not ['/', not ('/' or '\\'), ..] || !Uri.TryCreate(_http.BaseAddress, path, out var target))
            throw new FenceDeviceException("it names no usable path");
        for (var redirects = 0; redirects <= MaxRedirects; redirects++)
        {
            var answer = await ExchangeAsync(method, target, body, add, call);
            if ((int)answer.Status is not (301 or 302 or 307 or 308) || answer.Headers.Location is not { } location) return answer;
            target = Followed(target, location);
        }
        throw new FenceDeviceException($"it redirects more than {MaxRedirects} times");
    }

    public void Dispose() => _http.Dispose();

    private static Uri Followed(Uri from, Uri location)
    {
        if (!Uri.TryCreate(from, location, out var to)) throw new FenceDeviceException("it redirects to no usable address");
        var server = to.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped);
        if (server == from.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped)) return to;
        var wantsTls = from.Scheme == Uri.UriSchemeHttp && to.Scheme == Uri.UriSchemeHttps;
        throw new FenceDeviceException($"it redirects to {server}{(wantsTls ? ": set https = yes" : ", which is another server")}");
    }

    private async Task<JsonAnswer> ExchangeAsync(
        HttpMethod method, Uri target, object? body, Action<HttpRequestHeaders>? add, DeviceCall call)
    {
        using var request = new HttpRequestMessage(method, target);
        // Send a Content-Length and no charset, because some controllers refuse anything else.
        if (body is not null)
            request.Content =
                new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(body)) { Headers = { ContentType = new("application/json") } };
        add?.Invoke(request.Headers);
        request.Options.Set(CallEnd, call.Cancel);
        call.BeginRequest();
        try
        {
            using var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, call.Cancel);
            var bytes = await BodyAsync(answer, call.Cancel);
            call.EndRequest();
            FenceDeviceTrace.Http(method, target, answer, bytes);
            return new(answer.StatusCode, Parse(bytes), answer.Headers);
        }
        catch (HttpRequestException e)
        {
            var why = e.HttpRequestError == HttpRequestError.SecureConnectionError ? _tls?.Explain(e) : null;
            var isBroken = e.HttpRequestError is HttpRequestError.ResponseEnded or HttpRequestError.InvalidResponse
                || (e.HttpRequestError == HttpRequestError.Unknown && e.InnerException is IOException);
            if (isBroken) call.EndRequest();
            throw new FenceDeviceException(why ?? FailureText.OfConnection(e)) { IsBrokenAnswer = isBroken };
        }
        // HttpClient does not wrap the error of a connection that is reset as soon as it is made.
        catch (SocketException e)
        {
            throw new FenceDeviceException(e.Message);
        }
    }

    /// <summary>An error's status counts without its body: iDRAC 8 announces one after a 401, and closes the connection.</summary>
    private static async Task<byte[]> BodyAsync(HttpResponseMessage answer, CancellationToken cancel)
    {
        try
        {
            await answer.Content.LoadIntoBufferAsync(MaxAnswerBytes, cancel);
            return await answer.Content.ReadAsByteArrayAsync(cancel);
        }
        catch (HttpRequestException) when (!answer.IsSuccessStatusCode)
        {
            return [];
        }
    }

    private static JsonElement Parse(byte[] bytes)
    {
        try
        {
            return JsonElement.Parse(bytes);
        }
        catch (JsonException)
        {
            return default;
        }
    }

    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        // HttpClient would go on connecting after the request has ended, and make the next request wait for that attempt.
        context.InitialRequestMessage.Options.TryGetValue(CallEnd, out var callEnd);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel, callEnd);
        // Without lingering, the kernel sends nothing more once the request is given up or the agent has died.
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, LingerState = new(true, 0) };
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, end.Token);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

/// <summary>Reads JSON that may have any shape. What is missing, or of another kind, is undefined or null.</summary>
internal static class JsonPaths
{
    public static JsonElement At(this JsonElement json, params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
            if (json.ValueKind != JsonValueKind.Object || !json.TryGetProperty(name, out json)) return default;
        return json;
    }

    public static string? Text(this JsonElement json)
    {
        try
        {
            return json.ValueKind == JsonValueKind.String ? json.GetString() : null;
        }
        catch (InvalidOperationException)
        {
            // The string is not valid UTF-8.
            return null;
        }
    }

    public static double? Number(this JsonElement json) => json.ValueKind == JsonValueKind.Number ? json.GetDouble() : null;

    public static bool? Truth(this JsonElement json) =>
        json.ValueKind is JsonValueKind.True or JsonValueKind.False ? json.GetBoolean() : null;

    public static List<JsonElement> Items(this JsonElement json) => json.ValueKind == JsonValueKind.Array ? [.. json.EnumerateArray()] : [];
}
