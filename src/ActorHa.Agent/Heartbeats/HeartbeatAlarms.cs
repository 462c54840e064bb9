using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Heartbeats;

/// <summary>The alarms about heartbeats.</summary>
public static class HeartbeatAlarms
{
    private const int MaxLate = 100;

    /// <summary>One alarm for each peer that signs its heartbeats with another key, and would otherwise just seem to be down.</summary>
    public static IEnumerable<AlarmDto> OfKeys(MemberName self, IEnumerable<MemberName> others, ClusterState? s = null) =>
        others.Where(peer => s is null || !AwaitsNewMachine(s, peer)).Select(peer => AlarmKind.HeartbeatKey.Raise(
            $"heartbeats of {peer} are signed with a different key from that of {self}: "
            + "heartbeat.key-file must be the same on every member",
            $"{self} and {peer}"));

    /// <summary>An alarm if this machine has sent many heartbeats late.</summary>
    public static IEnumerable<AlarmDto> OfLate(HeartbeatCounters beats) => beats.Late > MaxLate
        ? [AlarmKind.LateBeats.Raise($"{beats.Late} heartbeats were sent late: the CPUs are overloaded", "heartbeats")]
        : [];

    /// <summary>A member that is being replaced has the old key on purpose, from its boot until it has joined again.</summary>
    private static bool AwaitsNewMachine(ClusterState s, MemberName peer) =>
        !s.Agents.ContainsKey(peer) || s.Trust?.Revoked.Contains(peer) == true;
}
