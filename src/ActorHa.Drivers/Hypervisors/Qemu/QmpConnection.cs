using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace ActorHa.Drivers.Hypervisors.Qemu;

/// <summary>
/// A connection to one QEMU by the QEMU Machine Protocol: JSON lines, with a greeting first and events between the replies. QEMU serves one
/// client at a time; others get no answer until it disconnects.
/// </summary>
internal sealed class QmpConnection : IDisposable
{
    private const int MaxLine = 1 << 20;
    private static readonly JsonSerializerOptions Names = new() { PropertyNamingPolicy = JsonNamingPolicy.KebabCaseLower };
    private readonly Socket _socket;
    private readonly LineReader _reader;
    private readonly ConcurrentDictionary<long, TaskCompletionSource<JsonElement?>> _asked = new();
    private readonly SemaphoreSlim _writing = new(1);
    private long _number;

    private QmpConnection(Socket socket)
    {
        _socket = socket;
        _reader = new LineReader(new NetworkStream(socket, ownsSocket: true), MaxLine);
    }

    /// <summary>Connects and waits for the greeting. Throws if nothing listens, or the connection closes first.</summary>
    internal static async Task<QmpConnection> ConnectAsync(string path, CancellationToken cancel)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancel);
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        var qmp = new QmpConnection(socket);
        try
        {
            if (await qmp._reader.ReadLineAsync(cancel) is null) throw new IOException("QMP ended before its greeting");
            return qmp;
        }
        catch
        {
            qmp.Dispose();
            throw;
        }
    }

    /// <summary>Passes each event's name and data to <paramref name="heard"/>. Returns normally when the connection closes.</summary>
    internal async Task ListenAsync(Action<string, JsonElement> heard)
    {
        try
        {
            while (await _reader.ReadLineAsync() is { } line) Hear(line, heard);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or JsonException or SocketException)
        {
            // A QEMU that dies resets the connection. Its pidfd reports the exit.
        }
        finally
        {
            foreach (var one in _asked.Keys)
                if (_asked.TryRemove(one, out var waiting)) waiting.TrySetResult(null);
        }
    }

    private void Hear(string line, Action<string, JsonElement> heard)
    {
        using var json = JsonDocument.Parse(line);
        var root = json.RootElement;
        if (root.TryGetProperty("event", out var name))
            heard(name.GetString() ?? "", root.TryGetProperty("data", out var data) ? data : default);
        else if (root.TryGetProperty("id", out var id) && _asked.TryRemove(id.GetInt64(), out var waiting))
            waiting.TrySetResult(root.Clone());
    }

    /// <summary>Sends a command without arguments. Returns its result, or null if it was refused or the connection has closed.</summary>
    internal async Task<JsonElement?> AskAsync(string command, CancellationToken cancel) =>
        await ReplyAsync(command, null, cancel) is { } reply && reply.TryGetProperty("return", out var value) ? value : null;

    /// <summary>Sends a command with arguments, which are serialized as JSON, and returns its result.</summary>
    /// <exception cref="IOException">QEMU has refused the command, or the connection has closed.</exception>
    internal async Task<JsonElement> ExecuteAsync(string command, object? arguments = null)
    {
        var reply = await ReplyAsync(command, arguments, CancellationToken.None) ?? throw new IOException("its process has ended");
        return reply.TryGetProperty("return", out var value)
            ? value
            : throw new IOException($"QEMU: {reply.GetProperty("error").GetProperty("desc").GetString()}");
    }

    private async Task<JsonElement?> ReplyAsync(string command, object? arguments, CancellationToken cancel)
    {
        var id = Interlocked.Increment(ref _number);
        var given = arguments is null ? "" : $",\"arguments\":{JsonSerializer.Serialize(arguments, Names)}";
        var answer = new TaskCompletionSource<JsonElement?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _asked[id] = answer;
        try
        {
            await _writing.WaitAsync(cancel);
            try
            {
                await _socket.SendAsync(Encoding.UTF8.GetBytes($"{{\"execute\":\"{command}\",\"id\":{id}{given}}}\n"), cancel);
            }
            finally
            {
                _writing.Release();
            }

            return await answer.Task.WaitAsync(cancel);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return null;
        }
        finally
        {
            _asked.TryRemove(id, out _);
        }
    }

    public void Dispose()
    {
        _reader.Dispose();
        _socket.Dispose();
        _writing.Dispose();
    }
}
