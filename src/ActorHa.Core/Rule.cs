using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>A rule: adds its refusals, and returns what to record, or null.</summary>
internal delegate Decision? Rule(ClusterState s, View v, Refusals no);

/// <summary>The modes of the cluster in which a rule is evaluated.</summary>
[Flags]
internal enum Modes
{
    None = 0,
    Normal = 1,
    Maintenance = 2,
    Stopped = 4,
    Observing = 8,
    Protected = Normal | Maintenance | Stopped,
    All = Protected | Observing,
}

/// <summary>Collects the refusals of one run of the rules.</summary>
internal sealed class Refusals
{
    private ImmutableArray<Refusal>.Builder? _all;

    public ImmutableArray<Refusal> All => _all?.ToImmutable() ?? [];

    /// <summary>Adds a refusal that is temporary or expected. Returns null, so that a rule can return the result.</summary>
    public Decision? Say(string subject, string because) => Add(new(subject, because));

    /// <summary>Adds a refusal that raises an alarm.</summary>
    public Decision? Alarm(AlarmKind page, string subject, string because) => Add(new(subject, because, page));

    /// <summary>Adds a refusal.</summary>
    public Decision? Add(Refusal refusal)
    {
        (_all ??= ImmutableArray.CreateBuilder<Refusal>()).Add(refusal);
        return null;
    }
}
