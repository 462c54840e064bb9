using ActorHa.Lab.Guests;
using ActorHa.Lab.Referee;

namespace ActorHa.Site.Tests;

/// <summary>What happened to a guest in a span of time, by its own serial lines (<c>ah.resume</c> in ops/guest/small.s).</summary>
/// <param name="Down">The longest time between two lines.</param>
/// <param name="Restarts">How often it booted.</param>
/// <param name="LostWrites">The completed writes that a later boot did not find on the disk.</param>
/// <param name="LostTime">The longest time from the newest write that a boot found until the last line before that boot.</param>
internal sealed record GuestHistory(TimeSpan Down, int Restarts, long LostWrites, TimeSpan LostTime)
{
    public static GuestHistory Of(GuestMarks marks, double sinceMs)
    {
        var lines = marks.Lines;
        var history = new GuestHistory(TimeSpan.FromMilliseconds(marks.Since(sinceMs).LongestPauseMs), 0, 0, TimeSpan.Zero);
        for (var at = 1; at < lines.Length; at++)
        {
            var isBoot = lines[at].Counter == 0 && lines[at].ArrivalMs >= sinceMs;
            if (!isBoot) continue;
            history = history with { Restarts = history.Restarts + 1 };
            var hasCounted = at + 1 < lines.Length && lines[at + 1].Counter > 0;
            if (hasCounted) history = history.WithLoss([.. lines[..at].Where(line => line.Counter > 0)], found: lines[at + 1].Counter - 1);
        }

        return history;
    }

    /// <summary>The guest writes each odd number after its line, and sends the next line only when that write is complete.</summary>
    private GuestHistory WithLoss(List<SerialLine> before, long found)
    {
        var lost = (before[^1].Counter / 2) - ((found + 1) / 2);
        if (lost <= 0) return this;
        var kept = before.FindLast(line => line.Counter <= found) ?? before[0];
        var time = TimeSpan.FromMilliseconds(before[^1].ArrivalMs - kept.ArrivalMs);
        return this with { LostWrites = LostWrites + lost, LostTime = time > LostTime ? time : LostTime };
    }
}
