using ActorHa.Core;

namespace ActorHa.World;

/// <summary>The fencers of a member: one for each other host.</summary>
internal sealed class SimFencers(WorldModel world, SimMember member)
{
    private readonly Dictionary<MemberName, FenceBox> _fencers = [];

    /// <summary>What the chassis' clock showed when it was last heard; null = not heard yet.</summary>
    public ChassisStamp? Engine { get; set; }

    /// <summary>The state that the fencers were last told of.</summary>
    public ClusterState State { get; private set; } = ClusterState.Empty;

    /// <summary>The factor by which this agent's periodic checks are early or late.</summary>
    public double CheckJitter { get; private set; }

    /// <summary>The agent begins.</summary>
    public void Begin() => CheckJitter = 0.8 + (0.4 * world.Jitter(TimeSpan.FromSeconds(1)).TotalSeconds);

    /// <summary>The agent is gone.</summary>
    public void End()
    {
        _fencers.Clear();
        Engine = null;
    }

    /// <summary>The state has changed.</summary>
    public void Know(ClusterState s)
    {
        State = s;
        foreach (var host in s.Config.Hosts.Keys.Where(h => HostFencer.IsNeeded(s, member.Name, h) && !_fencers.ContainsKey(h)))
            _fencers[host] = new FenceBox(world, member, world.Member(host));
        foreach (var (host, box) in _fencers)
            member.Post(box, FenceTarget.Of(s, host));
    }

    /// <summary>Orders have changed.</summary>
    public void Obey(Orders orders)
    {
        foreach (var (host, box) in _fencers) member.Post(box, new FenceOrdered(orders.Fences.GetValueOrDefault(host)));
    }

    /// <summary>Before the commit: from it everybody else counts how long a SET of ours may live.</summary>
    public void Stamp(MemberName host) => _fencers.GetValueOrDefault(host)?.Stamp();

    /// <summary>The watcher wants to know the power.</summary>
    public void PowerWanted(SimMember peer, WatchBox watcher) => _fencers.GetValueOrDefault(peer.Name)?.AskFor(watcher);

    /// <summary>The watcher has seen something.</summary>
    public void Seen(SimMember peer, PeerView view)
    {
        if (_fencers.TryGetValue(peer.Name, out var box)) member.Post(box, new TargetSeen(view));
    }
}
