using System.Globalization;
using System.Net.Sockets;
using System.Text;
using ActorHa.Ports.Api;

namespace ActorHa.Cli;

/// <summary>
/// A minimal HTTP/1.1 client for one request per connection. HttpClient needs 80 ms of CPU time for its first request, which is a third of
/// what a whole command takes.
/// </summary>
internal static class AgentHttpExchange
{
    private const int MaxBytes = 64 << 20;
    private static readonly byte[] LineEnd = "\r\n"u8.ToArray();
    private static readonly byte[] HeadEnd = "\r\n\r\n"u8.ToArray();

    /// <summary>Sends a request, and reads the whole response.</summary>
    /// <param name="agent">A fresh connection.</param>
    /// <param name="method">GET or POST.</param>
    /// <param name="path">Path and query, escaped.</param>
    /// <param name="json">The request body; null = none.</param>
    /// <param name="cancel">Ends the waiting.</param>
    /// <exception cref="IOException">The answer does not come, is not HTTP, or breaks off.</exception>
    public static async Task<(int Status, ReadOnlyMemory<byte> Body)> AskAsync(
        Socket agent, string method, string path, byte[]? json, bool waits, CancellationToken cancel)
    {
        var content = json is null ? "" : $"Content-Type: application/json; charset=utf-8\r\nContent-Length: {json.Length}\r\n";
        var wait = waits ? $"{ApiContract.WaitsHeader}: yes\r\n" : "";
        var head = $"{method} {path} HTTP/1.1\r\nHost: agent\r\nConnection: close\r\n{wait}{content}\r\n";
        try
        {
            await SendAsync(agent, Encoding.ASCII.GetBytes(head), cancel);
            if (json is not null) await SendAsync(agent, json, cancel);
            return Read(await AllAsync(agent, cancel));
        }
        catch (SocketException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    private static async Task SendAsync(Socket agent, ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        while (bytes.Length > 0) bytes = bytes[await agent.SendAsync(bytes, cancel)..];
    }

    /// <summary>Reads until the agent closes the connection, which it does after its response.</summary>
    private static async Task<ReadOnlyMemory<byte>> AllAsync(Socket agent, CancellationToken cancel)
    {
        var (all, length) = (new byte[32 << 10], 0);
        while (await agent.ReceiveAsync(all.AsMemory(length), cancel) is > 0 and var more)
        {
            length += more;
            if (length > MaxBytes) throw new IOException($"its answer is longer than {MaxBytes} bytes");
            if (length == all.Length) Array.Resize(ref all, length * 2);
        }
        return all.AsMemory(0, length);
    }

    private static (int Status, ReadOnlyMemory<byte> Body) Read(ReadOnlyMemory<byte> answer)
    {
        var end = answer.Span.IndexOf(HeadEnd);
        var lines = Encoding.Latin1.GetString(answer.Span[..Math.Max(0, end)]).Split("\r\n");
        if (lines[0].Split(' ') is not ["HTTP/1.1", var code, ..] || !int.TryParse(code, CultureInfo.InvariantCulture, out var status))
            throw new IOException(answer.Length == 0 ? "no answer" : "its answer is not HTTP");
        var body = answer[(end + HeadEnd.Length)..];
        if (Header(lines, "Transfer-Encoding") == "chunked") return (status, Joined(body));
        var whole = Header(lines, "Content-Length") is not { } length || length == body.Length.ToString(CultureInfo.InvariantCulture);
        return whole ? (status, body) : throw Broken();
    }

    private static string? Header(string[] lines, string name) =>
        Array.Find(lines, l => l.StartsWith($"{name}:", StringComparison.OrdinalIgnoreCase))?[(name.Length + 1)..].Trim();

    /// <summary>Decodes a chunked body (RFC 9112, section 7.1).</summary>
    private static ReadOnlyMemory<byte> Joined(ReadOnlyMemory<byte> pieces)
    {
        using var body = new MemoryStream();
        while (true)
        {
            var end = pieces.Span.IndexOf(LineEnd);
            if (end < 0) throw Broken();
            var size = pieces.Span[..end];
            if (!int.TryParse(size, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var length)) throw Broken();
            if (length == 0) return body.ToArray();
            pieces = pieces[(end + LineEnd.Length)..];
            if (length < 0 || pieces.Length < length + LineEnd.Length) throw Broken();
            body.Write(pieces.Span[..length]);
            pieces = pieces[(length + LineEnd.Length)..];
        }
    }

    private static IOException Broken() => new("its answer is truncated");
}
