namespace ActorHa.Core;

/// <summary>
/// Fencing is armed only after the mapping from host to plugs has been verified, because a wrong slot would power off the survivor. The
/// result is in the journal, so a member that restarts after a host has died need not query the dead host's slot again.
/// </summary>
public static class Arming
{
    private const string NoDevice = "no fence device is configured";

    /// <summary>What was verified: the host's network addresses and its configured plugs. Any change requires a new verification.</summary>
    public static string Fingerprint(ClusterState s, MemberName host) => s.Derived.Find(host)?.Fingerprint ?? "";

    /// <summary>Empty when fencing of the host is armed, else why it is not.</summary>
    public static string WhyNot(ClusterState s, MemberName host) => s.Derived.Find(host)?.Unarmed ?? NoDevice;

    /// <summary>Why no fence level of the host may be used, not even in a drill; empty if one may.</summary>
    internal static string WhyUnverified(ClusterState s, MemberName host) => s.Derived.Find(host)?.Unverified ?? NoDevice;

    /// <summary>Why a fence level must not be used; null if it may. A drill of it goes ahead.</summary>
    public static string? WhyDisarmed(ClusterState s, MemberName host, int level)
    {
        if (s.Host(host).IsBeingCutInDrill) return null;
        var last = LastDrill(s, host, level);
        if (last is { HasCut: false, ForeignGuid: null })
            return $"its fence level {level + 1} is disarmed, because it has failed a drill or has reported power off while the host ran: "
                + $"check its plug and the host's power cords, and run actorha fence drill {host}";
        if (!NeedsDrill(s, host, level)) return null;
        var drillFirst = $"its fence level {level + 1} counts only after a drill";
        if (last?.ForeignGuid is not { } guid) return $"{drillFirst} (actorha fence drill {host})";
        var reason = guid == Bmcs.NoGuid ? "no GUID shows that the BMC is this host's" : "its BMC's GUID is not the host's UUID";
        return $"{drillFirst}, because {reason}: make sure that the address is no other machine's, and run actorha fence drill {host}";
    }

    /// <summary>Whether the level has cut this machine's power in a drill.</summary>
    public static bool IsDrilled(ClusterState s, MemberName host, int level)
    {
        var h = s.Host(host);
        var drilled = LastDrill(s, host, level);
        if (drilled is { HasCut: false }) return false;
        if (level == HardwareRules.SmartPlugLevel(s.Config, host)) return AreSmartPlugsDrilled(s, host);
        if (drilled is not null) return Machine.Of(h).IsSameAs(new(drilled.Macs));
        // A drill before 0.6.0 does not say what gave its proof, so it counts only where nothing else could.
        var isOnlyProof = s.Config.Hosts[host] is { Fencing.Length: 1, Watchdog: null } && h.DrilledLevels.IsEmpty;
        return isOnlyProof && h.Drilled is { Grade: not DrillGrade.Failed } passed && passed.Index > h.ArmingChanged;
    }

    /// <summary>
    /// Whether the level cannot identify its host, and has not cut it in a drill. No check shows that an outlet feeds this host, or that
    /// the host has no second cord and no UPS.
    /// </summary>
    internal static bool NeedsDrill(ClusterState s, MemberName host, int level)
    {
        var devices = s.Config.Hosts[host].Fencing[level].Plugs.Select(plug => s.Config.Devices.GetValueOrDefault(plug.Device));
        var canIdentify = devices.All(device => device is not null && FenceDriverTraits.Of(device).CanIdentifyHost);
        var isIdentified = canIdentify && LastDrill(s, host, level)?.ForeignGuid is null;
        return !isIdentified && !IsDrilled(s, host, level);
    }

    /// <summary>What the newest drill of a level's present plugs has shown; null if there was none.</summary>
    internal static DrilledLevel? LastDrill(ClusterState s, MemberName host, int level)
    {
        var drilled = s.Host(host).DrilledLevels;
        if (drilled.IsEmpty) return null;
        var plugs = WithoutTuning(Plugs(s, s.Config.Hosts[host].Fencing[level]));
        return drilled.LastOrDefault(known => WithoutTuning(known.Plugs) == plugs);
    }

    /// <summary>The name under which the journal keeps what is known of a level's present plugs.</summary>
    internal static string RecordedPlugs(ClusterState s, MemberName host, int level) =>
        LastDrill(s, host, level)?.Plugs ?? Plugs(s, s.Config.Hosts[host].Fencing[level]);

