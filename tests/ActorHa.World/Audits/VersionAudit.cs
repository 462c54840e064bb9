using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Nothing is written that a member could not read. Its version comes from the world, and not from the journal.</summary>
internal sealed class VersionAudit(WorldModel world) : GuaranteeAudit(world, "version")
{
    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        foreach (var member in World.Members.Where(member => member.AgentVersion < Readers.Today && member.IsConfigured))
            foreach (var addition in SchemaAdditions.In(e).Where(addition => addition.Since > member.AgentVersion))
                Breach($"{entry.Who} writes {addition.Name}, which {member.Name} cannot read with version {member.AgentVersion}");
    }
}
