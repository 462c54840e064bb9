using ActorHa.Core;
using ActorHa.Simulation.Watching;
using ActorHa.World;

namespace ActorHa.Simulation.Reference;

/// <summary>
/// The passing faults of a run are over, and nobody comes for twenty minutes. By then a host that ActorHa has cut must be on, and each
/// guest that is down must have been named in a message. The phase ends as soon as that holds and nothing is under way.
/// </summary>
internal sealed class UnattendedPhase(WorldModel world, SiteWatch watch)
{
    private const int Longest = 1200, QuietFor = 15;

    /// <summary>A silent host's power is read this often, by a device that answers promptly.</summary>
    private static readonly TimeSpan BetweenReadings = TimeSpan.FromSeconds(0.5);

    public void Play()
    {
        for (int seconds = 0, quiet = 0; seconds < Longest && quiet < QuietFor; seconds++)
        {
            world.Run(1);
            quiet = watch.Untold.IsPending || world.Hosts.Any(IsOwedPower) ? 0 : quiet + 1;
        }
        foreach (var host in world.Hosts.Where(IsOwedPower))
            world.Audit.Breach("I6", $"{host.Name} is still off {Longest} s after the faults, and ActorHa has cut its power");
        world.Audit.Throw();
    }

    private bool IsOwedPower(SimMember host)
    {
        var isCut = host.Machine is { Powered: false, CutByFence: true, IsGone: false, Supply.HasCord: true };
        if (!isCut || IsToStayOff(world.Journal.State, host.Name) || !CanSwitch(world.OtherHost(host, salt: 0), host)) return false;
        return !world.Audit.Exempt(Exemption.CutAsItStarted, host.Machine.DarkAt - host.Machine.PoweredAt < BetweenReadings);
    }

    /// <summary>The cases that the manual names.</summary>
    private bool IsToStayOff(ClusterState s, MemberName host)
    {
        var isByPerson = s.Host(host) is { SwitchedOff.ByOperator: true } or { Leaving: true } or { Drill: not null };
        var isQuarantined = s.Host(host).Fences >= s.Config.Policies.MaxFences;
        var isSuspended = s.Maintenance is not null || s.IsObserving || s.Restored > 0 || world.Recovery.HasHappened;
        var isByPolicy = s.Config.Policies.PowerOnAfterFence == PowerOnPolicy.StayOff || world.Corosync.IsQDeviceDead;
        var hasJoinedWithOtherCards = s.Host(host) is { IsLiving: true, Armed: [_, ..] armed } && armed != Arming.Fingerprint(s, host);
        return isByPerson || isQuarantined || isSuspended || isByPolicy || hasJoinedWithOtherCards;
    }

    private bool CanSwitch(SimMember other, SimMember host) => world.CanRecord(other) && world.Chassis.Shows(other, host);
}
