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

    /// <summary>Why a fence level must not be used; null if it may. A new drill of it goes ahead.</summary>
    public static string? WhyDisarmed(ClusterState s, MemberName host, int level)
    {
        if (LastDrill(s, host, level) is not { HasCut: false } last || s.Host(host).IsBeingCutInDrill) return null;
        if (last.ForeignGuid is not null)
            return $"its fence level {level + 1} counts only after a drill, because its BMC's GUID is not the host's UUID: "
                + $"make sure that the address is no other machine's, and run actorha fence drill {host}";
        return $"its fence level {level + 1} is disarmed, because it has failed a drill or has reported power off while the host ran: "
            + $"check its plug and the host's power cords, and run actorha fence drill {host}";
    }

    /// <summary>What the newest drill of a level's present plugs has shown; null if there was none.</summary>
    internal static DrilledLevel? LastDrill(ClusterState s, MemberName host, int level)
    {
        var drilled = s.Host(host).DrilledLevels;
        if (drilled.IsEmpty) return null;
        var plugs = Plugs(s, s.Config.Hosts[host].Fencing[level]);
        return drilled.FirstOrDefault(known => known.Plugs == plugs);
    }

    /// <summary>Computes <see cref="Fingerprint"/> and <see cref="WhyNot"/>.</summary>
    internal static ConfiguredHost Work(ClusterState s, MemberName host)
    {
        var h = s.Host(host);
        var print = Print(s, s.Config.Hosts[host], h);
        if (print.Length > 0) print += HardwareRules.Print(s, host);
        return new(host, h)
        {
            Fingerprint = print,
            Unarmed = s.Config.Hosts[host].Fencing.IsEmpty ? NoDevice
                : h.CanSleep.Length > 0 ? $"it could resume from sleep with its VMs running: {h.CanSleep}"
                : h.Joined == Incarnation.None ? "it never joined"
                : HardwareRules.WhyUnfit(s, host) is { } unfit ? unfit
                // The failure detector reads the first level, so no other level can stand in for it.
                : WhyDisarmed(s, host, HostFencer.FirstLevel) is { } disarmed ? disarmed
                : h.Armed.Length > 0 && h.Armed == print ? WhyUndrilled(s, host) ?? ""
                : "its slot or plug has not been verified yet",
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

    /// <summary>No check shows that a plug powers this host, and that no UPS is in between. The drill's own request goes ahead.</summary>
    private static string? WhyUndrilled(ClusterState s, MemberName host)
    {
        if (HardwareRules.SmartPlugLevel(s.Config, host) is null || AreSmartPlugsDrilled(s, host)) return null;
        if (s.Host(host).IsBeingCutInDrill) return null;
        return $"its smart plug counts only after a drill (actorha fence drill {host})";
    }

    private static string Print(ClusterState s, HostConfig config, HostState host)
    {
        var macs = string.Join(",", host.Macs.Order(StringComparer.Ordinal));
        var plugs = Plugs(s, config);
        return plugs.Length == 0 || macs.Length == 0 ? "" : $"{macs} at {plugs}";
    }

    private static string Plugs(ClusterState s, HostConfig config) => string.Join(" | ", config.Fencing.Select(level => Plugs(s, level)));

    /// <summary>One level's part of the fingerprint.</summary>
    internal static string Plugs(ClusterState s, FenceLevel level) => string.Join(" + ", level.Plugs.Select(plug => Plug(s, plug)));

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
