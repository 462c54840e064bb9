namespace ActorHa.Core;

/// <summary>The state of a host's fence devices, as every view shows it.</summary>
public static class FenceReadiness
{
    /// <summary>Why the devices could not power the host off now; null if this member knows no reason.</summary>
    /// <param name="s">The committed state.</param>
    /// <param name="v">This member's view.</param>
    /// <param name="host">The host.</param>
    /// <param name="reported">A fault that the caller knows from another member or from the journal.</param>
    public static string? WhyNot(ClusterState s, View v, MemberName host, string? reported)
    {
        if (Arming.WhyNot(s, host) is { Length: > 0 } unarmed) return unarmed;
        if (v.Protections.GetValueOrDefault(host) is { Ready: false } check) return check.Detail;
        if (reported is not null) return reported;
        // The power of a silent host is read all the time, so that reading is newer than the periodic check.
        var isBeingRead = v.IsHost && s.Host(host).IsLiving && v.Peer(host).Verdict == Verdict.Silent;
        return isBeingRead && IsSilent(v, host) ? "its fence device does not answer" : null;
    }

    /// <summary>Whether the device of a lost host does not answer. A witness does not read the power, but it checks the device.</summary>
    public static bool IsSilent(View v, MemberName host) =>
        v.IsHost ? v.Peer(host).Power == Power.Unknown : v.Protections.GetValueOrDefault(host) is { Ready: false };
}
