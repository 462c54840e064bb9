using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Notifications;

/// <summary>
/// Turns the members' reports into notifications. Each item is notified once, however many members report it. Programs get one
/// notification for each alarm, and people get what <see cref="PeopleSchedule"/> says. One member's scheduler works for all, and the others
/// track it so that they can take over. This class is pure: the caller supplies the time.
/// </summary>
public sealed class NotificationScheduler
{
    /// <summary>An alarm is resolved when it is known to have been over for this time.</summary>
    internal static readonly TimeSpan EndsAfter = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ReportLifetime = TimeSpan.FromSeconds(30);

    /// <summary>An alarm that ends within this time is not notified to programs.</summary>
    private static readonly TimeSpan MinAlarmAge = TimeSpan.FromSeconds(10);

    private const int MaxPastEvents = 200;
    private readonly string _cluster, _member;
    private readonly Dictionary<string, (NotificationReport Report, TimeSpan At)> _reports = [];

    /// <summary>Since when each item has been reported to this scheduler while it was the one that works.</summary>
    private readonly Dictionary<string, TimeSpan> _since = [];

    /// <summary>The alarms that programs were told of, and the past events that everybody was told of.</summary>
    private readonly NotifiedItems _notified = new();

    private readonly FoldedAlarms _folded = new();
    private readonly AlarmHistory _history = new();
    private readonly PeopleSchedule _people;

    /// <param name="cluster">The cluster's name.</param>
    /// <param name="member">This member.</param>
    public NotificationScheduler(string cluster, string member) => (_cluster, _member, _people) = (cluster, member, new(_history));

    /// <summary>The items that were notified, and are not known to have ended.</summary>
    public IReadOnlyList<NotifiedItem> Told => [.. _notified.All, .. _people.Told.All.Select(told => told.AsToldToPeople())];

    /// <summary>Stores a member's newest report. A member that was cut off may have told people of something by itself.</summary>
    public void Take(NotificationReport report, TimeSpan now)
    {
        _reports[report.Member] = (report, now);
        Learn(report.Told.Where(told => told.ToPeople() is not null));
    }

    /// <summary>Merges what another scheduler has notified, when this one takes over.</summary>
    public void Learn(IEnumerable<NotifiedItem> notified)
    {
        foreach (var item in notified)
        {
            if (item.ToPeople() is { } toPeople) _people.Told.Learn(toPeople);
            else _notified.Learn(item);
        }
    }

    /// <summary>Replaces the notified items with those of the active scheduler.</summary>
    public void Follow(IEnumerable<NotifiedItem> notified)
    {
        _notified.Clear();
        _people.Told.Clear();
        Learn(notified);
    }

    /// <summary>Notes which alarms are active, so that their times count if this member sends later. Returns all items.</summary>
    public IReadOnlyDictionary<string, NotificationItem> Watch(TimeSpan now)
    {
        var fresh = _reports.Values.Where(r => now - r.At < ReportLifetime).Select(r => r.Report).ToList();
        var reported = new Dictionary<string, NotificationItem>();
        // A member that knows an alarm's cause has the last word on it.
        foreach (var item in fresh.SelectMany(r => r.Items).OrderBy(item => item.FollowsFrom is not null)) reported[item.Key] = item;
        _history.Follow(fresh, reported, [.. _notified.All.Where(told => told.Item.Lasts), .. _people.Told.All], now);
        return reported;
    }

    /// <summary>Returns the notifications that are due.</summary>
    /// <param name="now">Monotonic time.</param>
    /// <param name="wall">The wall clock.</param>
    /// <param name="situation">Gives the status's headline during an outage. It is asked only if something is due.</param>
    public IReadOnlyList<Notice> Step(TimeSpan now, DateTimeOffset wall, Func<SituationDto?>? situation = null)
    {
        var reported = Watch(now);
        var headline = new Lazy<SituationDto?>(situation ?? (() => null));
        List<Notice> notices = [.. Reported(reported, now, wall), .. Ended(wall), .. ToPeople(now, wall, headline)];
        NoteReporters(_notified);
        NoteReporters(_people.Told);
        return notices.ConvertAll(notice => notice with { Situation = headline.Value?.Text });
    }

