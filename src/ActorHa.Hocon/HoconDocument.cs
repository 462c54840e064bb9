namespace ActorHa.Hocon;

/// <summary>
/// A file that was read: a tree with the place of every value, or the list of what is wrong. The subset of HOCON:
/// comments (<c>#</c>, <c>//</c>), nested and dotted keys, <c>=</c>, <c>:</c> or nothing before <c>{</c>, quoted,
/// triple-quoted and unquoted texts, lists, <c>include "file"</c>, <c>${path}</c> and <c>${?path-or-VARIABLE}</c> as a whole value.
/// The same key again: objects merge, else the later one wins, as HOCON has it. Not in the subset, and refused by
/// name: null, <c>+=</c>, joined values, <c>include url/file/classpath</c>.
/// Paths in <c>${}</c> count from the root of the whole, also in an included file.
/// </summary>
/// <param name="Root">The tree; what could not be read is missing from it.</param>
/// <param name="Errors">All that is wrong, in the order of the files; empty = the tree is whole.</param>
/// <param name="SelfContained">False if the text includes a file or refers to the environment.</param>
/// <param name="Text">The text as it was read.</param>
public sealed record HoconDocument(HoconObject Root, IReadOnlyList<HoconError> Errors, bool SelfContained, string Text)
{
    /// <summary>
    /// Keys that one file sets twice, without dots or references. HOCON merges them or takes the later one; callers may want to warn.
    /// </summary>
    public IReadOnlyList<HoconTwice> Twice { get; init; } = [];

    /// <summary>Keys that refer to an unset environment variable, and are therefore missing from the tree.</summary>
    public IReadOnlyList<string> Unset { get; init; } = [];

    /// <summary>Reads a file. Never throws for what the file or the file system says: that becomes errors.</summary>
    public static HoconDocument Load(string path, HoconSources? sources = null)
    {
        sources ??= HoconSources.System;
        try
        {
            return Parse(sources.ReadFile(path), path, sources);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var origin = new Origin(path, 1, 1);
            return new(HoconObject.Empty(origin), [new(origin, "", PatientFile.WhyNot(e), "a configuration file")], true, "");
        }
    }

    /// <summary>Reads a text. Never throws for what the text says.</summary>
    /// <param name="text">The text.</param>
    /// <param name="file">The file's name, for messages, and its folder, for includes.</param>
    /// <param name="sources">The source of included files and environment variables; by default there is none.</param>
    public static HoconDocument Parse(string text, string file, HoconSources? sources = null)
    {
        sources ??= HoconSources.None;
        var errors = new ErrorList();
        var parser = new HoconParser(sources, errors);
        var raw = parser.ReadFile(text, file);
        var resolver = new HoconReferenceResolver(raw, sources, errors);
        var root = errors.Full ? HoconObject.Empty(raw.Origin) : resolver.ResolveRoot();
        return new(root, errors.All, !parser.Included && !resolver.AskedEnvironment, text)
        {
            Twice = parser.Twice,
            Unset = resolver.Unset,
        };
    }

    /// <summary>The tree, or an exception with all errors.</summary>
    /// <exception cref="HoconException">Something is wrong with the text.</exception>
    public HoconObject Whole() => Errors.Count == 0 ? Root : throw new HoconException(Errors);
}

/// <summary>A key that stands twice in one file.</summary>
/// <param name="Key">The whole key.</param>
/// <param name="First">Where it stands first.</param>
/// <param name="Second">Where it stands again.</param>
/// <param name="Merged">Both are objects, and count together; else the later one counts alone.</param>
public sealed record HoconTwice(string Key, Origin First, Origin Second, bool Merged);

/// <summary>Errors up to the bound.</summary>
internal sealed class ErrorList
{
    private readonly List<HoconError> _errors = [];

    public bool Full => _errors.Count >= HoconLimits.Errors;

    public IReadOnlyList<HoconError> All => _errors;

    public void Add(Origin origin, string key, string found, string expected, string why = "")
    {
        if (!Full) _errors.Add(new(origin, key, found, expected, why));
    }
}
