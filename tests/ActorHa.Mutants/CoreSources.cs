namespace ActorHa.Mutants;

/// <summary>
/// The sources of the core. A place in them is found by its member and its expression, whatever file, line and format they are in.
/// </summary>
public sealed class CoreSources
{
    private readonly Dictionary<string, string> _texts;
    private readonly List<Member> _members;

    /// <summary>These files: path and text.</summary>
    public CoreSources(IEnumerable<KeyValuePair<string, string>> texts)
    {
        _texts = new(texts);
        _members = [.. _texts.OrderBy(t => t.Key, StringComparer.Ordinal).SelectMany(t => Member.Of(t.Key, t.Value))];
    }

    /// <summary>Path and text of each file.</summary>
    public IReadOnlyDictionary<string, string> Texts => _texts;

    /// <summary>Those of a repository.</summary>
    public static CoreSources Read(string repository)
    {
        var core = Path.Combine(repository, "src", "ActorHa.Core");
        var folders = Directory.GetDirectories(core).Where(d => Path.GetFileName(d) is not ("bin" or "obj"));
        var files = folders
            .SelectMany(d => Directory.GetFiles(d, "*.cs", SearchOption.AllDirectories))
            .Concat(Directory.GetFiles(core, "*.cs"));
        return new(files.Select(f => KeyValuePair.Create(Path.GetRelativePath(repository, f).Replace('\\', '/'), File.ReadAllText(f))));
    }

    /// <summary>All members of this name, as they are compared: overloads, parts.</summary>
    public string Text(string member) => string.Join('\n', _members.Where(m => m.IsCalled(member)).Select(m => Squeezed.Of(m.Tokens)));

    /// <summary>The one place of an expression in a member; null, and why, where there is none or more than one.</summary>
    public Place? Find(string member, string expression, out string whyNot)
    {
        var wanted = Squeezed.Of(expression);
        var called = _members.FindAll(m => m.IsCalled(member));
        var places = called.SelectMany(m => m.All(wanted)).ToList();
        whyNot = places.Count switch
        {
            1 => "",
            0 when called.Count == 0 => $"src/ActorHa.Core has no member {member}{Elsewhere(wanted)}",
            0 => $"{member} does not hold \"{expression}\"{Elsewhere(wanted)}",
            _ => $"{member} holds \"{expression}\" {places.Count} times ({string.Join(", ", places.Select(Line))}): "
                + "say more of what stands around it",
        };
        return whyNot.Length == 0 ? places[0] : null;
    }

    /// <summary>The file with something else at this place.</summary>
    public string Replace(Place place, string text)
    {
        var source = _texts[place.Member.File];
        return source[..place.Start] + text + source[place.End..];
    }

    /// <summary>File and line.</summary>
    public string Line(Place place) => $"{place.Member.File}:{_texts[place.Member.File].AsSpan(0, place.Start).Count('\n') + 1}";

    private string Elsewhere(Squeezed wanted)
    {
        var others = _members.SelectMany(m => m.All(wanted)).Select(p => p.Member.Name).Distinct().ToList();
        return others.Count is 0 or > 3 ? "" : $"; it stands in {string.Join(", ", others)}";
    }
}
