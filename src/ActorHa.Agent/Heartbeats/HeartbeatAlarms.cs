using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Heartbeats;

/// <summary>What people should know of the heartbeat.</summary>
public static class HeartbeatAlarms
{
    private const int Few = 100;

    /// <summary>
    /// One alarm for each peer whose beats are signed with another key than ours. That looks like a member that is lost: it is named as
    /// what it is.
    /// </summary>
    public static IEnumerable<AlarmDto> OfKeys(MemberName self, IEnumerable<MemberName> others) =>
        others.Select(peer => AlarmKind.HeartbeatKey.Raise(
        $"heartbeats of {peer} are signed with a different key from that of {self}: heartbeat.key-file must be the same on every member"));

    /// <summary>That this machine has no time for its beats.</summary>
    public static IEnumerable<AlarmDto> OfLate(HeartbeatCounters beats) =>
        beats.Late > Few ? [AlarmKind.LateBeats.Raise($"{beats.Late} heartbeats were sent late: the CPUs are overloaded")] : [];
}