    /// <summary>Computes <see cref="Fingerprint"/> and <see cref="WhyNot"/>.</summary>
    internal static ConfiguredHost Work(ClusterState s, MemberName host)
    {
        var h = s.Host(host);
        var print = Print(s, s.Config.Hosts[host], h);
        if (print.Length > 0) print += HardwareRules.Print(s, host);
        var unverified = WhyUnverified(s, host, print);
        return new(host, h)
        {
            Fingerprint = print,
            Unverified = unverified ?? "",
            // The failure detector reads the first level, so no other level can stand in for it.
            Unarmed = unverified ?? WhyDisarmed(s, host, HostFencer.FirstLevel) ?? "",
        };
    }

    /// <summary>Whether the host's smart plugs have cut this machine's power in a drill.</summary>
    /// <remarks>The drill has stored the fingerprint of its time: <c>MAC,MAC at PLUGS for UUID/SERIAL</c>.</remarks>
    internal static bool AreSmartPlugsDrilled(ClusterState s, MemberName host)
    {
        var h = s.Host(host);
        var presentPlugs = $" at {Plugs(s, s.Config.Hosts[host])} for ";
        if (h.SmartPlugsDrilled?.Split(presentPlugs, 2) is not [var macs, var hardware]) return false;

        return Machine.Of(h).IsSameAs(new([.. macs.Split(',')], hardware.Split('/')[0]));
    }

    private static string? WhyUnverified(ClusterState s, MemberName host, string fingerprint)
    {
        var h = s.Host(host);
        if (s.Config.Hosts[host].Fencing.IsEmpty) return NoDevice;
        if (h.CanSleep.Length > 0) return $"it could resume from sleep with its VMs running: {h.CanSleep}";
        if (h.Joined == Incarnation.None) return "it never joined";
        if (HardwareRules.WhyUnfit(s, host) is { } unfit) return unfit;
        return h.Armed.Length > 0 && h.Armed == fingerprint ? null : "its slot or plug has not been verified yet";
    }

    /// <summary>These options do not change which machine a plug cuts, so a drill's result outlasts a change of them.</summary>
    private static string WithoutTuning(string plugs)
    {
        foreach (var option in (ReadOnlySpan<string>)[",patience=", ",timeout=", ",trust-off="])
        {
            while (plugs.IndexOf(option, StringComparison.Ordinal) is >= 0 and var start)
            {
                // The next option, or the plug, follows each value.
                var end = plugs.IndexOfAny([',', ' '], start + 1);
                plugs = end < 0 ? plugs[..start] : plugs.Remove(start, end - start);
            }
        }
        return plugs;
    }

    private static string Print(ClusterState s, HostConfig config, HostState host)
    {
        var macs = string.Join(",", host.Macs.Order(StringComparer.Ordinal));
        var plugs = Plugs(s, config);
        return plugs.Length == 0 || macs.Length == 0 ? "" : $"{macs} at {plugs}";
    }

    private static string Plugs(ClusterState s, HostConfig config) => string.Join(" | ", config.Fencing.Select(level => Plugs(s, level)));

    /// <summary>One level's part of the fingerprint.</summary>
    private static string Plugs(ClusterState s, FenceLevel level) => string.Join(" + ", level.Plugs.Select(plug => Plug(s, plug)));

    private static string Plug(ClusterState s, FencePlug plug) =>
        s.Config.Devices.GetValueOrDefault(plug.Device) is { } d
            // A device without an address is identified by all of its options.
            ? $"{d.Driver} {d.Options.GetValueOrDefault("address") ?? string.Join(",", d.Options.Select(o => $"{o.Key}={o.Value}"))} {plug.Plug}"
                + (d.IsSmartPlug() ? $" {d.Options.GetValueOrDefault("mac")}" : "")
            : $"{plug.Device} {plug.Plug}";
}

/// <summary>The plugs were verified to be the host's own, so fencing is armed.</summary>
public sealed record FencingArmed(MemberName Host, string Fingerprint, string Detail) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Armed = Fingerprint, ArmingChanged = index });
}

/// <summary>The configured plugs belong to another host, so fencing is disarmed until that is fixed.</summary>
public sealed record FencingDisarmed(MemberName Host, string Detail) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Armed = "", ArmingChanged = index });
}
