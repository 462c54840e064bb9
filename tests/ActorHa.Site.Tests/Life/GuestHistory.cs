using System.Globalization;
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

    /// <summary>The same by a container's lines "NODE RUN NUMBER TIME". A run's first number says what it found on its volume.</summary>
    /// <exception cref="InvalidDataException">Two runs wrote in turns.</exception>
    public static GuestHistory OfContainer(IEnumerable<string> lines, int from)
    {
        var writes = lines.Select(line => line.Split(' ')).Select(words => (
            Run: words[1],
            Number: long.Parse(words[2], CultureInfo.InvariantCulture),
            At: TimeSpan.FromSeconds(double.Parse(words[3], CultureInfo.InvariantCulture)))).ToList();
        var history = new GuestHistory(TimeSpan.Zero, 0, 0, TimeSpan.Zero);
        for (var at = from; at < writes.Count; at++)
        {
            var (last, next) = (writes[at - 1], writes[at]);
            if (next.At - last.At > history.Down) history = history with { Down = next.At - last.At };
            if (next.Run == last.Run) continue;
            if (writes[..at].Exists(write => write.Run == next.Run)) throw new InvalidDataException($"two runs wrote at {next.At}");
            history = history with { Restarts = history.Restarts + 1 };
            if (next.Number > last.Number) continue;
            var firstLost = writes[..at].FindLast(write => write.Number == next.Number);
            history = history.WithLoss(last.Number - next.Number + 1, last.At - firstLost.At);
        }

        return history;
    }

    /// <summary>The guest writes each odd number after its line, and sends the next line only when that write is complete.</summary>
    private GuestHistory WithLoss(List<SerialLine> before, long found)
    {
        var lost = (before[^1].Counter / 2) - ((found + 1) / 2);
        if (lost <= 0) return this;
        var kept = before.FindLast(line => line.Counter <= found) ?? before[0];
        return WithLoss(lost, TimeSpan.FromMilliseconds(before[^1].ArrivalMs - kept.ArrivalMs));
    }

    private GuestHistory WithLoss(long writes, TimeSpan time) =>
        this with { LostWrites = LostWrites + writes, LostTime = time > LostTime ? time : LostTime };
}
