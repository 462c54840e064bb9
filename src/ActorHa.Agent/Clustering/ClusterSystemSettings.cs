using System.Collections.Immutable;
using System.Net;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Agent.Clustering;

/// <summary>What a member needs to take part in the site system: all of it stands in its own file for other reasons already.</summary>
/// <param name="Self">This member.</param>
/// <param name="Run">This agent process.</param>
/// <param name="IsHost">False for a witness.</param>
/// <param name="Listen">Address and port, those of the heartbeats; here over TCP.</param>
/// <param name="Peers">Where the others listen.</param>
/// <param name="Tls">The certificates for etcd; null = there is no site system.</param>
/// <param name="Akka">What the user tunes, as a text for Akka's parser.</param>
public sealed record ClusterSystemSettings(
    MemberName Self,
    AgentRun Run,
    bool IsHost,
    IPEndPoint Listen,
    ImmutableSortedDictionary<MemberName, IPEndPoint> Peers,
    TlsFiles? Tls,
    string Akka)
{
    /// <summary>Those of a member's settings.</summary>
    public static ClusterSystemSettings Of(MemberSettings s, AgentRun run) => new(
        s.Name, run, s.Role == MemberRole.Host, s.Heartbeat.Listen,
        s.Peers.ToImmutableSortedDictionary(p => p.Key, p => p.Value.Heartbeat), s.Etcd.Tls, s.Akka);

    /// <summary>All members with their addresses, this one included.</summary>
    public IEnumerable<KeyValuePair<MemberName, IPEndPoint>> Members => Peers.Append(KeyValuePair.Create(Self, Listen));
}
