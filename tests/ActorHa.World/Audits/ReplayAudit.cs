using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Members that have read the same entries have the same state, and a replay of the journal gives that state.</summary>
public sealed class ReplayAudit(WorldModel world) : GuaranteeAudit(world, "replay")
{
    /// <summary>Replays from the start, and from the state as it would have been stored halfway.</summary>
    public void CompareStates()
    {
        Audit.Checks++;
        var (s, stored, half) = (ClusterState.Empty, ClusterState.Empty, World.Journal.Count / 2);
        foreach (var entry in World.Journal.Entries)
        {
            s = s.Evolve(entry);
            stored = entry.Index == half ? JournalCodec.DecodeState(JournalCodec.Encode(s)) : stored.Evolve(entry);
            foreach (var member in World.Members.Where(member => HasReadUpTo(member, entry)))
                if (Differ(member.Mind!.State, s)) Breach($"{member.Name} has another state after entry {entry.Index}");
        }
        if (World.Journal.Count > 0 && Differ(s, State)) Breach("replaying from the start gives another state");
        if (Differ(stored, s)) Breach($"replaying from the stored state after entry {half} gives another state");
    }

    /// <summary>A member that has been cut off since before a restore has read other entries under the same indexes.</summary>
    private static bool HasReadUpTo(SimMember member, JournalEntry entry) =>
        member.Mind is { ReadOnly: null, State.Index: > 0, Head: var head } && head.Index == entry.Index && head.Lineage == entry.Lineage;

    private static bool Differ(ClusterState one, ClusterState other) => JournalCodec.Hash(one) != JournalCodec.Hash(other);
}
