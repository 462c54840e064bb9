namespace ActorHa.Core;

/// <summary>The entries of one read, decoded up to the first that does not follow its predecessor.</summary>
internal sealed class EntryBatch
{
    /// <summary>The states of one batch are in memory together, so a batch ends at this <see cref="JournalGrowth.ReplayCost"/>.</summary>
    private const int MaxCost = 4 << 20;

    private readonly List<DecodedEntry> _decoded = [];

    // The state and the head after the last decoded entry, and the cost of all of them.
    private ClusterState _state;
    private JournalHead _head;
    private long _cost;

    public EntryBatch(ClusterState state, JournalHead head, View view, IReadOnlyList<RawEntry> entries)
    {
        _state = state;
        _head = head;
        foreach (var raw in entries)
        {
            if (raw.Index <= _state.Index) continue;
            WhyInvalid = TryAdd(raw, view);
            if (WhyInvalid is not null || _cost > MaxCost) break;
        }
    }

    /// <summary>What is wrong with the entry after the decoded ones; null if nothing is.</summary>
    public string? WhyInvalid { get; }

    /// <summary>Set if the invalid entry belongs to a newer generation of the journal.</summary>
    public long? NewerGeneration { get; private set; }

    /// <summary>The invalid entry could not be decoded, so a newer version may have written it.</summary>
    public bool MayBeOfNewerVersion { get; private set; }

    /// <summary>The decoded entries. Each has its resulting state if that is known to be the same as its writer's.</summary>
    public IEnumerable<(JournalEntry Entry, ReadOnlyMemory<byte> Bytes, ClusterState? KnownResult)> Entries()
    {
        var agreed = CountAgreed();
        return _decoded.Select((each, number) => (each.Entry, each.Bytes, number < agreed ? each.After : null));
    }

    /// <summary>Returns why the entry is invalid, or null after adding it.</summary>
    private string? TryAdd(RawEntry raw, View view)
    {
        if (raw.Index != _state.Index + 1) return $"entry {_state.Index + 1} is missing before {raw.Index}";
        try
        {
            var entry = Signatures.Checked(_state, JournalCodec.Decode(raw.Bytes.Span), raw.Bytes.Span, view.Keys);
            if (entry.Previous != _head.Hash && entry.Lineage > _head.Lineage) NewerGeneration = entry.Lineage;
            if (WhyNotNext(entry, raw.Index) is { } why) return why;

            var after = _state.Evolve(entry);
            _cost += JournalGrowth.ReplayCost(_state, after, raw.Bytes.Length);
            _state = after;
            _head = new(entry.Lineage, entry.Index, JournalCodec.Hash(raw.Bytes.Span));
            _decoded.Add(new(entry, raw.Bytes, after));
            return null;
        }
        catch (UnknownEntryException e)
        {
            MayBeOfNewerVersion = true;
            return $"entry {raw.Index}: {e.Message}";
        }
    }

    private string? WhyNotNext(JournalEntry entry, long storedIndex)
    {
        if (entry.Previous != _head.Hash || entry.Index != storedIndex) return $"entry {storedIndex} does not follow entry {_state.Index}";

        var isRestore = entry.Events.Any(e => e is JournalRestored);
        var hasRightGeneration = isRestore ? entry.Lineage > _head.Lineage : entry.Lineage == _head.Lineage;
        return hasRightGeneration ? null : $"entry {storedIndex} belongs to generation {entry.Lineage} instead of {_head.Lineage}";
    }

    /// <summary>
    /// How many entries lead to the same states here as on their writers. Only the newest is checked, because hashing the whole state for
    /// each entry would slow an agent's start. If it differs, a binary search finds an entry at which the states diverge.
    /// </summary>
    private int CountAgreed()
    {
        if (_decoded.Count == 0 || _decoded[^1].Agrees) return _decoded.Count;
        var agrees = -1;
        var differs = _decoded.Count - 1;
        while (differs - agrees > 1)
        {
            var middle = (agrees + differs) / 2;
            if (_decoded[middle].Agrees) agrees = middle;
            else differs = middle;
        }
        return differs;
    }

    private readonly record struct DecodedEntry(JournalEntry Entry, ReadOnlyMemory<byte> Bytes, ClusterState After)
    {
        public bool Agrees => JournalCodec.Hash(After) == Entry.StateAfter;
    }
}
