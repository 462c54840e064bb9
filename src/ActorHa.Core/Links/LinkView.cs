using System.Collections.Immutable;
using ActorHa.Core.Wire;

namespace ActorHa.Core;

/// <summary>One peer on one link.</summary>
/// <param name="Link">The link.</param>
/// <param name="Peer">The peer.</param>
/// <param name="IsHeard">Its heartbeats arrive on this link.</param>
/// <param name="Since">Since when that is so, or not.</param>
public sealed record LinkPath(string Link, MemberName Peer, bool IsHeard, Instant Since)
{
    /// <summary>See <see cref="PathEvidence"/>.</summary>
    public bool IsReliable { get; init; }
}

/// <summary>What a member sees of the links. With only the main link there is nothing.</summary>
public sealed record LinkView
{
    /// <summary>No further link is configured.</summary>
    public static readonly LinkView Empty = new();

    /// <summary>Each peer on each link that it shares with this member.</summary>
    public ImmutableArray<LinkPath> Paths { get; init; } = [];

    /// <summary>
    /// The link that carries the connections to a peer. A peer is missing until that is known: a route of an earlier agent may be in use.
    /// </summary>
    public ImmutableSortedDictionary<MemberName, string> Routes { get; init; } = ImmutableSortedDictionary<MemberName, string>.Empty;

    /// <summary>The peers whose heartbeats say that they hear nobody on the guests' link, and since when.</summary>
    public ImmutableSortedDictionary<MemberName, Instant> WithoutGuestLink { get; init; } =
        ImmutableSortedDictionary<MemberName, Instant>.Empty;

    /// <summary>Since when heartbeats pass both ways between this member and some peer on the guests' link; null = they do not.</summary>
    public Instant? HasGuestLinkSince { get; init; }

    /// <summary>It has no such peer on the guests' link, but hears somebody.</summary>
    public bool HasLostGuestLink { get; init; }

    /// <summary>For each link, when somebody was heard on it again after the last time that nobody was for a while.</summary>
    public ImmutableDictionary<string, Instant> CutOffUntil { get; init; } = ImmutableDictionary<string, Instant>.Empty;

    /// <summary>Whether a peer is heard on the guests' link, and does not say that it has lost it.</summary>
    public bool ShowsOn(string guestLink, MemberName peer) =>
        !WithoutGuestLink.ContainsKey(peer) && Paths.Any(path => path.IsHeard && path.Link == guestLink && path.Peer == peer);

    /// <summary>
    /// Whether a peer's silence may be the failure of a switch: on each link to that peer, this member hears nobody, or has heard nobody
    /// until after the peer's last sign of life and until less than <paramref name="grace"/> ago.
    /// </summary>
    public bool MayHaveBeenCutOffWith(MemberName peer, Instant lived, Instant now, TimeSpan grace)
    {
        var links = Paths.Where(path => path.Peer == peer).Select(path => path.Link).ToList();
        return links.Count > 0 && links.TrueForAll(link => HearsNobodyOn(link) || HasJustReturned(link));

        bool HearsNobodyOn(string link) => !Paths.Any(path => path.IsHeard && path.Link == link);

        bool HasJustReturned(string link) => CutOffUntil.TryGetValue(link, out var until) && until > lived && now - until < grace;
    }

    /// <summary>What this member's heartbeats to a peer say of the links.</summary>
    public BeatHealth FlagsFor(MemberName peer)
    {
        var flags = HasLostGuestLink ? BeatHealth.GuestLinkLost : BeatHealth.None;
        foreach (var path in Paths)
            if (path is { Link: LinkConfig.Main, IsHeard: false } && path.Peer == peer) flags |= BeatHealth.MainUnheard;
        return flags;
    }
}

/// <summary>The links have changed.</summary>
public sealed record LinksReported(LinkView Links) : LocalReport;
