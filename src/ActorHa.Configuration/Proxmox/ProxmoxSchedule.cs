using System.Globalization;

namespace ActorHa.Configuration.Proxmox;

/// <summary>Schedules that repeat each week: <c>[WEEKDAYS] [[HOURS:]MINUTES]</c>, as in <c>mon..fri 7..18:0/15</c>.</summary>
public static class ProxmoxSchedule
{
    private const int MinutesPerWeek = 7 * 24 * 60;
    private static readonly string[] Days = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

    /// <summary>The longest time between two runs; null for a schedule with dates, and for one that is not understood.</summary>
    public static TimeSpan? LongestGap(string schedule)
    {
        var words = schedule.ToLowerInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var runs = (words is [.. var local, "utc"] ? local : words) switch
        {
            ["minutely"] => Runs("*", "*"),
            ["hourly"] => Runs("*", "0"),
            ["daily"] => Runs("*", "0:0"),
            ["weekly"] => Runs("mon", "0:0"),
            [var days] when char.IsAsciiLetter(days[0]) => Runs(days, "0:0"),
            [var time] => Runs("*", time),
            [var days, var time] => Runs(days, time),
            _ => [],
        };
        if (runs.Count == 0) return null;
        return TimeSpan.FromMinutes(runs.Zip([.. runs.Skip(1), runs[0] + MinutesPerWeek], (run, next) => next - run).Max());
    }

    /// <summary>In minutes since Monday began, in order.</summary>
    private static List<int> Runs(string days, string time)
    {
        var (hours, minutes) = time.Split(':') switch
        {
            [var m] => ("*", m),
            [var h, var m] => (h, m),
            [var h, var m, _] => (h, m),
            _ => ("", ""),
        };
        var ofDay = Values(hours, 24, Number).SelectMany(hour => Values(minutes, 60, Number).Select(minute => 60 * hour + minute)).ToList();
        return [.. Values(days, 7, Day).SelectMany(day => ofDay.Select(minute => 24 * 60 * day + minute))];
    }

    /// <summary>The values of a list such as <c>1,5..9,30/10</c>; none if a part is wrong.</summary>
    private static SortedSet<int> Values(string list, int count, Func<string, int> read)
    {
        var values = new SortedSet<int>();
        foreach (var item in list.Split(',').Select(item => item.Split('/', 2)))
        {
            var step = item is [_, var every] ? Number(every) : 1;
            var (first, last) = item[0].Split("..", 2) switch
            {
                ["*"] => (0, count - 1),
                [var from, var to] => (read(from), read(to)),
                _ => (read(item[0]), item.Length == 2 ? count - 1 : read(item[0])),
            };
            if (step < 1 || Math.Min(first, last) < 0 || Math.Max(first, last) >= count) return [];
            // sat..tue goes on into the next week.
            var end = last < first ? last + count : last;
            for (var value = first; value <= end; value += step) values.Add(value % count);
        }
        return values;
    }

    private static int Number(string text) => byte.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n) ? n : -1;

    private static int Day(string text) => Array.FindIndex(Days, day => text == day || text == day[..3]);
}
