using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Nothing is written that a member could not read. Its version comes from the world, and not from the journal.</summary>
internal sealed class VersionAudit(WorldModel world) : GuaranteeAudit(world, "version")
{
    /// <summary>Nothing waits for a member that has never joined. A real one would have to be upgraded before it could join.</summary>
    private readonly HashSet<SimMember> _tooLate = [];

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        foreach (var member in World.Members.Where(IsToRead))
            foreach (var addition in SchemaAdditions.In(e).Where(addition => addition.Since > member.AgentVersion))
            {
                if (!s.Agents.ContainsKey(member.Name)) _tooLate.Add(member);
                if (_tooLate.Contains(member)) continue;
                Breach($"{entry.Who} writes {addition.Name}, which {member.Name} cannot read with version {member.AgentVersion}");
            }
    }

    /// <summary>A member of the previous release may return with it. An older one is upgraded before its agent starts again.</summary>
    private static bool IsToRead(SimMember member) =>
        member.IsConfigured
        && member.AgentVersion < Readers.Today
        && (member.AgentVersion >= Readers.Previous || member.Mind is not null);
}
