namespace ActorHa.Core;

/// <summary>Whether another host counts as lost in this member's view, and how messages describe it.</summary>
internal static class LostHosts
{
    /// <summary>Whether the verdict is one that may lead to a fence.</summary>
    public static bool IsGone(ClusterState s, View v, HostState h, PeerView peer) => peer.Verdict switch
    {
        Verdict.PoweredOff or Verdict.Silent => true,
        // A crashed agent gets a grace period: it is usually back within seconds, and finds its VMs running.
        Verdict.AgentSilent => s.Config.Policies.FenceWhenAgentLost && v.Now - SpokeAt(v, h, peer) > s.Config.Timers.AgentGrace,
        _ => false,
    };

    /// <summary>Whether the host is known to have power: it is this member, it is heard, or one of its processes responds.</summary>
    public static bool Responds(View v, MemberName host) =>
        host == v.Self || v.Peer(host) is { IsHeard: true } or { Verdict: Verdict.AgentSilent or Verdict.Contradiction };

    /// <summary>A witness that hears no other host has nobody to fence for, or may be missing heartbeats, including the target's.</summary>
    public static bool NobodyToTakeOver(ClusterState s, View v, MemberName host)
    {
        if (v.IsHost) return false;
        var others = s.Derived.Others(v.Self).Where(other => other.Host != host);
        return !others.Any(other => other.State.IsFit && v.Peer(other.Host).Verdict == Verdict.Alive);
    }

    /// <summary>The last time its agent may have been running: it was heard, the host was unreachable, or it refuted a request.</summary>
    private static Instant SpokeAt(View v, HostState h, PeerView peer)
    {
        var heard = peer.AgentAwaySince ?? v.HeardOf(peer);
        if (h.Spoke == 0) return heard;
        var spoke = v.Learned.Of(h.Spoke, v.Now);
        return spoke > heard ? spoke : heard;
    }

    public static string AgentIsAway(MemberName host) =>
        $"the agent of {host} is silent, but the host responds: its VMs are not monitored";

    /// <summary>Describes a lost host's verdict for messages.</summary>
    public static string Say(Verdict verdict) => verdict switch
    {
        Verdict.PoweredOff => "silent and reports power off",
        Verdict.AgentSilent => "running without its agent",
        _ => "silent",
    };
}
