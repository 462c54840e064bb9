using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>What became of something that stood in a source.</summary>
internal enum Fate
{
    /// <summary>It says the same here.</summary>
    TakenOver,

    /// <summary>It is here, and says or does something else.</summary>
    Changed,

    /// <summary>It is not here.</summary>
    LeftOut,

    /// <summary>It may stop a recovery, lose data or run a virtual machine twice until a person has looked at it.</summary>
    Unsafe,
}

/// <summary>One line of the report.</summary>
internal sealed record Finding(Origin At, Fate Fate, string Text);

/// <summary>
/// What an import tells the person who has to answer for its result. Nothing that stood in a source disappears without a line here; a
/// secret never stands in one.
/// </summary>
internal sealed class ImportReport
{
    private const int MostText = 1000;
    private readonly List<Finding> findings = [];

    /// <summary>All that was found.</summary>
    public IReadOnlyList<Finding> Findings => findings;

    public void TakenOver(Origin at, string text) => findings.Add(new(at, Fate.TakenOver, text));

    public void Changed(Origin at, string text) => findings.Add(new(at, Fate.Changed, text));

    public void LeftOut(Origin at, string text) => findings.Add(new(at, Fate.LeftOut, text));

    public void Unsafe(Origin at, string text) => findings.Add(new(at, Fate.Unsafe, text));

    /// <summary>One line a finding; what a person must look at stands last, next to the prompt.</summary>
    public IEnumerable<string> Lines() => findings
        .OrderBy(f => f.Fate)
        .Select(f => PlainText.Of($"{f.At.File}:{f.At.Line}: {WordOf(f.Fate)}: {PlainText.Short(f.Text, MostText)}"));

    /// <summary>How much of each.</summary>
    public string Summary() => string.Join(", ", Enum.GetValues<Fate>().Select(f => $"{findings.Count(x => x.Fate == f)} {WordOf(f)}"));

    private static string WordOf(Fate fate) => fate switch
    {
        Fate.TakenOver => "imported",
        Fate.Changed => "changed",
        Fate.LeftOut => "left out",
        _ => "unsafe",
    };
}
