using System.Collections.Immutable;
using System.Net;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Agent.Clustering;

/// <summary>The settings of the management cluster. All are derived from other keys of the member's file.</summary>
/// <param name="Self">This member.</param>
/// <param name="Run">This agent process.</param>
/// <param name="IsHost">False for a witness.</param>
/// <param name="Listen">Address and port, those of the heartbeats; here over TCP.</param>
/// <param name="Peers">Where the others listen.</param>
/// <param name="Tls">The certificates for etcd; null = there is no management cluster.</param>
/// <param name="Akka">The user's Akka settings, as HOCON.</param>
public sealed record ClusterSystemSettings(
    MemberName Self,
    AgentRun Run,
    bool IsHost,
    IPEndPoint Listen,
    ImmutableSortedDictionary<MemberName, IPEndPoint> Peers,
    TlsFiles? Tls,
    string Akka)
{
    /// <summary>Derives the values from a member's settings.</summary>
    public static ClusterSystemSettings Of(MemberSettings s, AgentRun run) => new(
        s.Name, run, s.Role == MemberRole.Host, s.Heartbeat.Listen,
        s.Peers.ToImmutableSortedDictionary(p => p.Key, p => p.Value.Heartbeat), s.Etcd.Tls, s.Akka);

    /// <summary>All members with their addresses, this one included.</summary>
    public IEnumerable<KeyValuePair<MemberName, IPEndPoint>> Members => Peers.Append(KeyValuePair.Create(Self, Listen));
}
