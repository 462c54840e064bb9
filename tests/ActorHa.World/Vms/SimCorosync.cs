using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Proxmox VE's own quorum on two hosts, without which it starts nothing. It follows corosync's votequorum.c.</summary>
public sealed class SimCorosync(WorldModel world)
{
    /// <summary>The boots in which a driver has lowered the QDevice's vote.</summary>
    private readonly HashSet<BootId> _lowered = [];

    /// <summary>Whether the hypervisor has a quorum of its own.</summary>
    public bool IsUsed { get; set; }

    /// <summary>Whether a QDevice on the witness has a third vote.</summary>
    public bool HasQDevice { get; set; }

    /// <summary>Whether <c>corosync-qnetd</c> has stopped.</summary>
    public bool IsQDeviceDead { get; set; }

    /// <summary>Whether the hypervisor lacks its quorum on this host, whatever the driver may do.</summary>
    internal bool LacksVotes(SimMember host) =>
        IsUsed && !QDeviceVotesFor(host) && Unreached(host).Any(other => IsLiving(host, other));

    /// <summary>What the driver does before a start. False = the hypervisor has no quorum.</summary>
    internal bool TakeQuorum(SimMember host)
    {
        if (LacksVotes(host)) return false;
        if (HasQDevice && !QDeviceVotesFor(host) && Unreached(host).Any()) _lowered.Add(host.Machine.Boot);
        Report(host);
        return true;
    }

    /// <summary>The driver's periodic look, which also restores the vote.</summary>
    internal void Report(SimMember host)
    {
        var isStillAlone = world.Hosts.All(other => other == host || !(Reaches(host, other) || IsLiving(host, other)));
        if (!isStillAlone || QDeviceVotesFor(host)) _lowered.Remove(host.Machine.Boot);
        var vote = VoteOn(host);
        if (host.Mind?.View.DeviceVote != vote) host.Tell(new DeviceVoteReported(vote));
    }

    private static bool IsLiving(SimMember seenBy, SimMember host) => seenBy.Mind?.State.Host(host.Name).IsLiving == true;

    private DeviceVote VoteOn(SimMember host)
    {
        if (!HasQDevice) return DeviceVote.NeverLowered;
        if (_lowered.Contains(host.Machine.Boot)) return DeviceVote.Lowered;
        return QDeviceVotesFor(host) && Unreached(host).Any() ? DeviceVote.Confirmed : DeviceVote.Unconfirmed;
    }

    private IEnumerable<SimMember> Unreached(SimMember host) => world.Hosts.Where(other => other != host && !Reaches(host, other));

    private bool QDeviceVotesFor(SimMember host) => HasQDevice && !IsQDeviceDead && Reaches(host, world.Members[^1]);

    private bool Reaches(SimMember from, SimMember to) => to.Machine is { Runs: true, Booted: true } && world.Network.Linked(from, to);
}
