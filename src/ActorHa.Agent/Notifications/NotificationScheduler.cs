namespace ActorHa.Agent.Notifications;

/// <summary>
/// Turns the members' reports into notifications. Each item is notified once, however many members report it. An active alarm is repeated
/// at growing intervals, and resolved when no member reports it. One member's scheduler works for all, and the others track it so that
/// they can take over. This class is pure: the caller supplies the time.
/// </summary>
public sealed class NotificationScheduler(string cluster, string member)
{
    /// <summary>A report expires after this time, and an alarm is resolved when no valid report has had it for the same time.</summary>
    private static readonly TimeSpan ReportLifetime = TimeSpan.FromSeconds(30);

    /// <summary>An alarm that ends within this time is not notified.</summary>
    private static readonly TimeSpan MinAlarmAge = TimeSpan.FromSeconds(10);

    /// <summary>The times after its first notification at which an active alarm is repeated.</summary>
    private static readonly TimeSpan[] RepeatAfter =
        [.. new[] { 1, 4, 24, 48, 72, 96, 120, 144, 168 }.Select(hours => TimeSpan.FromHours(hours))];

    private const int MaxPastEvents = 200;
    private readonly Dictionary<string, (NotificationReport Report, TimeSpan At)> _reports = [];
    private readonly Dictionary<string, TimeSpan> _since = [];
    private readonly Dictionary<string, TimeSpan> _gone = [];
    private readonly Dictionary<string, NotifiedItem> _notified = [];
    private readonly FoldedAlarms _folded = new();

    /// <summary>The items that were notified, and are not known to have ended.</summary>
    public IReadOnlyList<NotifiedItem> Told => [.. _notified.Values];

    /// <summary>Stores a member's newest report.</summary>
    public void Take(NotificationReport report, TimeSpan now) => _reports[report.Member] = (report, now);

    /// <summary>Merges what another scheduler has notified, when this one takes over.</summary>
    public void Learn(IEnumerable<NotifiedItem> notified)
    {
        foreach (var item in notified)
            if (!_notified.TryGetValue(item.Item.Key, out var known) || known.Times < item.Times) _notified[item.Item.Key] = item;
    }

    /// <summary>Replaces the notified items with those of the active scheduler.</summary>
    public void Follow(IEnumerable<NotifiedItem> notified)
    {
        _notified.Clear();
        Learn(notified);
    }

    /// <summary>Returns the notifications that are due.</summary>
    /// <param name="now">Monotonic time.</param>
    /// <param name="wall">The wall clock.</param>
    public IReadOnlyList<Notice> Step(TimeSpan now, DateTimeOffset wall)
    {
        var fresh = _reports.Values.Where(r => now - r.At < ReportLifetime).ToList();
        var known = new Dictionary<string, NotificationItem>();
        // A member that knows an alarm's cause has the last word on it.
        foreach (var item in fresh.SelectMany(r => r.Report.Items).OrderBy(item => item.FollowsFrom is not null)) known[item.Key] = item;
        foreach (var gone in _since.Keys.Where(k => !known.ContainsKey(k)).ToList())
        {
            _since.Remove(gone);
            _folded.Forget(gone);
        }

        var notices = new List<Notice>();
        foreach (var item in known.Values.OrderBy(i => i.Lasts).ThenBy(i => i.Key, StringComparer.Ordinal))
        {
            _gone.Remove(item.Key);
            _since.TryAdd(item.Key, now);
            if (KindNow(item, now, wall) is { } kind) notices.Add(Tell(item, kind, wall));
        }
        notices.AddRange(Ended(known, fresh.Count, now, wall));
        return notices;
    }

    private NotificationKind? KindNow(NotificationItem item, TimeSpan now, DateTimeOffset wall)
    {
        if (!_notified.TryGetValue(item.Key, out var notified))
        {
            if (!item.Lasts) return item.Name == NotificationNames.VmDown ? NotificationKind.Alarm : NotificationKind.Recovery;
            var age = now - _since[item.Key];
            var isHeld = _folded.Holds(item, age, _notified.Values, now, wall);
            return age >= MinAlarmAge && !isHeld ? NotificationKind.Alarm : null;
        }
        var isDue = item.Lasts && notified.Times <= RepeatAfter.Length && wall - notified.At >= RepeatAfter[notified.Times - 1];
        return isDue ? NotificationKind.Repeat : null;
    }

    private IEnumerable<Notice> Ended(Dictionary<string, NotificationItem> known, int reporting, TimeSpan now, DateTimeOffset wall)
    {
        foreach (var notified in _notified.Values.Where(t => !known.ContainsKey(t.Item.Key)).ToList())
        {
            // A past event stays in the list, so that it is not notified again. The oldest are dropped below.
            if (!notified.Item.Lasts) continue;
            if (reporting == 0) continue;
            if (_gone.TryAdd(notified.Item.Key, now) || now - _gone[notified.Item.Key] < ReportLifetime) continue;
            _gone.Remove(notified.Item.Key);
            _notified.Remove(notified.Item.Key);
            yield return Resolved(notified, wall);
        }
        var happened = _notified.Values.Where(t => !t.Item.Lasts).OrderByDescending(t => t.At);
        foreach (var old in happened.Skip(MaxPastEvents).ToList()) _notified.Remove(old.Item.Key);
    }

    private Notice Tell(NotificationItem item, NotificationKind kind, DateTimeOffset wall)
    {
        var before = _notified.GetValueOrDefault(item.Key) ?? new NotifiedItem(item, wall, 0);
        // A past event is stored without its text, because all stored items go into every report.
        var kept = item.Lasts ? item : new NotificationItem(item.Key, item.Name, "", Lasts: false);
        _notified[item.Key] = before with { Item = kept, Times = before.Times + 1 };
        return Make(item, kind, wall);
    }

    /// <summary>The title leaves the alarm's sentence out, because that reads as if it were still true.</summary>
    private Notice Resolved(NotifiedItem notified, DateTimeOffset wall)
    {
        var about = notified.Item.Subject is { } subject ? $" ({subject})" : "";
        var headline = $"{notified.Item.Name}{about} has ended";
        var text =
            $"Resolved: {headline}. Since {notified.At.UtcDateTime:yyyy-MM-dd HH:mm} UTC, this alarm had said: \"{notified.Item.Text}\"";
        return Make(notified.Item with { Headline = headline, Text = text }, NotificationKind.End, wall);
    }

    private Notice Make(NotificationItem item, NotificationKind kind, DateTimeOffset wall) =>
        new($"{item.Key}@{wall.ToUnixTimeSeconds()}", cluster, member, kind, item.Name, item.Text, wall)
        {
            Headline = item.Headline,
            Topic = item.Lasts ? item.Key : item.Subject,
        };
}
