namespace ActorHa.World;

/// <summary>Proxmox VE's own quorum on two hosts, without which it starts nothing. It follows corosync's votequorum.c.</summary>
public sealed class SimCorosync(WorldModel world)
{
    /// <summary>Whether the hypervisor has a quorum of its own.</summary>
    public bool IsUsed { get; set; }

    /// <summary>Whether a QDevice on the witness has a third vote.</summary>
    public bool HasQDevice { get; set; }

    /// <summary>Whether <c>corosync-qnetd</c> has stopped.</summary>
    public bool IsQDeviceDead { get; set; }

    /// <summary>Whether the hypervisor lacks its quorum on this host, whatever the driver may do.</summary>
    internal bool LacksVotes(SimMember host)
    {
        if (!IsUsed || QDeviceVotesFor(host)) return false;
        var missing = world.Hosts.Where(other => other != host && !Reaches(host, other));
        // "pvecm expected 1" does not discount a QDevice.
        return missing.Any(other => HasQDevice || host.Mind?.State.Host(other.Name).IsLiving == true);
    }

    private bool QDeviceVotesFor(SimMember host) => HasQDevice && !IsQDeviceDead && Reaches(host, world.Members[^1]);

    private bool Reaches(SimMember from, SimMember to) => to.Machine is { Runs: true, Booted: true } && world.Network.Linked(from, to);
}
