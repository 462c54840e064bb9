namespace ActorHa.Hocon;

// The tree before substitution: a reference may point forward, so nothing can be resolved while reading.

internal closed record RawHoconValue(Origin Origin);

internal sealed record RawScalar(Origin Origin, string Text, bool Quoted) : RawHoconValue(Origin);

internal sealed record RawList(Origin Origin, List<RawHoconValue> Items) : RawHoconValue(Origin);

/// <summary><c>${path}</c> or <c>${?path}</c>.</summary>
internal sealed record RawReference(Origin Origin, string[] Path, bool Optional) : RawHoconValue(Origin)
{
    public string Text => $"${{{(Optional ? "?" : "")}{string.Join('.', Path)}}}";
}

/// <summary>Two values of one key, of which one is a reference. They are merged when references are resolved.</summary>
internal sealed record RawLayers(Origin Origin, RawHoconValue Lower, RawHoconValue Upper) : RawHoconValue(Origin);

/// <param name="KeyOrigin">Where its key stands.</param>
/// <param name="Value">The field's value.</param>
/// <param name="Plain">The field was written without a dotted key, so a repetition in the same file is probably a mistake.</param>
internal sealed record RawField(Origin KeyOrigin, RawHoconValue Value, bool Plain = false);

internal sealed record RawObject(Origin Origin) : RawHoconValue(Origin)
{
    public OrderedDictionary<string, RawField> Fields { get; } = [];

    /// <summary>Adds a field; the same key again merges or replaces.</summary>
    /// <param name="key">The field's key.</param>
    /// <param name="added">The field.</param>
    /// <param name="twice">Collects the keys that one file sets twice.</param>
    /// <param name="path">Computes the full key. It is called only for duplicates, because keys may be long and many.</param>
    public void Add(string key, RawField added, List<HoconTwice>? twice = null, Func<string>? path = null)
    {
        if (!Fields.TryGetValue(key, out var old))
        {
            Fields.Add(key, added);
            return;
        }
        var isTwice = old.Plain && added.Plain && old.KeyOrigin.File == added.KeyOrigin.File && old.KeyOrigin != added.KeyOrigin;
        var isReference = old.Value is RawReference or RawLayers || added.Value is RawReference;
        if (isTwice && !isReference && twice?.Count < HoconLimits.Errors)
            twice.Add(new(path!(), old.KeyOrigin, added.KeyOrigin, Merged: old.Value is RawObject && added.Value is RawObject));
        Fields[key] = new(added.KeyOrigin, Layer(old.Value, added.Value, twice, path), old.Plain && added.Plain);
    }

    private static RawHoconValue Layer(RawHoconValue lower, RawHoconValue upper, List<HoconTwice>? twice, Func<string>? path)
    {
        switch (lower, upper)
        {
            case (RawObject below, RawObject above):
                foreach (var (key, field) in above.Fields) below.Add(key, field, twice, path is null ? null : () => $"{path()}.{key}");
                return below;
            case (RawReference or RawLayers, RawObject): // the reference may turn out to be an object
            case (_, RawReference):                      // the reference may turn out to be nothing
                return new RawLayers(upper.Origin, lower, upper);
            default:
                return upper;
        }
    }
}
