using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Everyday;

/// <summary>Checks what a person would be told during an everyday event against what is true in the world.</summary>
internal sealed class AdviceCheck(WorldModel world, Func<SimMember, SimMember, bool> reaches)
{
    /// <summary>The manual calls a person for any guest that has been down for so many seconds.</summary>
    public const double LongWait = 120;

    /// <summary>The members that gave the wrong advice at the last look.</summary>
    private HashSet<SimMember> _mistaken = [];

    /// <summary>
    /// Plays the event again up to the first "is down", and then lets every fault stay as it is, as it would without a person. The call
    /// was wrong if the guest is back all the same, before its wait has become long.
    /// </summary>
    public static string? OfCalls(EverydaySite site, EverydayEvent happening, Outcome outcome)
    {
        foreach (var (guest, result) in EverydaySite.Guests.Zip(outcome.Guests))
        {
            if (result is not { CalledAt: { } at, CalledAfter: < LongWait and var down }) continue;
            if (new EverydayRun(site).ComesBackUnattended(happening, guest, at, within: LongWait - down))
                return $"a person is called after {down:0} s for {guest.Name}, which comes back by itself";
        }
        return null;
    }

    /// <summary>The one exemption: until a host's only fence device has booted, nobody can know that its power has returned.</summary>
    public static bool LooksLikeAPulledCord(EverydaySite site, SimMember host) =>
        site is { Devices: [DeviceKind.Bmc], HasWatchdogs: false } && !host.Machine.Supply.RunsBmc;

    /// <summary>A member advises a recovery while it reaches a host that runs guests. It has one look's time to notice that host.</summary>
    public string? OfRecovery()
    {
        var before = _mistaken;
        _mistaken = [.. world.Hosts.Where(host => AdvisesRecovery(host) && world.Hosts.Any(other => HearsOfGuests(host, other)))];
        return _mistaken.Intersect(before).FirstOrDefault() is { } member
            ? $"{member.Name} advises a recovery while it reaches a host that runs guests"
            : null;
    }

    private static bool AdvisesRecovery(SimMember member) =>
        member.Mind is { } agent && LostMajority.AdvisesRecovery(agent.State, agent.View, member.Senders);

    private bool HearsOfGuests(SimMember member, SimMember other)
    {
        // Only the agents use the direct cable by themselves.
        var canAnswer = other.Mind is not null || (other.EtcdUp && world.Network.Linked(member, other));
        return other != member && other.Machine.Processes.Count > 0 && canAnswer && reaches(member, other);
    }
}
