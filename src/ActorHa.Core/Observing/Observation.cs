namespace ActorHa.Core;

/// <summary>What the journal holds of a cluster in observe mode.</summary>
/// <param name="Index">The entry that began it.</param>
public sealed record Observation(long Index);

/// <summary>A new cluster begins in observe mode.</summary>
[Since("0.3.0")]
public sealed record ObservationBegan(string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.IsObserving ? s : s with { Observation = new(index) };
}
