using System.Text.Json.Serialization;

namespace ActorHa.Agent.Notifications;

/// <summary>A notification. <see cref="NotificationText"/> makes its title and body.</summary>
/// <param name="Id">Unique, so that a receiver can recognise a duplicate.</param>
/// <param name="Cluster">The cluster.</param>
/// <param name="Member">The member that created it.</param>
/// <param name="Kind">The kind of notification.</param>
/// <param name="Name">The alarm's runbook, or one of <see cref="NotificationNames"/>.</param>
/// <param name="Text">Says what happened, why, and how long it took, in one line that begins with the result.</param>
/// <param name="At">When, by the member's clock.</param>
public sealed record Notice(string Id, string Cluster, string Member, NotificationKind Kind, string Name, string Text, DateTimeOffset At)
{
    /// <summary>The short form for the title; null if <see cref="Text"/> serves as that.</summary>
    public string? Headline { get; init; }

    /// <summary>The sentences with which the status began at that time, if a host was away.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Situation { get; init; }

    /// <summary>For a message to people about alarms, what the body has in place of <see cref="Text"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Lines { get; init; }

    /// <summary>The channels for which it is to be queued.</summary>
    [JsonIgnore]
    public Audience Audience { get; init; }

    /// <summary>The same for all notifications of one alarm or one failover.</summary>
    public string? Topic { get; init; }

    /// <summary>The notifications that a summary stands for. A summary is made when it is sent, and is never stored.</summary>
    [JsonIgnore]
    public IReadOnlyList<Notice> Items { get; init; } = [];
}

/// <summary>The names of notifications that have no runbook.</summary>
public static class NotificationNames
{
    /// <summary>VMs run again.</summary>
    public const string Recovery = "recovery";

    /// <summary>VMs have not come back.</summary>
    public const string VmDown = "vm-down";

    /// <summary>The beginning or the result of an update, a self-test or a recovery.</summary>
    public const string Procedure = "procedure";

    /// <summary>Several notifications in one.</summary>
    public const string Summary = "summary";

    /// <summary>From <c>actorha notify test</c>.</summary>
    public const string Test = "test";
}

/// <summary>Kinds of notifications.</summary>
public enum NotificationKind
{
    /// <summary>An alarm has begun, or VMs have not come back.</summary>
    Alarm,

    /// <summary>An alarm is still active.</summary>
    Repeat,

    /// <summary>An alarm has ended.</summary>
    End,

    /// <summary>VMs run again.</summary>
    Recovery,

    /// <summary>Somebody tests whether notifications arrive.</summary>
    Test,

    /// <summary>A procedure has begun, or has ended well.</summary>
    Info,
}
