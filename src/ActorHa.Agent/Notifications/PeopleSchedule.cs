using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

/// <summary>
/// Says when people hear of alarms: one message for all that are due together, one when all of those have ended, and one reminder for all
/// that are open. Pure.
/// </summary>
internal sealed class PeopleSchedule(AlarmHistory history)
{
    /// <summary>Most alarms end by themselves sooner. It is counted within an hour, so that one that flaps is told too.</summary>
    private static readonly TimeSpan LastingAfter = TimeSpan.FromMinutes(5);

    /// <summary>A fence device is checked every two minutes, so its fault can be that old when the alarm begins.</summary>
    private static readonly TimeSpan LastingDeviceFaultAfter = TimeSpan.FromMinutes(3);

    /// <summary>A switch restarts within this time.</summary>
    private static readonly TimeSpan LostMajorityAfter = TimeSpan.FromSeconds(90);

    /// <summary>The alarms of one cause begin within this time of each other, and go into one message.</summary>
    private static readonly TimeSpan SameCauseWithin = TimeSpan.FromMinutes(1);

    private readonly FoldedAlarms _folded = new();

    /// <summary>The open alarms that people were told of. Those of one message have the same time.</summary>
    public NotifiedItems Told { get; } = new();

    /// <summary>The alarms that people are to hear of now, worst first; none if no message is due.</summary>
    /// <param name="events">What they were told of the guests.</param>
    /// <param name="now">Monotonic time.</param>
    /// <param name="wall">The wall clock.</param>
    public List<NotificationItem> Due(IEnumerable<NotifiedItem> events, TimeSpan now, DateTimeOffset wall)
    {
        List<NotifiedItem> told = [.. Told.All, .. events];
        var active = history.Active.ToList();
        _folded.ForgetAllBut(active.Select(track => track.Item.Key));
        var untold = active.FindAll(track =>
            !Told.Has(track.Item.Key) && !_folded.HoldsFromPeople(track.Item, track.Age, told, now, wall));
        var grown = WithFurtherGuests(active);
        if (grown.Count == 0 && !untold.Exists(track => TimeLeft(track) <= TimeSpan.Zero)) return [];
        return WorstFirst(untold.Where(track => TimeLeft(track) <= SameCauseWithin).Select(track => track.Item).Concat(grown));
    }

    /// <summary>Notes that one message, with this subject, has told of these alarms.</summary>
    public void NoteTold(IEnumerable<NotificationItem> alarms, string headline, DateTimeOffset wall)
    {
        foreach (var alarm in alarms)
        {
            var earlier = Told.Find(alarm.Key);
            Told.Set(earlier?.WithGuests(alarm.Guests?.Down ?? []) ?? new(alarm with { Headline = headline }, wall, Times: 1));
        }
    }

    /// <summary>All open alarms if a reminder is due, which goes by the newest message. They then count as reminded of.</summary>
    public List<NotificationItem> TakeReminder(DateTimeOffset wall)
    {
        var open = Told.All;
        if (open.MaxBy(told => told.At) is not { } newest || !Reminders.IsDue(newest, wall)) return [];
        foreach (var told in open) Told.Set(told with { Times = Reminders.TimesBy(told, wall) });
        return WorstFirst(open.Select(told => history[told.Item.Key].Item));
    }

    /// <summary>Forgets the alarms that have ended. Returns those that were the last open ones of their messages.</summary>
    public List<NotifiedItem> TakeEnded(DateTimeOffset wall)
    {
        var ended = Told.All.Where(told => HasEnded(history[told.Item.Key])).ToList();
        foreach (var told in ended)
        {
            Told.End(told.Item.Key, wall);
            history[told.Item.Key].CountAnew();
        }
        return ended.FindAll(told => !Told.All.Any(open => open.At == told.At));
    }

    /// <summary>The alarms that people were told of, and that now have a guest which no message has named.</summary>
    private List<NotificationItem> WithFurtherGuests(List<AlarmTrack> active)
    {
        var repeated = active.Select(track => track.Item).Where(alarm => Told.Has(alarm.Key)).ToList();

        // A guest that has come back is named again if it goes down again.
        var stillDown = active.SelectMany(track => track.Item.Guests?.Down ?? []).ToHashSet();
        foreach (var told in Told.All.Where(told => told.Item.Guests is not null && history[told.Item.Key].IsKnown))
            Told.Set(told.WithGuests(told.Item.Guests!.Down.Where(stillDown.Contains)));

        var named = Told.All.SelectMany(told => told.Item.Guests?.Down ?? []).ToHashSet();
        return repeated.FindAll(alarm => alarm.Guests is { } guests && !named.IsSupersetOf(guests.Stuck));
    }

    private static bool HasEnded(AlarmTrack track) =>
        track.EndedFor >= (track.IsFlapping ? AlarmHistory.Window : NotificationScheduler.EndsAfter);

    private static TimeSpan TimeLeft(AlarmTrack track)
    {
        var kind = AlarmKinds.Named(track.Item.Name);
        if (track.Item.IsUrgent || kind.Severity() == AlarmSeverity.Urgent) return TimeSpan.Zero;
        var untilLasting = (kind == AlarmKind.NotProtected ? LastingDeviceFaultAfter : LastingAfter) - track.ActiveFor;
        var untilLostMajority = kind == AlarmKind.NotQuorate ? LostMajorityAfter - track.Age : untilLasting;
        return untilLostMajority < untilLasting ? untilLostMajority : untilLasting;
    }

    private static List<NotificationItem> WorstFirst(IEnumerable<NotificationItem> alarms) =>
    [
        .. from alarm in alarms
           let kind = AlarmKinds.Named(alarm.Name)
           let isCause = Enum.GetValues<SituationKind>().Any(cause => AlarmFolding.Stating(cause).Contains(kind))
           orderby kind.Severity() descending, kind == AlarmKind.NotQuorate descending, isCause descending, alarm.FollowsFrom is not null
           select alarm,
    ];
}
