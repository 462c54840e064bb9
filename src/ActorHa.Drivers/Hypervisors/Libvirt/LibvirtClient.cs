using System.Diagnostics;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// This host's libvirt: a connection for each question, and one that hears events, opened anew after its end. All of it may hang with
/// libvirt's daemon: for threads of their own (<see cref="OnThread"/>).
/// </summary>
internal sealed class LibvirtClient(string uri, Action<DomainEvent> hear)
{
    private readonly Lock _opening = new();
    private LibvirtConnection? _events;
    private long _answered;
    private volatile bool _closed;

    /// <summary>Whether events of domains are told now.</summary>
    internal bool Hears => Volatile.Read(ref _events)?.IsAlive == true;

    /// <summary>For how long libvirt's daemon has answered this agent, or another one after it.</summary>
    internal TimeSpan Answers => Stopwatch.GetElapsedTime(Interlocked.Read(ref _answered));

    /// <summary>Asks something.</summary>
    /// <exception cref="IOException">libvirt cannot be reached, or refuses; the message says why.</exception>
    internal T Ask<T>(Func<LibvirtConnection, T> ask)
    {
        Listen();
        using var connection = LibvirtConnection.Open(uri);
        return ask(connection);
    }

    /// <summary>The same on the connection that is open already, for one short call that a paused guest waits for.</summary>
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

    /// <summary>Has something done on a thread of its own: whoever waits for the answer may stop waiting.</summary>
    internal static Task<T> OnThread<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Stops hearing.</summary>
    internal void Close()
    {
        _closed = true;
        // On a thread of its own: the daemon is told, and may hang. Who is just opening one finds this line closed, and gives it up
        // himself.
        _ = OnThread(() =>
        {
            lock (_opening) GiveUp();
            return true;
        });
    }

    private void Listen()
    {
        // Who comes while another opens it would hang by himself as well.
        lock (_opening)
        {
            if (_closed) throw new IOException("the agent is stopping");
            if (_events is { IsAlive: true }) return;
            GiveUp();
            var events = LibvirtConnection.Open(uri);
            Interlocked.CompareExchange(ref _answered, Stopwatch.GetTimestamp(), 0);
            Volatile.Write(ref _events, events);
            events.Hear(hear);
        }
    }

    private void GiveUp() => Interlocked.Exchange(ref _events, null)?.Dispose();
}
