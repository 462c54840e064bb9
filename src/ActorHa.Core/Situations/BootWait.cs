namespace ActorHa.Core;

/// <summary>
/// The wait after a boot, as any member sees it: no host may run guests yet, and one that has just joined will without a person. The
/// host's own admission is decided by <see cref="LostMembers.WhyStillAsking"/>.
/// </summary>
/// <param name="Host">The host that waits.</param>
/// <param name="Left">The time after which it goes on alone.</param>
public sealed record BootWait(MemberName Host, TimeSpan Left)
{
    /// <summary>The time for the entry that admits the host.</summary>
    private static readonly TimeSpan AdmittedWithin = TimeSpan.FromSeconds(5);

    /// <summary>Null if no host waits.</summary>
    public static BootWait? Of(ClusterState s, View v)
    {
        if (HasWorkingHost(s, v)) return null;
        foreach (var (host, h) in s.Derived.Configured)
        {
            var hasJoined = IsPresent(v, host) && h is { IsLiving: true, IsClosed: false };
            if (!hasJoined || MemberRules.WhyKeptOut(s, v, host) is not null) continue;

            var joinedAt = host == v.Self ? null : v.Peer(host).BootLearnedAt;
            var left = s.Config.Timers.StartupGrace - (v.Now - (joinedAt > v.Started ? joinedAt.Value : v.Started));
            if (left > -AdmittedWithin) return new(host, left > TimeSpan.Zero ? left : TimeSpan.Zero);
        }
        return null;
    }

    /// <summary>Whether this member is or hears a host that may run guests.</summary>
    internal static bool HasWorkingHost(ClusterState s, View v) =>
        s.Derived.Configured.Any(each => each.State.IsFit && IsPresent(v, each.Host));

    private static bool IsPresent(View v, MemberName host) => host == v.Self || v.Peer(host).IsHeard;
}
