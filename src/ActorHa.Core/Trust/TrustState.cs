using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Who signs the journal, and which secrets are being replaced. No secret itself is in the journal.</summary>
public sealed record TrustState
{
    /// <summary>The public key of the CA whose private key only hosts have; null = every member may record everything.</summary>
    public string? Key { get; init; }

    /// <summary>The newest entry that was rejected since the last rotation; 0 = none.</summary>
    public long Rejected { get; init; }

    /// <summary>The entry that asked for a rotation which has not begun yet; 0 = none.</summary>
    public long Requested { get; init; }

    /// <summary>Members whose present machines get no new secrets.</summary>
    public ImmutableSortedSet<MemberName> Revoked { get; init; } = [];

    /// <summary>The rotation under way.</summary>
    public Rotation? Rotation { get; init; }

    /// <summary>New passwords that not all members have yet.</summary>
    public ImmutableArray<SecretChange> Changes { get; init; } = [];

    /// <summary>The members that get new secrets: those that have joined and are not revoked, hosts first.</summary>
    public static ImmutableArray<MemberName> Members(ClusterState s) =>
        [.. s.Config.Hosts.Keys.Concat(s.Config.Witnesses).Where(m => s.Agents.ContainsKey(m) && s.Trust?.Revoked.Contains(m) != true)];

    /// <summary>The state with this change.</summary>
    internal static ClusterState Change(ClusterState s, Func<TrustState, TrustState> change) => s with { Trust = change(s.Trust ?? new()) };
}

/// <summary>The steps of a rotation. All members finish one before any begins the next, so any two can always reach each other.</summary>
public enum RotationStep
{
    /// <summary>It fetches the new secrets, and accepts them beside the old ones.</summary>
    Accept,

    /// <summary>It uses the new certificate and heartbeat key.</summary>
    Use,

    /// <summary>It refuses the old ones.</summary>
    Drop,
}

/// <summary>The replacement of the CA and the heartbeat key.</summary>
/// <param name="Host">It has made the new secrets, and distributes them.</param>
/// <param name="Key">The new CA's public key.</param>
/// <param name="Members">Who takes part.</param>
/// <param name="Step">The present step.</param>
/// <param name="Waiting">Who has not done it. Only the first does it now, because it may restart its etcd.</param>
/// <param name="Index">The entry of the latest progress.</param>
public sealed record Rotation(
    MemberName Host, string Key, ImmutableArray<MemberName> Members, RotationStep Step, ImmutableArray<MemberName> Waiting, long Index);

/// <summary>A password that was changed on one host.</summary>
/// <param name="Name">Its name in <c>member.secrets</c>.</param>
/// <param name="Host">It distributes the password.</param>
/// <param name="Waiting">Who has not fetched it.</param>
/// <param name="Index">The entry of the change.</param>
public sealed record SecretChange(string Name, MemberName Host, ImmutableArray<MemberName> Waiting, long Index);
