using System.Diagnostics;
using System.Net.Sockets;

namespace ActorHa.Cli.Witness;

/// <summary>Detects that a service of the container hangs, as systemd's <c>WatchdogSec</c> does: its notifications end.</summary>
internal sealed class ServiceWatchdog : IDisposable
{
    /// <summary>systemd's default for <c>TimeoutStartSec</c>.</summary>
    private static readonly TimeSpan StartsWithin = TimeSpan.FromSeconds(90);

    private readonly Socket _socket = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
    private readonly TimeSpan _limit;

    /// <summary>Listens at this path, and names it to the program that is about to start.</summary>
    public ServiceWatchdog(string path, TimeSpan limit, ProcessStartInfo start)
    {
        _limit = limit;
        File.Delete(path);
        _socket.Bind(new UnixDomainSocketEndPoint(path));
        start.Environment["NOTIFY_SOCKET"] = path;
    }

    /// <summary>Completes when the service has been silent for too long. Until then it reads every notification.</summary>
    public async Task AwaitSilenceAsync(TimeProvider clock, CancellationToken cancel)
    {
        var buffer = new byte[4096];
        try
        {
            for (var limit = StartsWithin; ; limit = _limit)
                await _socket.ReceiveAsync(buffer, cancel).AsTask().WaitAsync(limit, clock, cancel);
        }
        catch (TimeoutException)
        {
            // This is the silence.
        }
    }

    public void Dispose() => _socket.Dispose();
}
