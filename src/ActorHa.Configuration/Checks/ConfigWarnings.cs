using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Collects the problems of a configuration that can be parsed. A fault could destroy a disk, prevent a failover or leak a secret: the
/// file cannot be applied, but a configuration already in force stays valid. A warning may be intended, and is only printed.
/// </summary>
public sealed class ConfigWarnings
{
    private readonly List<HoconError> _faults = [], _warnings = [];
    private readonly List<(HoconError Fault, string Value)> _secrets = [];
    private readonly Queue<Action> _postponed = [];

    /// <summary>The problems that prevent applying the file, in file order.</summary>
    public IReadOnlyList<HoconError> Faults => InOrder([.. Completed()._faults, .. Secrets]);

    /// <summary>Those faults that are secrets. Their messages do not repeat them.</summary>
    public IReadOnlyList<HoconError> Secrets => InOrder(Completed()._secrets.Select(secret => secret.Fault).Distinct());

    /// <summary>The problems that may be intended, in file order.</summary>
    public IReadOnlyList<HoconError> Warnings => InOrder(Completed()._warnings);

    /// <summary>
    /// The faults of a change to a configuration. A secret that is in force is none: the journal has it already, and a refusal would keep
    /// guests from being added and members from being replaced.
    /// </summary>
    /// <param name="inForce">The text that is changed; null = none.</param>
    public IReadOnlyList<HoconError> FaultsOfChange(string? inForce)
    {
        if (Secrets.Count == 0 || inForce is null) return Faults;
        var before = ClusterConfigReader.Parse(inForce).Doubts.Completed();
        var known = before._secrets.Select(secret => (secret.Fault.Key, secret.Value)).ToHashSet();
        var added = _secrets.Where(secret => !known.Contains((secret.Fault.Key, secret.Value))).Select(secret => secret.Fault);
        return InOrder([.. _faults, .. added.Distinct()]);
    }

    /// <summary>Runs a check only when its result is asked for. Most readers of a configuration in force never ask.</summary>
    internal void Postpone(Action check) => _postponed.Enqueue(check);

    internal void Secret(Origin at, string key, WrittenSecret secret, string instead)
    {
        const string why = "every member keeps this configuration, and actorha config show prints it";
        _secrets.Add((new(at, key, $"a secret ({secret.Name})", instead, why), secret.Value));
    }

    internal void Fault(Origin at, string key, string found, string expected, string why = "") =>
        Add(_faults, new(at, key, found, expected, why));

    internal void Warn(Origin at, string key, string found, string expected, string why = "") =>
        Add(_warnings, new(at, key, found, expected, why));

    internal void Warn(IEnumerable<HoconError> doubts)
    {
        foreach (var doubt in doubts) Add(_warnings, doubt);
    }

    private ConfigWarnings Completed()
    {
        while (_postponed.TryDequeue(out var check)) check();
        return this;
    }

    private static void Add(List<HoconError> to, HoconError doubt)
    {
        if (to.Count < HoconLimits.Errors && !to.Contains(doubt)) to.Add(doubt);
    }

    private static HoconError[] InOrder(IEnumerable<HoconError> doubts) =>
        [.. doubts.OrderBy(d => d.Origin.File, StringComparer.Ordinal).ThenBy(d => d.Origin.Line).ThenBy(d => d.Origin.Column)];
}
