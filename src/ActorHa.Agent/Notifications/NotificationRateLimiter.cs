namespace ActorHa.Agent.Notifications;

/// <summary>
/// Limits the messages to a program: a few go out singly and at once, and what comes beyond them is sent as a summary every few minutes.
/// Alarms and news of VMs are counted apart, so that a storm of alarms never delays a failover's notification. That a VM is down
/// is never delayed. Pure.
/// </summary>
public sealed class NotificationRateLimiter
{
    /// <summary>Messages that are sent without delay within <see cref="Window"/>.</summary>
    public const int Burst = 5;

    /// <summary>Time between two messages after the burst.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMinutes(3);

    private const int MaxItems = 50;
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(15);
    private readonly List<(bool OfVms, TimeSpan At)> _sent = [];

    /// <summary>The notifications to send now as one message; nothing if all must wait.</summary>
    /// <param name="waiting">The channel's queue, oldest first.</param>
    /// <param name="now">Monotonic time.</param>
    public IReadOnlyList<QueuedNotification> Next(IEnumerable<QueuedNotification> waiting, TimeSpan now)
    {
        ForgetOld(now);
        var groups = waiting.ToLookup(queued => IsOfVms(queued.Notice));
        var ofVms = groups[true].ToList();
        // Older news of VMs goes first, or "recovered" could be the last word on a VM that is down.
        if (ofVms.Exists(queued => queued.Notice.Name == NotificationNames.VmDown)) return AtOnce(ofVms);
        foreach (var group in groups)
        {
            var recent = _sent.Where(sent => sent.OfVms == group.Key).Select(sent => sent.At).ToList();
            if (recent.Count + group.Count() <= Burst) return [group.First()];
            if (recent.Count < Burst || now - recent[^1] >= Pause) return [.. group];
        }
        return [];
    }

    /// <summary>The same for notifications that may not wait: the oldest, or all of them if they are many.</summary>
    public static IReadOnlyList<QueuedNotification> AtOnce(List<QueuedNotification> waiting) =>
        waiting.Count <= Burst ? [.. waiting.Take(1)] : waiting;

    /// <summary>The channel has accepted what <see cref="Next"/> chose.</summary>
    public void Sent(IReadOnlyList<QueuedNotification> batch, TimeSpan now)
    {
        ForgetOld(now);
        _sent.Add((IsOfVms(batch[0].Notice), now));
    }

    /// <summary>One notification for several, oldest first. It lists the latest state of each topic, bad news first.</summary>
    public static Notice Summarise(IReadOnlyList<Notice> notices)
    {
        if (notices is [var single]) return single;
        var latest = notices.Reverse().DistinctBy(notice => notice.Topic ?? notice.Id).OrderByDescending(IsBad).ToList();
        var (first, bad) = (latest[0], latest.Count(IsBad));
        var good = IsOfVms(first) ? "recovered" : "resolved";
        var omitted = latest.Count > MaxItems ? $", {latest.Count - MaxItems} not listed" : "";
        var counts = $"summary of {notices.Count} notifications: {bad} active, {latest.Count - bad} {good}{omitted}";
        var lead = Core.PlainText.Short(first.Headline ?? first.Text, 70);
        var listed = latest.Take(MaxItems).ToList();
        var text = $"{counts}. {string.Join(". ", listed.Select(item => item.Headline ?? item.Text))}";
        var kind = bad > 0 ? NotificationKind.Alarm : first.Kind;
        var last = notices[^1];
        return new Notice($"summary/{notices.Count}/{last.Id}", last.Cluster, last.Member, kind, NotificationNames.Summary, text, last.At)
        {
            Headline = $"{lead} ({counts})",
            Items = listed,
            Situation = last.Situation,
        };
    }

    private void ForgetOld(TimeSpan now) => _sent.RemoveAll(sent => now - sent.At >= Window);

    private static bool IsBad(Notice notice) => notice.Kind is NotificationKind.Alarm or NotificationKind.Repeat;

    private static bool IsOfVms(Notice notice) => notice.Name is NotificationNames.Recovery or NotificationNames.VmDown;
}
