using ActorHa.Core;

namespace ActorHa.World;

/// <summary>A check, or a record that several checks share. It sees every committed entry.</summary>
public abstract class AuditPart(WorldModel world)
{
    private protected WorldModel World { get; } = world;

    private protected Audit Audit => World.Audit;

    private protected Instant Now => World.Time.Now;

    /// <summary>The state after the newest entry.</summary>
    private protected ClusterState State => World.Journal.State;

    /// <summary>The rate of the fastest clock. A member that waits does so by its own.</summary>
    private protected double FastestClock => World.Members.Max(member => member.Machine.ClockRate);

    /// <summary>An entry was committed. Its events follow one by one.</summary>
    internal virtual void OnEntry(ClusterState before, SimMember by, JournalEntry entry) { }

    /// <summary>One event of an entry, with the state before that event.</summary>
    internal virtual void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e) { }

    /// <summary>Drops the records of which a restored journal cannot know: <see cref="Exemption.LostEntries"/>.</summary>
    internal virtual void OnEntriesLost() { }

    /// <inheritdoc cref="Audit.Exempt"/>
    private protected bool Exempt(Exemption exemption, bool when = true) => Audit.Exempt(exemption, when);
}

/// <summary>Checks one guarantee. All its findings carry that guarantee's number.</summary>
public abstract class GuaranteeAudit(WorldModel world, string guarantee) : AuditPart(world)
{
    private protected void Breach(string what) => Audit.Breach(guarantee, what);
}
