using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Says for the history what the configuration of the same entry has changed. It changes no state, and has no secrets.</summary>
/// <param name="Vm">The guest that these changes concern; null for those of the rest of the cluster.</param>
/// <param name="Changes">One line for each key.</param>
[Since("0.9.0")]
public sealed record ConfigurationChanged(VmName? Vm, ImmutableArray<string> Changes) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s;
}
