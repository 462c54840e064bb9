using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>How the journal's etcd members are reached. The defaults suit one LAN segment.</summary>
public sealed record EtcdOptions
{
    /// <summary>The voters' etcd members; this host's own first, if it has one: it is asked first while it is well.</summary>
    public required ImmutableArray<EtcdEndpoint> Members { get; init; }

    /// <summary>Certificates for <c>https</c>; null only with <c>http</c> (tests, never across a network).</summary>
    public EtcdTls? Tls { get; init; }

    /// <summary>
    /// The cluster ID that the agent has pinned on disk; null = pin the first one that is seen. Answers with another ID are rejected: after
    /// a faulty bootstrap, a member may serve a cluster of its own.
    /// </summary>
    public ulong? ClusterId { get; init; }

    /// <summary>
    /// How long to wait for an answer before the next member is tried too. The failover time is a multiple of this, but if it is too short,
    /// every slow disk sync doubles the writes.
    /// </summary>
    public TimeSpan AttemptLimit { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// How long an attempt stays open while further members are tried. A slow disk needs that: if a sync takes a second, a write behind
    /// another one takes two, and three with a leader election.
    /// </summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The timeout for TCP and TLS together. It exceeds the attempt limit, because connecting continues in the background.
    /// </summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The pause between two calls that keep each connection open and detect a frozen member.</summary>
    public TimeSpan KeepWarm { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The timeout of one keep-alive call. After two misses in a row, the connection is reopened.</summary>
    public TimeSpan KeepWarmLimit { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>After a failure of the first (own) member it is not asked first again for this long.</summary>
    public TimeSpan LocalMemberBackoff { get; init; } = TimeSpan.FromSeconds(5);
}

/// <summary>One etcd member. Its etcd name (<c>--name</c>) is the member's name.</summary>
/// <param name="Name">The member.</param>
/// <param name="Address"><c>http://address:port</c> or <c>https://address:port</c> of its client port.</param>
public sealed record EtcdEndpoint(MemberName Name, Uri Address)
{
    /// <summary>A Unix socket that is used in place of the address; null = none.</summary>
    internal string? Socket { get; init; }
}

/// <summary>
/// PEM files of mutual TLS. The private CA is for etcd alone: whoever holds a certificate of it may write the journal.
/// etcd compares the caller's address with the certificate's addresses.
/// </summary>
/// <param name="CaFile">The CA's certificate; the only trusted root.</param>
/// <param name="CertFile">This member's certificate (usage clientAuth).</param>
/// <param name="KeyFile">The certificate's private key.</param>
public sealed record EtcdTls(string CaFile, string CertFile, string KeyFile);
