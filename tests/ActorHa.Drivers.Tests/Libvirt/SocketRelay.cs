using System.Net.Sockets;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>Passes connections on to a Unix socket, and breaks the one that carries a guest's memory instead of passing an answer.</summary>
internal sealed class SocketRelay : IDisposable
{
    /// <summary>More than any connection sends that only asks questions.</summary>
    private const long MemoryStreamBytes = 100_000;

    private readonly Socket _listener = Unix();
    private readonly string _target;
    private readonly Func<bool> _losesAnswer;

    public SocketRelay(string target, Func<bool> losesAnswer)
    {
        (_target, _losesAnswer) = (target, losesAnswer);
        _listener.Bind(new UnixDomainSocketEndPoint(Path));
        _listener.Listen();
        _ = AcceptAsync();
    }

    public string Path { get; } = System.IO.Path.Combine(System.IO.Path.GetTempPath(), $"actorha-relay-{Guid.NewGuid():N}");

    public void Dispose() => _listener.Dispose();

    private static Socket Unix() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    private static async Task CopyAsync(Socket from, Socket to, Func<int, bool> passes)
    {
        var buffer = new byte[64 * 1024];
        while (await from.ReceiveAsync(buffer) is > 0 and var count && passes(count)) await to.SendAsync(buffer.AsMemory(0, count));
    }

    private async Task AcceptAsync()
    {
        while (true) _ = RelayAsync(await _listener.AcceptAsync());
    }

    private async Task RelayAsync(Socket accepted)
    {
        using var client = accepted;
        using var server = Unix();
        await server.ConnectAsync(new UnixDomainSocketEndPoint(_target));
        long sent = 0;
        await Task.WhenAny(
            CopyAsync(client, server, count => (sent += count) > 0),
            CopyAsync(server, client, _ => sent < MemoryStreamBytes || !_losesAnswer()));
    }
}
