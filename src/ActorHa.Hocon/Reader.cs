namespace ActorHa.Hocon;

/// <summary>
/// Typed reading of a tree. It collects all errors, and it remembers which keys were asked for: what nobody asked for
/// is an unknown key, which <see cref="Finish"/> refuses. A misspelt key that is silently ignored would leave a
/// default in force that nobody wanted.
/// </summary>
public sealed class Reader
{
    private readonly List<HoconError> _errors;
    private readonly List<Section> _sections = [];

    /// <summary>Reads <paramref name="document"/>, whose own errors come first.</summary>
    /// <param name="document">The parsed document.</param>
    /// <param name="defaults">Defaults with the same keys (<c>reference.conf</c>), or null.</param>
    public Reader(HoconDocument document, HoconObject? defaults = null)
    {
        _errors = [.. document.Errors];
        Broken = _errors.Count > 0;
        Root = Open(document.Root, defaults, "", document.Root.Origin);
    }

    /// <summary>The whole file.</summary>
    public Section Root { get; }

    /// <summary>The text itself was wrong: keys may be missing only because their line could not be read.</summary>
    public bool Broken { get; }

    /// <summary>Errors so far.</summary>
    public IReadOnlyList<HoconError> Errors => _errors;

    /// <summary>Dotted paths of all keys that were asked for so far.</summary>
    public IReadOnlyCollection<string> Asked =>
        [.. _sections.SelectMany(s => s.AskedKeys.Select(s.PathOf)).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Refuses unknown keys and gives all errors in the order of the file.</summary>
    public IReadOnlyList<HoconError> Finish()
    {
        foreach (var section in _sections.ToArray()) section.RefuseUnknown();
        return [.. _errors.OrderBy(e => e.Origin.File, StringComparer.Ordinal).ThenBy(e => e.Origin.Line).ThenBy(e => e.Origin.Column)];
    }

    /// <summary>Adds an error. What is wrong is reported once: a second error of the same key and place is dropped.</summary>
    public void Refuse(HoconError error)
    {
        if (_errors.Count < HoconLimits.Errors
            && !_errors.Exists(e => e.Origin == error.Origin && e.Key == error.Key && e.Expected == error.Expected))
            _errors.Add(error);
    }

    /// <summary>Removes the errors about a missing key and its children. The caller then reports the cause.</summary>
    internal void ForgetOf(string key) =>
        _errors.RemoveAll(e => e.Key == key || e.Key.StartsWith($"{key}.", StringComparison.Ordinal));

    /// <summary>Removes the errors about missing keys of the object at this position. The caller then reports the cause.</summary>
    internal void ForgetMissing(Origin origin) => _errors.RemoveAll(e => e.Origin == origin && e.Found == Section.Nothing);

    internal Section Open(HoconObject? node, HoconObject? defaults, string path, Origin origin, bool silent = false)
    {
        var section = new Section(this, node, defaults, path, origin, silent);
        _sections.Add(section);
        return section;
    }
}
