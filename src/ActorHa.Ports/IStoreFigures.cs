using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>Metrics of the etcd members. They are for operators, and no decision depends on them.</summary>
public interface IStoreFigures
{
    /// <summary>The newest metrics of the local etcd member; null if it has not answered recently.</summary>
    StoreFigures? Now { get; }

    /// <summary>The metrics of each member that has answered recently.</summary>
    IReadOnlyDictionary<MemberName, StoreFigures> Members => ImmutableDictionary<MemberName, StoreFigures>.Empty;

    /// <summary>Members that small packets reach from here, and large ones do not.</summary>
    IReadOnlyList<MemberName> LargeLost => [];

    /// <summary>The validity period of each member's certificate, including invalid certificates.</summary>
    IReadOnlyDictionary<MemberName, CertificateTerm> Certificates => ImmutableDictionary<MemberName, CertificateTerm>.Empty;
}

/// <summary>The metrics of one etcd member.</summary>
/// <param name="Version">The member's version.</param>
/// <param name="Leads">Whether the member is etcd's leader.</param>
/// <param name="Sync">How long the member's disk took to sync a write, on the average of the last minute.</param>
/// <param name="SlowSync">The 99th percentile of the sync time.</param>
/// <param name="Bytes">Size of the member's database.</param>
public sealed record StoreFigures(string Version, bool Leads, TimeSpan Sync, TimeSpan SlowSync, long Bytes)
{
    /// <summary>How large the member's database may become; 0 = not known.</summary>
    public long Quota { get; init; }

    /// <summary>How much of the member's database is in use; 0 = not known. The rest comes back by defragmenting.</summary>
    public long Used { get; init; }
}

/// <summary>When a certificate is valid.</summary>
/// <param name="From">Not before.</param>
/// <param name="Until">Not after.</param>
public sealed record CertificateTerm(DateTimeOffset From, DateTimeOffset Until);
