using System.Net;
using ActorHa.Agent.Os;
using ActorHa.Core;
using ActorHa.Core.Wire;

namespace ActorHa.Agent.Heartbeats;

/// <summary>
/// The heartbeats of a member with further links: a socket and a receiving thread for each of those, and what is heard on each link.
/// An instance is made for each <see cref="LinkPlan"/>.
/// </summary>
internal sealed class HeartbeatLinks : IDisposable
{
    private readonly Lock _gate = new();
    private readonly LinkMonitor _monitor;
    private readonly Link[] _links;
    private readonly HeartbeatThread _thread;
    private volatile bool _isOver;

    /// <summary>Each link uses the ports of the main one.</summary>
    public HeartbeatLinks(LinkPlan plan, MemberName self, IReadOnlyList<HeartbeatPeer> peers, HeartbeatThread thread)
    {
        (Plan, _thread) = (plan, thread);
        _monitor = new(plan, self, peers.Select(peer => peer.Name), MonotonicClock.System.Now);
        _links = [.. plan.LinksOf(self).Select(link => new Link(link, At(link, self, thread.Local)!, Peers(link)))];

        SocketAddress?[] Peers(string link) => [.. peers.Select(peer => At(link, peer.Name, peer.Address)?.Serialize())];

        IPEndPoint? At(string link, MemberName member, IPEndPoint main) =>
            plan.AddressOf(link, member) is { } address ? new(IPAddress.Parse(address), main.Port) : null;
    }

    public LinkPlan Plan { get; }

    /// <summary>The state of the links. Any thread may read it.</summary>
    public LinkView View => _monitor.View;

    /// <summary>Why sockets are not open, by link.</summary>
    public IEnumerable<(string Link, string Why)> Faults =>
        _links.Where(link => link.Socket is null).Select(link => (link.Name, link.Fault));

    /// <summary>Opens the sockets that are missing: a card without a carrier may have no address.</summary>
    public void Open()
    {
        foreach (var link in _links.Where(link => link.Socket is null))
        {
            try
            {
                var socket = link.Socket = new HeartbeatSocket(link.Own, MonotonicClock.System);
                link.Receiver = _thread.Listen(socket, link.Name, () => _isOver);
            }
            catch (IOException e)
            {
                link.Fault = $"{link.Own}: {e.InnerException?.Message}";
            }
        }
    }

    /// <summary>Sends a datagram to a peer on each further link. Only the sending thread may call it.</summary>
    public void Send(int peer, ReadOnlySpan<byte> datagram)
    {
        foreach (var link in _links)
        {
            try
            {
                if (link.Peers[peer] is { } to) link.Socket?.Send(datagram, to);
            }
            catch (ObjectDisposedException) when (_isOver)
            {
                // The links have changed just now.
            }
        }
    }

    /// <summary>See <see cref="LinkMonitor.Heard"/>.</summary>
    public bool Heard(string link, in Beat beat, Instant at)
    {
        lock (_gate) return _monitor.Heard(link, beat, at);
    }

    /// <summary>See <see cref="LinkMonitor.Look"/>.</summary>
    public bool Look()
    {
        lock (_gate) return _monitor.Look(MonotonicClock.System.Now);
    }

    public void Dispose()
    {
        _isOver = true;
        foreach (var link in _links)
        {
            link.Receiver?.Join();
            link.Socket?.Dispose();
        }
    }

    private sealed record Link(string Name, IPEndPoint Own, SocketAddress?[] Peers)
    {
        public HeartbeatSocket? Socket { get; set; }

        public Thread? Receiver { get; set; }

        public string Fault { get; set; } = "not opened yet";
    }
}
