namespace ActorHa.Core;

/// <summary>
/// A past fact, recorded in the journal. Each event and its <see cref="Apply"/> are in the folder of their subject. The type's name is
/// stored in the journal, and never changes.
/// </summary>
public abstract record Event
{
    /// <summary>
    /// The state after this fact. Pure and total: a fact that no longer applies changes nothing. It never throws, because every member must
    /// be able to replay every journal, even one written by a faulty member.
    /// </summary>
    /// <param name="s">The state before.</param>
    /// <param name="index">Index of the entry that holds the fact.</param>
    public abstract ClusterState Apply(ClusterState s, long index);
}
