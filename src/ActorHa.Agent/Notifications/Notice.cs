namespace ActorHa.Agent.Notifications;

/// <summary>What people are told.</summary>
/// <param name="Id">Unique: who is told the same twice can see it.</param>
/// <param name="Cluster">The cluster.</param>
/// <param name="Member">Who says it.</param>
/// <param name="Kind">What it is.</param>
/// <param name="Name">The alarm's page in the runbooks, <c>recovery</c> or <c>test</c>.</param>
/// <param name="Text">What happened, why, how long it took.</param>
/// <param name="At">When, by the member's clock.</param>
public sealed record Notice(string Id, string Cluster, string Member, NotificationKind Kind, string Name, string Text, DateTimeOffset At)
{
    private const int LongestTitle = 120;

    /// <summary>One line: the subject of a mail.</summary>
    public string Title
    {
        get
        {
            var head = Kind switch
            {
                NotificationKind.Alarm => "ALARM",
                NotificationKind.Repeat => "still ALARM",
                NotificationKind.End => "over",
                NotificationKind.Recovery => "recovered",
                _ => "test",
            };
            var line = $"[{Cluster}] {head}: {Text.ReplaceLineEndings(" ")}";
            return line.Length <= LongestTitle ? line : line[..(LongestTitle - 1)] + "…";
        }
    }
}

/// <summary>Kinds of notices.</summary>
public enum NotificationKind
{
    /// <summary>An alarm has begun.</summary>
    Alarm,

    /// <summary>It still stands.</summary>
    Repeat,

    /// <summary>It is over.</summary>
    End,

    /// <summary>Virtual machines were brought back.</summary>
    Recovery,

    /// <summary>Somebody tries whether notices arrive.</summary>
    Test,
}

/// <summary>Something that a member knows and people should.</summary>
/// <param name="Key">The same on every member that knows it.</param>
/// <param name="Name">The alarm's page, or <c>recovery</c>.</param>
/// <param name="Text">The sentence.</param>
/// <param name="Lasts">True for an alarm, which stands until it is reported no more; false for what has happened.</param>
public sealed record NotificationItem(string Key, string Name, string Text, bool Lasts);

/// <summary>That people were told something, and how often.</summary>
/// <param name="Item">What.</param>
/// <param name="At">When they were told first.</param>
/// <param name="Times">How often.</param>
public sealed record NotifiedItem(NotificationItem Item, DateTimeOffset At, int Times);

/// <summary>What one member knows now, and what it knows that people were told.</summary>
public sealed record NotificationReport(string Member, IReadOnlyList<NotificationItem> Items, IReadOnlyList<NotifiedItem> Told);
