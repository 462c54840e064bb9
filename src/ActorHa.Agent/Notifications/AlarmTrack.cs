using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

/// <summary>One alarm in the <see cref="AlarmHistory"/>. Its times are as of the last call of a <c>Note</c> method.</summary>
internal sealed class AlarmTrack(NotificationItem item, IEnumerable<string> seenBy)
{
    /// <summary>An alarm that has begun so often within the hour flaps.</summary>
    private const int Flaps = 3;

    private readonly SortedSet<string> _seenBy = new(seenBy, StringComparer.Ordinal);

    /// <summary>The spans in which it was active, oldest first. The last one grows while it is.</summary>
    private readonly List<(TimeSpan From, TimeSpan To)> _spans = [];

    private TimeSpan _now;
    private TimeSpan _countsFrom = TimeSpan.MinValue;
    private TimeSpan? _endedAt;

    /// <summary>As it was last reported.</summary>
    public NotificationItem Item { get; private set; } = item;

    /// <summary>The members that have raised it themselves.</summary>
    public IReadOnlyList<string> SeenBy => [.. _seenBy];

    public bool IsActive { get; private set; }

    /// <summary>For how long it has been active without a break.</summary>
    public TimeSpan Age => IsActive ? _now - _spans[^1].From : TimeSpan.Zero;

    /// <summary>For how long it was active within the hour, since people were last told of its end.</summary>
    public TimeSpan ActiveFor =>
        _spans.Where(span => span.From >= _countsFrom).Aggregate(TimeSpan.Zero, (sum, span) => sum + span.To - span.From);

    /// <summary>For how long it is known to have been over; zero if that is not known.</summary>
    public TimeSpan EndedFor => _now - (_endedAt ?? _now);

    /// <summary>Whether it is reported, or is missing from the report of a member that would see it.</summary>
    public bool IsKnown => IsActive || _endedAt is not null;

    public bool IsFlapping => _spans.Count >= Flaps;

    /// <summary>It was not active within the hour.</summary>
    public bool IsForgotten => _spans.Count == 0;

    public void NoteActive(NotificationItem alarm, IEnumerable<string> reporters, TimeSpan now)
    {
        if (IsActive) _spans[^1] = (_spans[^1].From, now);
        else _spans.Add((now, now));
        (Item, IsActive, _endedAt) = (alarm, true, null);
        _seenBy.UnionWith(reporters);
        Advance(now);
    }

    /// <summary>No member reports it.</summary>
    /// <param name="isKnown">One of those members would see it.</param>
    /// <param name="now">Monotonic time.</param>
    public void NoteAbsent(bool isKnown, TimeSpan now)
    {
        IsActive = false;
        _endedAt = isKnown ? _endedAt ?? now : null;
        Advance(now);
    }

    /// <summary>People were told of its end, so it needs its whole time again.</summary>
    public void CountAnew() => _countsFrom = _now;

    /// <summary>
    /// Whether this report would have the alarm if that were active. An alarm about a member often vanishes with that member. If all that
    /// raised it have been removed, any member's word counts.
    /// </summary>
    public bool WouldBeSeenBy(NotificationReport report)
    {
        if (report.IsUnsure || report.Unheard.Contains(Item.Subject)) return false;
        if (Item.Name == AlarmKind.EtcdSilent.Name() && report.WithoutEtcd.Contains(Item.Subject)) return false;
        return _seenBy.Contains(report.Member) || !_seenBy.Overlaps(report.Members);
    }

    private void Advance(TimeSpan now)
    {
        _now = now;
        _spans.RemoveAll(span => now - span.To > AlarmHistory.Window);
    }
}
