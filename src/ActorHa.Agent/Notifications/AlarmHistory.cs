namespace ActorHa.Agent.Notifications;

/// <summary>When each alarm was active in the last hour, and whether it is known to have ended. Pure.</summary>
internal sealed class AlarmHistory
{
    /// <summary>The time for which an alarm's past is remembered.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromHours(1);

    private readonly Dictionary<string, AlarmTrack> _tracks = [];

    /// <summary>The alarms that some member reports now.</summary>
    public IEnumerable<AlarmTrack> Active => _tracks.Values.Where(track => track.IsActive);

    /// <summary>An alarm that is active, or was notified.</summary>
    public AlarmTrack this[string key] => _tracks[key];

    /// <summary>Follows the newest reports.</summary>
    /// <param name="reports">The reports that are still valid.</param>
    /// <param name="reported">Their items, each once.</param>
    /// <param name="notified">The alarms that were notified, perhaps by another member.</param>
    /// <param name="now">Monotonic time.</param>
    public void Follow(
        IReadOnlyList<NotificationReport> reports,
        IReadOnlyDictionary<string, NotificationItem> reported,
        IReadOnlyList<NotifiedItem> notified,
        TimeSpan now)
    {
        foreach (var told in notified) _tracks.TryAdd(told.Item.Key, new(told.Item, told.SeenBy ?? []));
        foreach (var alarm in reported.Values.Where(item => item.Lasts)) _tracks.TryAdd(alarm.Key, new(alarm, []));

        var reporters = reports.SelectMany(report => report.Items, (report, item) => (report.Member, Item: item))
            .Where(each => !each.Item.IsRelayed)
            .ToLookup(each => each.Item.Key, each => each.Member);
        foreach (var (key, track) in _tracks)
        {
            if (reported.TryGetValue(key, out var alarm)) track.NoteActive(alarm, reporters[key], now);
            else track.NoteAbsent(isKnown: reports.Any(track.WouldBeSeenBy), now);
        }

        var open = notified.Select(told => told.Item.Key).ToHashSet();
        foreach (var (key, _) in _tracks.Where(track => track.Value.IsForgotten && !open.Contains(track.Key)).ToList()) _tracks.Remove(key);
    }
}
