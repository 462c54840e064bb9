using ActorHa.Core;
using ActorHa.Core.Wire;

namespace ActorHa.World;

/// <summary>A member's links, with the real monitor. Its routes last until the next boot, and its plan is on disk.</summary>
internal sealed class SimLinks(WorldModel world, SimMember member)
{
    private readonly Dictionary<MemberName, string> _routes = [];
    private LinkPlan _plan = LinkPlan.Empty;
    private LinkMonitor? _monitor;
    private BootId? _routesOf;
    private Instant _lookAt;

    public string RouteTo(SimMember peer) =>
        _routes.Count > 0 && _routesOf == member.Machine.Boot ? _routes.GetValueOrDefault(peer.Name, LinkConfig.Main) : LinkConfig.Main;

    /// <summary>The agent begins.</summary>
    public void Begin()
    {
        var peers = world.Members.Where(other => other != member).Select(other => other.Name);
        _monitor = _plan.LinksOf(member.Name).Any() ? new(_plan, member.Name, peers, member.Machine.Now) : null;
        if (_monitor is null || _routesOf != member.Machine.Boot) _routes.Clear();
        (_routesOf, _lookAt) = (member.Machine.Boot, default);
    }

    public void Know(ClusterState s)
    {
        if (s.ConfigNumber == 0 || LinkPlan.Of(s.Config) == _plan) return;
        _plan = LinkPlan.Of(s.Config);
        Begin();
        member.Tell(new LinksReported(LinkView.Empty));
    }

    public void Heard(string link, in Beat beat, Instant at) => _monitor?.Heard(link, beat, at);

    /// <summary>Sends a heartbeat on all links; false if there is only the main one.</summary>
    public bool Send(Beat beat, IEnumerable<SimMember> peers)
    {
        if (_monitor is not { } monitor) return false;
        Look(monitor);
        var health = beat.Health;
        foreach (var peer in peers)
        {
            beat.Health = health | monitor.View.FlagsFor(peer.Name);
            var datagram = new Datagram(beat, world.Codec);
            world.Network.Send(member, peer, datagram);
            if (_plan.AddressOf(Network.Second, peer.Name) is not null) world.Network.Send(member, peer, datagram, Network.Second);
        }
        return true;
    }

    private void Look(LinkMonitor monitor)
    {
        if (member.Machine.Now < _lookAt) return;
        _lookAt = member.Machine.Now + TimeSpan.FromMilliseconds(90);
        if (!monitor.Look(member.Machine.Now)) return;
        foreach (var (peer, link) in monitor.View.Routes) _routes[peer] = link;
        member.Tell(new LinksReported(monitor.View));
    }
}
