using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Which member leads a simulated etcd, and whom it can serve.</summary>
internal sealed class SimJournalLeader(WorldModel world, SimJournal journal)
{
    private SimMember? _leader;
    private bool _had;
    private Instant _electedAt;

    /// <summary>Begins an election.</summary>
    public void Lose() => _electedAt = world.Time.Now + SimJournal.Election + world.UpTo(SimJournal.Election);

    /// <summary>A recovered store has only the voters that have joined it. The former one still counts them all.</summary>
    public int Voters => journal == world.Journal && world.Recovery.HasHappened
        ? world.Members.Count(m => m.IsVoter && m.Journal == journal)
        : world.Voters;

    public bool IsUp(SimMember m) => m.IsVoter && m.Journal == journal && m.Machine is { Runs: true, Booted: true } && m.EtcdUp;

    /// <summary>True when a majority with a leader is up and the member reaches one of it.</summary>
    public bool Serves(SimMember client)
    {
        if (_leader is null || !Leads(_leader))
        {
            // The witness first: the agents keep leadership there, unless it is distant.
            _leader = null;
            foreach (var m in world.Members)
                if (Leads(m) && (_leader is null || _leader.IsHost && !m.IsHost)) _leader = m;
            // The first one of all is there when the story begins.
            if (_leader is not null && _had) _electedAt = world.Time.Now + SimJournal.Election;
            _had |= _leader is not null;
        }
        TakeLeadFromDistantWitness();
        if (_leader is not { } leader || world.Time.Now < _electedAt) return false;
        foreach (var m in world.Members)
            if (IsUp(m) && (m == leader || world.Network.Linked(m, leader)) && (m == client || world.Network.Linked(client, m)))
                return true;
        return false;
    }

    /// <summary>Whether this voter leads, or is in touch with the leader.</summary>
    public bool IsFollowedBy(SimMember voter) => Serves(voter) && (voter == _leader || world.Network.Linked(voter, _leader!));

    /// <summary>Whether this voter gets what the last leader commits. It begins no election.</summary>
    public bool IsInTouch(SimMember voter) =>
        IsUp(voter) && _leader is { } leader && (voter == leader || world.Network.Linked(voter, leader));

    private bool Leads(SimMember m)
    {
        if (!IsUp(m)) return false;
        var with = 0;
        foreach (var o in world.Members)
            if (IsUp(o) && (o == m || world.Network.Linked(m, o))) with++;
        return with * 2 > Voters;
    }

    /// <summary>A call goes to the leader, which waits for its nearest follower.</summary>
    public TimeSpan DistanceToMajority(SimMember client)
    {
        var network = world.Network;
        if (network.WitnessRoundTrip == TimeSpan.Zero || _leader is not { } leader) return TimeSpan.Zero;
        var toLeader = network.Linked(client, leader) ? network.Distance(client, leader) : 2 * network.WitnessRoundTrip;
        var followers = world.Members.Where(m => m != leader && IsUp(m) && network.Linked(m, leader));
        return toLeader + followers.Select(m => network.Distance(m, leader)).DefaultIfEmpty().Min();
    }

    /// <summary>As <c>EtcdLeaderPlacement</c>: a distant witness leads only while the hosts are no majority by themselves.</summary>
    private void TakeLeadFromDistantWitness()
    {
        if (world.Network.WitnessRoundTrip <= WitnessDistance.Near || _leader is not { IsHost: false }) return;
        var first = world.Members[0];
        if (world.Hosts.All(host => IsUp(host) && world.Network.Linked(first, host))) _leader = first;
    }
}
