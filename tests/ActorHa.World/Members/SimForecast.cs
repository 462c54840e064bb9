using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Gives the forecast what an agent would know beside the journal.</summary>
public static class SimForecast
{
    /// <summary>The forecast as a member's <c>actorha forecast</c> gives it.</summary>
    public static HostForecast Of(WorldModel world, SimMember member, MemberName host) => Forecast.Of(
        member.Mind!.State,
        member.Mind.View,
        host,
        new([.. world.Members.Where(m => m.IsVoter).Select(m => m.Name)])
        {
            Lacks = (at, vm) => world.Member(at).Machine.Lacks(vm) ? "its disk"
                : world.Member(at).Mind is { } mind ? DiskClaims.Lacks(mind.State, mind.View, vm) : null,
            SilentVoters = SilentVotersOf(world, member),
            SilentVotersOf = other => ReportOf(world, world.Member(other)),
            Snapshot = (at, vm) => world.Member(at).Mind?.View.Storage.GetValueOrDefault(vm)?.Replication?.Snapshot,
            // As the other hosts report it: none checks its own fence device.
            FenceFault = of => world.Members.Where(m => m.IsHost && m.Name != of)
                .Select(m => m.Mind?.View.Protections.GetValueOrDefault(of))
                .FirstOrDefault(check => check is { Ready: false })?.Detail,
        });

    /// <summary>A member names the voters that it does not reach in its pulses, which need the quorum.</summary>
    private static List<MemberName>? ReportOf(WorldModel world, SimMember member)
    {
        if (member is not { Mind.View.Quorate: true, Machine.Runs: true }) return null;
        return SilentVotersOf(world, member) is [_, ..] silent ? silent : null;
    }

    /// <summary>The voters whose etcd would not answer a member now.</summary>
    internal static List<MemberName> SilentVotersOf(WorldModel world, SimMember member)
    {
        bool Responds(SimMember voter) =>
            voter is { EtcdUp: true, Machine: { Runs: true, Booted: true } } && world.Network.Linked(member, voter);
        return [.. world.Members.Where(voter => voter.IsVoter && !Responds(voter)).Select(voter => voter.Name)];
    }
}
