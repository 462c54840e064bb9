using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>A gap in a host's heartbeats, within one boot.</summary>
/// <param name="Host">The host.</param>
/// <param name="End">When its heartbeats came again.</param>
/// <param name="Away">How long they were missing.</param>
/// <param name="Unanswered">The longest part of that in which its etcd member did not respond either.</param>
/// <param name="IsExcused">No timer would have run out: the host had announced it, or this member was stalled or heard nobody.</param>
public sealed record Silence(MemberName Host, Instant End, TimeSpan Away, TimeSpan Unanswered, bool IsExcused);

/// <summary>Measures the hosts' silences, from what the failure detector says.</summary>
/// <param name="Open">Those that last.</param>
/// <param name="Ended">The newest that have ended.</param>
public sealed record Silences(ImmutableSortedDictionary<MemberName, Silence> Open, ImmutableArray<Silence> Ended)
{
    private const int Kept = 32;

    /// <summary>None was seen.</summary>
    public static readonly Silences None = new(ImmutableSortedDictionary<MemberName, Silence>.Empty, []);

    /// <summary>For each host, the longest <see cref="Silence.Unanswered"/> that is not excused.</summary>
    public ImmutableSortedDictionary<MemberName, TimeSpan> Longest { get; init; } = ImmutableSortedDictionary<MemberName, TimeSpan>.Empty;

    /// <summary>Processes the next verdict about a host. <paramref name="v"/> still has the one before.</summary>
    public Silences Note(ClusterState s, View v, MemberName host, PeerView now)
    {
        var before = v.Peer(host);
        // Its etcd member may respond again before its agent says that it has booted: only a heartbeat of the same boot ends a silence.
        if (before.IsHeard || before.HeardAt is not { } began || before.Boot != now.Boot)
            return Open.ContainsKey(host) ? this with { Open = Open.Remove(host) } : this;
        var open = Open.GetValueOrDefault(host) ?? new(host, began, TimeSpan.Zero, TimeSpan.Zero, false);
        if (now.LivedAt - before.LivedAt is { } gap && gap > open.Unanswered) open = open with { Unanswered = gap };
        if (s.Host(host) is { Announced: not null } or { Leaving: true }) open = open with { IsExcused = true };
        if (now.HeardAt is not { } end || end <= began) return this with { Open = Open.SetItem(host, open) };
        var hasListened = v.HearsSince <= began && !(v.LateAt > began);
        var ended = new Silence(host, end, Whole(end - began), Whole(open.Unanswered), open.IsExcused || !hasListened);
        var isLongest = !ended.IsExcused && ended.Unanswered > Longest.GetValueOrDefault(host);
        return new(Open.Remove(host), [.. Ended.TakeLast(Kept - 1), ended])
        {
            Longest = isLongest ? Longest.SetItem(host, ended.Unanswered) : Longest,
        };
    }

    private static TimeSpan Whole(TimeSpan time) => TimeSpan.FromMilliseconds(Math.Ceiling(time.TotalMilliseconds));
}
