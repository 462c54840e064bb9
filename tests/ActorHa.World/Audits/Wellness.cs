using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// Whether a host deserved to live (promise 5): it could append and so refute a challenge, or nothing but its agent was away
/// while its other processes answered. Noted while time passes, because it must have lasted longer than suspicion and challenge.
/// </summary>
internal static class Wellness
{
    /// <summary>Suspicion, challenge, and the way to the chassis.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromSeconds(6);

    /// <summary>What excuses switching it off; null = nothing does.</summary>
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
        if (world.Network.AnyTrouble || !world.Journal.IsSound(host)) return "the network or the journal has a fault";
        if (host.Machine.Hardware > 0 && world.Journal.State.Host(host.Name).Boot != host.Machine.Boot)
            return "it is not the machine whose fence was requested";
        if (host.Machine.StorageStalls) return "its storage stalls";
        var linked = 0;
        foreach (var m in world.Members)
            if (m.IsVoter && (m == host || world.Network.Linked(m, host))) linked++;
        if (linked * 2 <= world.Voters) return "it is cut off from the majority";
        // The policy is about asking: what was asked for goes on until somebody speaks for the new life, and its VMs wait for it.
        if (host is { Mind: null } or { MindStuck: true } && world.Journal.State.Host(host.Name).Boot != host.Machine.Boot) return "the boot whose fence was requested has ended, and the new one has no agent";
        if (host.Mind is null && world.Time.Now < host.StopsUntil) return null;
        // Not before its grace is over by the fastest clock: a second less, because silence counts from its last beat.
        var config = world.Journal.State.Config;
        var lost = config.Policies.FenceWhenAgentLost && world.Time.Now - host.AwaySince > (config.Timers.AgentGrace / world.Members.Max(m => m.Machine.ClockRate)) - TimeSpan.FromSeconds(1);
        if (host.Mind is null || host.MindStuck)
            return lost ? "its agent is lost, and the policy says fence" : IsSpokenFor(world, host) ? null : "its agent is down, and no member that it answers could record that";
        if (host.Mind.ReadOnly is not null || host.Lag > TimeSpan.Zero || host.BeatLag > TimeSpan.Zero || host.WatchSilent || host.WatchConfused) return "its agent cannot work";
        return null;
    }

    /// <summary>
    /// A host without an etcd member has no process that answers a probe. Another member may learn of a request only with the next
    /// heartbeat, which is too late for a shorter challenge.
    /// </summary>
    private static bool IsSpokenFor(WorldModel world, SimMember host) =>
        host.IsVoter && world.Journal.State.Config.Timers is var timers && timers.Challenge > timers.Beat
        && world.Members.Any(m => m != host && SpeaksFor(world, m, host));

    /// <summary>
    /// A host without an agent cannot refute: a member that reaches it has to, whose mind works, knows the journal as it is
    /// and can append. (That its watch may say nothing is no excuse.)
    /// </summary>
    private static bool SpeaksFor(WorldModel world, SimMember m, SimMember host) =>
        world.Network.Linked(m, host) && m is { Mind.ReadOnly: null, MindStuck: false } && m.Machine.Runs && m.EtcdUp
        && m.Lag == TimeSpan.Zero && m.BeatLag == TimeSpan.Zero && world.Journal.IsSound(m);
}
