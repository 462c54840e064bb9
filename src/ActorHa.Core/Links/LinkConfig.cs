using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>A further network between some of the members, such as a direct cable between the hosts.</summary>
/// <param name="Addresses">Each member's IP address on it.</param>
public sealed record LinkConfig(ImmutableSortedDictionary<MemberName, string> Addresses)
{
    /// <summary>The name of the network that all members share: the addresses in their own files.</summary>
    public const string Main = "main";

    /// <summary>For <see cref="Policies.GuestLink"/>: the guests are on none of the links.</summary>
    public const string None = "none";

    /// <summary>Compares by value.</summary>
    public bool Equals(LinkConfig? other) => other is not null && Addresses.SequenceEqual(other.Addresses);

    /// <inheritdoc/>
    public override int GetHashCode() => Addresses.Count;
}

/// <summary>What a member needs to watch the links. It is kept on its disk, because the journal may be reachable only over them.</summary>
/// <param name="Links">See <see cref="ClusterConfig.Links"/>.</param>
/// <param name="GuestLink">See <see cref="Policies.GuestLink"/>.</param>
/// <param name="Silence">After this time without a heartbeat, a path is down.</param>
public sealed record LinkPlan(ImmutableSortedDictionary<string, LinkConfig> Links, string GuestLink, TimeSpan Silence)
{
    /// <summary>Only the main link.</summary>
    public static readonly LinkPlan Empty = new(ClusterConfig.None.Links, LinkConfig.Main, TimeSpan.Zero);

    /// <summary>That of a configuration.</summary>
    public static LinkPlan Of(ClusterConfig config) =>
        config.Links.IsEmpty ? Empty : new(config.Links, config.Policies.GuestLink, config.Timers.LookAfter);

    /// <summary>A member's address on a further link; null if it has none.</summary>
    public string? AddressOf(string link, MemberName member) => Links.GetValueOrDefault(link)?.Addresses.GetValueOrDefault(member);

    /// <summary>The further links of a member.</summary>
    public IEnumerable<string> LinksOf(MemberName member) => Links.Keys.Where(link => AddressOf(link, member) is not null);

    /// <summary>Compares by value.</summary>
    public bool Equals(LinkPlan? other) =>
        other is not null && (GuestLink, Silence) == (other.GuestLink, other.Silence) && Links.SequenceEqual(other.Links);

    /// <inheritdoc/>
    public override int GetHashCode() => Links.Count;
}
