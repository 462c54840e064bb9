using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>The outcome of importing an item of a source file.</summary>
internal enum ImportFindingKind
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
internal sealed record ImportFinding(Origin At, ImportFindingKind Fate, string Text);

/// <summary>The import's report for the operator. Every item that is left out gets a line, and no line contains a secret.</summary>
internal sealed class ImportReport
{
    private const int MaxText = 1000;
    private readonly List<ImportFinding> _findings = [];

    public IReadOnlyList<ImportFinding> Findings => _findings;

    public void TakenOver(Origin at, string text) => _findings.Add(new(at, ImportFindingKind.TakenOver, text));

    public void Changed(Origin at, string text) => _findings.Add(new(at, ImportFindingKind.Changed, text));

    public void LeftOut(Origin at, string text) => _findings.Add(new(at, ImportFindingKind.LeftOut, text));

    public void Unsafe(Origin at, string text) => _findings.Add(new(at, ImportFindingKind.Unsafe, text));

    /// <summary>One line for each finding. The unsafe ones come last, next to the prompt.</summary>
    public IEnumerable<string> Lines() => _findings
        .OrderBy(f => f.Fate)
        .Select(f => PlainText.Of($"{f.At.File}:{f.At.Line}: {WordOf(f.Fate)}: {PlainText.Short(f.Text, MaxText)}"));

    /// <summary>The number of findings of each kind.</summary>
    public string Summary() =>
        string.Join(", ", Enum.GetValues<ImportFindingKind>().Select(f => $"{_findings.Count(x => x.Fate == f)} {WordOf(f)}"));

    private static string WordOf(ImportFindingKind fate) => fate switch
    {
        ImportFindingKind.TakenOver => "imported",
        ImportFindingKind.Changed => "changed",
        ImportFindingKind.LeftOut => "left out",
        _ => "unsafe",
    };
}
