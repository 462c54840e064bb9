using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I7: every action, and every refusal to act, has a reason.</summary>
internal sealed class ReasonAudit(WorldModel world) : GuaranteeAudit(world, "I7")
{
    public void Refused(MemberName by, IEnumerable<Refusal> refusals)
    {
        Audit.Checks++;
        if (refusals.Any(refusal => refusal.Because.Length == 0 || refusal.Subject.Length == 0)) Breach($"{by} refuses without a reason");
    }

    internal override void OnEntry(ClusterState before, SimMember by, JournalEntry entry)
    {
        if (entry.Because.Length == 0) Breach($"entry {entry.Index} has no reason");
    }
}
