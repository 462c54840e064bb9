namespace ActorHa.Core;

/// <summary>No power-off command that was authorised before this entry can take effect any more.</summary>
[Since("0.6.0")]
public sealed record PowerOffsExpired(MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with
    {
        OpenSwitches = [],
        SwitchEnded = 0,
        Cut = h.Cut is { IsUndone: true } ? null : h.Cut,
    });
}

/// <summary>Rules 12 and 19: how long a power-off command without an answer may still take effect.</summary>
public static class PowerOffLifetime
{
    /// <summary>How long after its stamp a command of this device's driver can reach the device.</summary>
    public static TimeSpan DeliveredWithin(DeviceConfig device) => FenceDriverTraits.Of(device).DeliveredWithin;

    /// <summary>How much longer any unanswered command may cut the host's power; zero or less if none can.</summary>
    public static TimeSpan Left(ClusterState s, View v, MemberName host)
    {
        var open = s.Host(host).OpenSwitches;
        return open.IsEmpty ? TimeSpan.Zero : open.Max(entry => Of(s, host, entry) - v.SinceLearned(entry));
    }

    /// <summary>
    /// Whether no power-off command for the host can still take effect: each was answered, or has expired. A device answers before the
    /// power is gone, so an answered command needs a short wait too.
    /// </summary>
    internal static bool IsOver(ClusterState s, View v, MemberName host) =>
        (s.Host(host).OpenSwitches.IsEmpty || Left(s, v, host) < TimeSpan.Zero)
        && (s.Host(host).SwitchEnded == 0 || v.SinceLearned(s.Host(host).SwitchEnded) > PendingPowerOff.AfterAnswer(s.Config.Timers));

    /// <summary>
    /// An agent counts from when it has read an entry. So a member that has waited records that, and a host that returns later, or whose
    /// agent restarts, need not wait again. A running host acts first, and then nothing is left to record.
    /// </summary>
    internal static Decision? Expire(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.EachHost())
        {
            if (h.OpenSwitches.IsEmpty || h.Request?.Executor is not null) continue;
            if (Left(s, v, host) > -s.Config.Timers.TakeoverAfter || !IsOver(s, v, host)) continue;
            if (PowerCutRules.MayHaveBeenCutAgain(h, v.Peer(host))) continue;
            var expired = new PowerOffsExpired(host);
            return Decision.Record("expired", $"no earlier power-off command for {host} can take effect any more", expired);
        }

        return null;
    }

    /// <summary><c>set-lifetime</c> is meant for the slowest driver. A faster one keeps the same margin.</summary>
    private static TimeSpan Of(ClusterState s, MemberName host, long entry)
    {
        var lifetime = s.Config.Timers.SetLifetime;
        if (!WasSentToPresentPlugs(s, host, entry)) return lifetime;
        var plugs = s.Config.Hosts[host].Fencing.SelectMany(level => level.Plugs);
        return lifetime - FenceDriverTraits.LongestDelivery + plugs.Max(plug => DeliveredWithin(s.Config.Devices[plug.Device]));
    }

    /// <summary>A lost generation may have had other devices, and so may the host before it was last armed.</summary>
    private static bool WasSentToPresentPlugs(ClusterState s, MemberName host, long entry)
    {
        var h = s.Host(host);
        var isArmedAsConfigured = h.Armed.Length > 0 && h.Armed == Arming.Fingerprint(s, host);
        return isArmedAsConfigured && entry > h.ArmingChanged && entry > s.Restored;
    }
}
