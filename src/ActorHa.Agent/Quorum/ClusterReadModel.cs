using ActorHa.Core;

namespace ActorHa.Agent.Quorum;

/// <summary>Publishes the decision loop's state and newest entries to other threads, such as those of the API and the heartbeat.</summary>
public sealed class ClusterReadModel
{
    /// <summary>Entries kept for the history; older ones are in the journal.</summary>
    public const int EntriesKept = 1000;

    /// <summary>The entries in memory, and those of one answer from the history database, have at most this stored size together.</summary>
    public const int MaxEntryBytes = 4 << 20;

    private const int TimesKept = 20_000;
    private const int MaxConfigurationText = 2 << 20;
    private readonly Queue<ConfigurationApplied> _configurations = new();
    private readonly Lock _lock = new();
    private readonly Queue<CachedJournalEntry> _entries = new();
    private readonly Dictionary<long, DateTimeOffset> _when = [];
    private readonly Dictionary<long, JournalEntry> _recalled = [];
    private long _newest;
    private long _entryBytes;
    private DecisionSnapshot? _now;
    private DecisionSnapshot? _first;
    private volatile bool _hasStarted;

    /// <summary>The newest snapshot; null before the decision loop's first run.</summary>
    public DecisionSnapshot? Now => Volatile.Read(ref _now);

    /// <summary>The state of a configured cluster, while a majority confirms that it is the newest; otherwise null.</summary>
    public ClusterState? Confirmed => Now is { View.Quorate: true, ReadOnly: null, State: { ConfigNumber: > 0 } state } ? state : null;

    /// <summary>
    /// The state when this agent had first read the whole journal, before it recorded anything. Until then it is null, or a state that is
    /// read-only, as that of a new member which hears of a recovery before it has read it.
    /// </summary>
    public DecisionSnapshot? First => Volatile.Read(ref _first);

    /// <summary>Whether this agent has had a quorum and has recorded its start. Before that, the state may be of an earlier boot.</summary>
    public bool HasStarted => _hasStarted;

    /// <summary>The newest configurations that were stored whole, with their texts; oldest first.</summary>
    public IReadOnlyList<ConfigurationApplied> Configurations()
    {
        lock (_lock) return [.. _configurations];
    }

    /// <summary>Publishes a snapshot.</summary>
    /// <param name="snapshot">The state after a run of the decision loop.</param>
    /// <param name="hasRead">False while the journal is still being read for the first time.</param>
    public void Publish(DecisionSnapshot snapshot, bool hasRead = true)
    {
        Volatile.Write(ref _now, snapshot);
        if (hasRead && _first is null or { ReadOnly: not null }) Volatile.Write(ref _first, snapshot);
        if (_hasStarted || !hasRead || !snapshot.View.Quorate) return;
        var (state, view) = (snapshot.State, snapshot.View);
        _hasStarted = state.ConfigNumber == 0 || state.Agents.GetValueOrDefault(view.Self) == view.Run;
    }

    /// <summary>Keeps an entry.</summary>
    public void Keep(JournalEntry entry, DateTimeOffset learned, int bytes = 0)
    {
        lock (_lock)
        {
            // The decision loop has skipped ahead to a stored state. The older entries are dropped, so that the list has no gap.
            if (entry.Index > _newest + 1)
            {
                _entries.Clear();
                _entryBytes = 0;
            }

            _newest = entry.Index;
            _entries.Enqueue(new CachedJournalEntry(WithoutConfigText(entry), learned) { Bytes = LightSize(entry, bytes) });
            _entryBytes += LightSize(entry, bytes);
            foreach (var applied in entry.Events.OfType<ConfigurationApplied>().Where(c => c.Patch is null)) KeepText(applied);
            _when[entry.Index] = entry.When;
            while (_entries.Count > EntriesKept || _entryBytes > MaxEntryBytes) _entryBytes -= _entries.Dequeue().Bytes;
            if (_when.Count > TimesKept)
                foreach (var old in _when.Keys.Where(i => i < entry.Index - (TimesKept / 2)).ToList()) _when.Remove(old);
        }
    }

