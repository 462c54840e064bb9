using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Collects the problems of a configuration that can be parsed. A fault could destroy a disk or prevent a failover: the file cannot be
/// applied, but a configuration already in force stays valid. A warning may be intended, and is only printed.
/// </summary>
public sealed class ConfigWarnings
{
    private readonly List<HoconError> _faults = [], _warnings = [];

    /// <summary>The problems that prevent applying the file, in file order.</summary>
    public IReadOnlyList<HoconError> Faults => InOrder(_faults);

    /// <summary>The problems that may be intended, in file order.</summary>
    public IReadOnlyList<HoconError> Warnings => InOrder(_warnings);

    internal void Fault(Origin at, string key, string found, string expected, string why = "") =>
        Add(_faults, new(at, key, found, expected, why));

    internal void Warn(Origin at, string key, string found, string expected, string why = "") =>
        Add(_warnings, new(at, key, found, expected, why));

    internal void Warn(IEnumerable<HoconError> doubts)
    {
        foreach (var doubt in doubts) Add(_warnings, doubt);
    }

    private static void Add(List<HoconError> to, HoconError doubt)
    {
        if (to.Count < HoconLimits.Errors && !to.Contains(doubt)) to.Add(doubt);
    }

    private static HoconError[] InOrder(List<HoconError> doubts) =>
        [.. doubts.OrderBy(d => d.Origin.File, StringComparer.Ordinal).ThenBy(d => d.Origin.Line).ThenBy(d => d.Origin.Column)];
}
