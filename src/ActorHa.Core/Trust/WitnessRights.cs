namespace ActorHa.Core;

/// <summary>
/// What counts without a host's signature. None of it holds code, changes the members, frees a VM or gives up data. A new event is for
/// hosts alone until it is listed here.
/// </summary>
internal static class WitnessRights
{
    /// <summary>Whether this member may record these events. They must not bring in a name, which would reach the drivers.</summary>
    public static bool Allow(ClusterState s, MemberName who, IReadOnlyList<Event> events)
    {
        if (!s.Config.Witnesses.Contains(who) || !events.All(e => Allow(s, who, e))) return false;
        var after = s.Evolve(events, s.Index + 1);
        return after.Vms.Keys.All(s.Vms.ContainsKey) && after.Hosts.Keys.All(s.Hosts.ContainsKey);
    }

    private static bool Allow(ClusterState s, MemberName who, Event e) => e switch
    {
        AgentStarted own => own.Member == who,
        AgentStopAnnounced own => own.Member == who,
        GuestChecked own => own.Member == who,
        RotationStepDone own => own.Member == who,
        SecretReceived own => own.Member == who,
        VmGivenBack back => !back.IsReleased && s.Config.Vms.ContainsKey(back.Vm) && s.Config.Hosts.ContainsKey(back.Host),
        _ => IsOfFencing(e) || IsOfOperators(e) || IsOfObserving(e),
    };

    /// <summary>All but the proof: see <see cref="ProofReported"/>.</summary>
    private static bool IsOfFencing(Event e) => e
        is FenceRequested or FenceChallenged or FenceSwitching or FenceProgressed or FenceLevelFailed or FenceStalled or FenceEnded
        or FenceWithdrawn or FenceHalfProven or ProofReported or FencingDisarmed or PowerOnOrdered or PowerOnEnded
        or FenceReasonChanged or HostKeptOff or FenceDisputedByPeer or PowerOffsExpired or PowerFound;

    private static bool IsOfOperators(Event e) => e
        is VmWanted or VmMoveOrdered or VmMovePlanned or VmMoveDropped or VmKeptOnHost or VmGroupMoveBegan or VmGroupMoveEnded
        or VmOperationOverridden or GuestChecksPaused or StandbyBegan or StandbyEnded or HostReleased or MaintenanceBegan
        or MaintenanceEnded or VmSearchBegan or ClusterStopBegan or ClusterStopEnded or ProtectionBegan or ProtectionEnded
        or StandbyModeSet;

    private static bool IsOfObserving(Event e) => e
        is WouldRequestFence or WouldWithdrawFence or WouldPowerOff or OutageBegan or OutageEnded or SilenceObserved
        or HostSilencesRecorded;
}
