namespace ActorHa.Core;

/// <summary>Whether another host counts as lost by what this member hears, and how messages say so.</summary>
internal static class LostHosts
{
    /// <summary>Gone, as far as we hear: the verdicts that may end in a fence.</summary>
    public static bool IsGone(ClusterState s, View v, HostState h, PeerView peer) => peer.Verdict switch
    {
        Verdict.PoweredOff or Verdict.Silent => true,
        // An agent that crashed is back within seconds, and finds its VMs (found by the simulation: it had no grace).
        Verdict.AgentSilent => s.Config.Policies.FenceWhenAgentLost && v.Now - SpokeAt(v, h, peer) > s.Config.Timers.AgentGrace,
        _ => false,
    };

    /// <summary>
    /// A witness that hears no other host has nobody to fence for, or is deaf, perhaps to the target, too (found by the simulation).
    /// </summary>
    public static bool NobodyToTakeOver(ClusterState s, View v, MemberName host) =>
        !v.IsHost
        && !s.Derived.Others(v.Self).Any(o => o.Host != host && o.State.IsFit && v.Peer(o.Host).Verdict == Verdict.Alive);

    /// <summary>When its agent may have lived last: heard, out of reach, or refuting a request, where we are deaf to it.</summary>
    private static Instant SpokeAt(View v, HostState h, PeerView peer)
    {
        var heard = peer.AgentAwaySince ?? v.HeardOf(peer);
        return h.Spoke > 0 && v.Learned.Of(h.Spoke, v.Now) is var spoke && spoke > heard ? spoke : heard;
    }

    public static string AgentIsAway(MemberName host) =>
        $"the agent of {host} is silent, but the host responds: its VMs are not monitored";

    /// <summary>How a host seems that is gone.</summary>
    public static string Say(Verdict verdict) => verdict switch
    {
        Verdict.PoweredOff => "silent and reports power off",
        Verdict.AgentSilent => "running without its agent",
        _ => "silent",
    };
}
