using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using System.Text;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Containers;

/// <summary>How a container's init has ended. The kernel turns a reboot and a power-off inside it into these signals (reboot(2)).</summary>
internal enum ContainerExit
{
    Crash = 0,
    Reboot = 1,
    PowerOff = 2,
}

/// <summary>Listens to <c>lxc-monitord</c> for how containers exit. Without that daemon, every exit counts as a crash.</summary>
/// <param name="lxcPath">LXC's folder, which is part of the socket's name.</param>
/// <param name="initOf">The init that a container was last seen with.</param>
internal sealed class ContainerExitListener(string lxcPath, Func<string, int?> initOf) : IDisposable
{
    /// <summary>LXC's <c>struct lxc_msg</c>: a type, a name and a value.</summary>
    private const int NameAt = 4, ValueAt = 260, Length = 264, ExitCode = 2;

    private readonly ConcurrentDictionary<string, (int Pid, ContainerExit How)> _exits = new();
    private readonly CancellationTokenSource _closing = new();
    private Task _listening = Task.CompletedTask;
    private long _triedAt;

    /// <summary>Connects, unless it is connected or has just tried.</summary>
    internal void Listen()
    {
        lock (_exits)
        {
            if (!_listening.IsCompleted || Stopwatch.GetElapsedTime(_triedAt).TotalSeconds < 1) return;
            (_listening, _triedAt) = (ListenAsync(), Stopwatch.GetTimestamp());
        }
    }

    /// <summary>How this init has ended; null if that was not heard.</summary>
    internal ContainerExit? Of(string id, int? pid) => _exits.TryGetValue(id, out var exit) && exit.Pid == pid ? exit.How : null;

    internal void Forget(string id) => _exits.TryRemove(id, out _);

    public void Dispose() => _closing.Cancel();

    /// <summary>The abstract socket is named by an FNV-1a hash.</summary>
    internal static string SocketOf(string lxcPath)
    {
        var hash = Encoding.UTF8.GetBytes($"lxc/{lxcPath}/monitor-sock")
            .Aggregate(0xcbf29ce484222325, (sum, next) => unchecked((sum ^ next) * 0x100000001b3));
        return $"\0lxc/{hash:x16}/{lxcPath}";
    }

    private async Task ListenAsync()
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(SocketOf(lxcPath)), _closing.Token);
            await using var stream = new NetworkStream(socket);
            for (var message = new byte[Length]; ;)
            {
                await stream.ReadExactlyAsync(message, _closing.Token);
                if (BitConverter.ToInt32(message) != ExitCode) continue;
                var id = Encoding.UTF8.GetString(message, NameAt, ValueAt - NameAt).Split('\0')[0];
                var how = (ContainerExit)BitConverter.ToInt32(message, ValueAt);
                if (initOf(id) is { } pid) _exits[id] = (pid, Enum.IsDefined(how) ? how : ContainerExit.Crash);
            }
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            // The next search connects again.
        }
    }
}
