namespace ActorHa.Agent.Notifications;

/// <summary>What one audience was told of, and is not known to have ended. The members pass it on to each other.</summary>
internal sealed class NotifiedItems
{
    /// <summary>Longer than a member that was away keeps its own list.</summary>
    private static readonly TimeSpan EndIsKeptFor = TimeSpan.FromDays(1);

    private readonly Dictionary<string, NotifiedItem> _items = [];
    private readonly Dictionary<string, DateTimeOffset> _ended = [];

    public IReadOnlyList<NotifiedItem> All => [.. _items.Values];

    public bool Has(string key) => _items.ContainsKey(key);

    public NotifiedItem? Find(string key) => _items.GetValueOrDefault(key);

    public void Set(NotifiedItem notified) => _items[notified.Item.Key] = notified;

    public void Remove(string key) => _items.Remove(key);

    public void Clear() => _items.Clear();

    /// <summary>Removes an alarm that has ended. A member that still lists it cannot bring it back.</summary>
    public void End(string key, DateTimeOffset wall)
    {
        _items.Remove(key);
        _ended[key] = wall;
        foreach (var (old, _) in _ended.Where(end => wall - end.Value > EndIsKeptFor).ToList()) _ended.Remove(old);
    }

    /// <summary>Merges an item of another member's list.</summary>
    public void Learn(NotifiedItem notified)
    {
        var hasEnded = _ended.TryGetValue(notified.Item.Key, out var end) && notified.At <= end;
        var own = Find(notified.Item.Key);
        if (hasEnded || own?.Times >= notified.Times) return;
        Set(own?.Item.Guests is { } named ? notified.WithGuests(named.Down) : notified);
    }
}
