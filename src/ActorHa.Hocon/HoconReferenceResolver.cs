using System.Collections.Immutable;

namespace ActorHa.Hocon;

/// <summary>Puts values in the place of references. Bounded in depth, and in the number and length of what comes out.</summary>
internal sealed class HoconReferenceResolver(RawObject root, HoconSources sources, ErrorList errors)
{
    private readonly HashSet<RawReference> _open = new(ReferenceEqualityComparer.Instance);
    private int _values;
    private long _characters;
    private bool _overflow;
    private RawReference? _currentReference;

    public bool AskedEnvironment { get; private set; }

    /// <summary>Keys whose variable has no value; a file full of them is not listed to its end.</summary>
    public List<string> Unset { get; } = [];

    public HoconObject ResolveRoot() => (HoconObject)Resolve(root, ValuePath.Root, 0)!;

    private HoconValue? Resolve(RawHoconValue raw, ValuePath key, int depth)
    {
        if (++_values > HoconLimits.Values || depth > HoconLimits.Depth) Overflow(raw.Origin, key);
        if (raw is RawScalar { Text.Length: var length } && (_characters += length) > HoconLimits.Texts)
        {
            var found = $"{_currentReference?.Text ?? "this text"}, with which all texts are longer";
            Overflow(_currentReference?.Origin ?? raw.Origin, key, found, $"at most {HoconLimits.Texts} characters after all references");
        }
        if (_overflow) return raw is RawObject ? HoconObject.Empty(raw.Origin) : null;
        return raw switch
        {
            RawScalar s => new HoconScalar(s.Origin, s.Text, s.Quoted),
            RawList l => new HoconList(
                l.Origin,
                [.. l.Items.Select((item, i) => Resolve(item, key.Item(i), depth + 1)).OfType<HoconValue>()]),
            RawObject o => ResolveObject(o, key, depth),
            RawReference r => ResolveReference(r, key, depth),
            RawLayers l => Merge(Resolve(l.Lower, key, depth + 1), Resolve(l.Upper, key, depth + 1)),
        };
    }

    private void Overflow(Origin at, ValuePath key, string found = "references that multiply without end", string? expected = null)
    {
        if (!_overflow) errors.Add(at, $"{key}", found, expected ?? $"at most {HoconLimits.Values} values, {HoconLimits.Depth} deep");
        _overflow = true;
    }

    private HoconObject ResolveObject(RawObject raw, ValuePath key, int depth)
    {
        var fields = new OrderedDictionary<string, HoconField>(raw.Fields.Count);
        foreach (var (name, field) in raw.Fields)
            if (Resolve(field.Value, key.Key(name), depth + 1) is { } value)
                fields.Add(name, new(field.KeyOrigin, value));
        return new(raw.Origin, fields);
    }

    private HoconValue? ResolveReference(RawReference reference, ValuePath key, int depth)
    {
        if (!_open.Add(reference))
        {
            errors.Add(reference.Origin, $"{key}", $"{reference.Text}, which leads back to itself", "a reference to another key");
            return null;
        }
        var before = _currentReference;
        _currentReference = reference;
        try
        {
            if (Find(root, reference.Path, 0, 0) is { } target) return Resolve(target, key, depth + 1);
            // The search stopped at its limit, so the key may still exist.
            if (_values > HoconLimits.Values) Overflow(reference.Origin, key);
            if (_overflow) return null;
            if (!reference.Optional)
            {
                errors.Add(reference.Origin, $"{key}", reference.Text, "a key that exists",
                    "only ${?NAME} may be absent or come from the environment");
                return null;
            }
            AskedEnvironment = true;
            var name = string.Join('.', reference.Path);
            if (sources.Variable(name) is { } text) return new HoconScalar(reference.Origin, text, true, name);
            if (Unset.Count < HoconLimits.Errors) Unset.Add($"{key}");
            return null;
        }
        finally
        {
            _open.Remove(reference);
            _currentReference = before;
        }
    }

    private RawHoconValue? Find(RawHoconValue node, ReadOnlySpan<string> path, int hops, int depth)
    {
        // Counted as values: layered references that point at each other would else double the work with each hop.
        if (depth > HoconLimits.Depth || hops > HoconLimits.Depth || ++_values > HoconLimits.Values) return null;
        if (path.IsEmpty) return node;
        switch (node)
        {
            case RawObject o:
                return o.Fields.TryGetValue(path[0], out var field) ? Find(field.Value, path[1..], hops, depth + 1) : null;
            case RawReference r:
                return Find(root, r.Path, hops + 1, depth + 1) is { } target && !ReferenceEquals(target, r)
                    ? Find(target, path, hops + 1, depth + 1)
                    : null;
            case RawLayers l:
                var upper = Find(l.Upper, path, hops + 1, depth + 1);
                var lower = Find(l.Lower, path, hops + 1, depth + 1);
                return upper is null ? lower : lower is null ? upper : new RawLayers(upper.Origin, lower, upper);
            default:
                return null;
        }
    }

    private static HoconValue? Merge(HoconValue? lower, HoconValue? upper)
    {
        if (upper is null) return lower;
        if (lower is not HoconObject below || upper is not HoconObject above) return upper;
        var fields = new OrderedDictionary<string, HoconField>(below.Fields);
        foreach (var (key, field) in above.Fields)
            fields[key] = fields.TryGetValue(key, out var old) ? new(field.KeyOrigin, Merge(old.Value, field.Value)!) : field;
        return new HoconObject(above.Origin, fields);
    }

    /// <summary>
    /// The path of a value. Its text is built only for errors and unset variables, because building it for every value would take quadratic
    /// time.
    /// </summary>
    private sealed class ValuePath(ValuePath? outer, string name, int? item)
    {
        public static readonly ValuePath Root = new(null, "", null);

        public ValuePath Key(string inner) => new(this, inner, null);

        public ValuePath Item(int number) => new(this, "", number);

        public override string ToString()
        {
            var before = outer?.ToString() ?? "";
            if (item is { } number) return $"{before}[{number}]";
            return before.Length > 0 ? $"{before}.{name}" : name;
        }
    }
}
