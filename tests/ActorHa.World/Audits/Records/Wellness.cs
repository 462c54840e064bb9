using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// Whether a host could show that it is alive: by an entry that answers a challenge, or, if only its agent is down, by its etcd member.
/// That must have lasted longer than suspicion and challenge take.
/// </summary>
internal static class Wellness
{
    /// <summary>Suspicion, challenge, and the command to the fence device.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromSeconds(6);

    /// <summary>Why it could not; null = it could.</summary>
    public static string? WhyNot(WorldModel world, SimMember host)
    {
        if (world.Time.Now - host.Unwell < Lasting) return "it was unhealthy a moment ago";
        if (world.Time.Now - world.Chassis.LastLie < Lasting) return "the device said that it was off";
        return Now(world, host);
    }

    /// <summary>What is wrong with it at this moment.</summary>
    public static string? Now(WorldModel world, SimMember host)
    {
        if (!host.Machine.Runs || !host.Machine.Booted) return "it does not run";
        if (host.IsVoter && !host.EtcdUp) return "its etcd member does not answer";
        if (world.Network.HasTrouble(host) || !world.Journal.IsSound(host)) return "one of its links or the journal has a fault";
        if (host.Machine.Hardware.WasReplaced && world.Journal.State.Host(host.Name).Boot != host.Machine.Boot)
            return "it is not the machine whose fence was requested";
        if (host.Machine.StorageStalls) return "its storage stalls";
        var linked = 0;
        foreach (var m in world.Members)
            if (m.IsVoter && (m == host || world.Network.Linked(m, host))) linked++;
        if (linked * 2 <= world.Voters) return "it is cut off from the majority";
        // A request stays open until an agent joins for the new boot.
        if (host is { Mind: null } or { MindStuck: true } && world.Journal.State.Host(host.Name).Boot != host.Machine.Boot)
            return "the boot whose fence was requested has ended, and the new one has no agent";
        if (host.Mind is null && world.Time.Now < host.StopsUntil) return null;
        // Not before its grace is over by the fastest clock: a second less, because silence counts from its last heartbeat.
        var config = world.Journal.State.Config;
        var grace = (config.Timers.AgentGrace / world.Members.Max(m => m.Machine.ClockRate)) - TimeSpan.FromSeconds(1);
        var isLost = config.Policies.FenceWhenAgentLost && world.Time.Now - host.AwaySince > grace;
        if (host.Mind is null || host.MindStuck)
        {
            if (isLost) return "its agent is lost, and the policy says fence";
            return IsSpokenFor(world, host) ? null : "its agent is down, and no member that it answers could record that";
        }
        var isStarved = host.Lag > TimeSpan.Zero || host.BeatLag > TimeSpan.Zero;
        return host.Mind.ReadOnly is not null || isStarved || host.WatchSilent || host.WatchConfused ? "its agent cannot work" : null;
    }

    /// <summary>
    /// A host without an etcd member has no process that answers a probe. Another member may learn of a request only with the next
    /// heartbeat, which is too late for a shorter challenge.
    /// </summary>
    private static bool IsSpokenFor(WorldModel world, SimMember host) =>
        host.IsVoter && world.Journal.State.Config.Timers is var timers && timers.Challenge > timers.Beat
        && world.Members.Any(m => m != host && SpeaksFor(world, m, host));

    /// <summary>
    /// A host without an agent cannot answer a challenge. A working member that reaches it and can append must do so, even if its watch
    /// of the journal is silent.
    /// </summary>
    private static bool SpeaksFor(WorldModel world, SimMember m, SimMember host) =>
        world.Network.Linked(m, host) && m is { Mind.ReadOnly: null, MindStuck: false } && m.Machine.Runs && m.EtcdUp
        && m.Lag == TimeSpan.Zero && m.BeatLag == TimeSpan.Zero && world.Journal.IsSound(m);
}
