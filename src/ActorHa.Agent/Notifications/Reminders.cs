namespace ActorHa.Agent.Notifications;

/// <summary>When an open alarm is repeated.</summary>
internal static class Reminders
{
    /// <summary>The times after its first notification.</summary>
    private static readonly TimeSpan[] After =
        [.. new[] { 1, 4, 24, 48, 72, 96, 120, 144, 168 }.Select(hours => TimeSpan.FromHours(hours))];

    public static bool IsDue(NotifiedItem notified, DateTimeOffset wall) => notified.Times < TimesBy(notified, wall);

    /// <summary>The number of notifications that it should have had by then.</summary>
    public static int TimesBy(NotifiedItem notified, DateTimeOffset wall) => 1 + After.Count(time => wall - notified.At >= time);
}
