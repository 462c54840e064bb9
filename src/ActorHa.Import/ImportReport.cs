using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>What the import has done with an item of a source file.</summary>
internal enum Fate
{
    /// <summary>The item was imported with the same meaning.</summary>
    TakenOver,

    /// <summary>The item was imported, but its name or its behaviour differs.</summary>
    Changed,

    /// <summary>The item was not imported.</summary>
    LeftOut,

    /// <summary>The item may prevent a failover, lose data or run a VM twice, unless the operator deals with it.</summary>
    Unsafe,
}

/// <summary>One line of the report.</summary>
internal sealed record Finding(Origin At, Fate Fate, string Text);

/// <summary>The import's report for the operator. Every item that is left out gets a line, and no line contains a secret.</summary>
internal sealed class ImportReport
{
    private const int MaxText = 1000;
    private readonly List<Finding> _findings = [];

    public IReadOnlyList<Finding> Findings => _findings;

    public void TakenOver(Origin at, string text) => _findings.Add(new(at, Fate.TakenOver, text));

    public void Changed(Origin at, string text) => _findings.Add(new(at, Fate.Changed, text));

    public void LeftOut(Origin at, string text) => _findings.Add(new(at, Fate.LeftOut, text));

    public void Unsafe(Origin at, string text) => _findings.Add(new(at, Fate.Unsafe, text));

    /// <summary>One line for each finding. The unsafe ones come last, next to the prompt.</summary>
    public IEnumerable<string> Lines() => _findings
        .OrderBy(f => f.Fate)
        .Select(f => PlainText.Of($"{f.At.File}:{f.At.Line}: {WordOf(f.Fate)}: {PlainText.Short(f.Text, MaxText)}"));

    /// <summary>The number of findings of each kind.</summary>
    public string Summary() => string.Join(", ", Enum.GetValues<Fate>().Select(f => $"{_findings.Count(x => x.Fate == f)} {WordOf(f)}"));

    private static string WordOf(Fate fate) => fate switch
    {
        Fate.TakenOver => "imported",
        Fate.Changed => "changed",
        Fate.LeftOut => "left out",
        _ => "unsafe",
    };
}
