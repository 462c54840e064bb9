using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

// These records go between members.

/// <summary>An alarm or event that operators should be notified of.</summary>
/// <param name="Key">The same on every member that knows it.</param>
/// <param name="Name">The alarm's runbook, or one of <see cref="NotificationNames"/>.</param>
/// <param name="Text">The sentence.</param>
/// <param name="Lasts">True for an alarm, which is active until it is no longer reported; false for what has happened.</param>
public sealed record NotificationItem(string Key, string Name, string Text, bool Lasts)
{
    /// <summary>The short form for a title.</summary>
    public string? Headline { get; init; }

    /// <summary>The alarm's subject, or the failover that this item belongs to.</summary>
    public string? Subject { get; init; }

    /// <summary>
    /// For an alarm that only follows from another cause: how the keys of the items that tell of that cause begin. Null for any other.
    /// </summary>
    public IReadOnlyList<string>? FollowsFrom { get; init; }

    /// <summary>It is another member's alarm, so the reporter cannot know when it ends.</summary>
    public bool IsRelayed { get; init; }

    /// <summary>Guests are down, and this alarm says no more than the headline about them.</summary>
    public bool IsOfDownGuests { get; init; }

    /// <summary>People are to be told at once, whatever its kind.</summary>
    public bool IsUrgent { get; init; }

    /// <summary>For the alarm of a member without a majority, the guests that it finds down; null if there are none.</summary>
    public GuestsWithoutMajority? Guests { get; init; }
}

/// <summary>The guests that a member without a majority finds down, by its heartbeats and its own processes.</summary>
/// <param name="Down">All of them. In an alarm that people were told of, those that the messages have named.</param>
/// <param name="Stuck">Those that need a person.</param>
public sealed record GuestsWithoutMajority(IReadOnlyList<string> Down, IReadOnlyList<string> Stuck)
{
    /// <summary>That member's headline, which names them.</summary>
    public string? Headline { get; init; }
}

/// <summary>Records that notifications were queued for an item.</summary>
/// <param name="Item">The alarm or event.</param>
/// <param name="At">The time of the first notification.</param>
/// <param name="Times">The number of notifications.</param>
public sealed record NotifiedItem(NotificationItem Item, DateTimeOffset At, int Times)
{
    private const string OfPeople = "people/";

    /// <summary>For an alarm, the members that have raised it; null for an event, and in a file from before 0.8.0.</summary>
    public IReadOnlyList<string>? SeenBy { get; init; }

    /// <summary>The same alarm, when its messages have named these guests.</summary>
    internal NotifiedItem WithGuests(IEnumerable<string> named) => this with { Item = Item with { Guests = new([.. named], []) } };

    /// <summary>An alarm that people were told of, in the form in which it is stored and goes between members.</summary>
    internal NotifiedItem AsToldToPeople() =>
        this with { Item = Item with { Key = OfPeople + Item.Key, Text = PlainText.Short(Item.Text), Lasts = false, FollowsFrom = null } };

    /// <summary>The reverse; null for any other item.</summary>
    internal NotifiedItem? ToPeople() => Item.Key.StartsWith(OfPeople, StringComparison.Ordinal)
        ? this with { Item = Item with { Key = Item.Key[OfPeople.Length..], Lasts = true } }
        : null;
}

/// <summary>A notification that one channel has not accepted yet.</summary>
/// <param name="Target">Name in <c>cluster.notify</c>.</param>
/// <param name="Notice">The notification.</param>
/// <param name="Recipient">The one mail address that it is still owed to; null for the whole channel.</param>
public sealed record QueuedNotification(string Target, Notice Notice, string? Recipient = null)
{
    /// <summary>Identifies it on every member.</summary>
    public string Key() => $"{Target}/{Recipient}/{Notice.Id}";
}

/// <summary>A copy of one member's outbox.</summary>
/// <param name="Member">The outbox's owner.</param>
/// <param name="Queued">The notifications that the member has yet to deliver.</param>
/// <param name="TakenOver">Keys of what another member took over while it was silent.</param>
public sealed record OutboxCopy(string Member, IReadOnlyList<QueuedNotification> Queued, IReadOnlyList<string> TakenOver);

/// <summary>A member's current notification items, and those that it knows to have been queued.</summary>
public sealed record NotificationReport(string Member, IReadOnlyList<NotificationItem> Items, IReadOnlyList<NotifiedItem> Told)
{
    /// <summary><see cref="Told"/> comes from its previous agent or its work as deputy, and no sender has confirmed it yet.</summary>
    public bool IsRestored { get; init; }

    /// <summary>The member's own outbox, and its copies of those of others.</summary>
    public IReadOnlyList<OutboxCopy> Outboxes { get; init; } = [];

    /// <summary>The member has no majority or has just started, so an alarm that it lacks may still be active.</summary>
    public bool IsUnsure { get; init; }

    /// <summary>The configured members.</summary>
    public IReadOnlyList<string> Members { get; init; } = [];

    /// <summary>Those of them that it does not hear.</summary>
    public IReadOnlyList<string> Unheard { get; init; } = [];

    /// <summary>Those whose etcd does not answer it, even if that has not lasted long enough for an alarm.</summary>
    public IReadOnlyList<string> WithoutEtcd { get; init; } = [];
}

/// <summary>The sending member's answer to a report.</summary>
public sealed record NotificationsAcknowledged(IReadOnlyList<NotifiedItem> Told)
{
    /// <summary>All outboxes that it knows, its own included.</summary>
    public IReadOnlyList<OutboxCopy> Outboxes { get; init; } = [];

    /// <summary>The member that has the singleton, also in an answer of its deputy.</summary>
    public string? Sender { get; init; }
}
