namespace ActorHa.Drivers.Storage;

/// <summary>Keeps answers that cost a program or a round trip. Callers with the same key share one question, also one that fails.</summary>
/// <param name="time">The clock.</param>
/// <param name="lifetime">How long an answer is kept.</param>
/// <param name="failureLifetime">How long an exception is kept.</param>
internal sealed class ExpiringCache<T>(TimeProvider time, TimeSpan lifetime, TimeSpan failureLifetime)
{
    private readonly Dictionary<object, Entry> _entries = [];

    public T Get(object key, Func<T> ask)
    {
        Entry? entry;
        lock (_entries)
        {
            if (!_entries.TryGetValue(key, out entry) || HasExpired(entry))
            {
                foreach (var (other, old) in _entries)
                    if (HasExpired(old)) _entries.Remove(other);
                entry = _entries[key] = new(new(ask));
            }
        }

        try
        {
            return entry.Answer.Value;
        }
        finally
        {
            lock (_entries) entry.AnsweredAt ??= time.GetTimestamp();
        }
    }

    /// <summary>The next caller asks again.</summary>
    public void Forget(object key)
    {
        lock (_entries) _entries.Remove(key);
    }

    private bool HasExpired(Entry entry) =>
        entry.AnsweredAt is { } at && time.GetElapsedTime(at) >= (entry.Answer.IsValueCreated ? lifetime : failureLifetime);

    private sealed record Entry(Lazy<T> Answer)
    {
        public long? AnsweredAt { get; set; }
    }
}
