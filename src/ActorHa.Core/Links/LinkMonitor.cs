using ActorHa.Core.Wire;

using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Follows on which links each peer is heard, and chooses the link for the connections to it. Not thread-safe.</summary>
public sealed class LinkMonitor
{
    /// <summary>A main link that comes and goes must not take the connections back each time.</summary>
    private static readonly TimeSpan BackAfter = TimeSpan.FromSeconds(3);

    /// <summary>A link on which nobody is heard for this long has failed. A shorter silence is a few lost heartbeats.</summary>
    private static readonly TimeSpan ShortestOutage = TimeSpan.FromSeconds(1);

    private readonly LinkPlan _plan;
    private readonly WireName _self;
    private readonly List<Track> _tracks = [];

    /// <param name="plan">The links.</param>
    /// <param name="self">This member.</param>
    /// <param name="peers">All other members.</param>
    /// <param name="now">Silence counts from here.</param>
    public LinkMonitor(LinkPlan plan, MemberName self, IEnumerable<MemberName> peers, Instant now)
    {
        _plan = plan;
        _self = WireName.Of(self);
        List<string> own = [.. plan.LinksOf(self)];
        foreach (var peer in own.Count > 0 ? peers : [])
            _tracks.AddRange(own.Intersect(plan.LinksOf(peer)).Prepend(LinkConfig.Main).Select(link => new Track(link, peer, now)));
    }

    /// <summary>The result of the last <see cref="Look"/>.</summary>
    public LinkView View { get; private set; } = LinkView.Empty;

    /// <summary>An authentic heartbeat has arrived. False if it has come on that link before, or the peer is not on it.</summary>
    public bool Heard(string link, in Beat beat, Instant at)
    {
        foreach (var track in _tracks)
        {
            if (track.Name != beat.Sender || track.Link != link) continue;
            if (track.Boot == beat.Boot && beat.Sequence <= track.Sequence) return false;
            (track.Boot, track.Sequence, track.Flags, track.LastAt) = (beat.Boot, beat.Sequence, beat.Health, at);
            track.HasEcho = beat.TryFind(_self, out var echo) && echo.AgeMs <= _plan.Silence.TotalMilliseconds;
            return true;
        }
        return false;
    }

    /// <summary>Updates <see cref="View"/>; false if it is as it was.</summary>
    public bool Look(Instant now)
    {
        var hasChanged = View.Paths.Length != _tracks.Count;
        foreach (var track in _tracks) hasChanged |= track.Look(now, _plan.Silence);
        var (routes, without) = (View.Routes, View.WithoutGuestLink);
        foreach (var peer in _tracks.GroupBy(track => track.Peer))
        {
            var isPeerHeard = peer.Any(track => track.IsHeard);
            foreach (var track in peer) hasChanged |= track.Evidence.Look(now, track.IsHeard ? track.Since : null, isPeerHeard);
            if (Route([.. peer], routes.GetValueOrDefault(peer.Key), now) is { } link) routes = routes.SetItem(peer.Key, link);
            if (!peer.Any(track => track.Says(BeatHealth.GuestLinkLost))) without = without.Remove(peer.Key);
            else if (!without.ContainsKey(peer.Key)) without = without.Add(peer.Key, now);
        }
        var guests = _tracks.FindAll(track => track.Link == _plan.GuestLink);
        var hasGuestLink = guests.Exists(track => track.WorksBothWays);
        hasChanged |= hasGuestLink != View.HasGuestLinkSince.HasValue;
        if (!hasChanged && routes == View.Routes && without == View.WithoutGuestLink) return false;
        View = new()
        {
            Paths = [.. _tracks.Select(track => track.Path)],
            Routes = routes,
            WithoutGuestLink = without,
            CutOffUntil = EndsOfOutages(now),
            HasGuestLinkSince = hasGuestLink ? View.HasGuestLinkSince ?? now : null,
            // A member that hears nobody at all may only drop heartbeats.
            HasLostGuestLink = guests.Count > 0 && !hasGuestLink && _tracks.Exists(track => track.IsHeard),
        };
        return true;
    }

    /// <summary>The new <see cref="LinkView.CutOffUntil"/>, while <see cref="View"/> still shows the previous look.</summary>
    private ImmutableDictionary<string, Instant> EndsOfOutages(Instant now)
    {
        var ends = View.CutOffUntil;
        foreach (var link in View.Paths.GroupBy(path => path.Link))
        {
            var hadFailed = link.All(path => !path.IsHeard && now - path.Since >= ShortestOutage);
            var works = _tracks.Exists(track => track.Link == link.Key && track.IsHeard);
            if (hadFailed && works) ends = ends.SetItem(link.Key, now);
        }
        return ends;
    }

    /// <summary>The link for a peer's connections; null = as before, also while the peer is silent on all.</summary>
    /// <param name="tracks">The main link first.</param>
    /// <param name="current">The link in use.</param>
    /// <param name="now">The time.</param>
    private string? Route(List<Track> tracks, string? current, Instant now)
    {
        var (main, others) = (tracks[0], tracks.FindAll(track => track.IsHeard && track.Link != LinkConfig.Main));
        var other = others.Find(track => track.Link == current) ?? others.FirstOrDefault();
        // Connections need both directions, so it is enough that one side misses the other.
        var worksBothWays = main.IsHeard && !main.Says(BeatHealth.MainUnheard);
        main.WorksSince = worksBothWays ? main.WorksSince ?? now : null;
        if (other is null) return main.IsHeard && main.Sequence > 0 ? LinkConfig.Main : null;
        if (now - main.WorksSince >= BackAfter) return LinkConfig.Main;
        // Measured against the other link, not the clock: the last heartbeats of a host that dies do not arrive at the same moment.
        var isBehind = other.LastAt - main.LastAt > _plan.Silence;
        return isBehind || other.Says(BeatHealth.MainUnheard) || current is not (null or LinkConfig.Main) ? other.Link : null;
    }

    private sealed class Track(string link, MemberName peer, Instant begun)
    {
        public string Link => link;

        public MemberName Peer => peer;

        public WireName Name { get; } = WireName.Of(peer);

        public Guid Boot { get; set; }

        public long Sequence { get; set; }

        public BeatHealth Flags { get; set; }

        public Instant LastAt { get; set; } = begun;

        /// <summary>At first it counts as heard, so that a start reroutes nothing.</summary>
        public bool IsHeard { get; private set; } = true;

        public Instant Since { get; private set; } = begun;

        public PathEvidence Evidence { get; } = new();

        public LinkPath Path => new(link, peer, IsHeard, Since) { IsReliable = Evidence.IsSufficient };

        public Instant? WorksSince { get; set; }

        /// <summary>The peer's last heartbeat says that it has just heard this member, on whichever link.</summary>
        public bool HasEcho { get; set; } = true;

        /// <summary>A peer that is also on another link has an echo from there, and names a main link that it does not hear.</summary>
        public bool WorksBothWays => IsHeard && HasEcho && !(Link == LinkConfig.Main && Says(BeatHealth.MainUnheard));

        public bool Says(BeatHealth flag) => IsHeard && (Flags & flag) != 0;

        public bool Look(Instant now, TimeSpan silence)
        {
            if (IsHeard == now - LastAt <= silence) return false;
            (IsHeard, Since) = (!IsHeard, now);
            return true;
        }
    }
}
