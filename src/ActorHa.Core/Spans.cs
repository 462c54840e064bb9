using System.Globalization;

namespace ActorHa.Core;

/// <summary>Formats durations for messages.</summary>
public static class Spans
{
    /// <summary><c>12 s</c>, <c>90 s</c>, <c>30 min</c>, <c>2 h</c>, <c>3 days</c>: the largest unit that gives a whole number.</summary>
    public static string Of(TimeSpan time)
    {
        if (time.Ticks >= TimeSpan.TicksPerDay && time.Ticks % TimeSpan.TicksPerDay == 0)
            return time.Days == 1 ? "1 day" : $"{time.Days} days";
        if (time.Ticks >= TimeSpan.TicksPerHour && time.Ticks % TimeSpan.TicksPerHour == 0) return $"{(long)time.TotalHours} h";
        if (time.Ticks >= TimeSpan.TicksPerMinute && time.Ticks % TimeSpan.TicksPerMinute == 0) return $"{(long)time.TotalMinutes} min";
        return string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.###} s");
    }

    /// <summary><c>45 s</c>, <c>4 min 10 s</c>, <c>26 h 3 min</c>: a measured time in two units, rounded up.</summary>
    public static string Rounded(TimeSpan time)
    {
        var (seconds, minutes) = ((long)Math.Ceiling(time.TotalSeconds), (long)Math.Ceiling(time.TotalMinutes));
        if (seconds < 60) return $"{seconds} s";
        return seconds < 3600 ? $"{seconds / 60} min {seconds % 60} s" : $"{minutes / 60} h {minutes % 60} min";
    }
}
