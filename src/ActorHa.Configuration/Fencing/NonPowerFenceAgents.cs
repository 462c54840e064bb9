using System.Collections.Immutable;

namespace ActorHa.Configuration;

/// <summary>
/// Agents of the fence-agents project that cut no power, or cannot read it: their "off" is about something else, and the
/// host runs on. By the descriptions and actions in their metadata (fence-agents 4.12.1).
/// </summary>
public static class NonPowerFenceAgents
{
    private const string Storage = "it only cuts off storage access; the host keeps running";
    private const string NoStatus = "it cannot read the power, so it can prove nothing";

    private static readonly ImmutableSortedDictionary<string, string> Reasons = new Dictionary<string, string>
    {
        ["fence_scsi"] = Storage,
        ["fence_mpath"] = Storage,
        ["fence_brocade"] = Storage,
        ["fence_sanbox2"] = Storage,
        ["fence_cisco_mds"] = Storage,
        ["fence_ifmib"] = "it only disables a network port; the host keeps running",
        ["fence_aws_vpc_net"] = "it cuts the instance from its network; the instance keeps running",
        ["fence_sbd"] = "it asks the host to reset itself, and cannot see whether it did",
        ["fence_watchdog"] = "it is the host's own watchdog, which is a level of its own here",
        ["fence_kdump"] = "it only detects that a crashed kernel is writing its dump; the host keeps its power",
        ["fence_ack_manual"] = "it is a manual confirmation; use `actorha fence confirm HOST`",
        ["fence_crosslink"] = "it reports off when a ping is not answered",
        ["fence_heuristics_ping"] = "it asks whether others answer a ping, and cuts nothing",
        ["fence_compute"] = "it is about a service of OpenStack, not about power",
        ["fence_evacuate"] = "it is about a service of OpenStack, not about power",
        ["fence_ovh"] = NoStatus,
        ["fence_rcd_serial"] = NoStatus,
    }.ToImmutableSortedDictionary(StringComparer.Ordinal);

    /// <summary>Why an agent cannot be a fence device here; null when nothing is known against it.</summary>
    public static string? WhyNot(string agent) => Reasons.GetValueOrDefault(agent);
}