    private void KeepText(ConfigurationApplied applied)
    {
        _configurations.Enqueue(applied with { Config = ClusterConfig.None });
        while (_configurations.Count > EntriesKept || _configurations.Sum(kept => kept.Text.Length) > MaxConfigurationText)
            _configurations.Dequeue();
    }

    /// <summary>The size of <see cref="WithoutConfigText"/>, given the entry's stored size.</summary>
    internal static int LightSize(JournalEntry entry, int bytes) =>
        entry.Events.Any(e => e is ConfigurationApplied) ? JournalCodec.Encode(WithoutConfigText(entry)).Length : bytes;

    /// <summary>
    /// Returns an entry without its configuration's text. A thousand texts of a megabyte would not fit into the heap, and the history
    /// shows only their hashes.
    /// </summary>
    internal static JournalEntry WithoutConfigText(JournalEntry entry) => !entry.Events.Any(e => e is ConfigurationApplied) ? entry
        : entry with
        {
            Events = [.. entry.Events.Select(e => e is ConfigurationApplied c ? c with { Text = "", Config = ClusterConfig.None } : e)],
        };

    /// <summary>The entries after an index, or else the newest ones, oldest first.</summary>
    public IReadOnlyList<CachedJournalEntry> Entries(long? after, int limit)
    {
        lock (_lock) return after is { } a ? [.. _entries.Where(e => e.Entry.Index > a).Take(limit)] : [.. _entries.TakeLast(limit)];
    }

    /// <summary>All entries that are in memory, oldest first.</summary>
    public IReadOnlyList<JournalEntry> NewestEntries()
    {
        lock (_lock) return [.. _entries.Select(cached => cached.Entry)];
    }

    /// <summary>Replaces the set of older entries that are kept because the state refers to them.</summary>
    public void Recall(IEnumerable<JournalEntry> entries)
    {
        var known = entries.Select(WithoutConfigText).ToList();
        lock (_lock)
        {
            _recalled.Clear();
            foreach (var entry in known) _recalled[entry.Index] = entry;
        }
    }

    /// <summary>Finds an entry; null if it is not in memory.</summary>
    public JournalEntry? Find(long index)
    {
        lock (_lock) return _entries.FirstOrDefault(e => e.Entry.Index == index)?.Entry ?? _recalled.GetValueOrDefault(index);
    }

    /// <summary>Applies a function to the events, newest first, and returns its first result that is not null.</summary>
    public string? Newest(Func<Event, string?> question)
    {
        lock (_lock)
        {
            var events = _entries.Reverse().SelectMany(e => Enumerable.Reverse(e.Entry.Events));
            return events.Select(question).FirstOrDefault(answer => answer is not null);
        }
    }

    /// <summary>When an entry was written, by its writer's clock.</summary>
    public DateTimeOffset? When(long index)
    {
        lock (_lock) return _when.TryGetValue(index, out var at) ? at : _recalled.GetValueOrDefault(index)?.When;
    }

    /// <summary>When a maintenance period expires; null = never, or at an unrepresentable date, which version 0.1.0 could record.</summary>
    /// <param name="maintenance">The maintenance period.</param>
    /// <param name="otherwise">The start to assume if its entry is not in memory. Without one, the result is then null.</param>
    public DateTimeOffset? EndOf(Maintenance maintenance, DateTimeOffset? otherwise = null)
    {
        if (maintenance.For is not { } time) return null;
        if ((When(maintenance.Index) ?? otherwise) is not { } began) return null;
        return time < DateTimeOffset.MaxValue - began ? began + time : null;
    }
}

/// <summary>An entry, and when this member learned that it is committed (its own wall clock, for people).</summary>
public sealed record CachedJournalEntry(JournalEntry Entry, DateTimeOffset Learned)
{
    /// <summary>The size with which it counts against <see cref="ClusterReadModel.MaxEntryBytes"/>.</summary>
    internal int Bytes { get; init; }
}

/// <summary>The decision loop's state after its last run, for other threads to read.</summary>
public sealed record DecisionSnapshot(
    ClusterState State, JournalHead Head, long Newest, View View, IReadOnlyList<Refusal> Refusals, string? ReadOnly)
{
    /// <summary>See <see cref="DecisionEngine.IsSuperseded"/>.</summary>
    public bool IsSuperseded { get; init; }
}
