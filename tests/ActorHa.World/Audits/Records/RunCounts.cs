using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What has happened in a run, for its report and for the checks at its end.</summary>
public sealed class RunCounts(WorldModel world) : AuditPart(world)
{
    private static readonly TimeSpan LateAfter = TimeSpan.FromSeconds(3);

    /// <summary>Entries by their rule.</summary>
    public Dictionary<string, int> Rules { get; } = [];

    /// <summary>Events by their kind.</summary>
    public Dictionary<string, int> Events { get; } = [];

    /// <summary>What may rightly undo a promise: orders, and entries that were committed long after they were decided.</summary>
    public int Disturbances { get; private set; }

    /// <summary>Steps of failbacks, and restarts of failed guests. A cluster at rest may begin them, but they undo no promise.</summary>
    public int OwnChanges { get; private set; }

    /// <summary>VM processes that have ended because their VM was migrated away.</summary>
    public int Departures { get; internal set; }

    /// <summary>Power-offs of hosts that their own watchdog had not reset before.</summary>
    public int HitsWithoutReset { get; private set; }

    internal void PoweredOff(SimMachine target)
    {
        World.Hits.Add((target.Name, Now));
        if (World.Member(target.Name).Watchdog.Resets == 0) HitsWithoutReset++;
    }

    internal override void OnEntry(ClusterState before, SimMember by, JournalEntry entry)
    {
        Rules[entry.Command] = Rules.GetValueOrDefault(entry.Command) + 1;
        if (Now - Audit.Appends.DecidedAt(by) > LateAfter) Disturbances++;
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        var kind = e.GetType().Name;
        Events[kind] = Events.GetValueOrDefault(kind) + 1;
        if (IsOwnChange(s, entry, e)) OwnChanges++;
        else if (IsOrder(e)) Disturbances++;
    }

    private static bool IsOwnChange(ClusterState s, JournalEntry entry, Event e) => e switch
    {
        GuestRestartOrdered => true,
        VmMoveOrdered => entry.Command == "failback",
        VmOperationBegan { Migration.IsOurs: true } began => s.Vm(began.Vm).Move?.Operator == "failback",
        _ => false,
    };

    private static bool IsOrder(Event e) => e is VmWanted or VmMoveOrdered or VmOperationBegan or MaintenanceBegan or ConfigurationApplied
        or ClusterStopBegan or AgentStopAnnounced or HostLeaving or StandbyBegan or StandbyEnded or JournalRestored
        or FenceRequested { Reason: not FenceReason.SilentHost } or FenceReasonChanged { Operator: not null }
        or ProtectionBegan or ProtectionEnded;
}
