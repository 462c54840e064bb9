using System.Text.Json;

namespace ActorHa.Agent.Notifications;

/// <summary>
/// Copies of the other members' outboxes, so that a notification survives the member that had queued it. They travel with the reports and
/// their answers. Pure, and not thread-safe.
/// </summary>
public sealed class OutboxCopies(string self)
{
    /// <summary>A member that has not been heard of for this long no longer delivers its outbox.</summary>
    public static readonly TimeSpan Silent = TimeSpan.FromSeconds(30);

    /// <summary>Akka drops a message of more than 128,000 bytes, and the copies share theirs with the alarms.</summary>
    private const int MaxBytes = 48_000;

    private const int MaxTakenOver = 100;
    private readonly Dictionary<string, (OutboxCopy Copy, TimeSpan At)> _copies = [];

    /// <summary>Keys of this member's notifications that another member has taken over.</summary>
    public IReadOnlyList<string> TakenFromSelf => _copies.GetValueOrDefault(self).Copy?.TakenOver ?? [];

    /// <summary>The data to pass on: this member's outbox and the copies, each with as many of its newest notifications as fit.</summary>
    public IReadOnlyList<OutboxCopy> Share(IReadOnlyList<QueuedNotification> own)
    {
        var others = _copies.Values.Select(held => held.Copy).Where(copy => copy.Member != self);
        List<OutboxCopy> all = [new(self, own, []), .. others];
        var share = MaxBytes / Math.Max(1, all.Count(copy => copy.Queued.Count > 0));
        return [.. all.Select(copy => copy with { Queued = Newest(copy.Queued, share) })];
    }

    /// <summary>A member reports. Its own outbox is current; its copies count only where this member has none.</summary>
    public void Take(string member, IReadOnlyList<OutboxCopy> outboxes, TimeSpan now)
    {
        foreach (var copy in outboxes)
        {
            var known = _copies.GetValueOrDefault(copy.Member).Copy;
            if (known is null) _copies[copy.Member] = (copy, now);
            else if (copy.Member == member) _copies[member] = (known with { Queued = copy.Queued }, now);
        }
    }

    /// <summary>The sending member answers. What it knows replaces what is known here.</summary>
    public void Follow(IReadOnlyList<OutboxCopy> outboxes, TimeSpan now)
    {
        foreach (var copy in outboxes) _copies[copy.Member] = (copy, now);
    }

    /// <summary>Returns what silent members have left undelivered, once. The caller must deliver it.</summary>
    public IReadOnlyList<QueuedNotification> TakeOver(TimeSpan now)
    {
        var taken = new List<QueuedNotification>();
        foreach (var (copy, at) in _copies.Values.ToList())
        {
            if (copy.Member == self || copy.Queued.Count == 0 || now - at < Silent) continue;
            taken.AddRange(copy.Queued);
            var keys = copy.TakenOver.Concat(copy.Queued.Select(queued => queued.Key())).TakeLast(MaxTakenOver);
            _copies[copy.Member] = (new OutboxCopy(copy.Member, [], [.. keys]), at);
        }
        return taken;
    }

    private static List<QueuedNotification> Newest(IReadOnlyList<QueuedNotification> queued, int bytes) =>
        [.. queued.Reverse().TakeWhile(one => (bytes -= JsonSerializer.SerializeToUtf8Bytes(one).Length) >= 0).Reverse()];
}