    private IEnumerable<Notice> Reported(IReadOnlyDictionary<string, NotificationItem> reported, TimeSpan now, DateTimeOffset wall)
    {
        foreach (var gone in _since.Keys.Except(reported.Keys).ToList()) _since.Remove(gone);
        _folded.ForgetAllBut(reported.Keys);
        foreach (var item in reported.Values.OrderBy(i => i.Lasts).ThenBy(i => i.Key, StringComparer.Ordinal))
        {
            _since.TryAdd(item.Key, now);
            if (KindNow(item, now, wall) is { } kind) yield return Tell(item, kind, wall);
        }
    }

    private NotificationKind? KindNow(NotificationItem item, TimeSpan now, DateTimeOffset wall)
    {
        if (_notified.Find(item.Key) is { } notified) return item.Lasts && Reminders.IsDue(notified, wall) ? NotificationKind.Repeat : null;
        if (!item.Lasts) return item.Name == NotificationNames.VmDown ? NotificationKind.Alarm : NotificationKind.Recovery;
        var age = now - _since[item.Key];
        var isHeld = _folded.Holds(item, age, _notified.All, now, wall);
        return age >= MinAlarmAge && !isHeld ? NotificationKind.Alarm : null;
    }

    private IEnumerable<Notice> Ended(DateTimeOffset wall)
    {
        var byKind = _notified.All.ToLookup(told => told.Item.Lasts);
        foreach (var notified in byKind[true].Where(told => _history[told.Item.Key].EndedFor >= EndsAfter))
        {
            _notified.End(notified.Item.Key, wall);
            yield return Resolved(notified, wall);
        }

        // A past event stays in the list, so that it is not notified again.
        foreach (var old in byKind[false].OrderByDescending(told => told.At).Skip(MaxPastEvents)) _notified.Remove(old.Item.Key);
    }

    private IEnumerable<Notice> ToPeople(TimeSpan now, DateTimeOffset wall, Lazy<SituationDto?> situation)
    {
        if (_people.TakeEnded(wall) is [_, ..] ended)
            yield return Make(AlarmDigest.OfEnded(ended, _people.Told.All.Count, situation.Value), NotificationKind.End, wall);
        if (_people.Due(_notified.All.Where(told => !told.Item.Lasts), now, wall) is [_, ..] due)
        {
            var digest = AlarmDigest.OfOpen(due, situation.Value);
            _people.NoteTold(due, digest.Headline, wall);
            yield return Make(digest, NotificationKind.Alarm, wall);
        }
        if (_people.TakeReminder(wall) is [_, ..] open)
            yield return Make(AlarmDigest.OfOpen(open, situation.Value), NotificationKind.Repeat, wall);
    }

    /// <summary>A member that takes over must know whose word can end each alarm.</summary>
    private void NoteReporters(NotifiedItems items)
    {
        foreach (var told in items.All.Where(told => told.Item.Lasts)) items.Set(told with { SeenBy = _history[told.Item.Key].SeenBy });
    }

    private Notice Tell(NotificationItem item, NotificationKind kind, DateTimeOffset wall)
    {
        var before = _notified.Find(item.Key) ?? new NotifiedItem(item, wall, 0);
        // A past event is stored without its text, because all stored items go into every report.
        var kept = item.Lasts ? item : new NotificationItem(item.Key, item.Name, "", Lasts: false);
        _notified.Set(before with { Item = kept, Times = before.Times + 1 });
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
        new($"{item.Key}@{wall.ToUnixTimeSeconds()}", _cluster, _member, kind, item.Name, item.Text, wall)
        {
            Headline = item.Headline,
            Topic = item.Lasts ? item.Key : item.Subject,
            Audience = item.Lasts ? Audience.Programs : Audience.Everybody,
        };

    private Notice Make(AlarmDigest digest, NotificationKind kind, DateTimeOffset wall)
    {
        var text = PlainText.Short(string.Join("; ", digest.Lines));
        return new($"people/{kind}/{_member}@{wall.ToUnixTimeSeconds()}", _cluster, _member, kind, digest.Name, text, wall)
        {
            Headline = digest.Headline,
            Lines = digest.Lines,
            Audience = Audience.People,
        };
    }
}
