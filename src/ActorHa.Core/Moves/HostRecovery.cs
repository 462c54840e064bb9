using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Measures how long a host has been healthy without a break, for failback. A restarted agent begins again.</summary>
internal static class HostRecovery
{
    /// <summary>Notes the hosts that an entry has opened for VMs.</summary>
    public static ImmutableSortedDictionary<MemberName, Instant> Learn(
        ImmutableSortedDictionary<MemberName, Instant> recovered, ClusterState before, ClusterState after, Instant now)
    {
        if (ReferenceEquals(before.Hosts, after.Hosts)) return recovered;
        foreach (var (host, _) in after.Hosts)
            if (Eligibility.IsOpen(after, host) && !Eligibility.IsOpen(before, host)) recovered = recovered.SetItem(host, now);
        return recovered;
    }

    /// <summary>Notes a peer that is healthy again. A few missed heartbeats do not count as a break.</summary>
    public static View Hear(View v, MemberName peer, Verdict verdict, Instant now) =>
        verdict is Verdict.Alive or Verdict.Looking && v.Peer(peer).Verdict is not (Verdict.Alive or Verdict.Looking)
            ? v with { RecoveredAt = v.RecoveredAt.SetItem(peer, now) }
            : v;

    /// <summary>Notes that this member's own hypervisor answers again.</summary>
    public static View HearOwn(View v, bool isWell, Instant now) =>
        isWell && !v.Well ? v with { RecoveredAt = v.RecoveredAt.SetItem(v.Self, now) } : v;

    /// <summary>How long a host that is open for VMs has been healthy; zero if its verdict is not Alive now.</summary>
    public static TimeSpan HealthyFor(this View v, MemberName host)
    {
        if (v.Peer(host).Verdict != Verdict.Alive) return TimeSpan.Zero;
        return v.Now - (v.RecoveredAt.TryGetValue(host, out var at) && at > v.Started ? at : v.Started);
    }
}
