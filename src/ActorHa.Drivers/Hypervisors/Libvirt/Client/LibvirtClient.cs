using System.Diagnostics;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// The client of this host's libvirt. It opens a connection for each request, and keeps one for events, which it reopens when it is lost.
/// Requests block while the daemon hangs, so make them with <see cref="OnThread"/>.
/// </summary>
internal sealed class LibvirtClient(string uri, Action<DomainEvent> onEvent)
{
    internal const string NoAnswerMessage = "libvirt does not answer (\"systemctl restart libvirtd\" leaves its VMs running)";

    private readonly Lock _opening = new();
    private LibvirtConnection? _events;
    private long _firstConnectedAt;
    private volatile bool _closed;

    /// <summary>Whether the connection for events is alive.</summary>
    internal bool ReceivesEvents => Volatile.Read(ref _events)?.IsAlive == true;

    /// <summary>The time since this agent first connected to libvirt's daemon. A restart of the daemon does not reset it.</summary>
    internal TimeSpan SinceFirstConnection => Stopwatch.GetElapsedTime(Interlocked.Read(ref _firstConnectedAt));

    /// <summary>Runs a request on a new connection.</summary>
    /// <exception cref="IOException">libvirt cannot be reached, or refuses; the message says why.</exception>
    internal T Ask<T>(Func<LibvirtConnection, T> ask)
    {
        Listen();
        using var connection = LibvirtConnection.Open(uri);
        return ask(connection);
    }

    /// <summary>Runs a request on the connection that is already open. Meant for one short call that a paused guest waits for.</summary>
    /// <exception cref="IOException">libvirt cannot be reached, or refuses; the message says why.</exception>
    internal T AskAtOnce<T>(Func<LibvirtConnection, T> ask)
    {
        try
        {
            return Volatile.Read(ref _events) is { IsAlive: true } open ? ask(open) : Ask(ask);
        }
        catch (ObjectDisposedException)
        {
            return Ask(ask);
        }
    }

    /// <summary>Runs blocking work on its own thread, so that the caller can stop waiting for it.</summary>
    internal static Task<T> OnThread<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Closes the connection for events.</summary>
    internal void Close()
    {
        _closed = true;
        // Closing calls the daemon, which may hang, so it has its own thread. The lock makes it wait for a connection that is being opened.
        _ = OnThread(() =>
        {
            lock (_opening) CloseEventConnection();
            return true;
        });
    }

    private void Listen()
    {
        // Connecting under the lock does no harm: if the daemon hangs, other callers would hang anyway.
        lock (_opening)
        {
            if (_closed) throw new IOException("the agent is stopping");
            if (_events is { IsAlive: true }) return;
            CloseEventConnection();
            var events = LibvirtConnection.Open(uri);
            Interlocked.CompareExchange(ref _firstConnectedAt, Stopwatch.GetTimestamp(), 0);
            Volatile.Write(ref _events, events);
            events.Subscribe(onEvent);
        }
    }

    private void CloseEventConnection() => Interlocked.Exchange(ref _events, null)?.Dispose();
}
