namespace ActorHa.Core;

/// <summary>What a host's firmware says about the machine.</summary>
/// <param name="Uuid">The system's UUID; empty = it has none, or a placeholder.</param>
/// <param name="Serial">The system's serial number, likewise.</param>
/// <param name="HasBattery">It would keep running without mains power.</param>
public sealed record HostHardware(string Uuid, string Serial, bool HasBattery);

/// <summary>A host has described its machine, because a fence device or a drill depends on that.</summary>
[Since("0.3.0")]
public sealed record HardwareReported(MemberName Host, HostHardware Hardware) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Hardware = Hardware });
}

/// <summary>In a drill, a host's smart plugs have cut its power.</summary>
/// <param name="Host">The host.</param>
/// <param name="Fingerprint">Of its fencing then; see <see cref="Arming.Fingerprint"/>.</param>
[Since("0.3.0")]
public sealed record SmartPlugsDrilled(MemberName Host, string Fingerprint) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { SmartPlugsDrilled = Fingerprint });
}

/// <summary>What Redfish, IPMI and smart plugs need before they may prove a host off.</summary>
public static class HardwareRules
{
    /// <summary>The level of the host's smart plugs; null = it has none. The configuration allows them in one level only.</summary>
    public static int? SmartPlugLevel(ClusterConfig config, MemberName host)
    {
        var levels = config.Hosts.GetValueOrDefault(host)?.Fencing ?? [];
        for (var level = 0; level < levels.Length; level++)
            if (levels[level].Plugs.Any(plug => config.Devices.GetValueOrDefault(plug.Device)?.IsSmartPlug() == true)) return level;
        return null;
    }

    /// <summary>
    /// What distinguishes this host's machine from all others. Cheap boards can share a UUID, and blades a serial number.
    /// </summary>
    public static HostHardware? Distinguishing(ClusterState s, MemberName host)
    {
        if (s.Host(host).Hardware is not { } own) return null;
        var others = s.Config.Hosts.Keys.Where(other => other != host).Select(other => s.Host(other).Hardware).ToList();
        return own with
        {
            Uuid = others.Exists(other => other?.Uuid == own.Uuid) ? "" : own.Uuid,
            Serial = others.Exists(other => other?.Serial == own.Serial) ? "" : own.Serial,
        };
    }

    /// <summary>The UUIDs that other members have, and this host has not.</summary>
    /// <param name="s">The state.</param>
    /// <param name="host">The host.</param>
    /// <param name="asker">The machine of the member that asks. The journal does not have a witness's.</param>
    public static IReadOnlyList<string> UuidsOfOthers(ClusterState s, MemberName host, HostHardware? asker = null)
    {
        var uuids = s.Config.Hosts.Keys.Select(other => s.Host(other).Hardware).Append(asker).Select(machine => machine?.Uuid ?? "");
        return [.. uuids.Where(uuid => uuid.Length > 0 && uuid != s.Host(host).Hardware?.Uuid)];
    }

    /// <summary>A host describes its machine whenever that differs from the journal, and so before it is admitted.</summary>
    internal static Decision? Report(ClusterState s, View v, Refusals no)
    {
        var me = s.Host(v.Self);
        if (!v.IsHost || me.Hardware == v.Hardware || me.Boot != v.Boot) return null;
        if (!IsNeeded(s.Config) && !IdentifiesDrills(s, v)) return null;

        var (uuid, serial, hasBattery) = v.Hardware;
        var battery = hasBattery ? ", and a battery" : "";
        var voided = DrillsOfFormerMachine(s, v).ToList();
        var consequence = voided.Count > 0 ? ": it is another machine, which needs its own drills" : "";
        return Decision.Record(
            "hardware",
            $"{v.Self} has the UUID \"{uuid}\" and the serial \"{serial}\"{battery}{consequence}",
            [new HardwareReported(v.Self, v.Hardware), .. voided]);
    }

    /// <summary>
    /// The host's share of its fencing's fingerprint. It is empty for other devices, whose fingerprints are in old journals.
    /// </summary>
    internal static string Print(ClusterState s, MemberName host) =>
        Uses(s.Config, host) && Distinguishing(s, host) is { } own ? $" for {own.Uuid}/{own.Serial}" : "";

    /// <summary>Why its devices cannot protect this machine at all; null = they can.</summary>
    internal static string? WhyUnfit(ClusterState s, MemberName host)
    {
        if (!Uses(s.Config, host)) return null;
        if (s.Host(host).Hardware is not { } hardware) return "it has not described its hardware yet";
        return WhyUnfit(s.Config, host, hardware);
    }

    /// <summary>Why the host's devices cannot stop such a machine; null = they can.</summary>
    public static string? WhyUnfit(ClusterConfig config, MemberName host, HostHardware hardware) =>
        hardware.HasBattery && SmartPlugLevel(config, host) is not null ? "it has a battery, so a smart plug cannot stop it" : null;

    /// <summary>Whether this host has a drill, and a UUID by which its replacement would be noticed.</summary>
    private static bool IdentifiesDrills(ClusterState s, View v)
    {
        var me = s.Host(v.Self);
        var hasDrill = me.WatchdogDrilled is not null || !me.DrilledLevels.IsEmpty;
        return hasDrill && v.Hardware.Uuid.Length > 0;
    }

    /// <summary>Stored drills name no UUID, so they end with the entry that shows another one.</summary>
    private static IEnumerable<Event> DrillsOfFormerMachine(ClusterState s, View v)
    {
        var me = s.Host(v.Self);
        var former = Machine.Of(me);
        if (former.IsSameAs(former with { Uuid = v.Hardware.Uuid })) yield break;
        if (me.WatchdogDrilled is not null) yield return new WatchdogDrillVoided(v.Self);
        if (me.DrilledLevels.Any(level => level.HasCut)) yield return new FenceDrillsVoided(v.Self);
    }

    /// <summary>All hosts report, so that one can be told from the others.</summary>
    private static bool IsNeeded(ClusterConfig config) => config.Devices.Values.Any(NeedsHardware);

    private static bool Uses(ClusterConfig config, MemberName host) => config.Hosts[host].Fencing
        .Any(level => level.Plugs.Any(plug => config.Devices.GetValueOrDefault(plug.Device) is { } device && NeedsHardware(device)));

    private static bool NeedsHardware(DeviceConfig device) => FenceDriverTraits.Of(device).NeedsHardware;
}
