namespace ActorHa.Core;

/// <summary>
/// Conditions that no entry may violate. Every member checks every entry, in the simulator and in production. A violation means a bug: the
/// member becomes read-only and raises an alarm.
/// </summary>
public static class Invariants
{
    /// <summary>The broken invariant, or null.</summary>
    public static string? Breach(ClusterState before, JournalEntry entry, ClusterState after)
    {
        var s = before;
        foreach (var e in entry.Events)
        {
            if (Breach(s, e) is { } breach) return breach;
            s = e.Apply(s, entry.Index);
        }
        // I4: never two open requests in opposite directions; of two hosts, at most one has a fence pending.
        var closed = after.Config.Hosts.Keys.Count(h => after.Host(h).TakesFenceSlot);
        return closed > FenceBrake.MaxClosed(after) ? $"I4: {closed} hosts are closed at once" : null;
    }

    private static string? Breach(ClusterState s, Event e) => CheckMode(s, e) ?? e switch
    {
        VmAssigned assigned => CheckAssignment(s, assigned),
        VmStarting starting => CheckStart(s, starting),
        VmStartGranted granted => CheckGrant(s, granted),
        VmHandedOver handedOver => CheckHandOver(s, handedOver),
        VmSearchEnded ended => CheckEndOfSearch(s, ended.Vm),
        VmAdopted adopted => CheckAdoption(s, adopted),
        HostReported reported => CheckReport(s, reported),
        HostAdmitted admitted => CheckAdmission(s, admitted.Host),
        ReplicationStepBegan began => CheckReplicationStep(s, began),
        FenceRequested requested => CheckFenceRequest(s, requested),
        FenceSwitching switching => CheckPowerOff(s, switching),
        HostFenced fenced => CheckProof(s, fenced),
        _ => null,
    };

    /// <summary>In observe mode nothing is owned, permitted or armed. A stopped cluster starts nothing, and only operators fence.</summary>
    private static string? CheckMode(ClusterState s, Event e)
    {
        var takesControl = e is VmAssigned or VmAdopted or HostReported { Running.IsEmpty: false } or FenceRequested or WatchdogArmed;
        var acts = takesControl || Orders.IsPermission(e);
        if (s.IsObserving && acts) return $"{e.GetType().Name} is recorded in observe mode";

        var needsRunningCluster = e is VmAssigned or VmStarting or VmStartGranted or FenceRequested { Operator: null };
        return needsRunningCluster && s.IsStopped ? $"{e.GetType().Name} is recorded while the cluster is stopped" : null;
    }

    /// <summary>I2: a VM leaves an owner only on proof, and goes only to a host that may own it.</summary>
    private static string? CheckAssignment(ClusterState s, VmAssigned assigned)
    {
        var (vm, host, boot, epoch) = assigned;
        if (s.IsOwned(vm)) return $"I2: {vm} is assigned to {host} while {s.Vm(vm).Owner!.Host} owns it";
        if (!s.Host(host).IsFit || s.Host(host).Joined != boot) return $"I2: {vm} is assigned to {host}, which may not own VMs";
        if (CheckAllHaveReported(s) is { } unreported) return unreported;
        if (HostReports.Unlooked(s, vm) is { } unlooked) return $"I2: {vm} is assigned, and {unlooked} has not looked for it";
        if (CheckRunsNowhereElse(s, vm, "assigned") is { } elsewhere) return elsewhere;
        if (epoch.Number <= s.LastEpoch.Number) return $"I2: epoch {epoch} is not new";
        return HasUnarmedWatchdog(s, host) ? $"I2: {vm} is assigned to {host}, whose watchdog is not armed" : null;
    }

    /// <summary>I2: only the owner starts a VM. I8: a replicated VM starts only where its current data is.</summary>
    private static string? CheckStart(ClusterState s, VmStarting starting)
    {
        var vm = starting.Vm;
        if (CheckAllHaveReported(s) is { } unreported) return unreported;
        if (CheckRunsNowhereElse(s, vm, "started") is { } elsewhere) return elsewhere;
        if (s.Vm(vm).Owner is not { } owner || !IsByOwner(s, starting, owner)) return $"I2: {vm} is started without being owned";
        if (s.Vm(vm).Replication?.Source is { } source && !s.Owns(source, vm)) return $"I8: {vm} is started, but its data is on {source}";
        return HasUnarmedWatchdog(s, owner.Host) ? $"I2: {vm} is started on {owner.Host}, whose watchdog is not armed" : null;
    }

    private static bool IsByOwner(ClusterState s, VmStarting starting, Owner owner) =>
        starting.Epoch == s.Vm(starting.Vm).Epoch
        && starting.Incarnation == owner.Incarnation
        && !s.IsOver(owner.Host, owner.Incarnation);

    /// <summary>I2: after a restore, any VM may be running on a host that has not reported yet.</summary>
    private static string? CheckAllHaveReported(ClusterState s) => HostReports.Awaited(s) is { } awaited
        ? $"I2: a VM is assigned, and {awaited} has not reported since the journal was restored"
        : null;

    /// <summary>I2: a VM that may have gone elsewhere waits until it is found, and an operation allows only its own starts.</summary>
    private static string? CheckRunsNowhereElse(ClusterState s, VmName vm, string action)
    {
        if (s.Vm(vm).Search is not null) return $"I2: {vm} is {action} while it is searched for";
        if (s.Vm(vm).Outside is not null) return $"I2: {vm} is {action} while it may run outside the cluster";
        return s.OperationOf(vm) is { } operation ? $"I2: {vm} is {action} during {operation}" : null;
    }

    /// <summary>I2: an operation starts a VM only on the hosts that it involves.</summary>
    private static string? CheckGrant(ClusterState s, VmStartGranted granted)
    {
        var isInvolved = s.OperationOf(granted.Vm)?.Involves(s, granted.Host) == true;
        return isInvolved ? null : $"I2: {granted.Host} may start {granted.Vm} without an operation";
    }

    private static string? CheckHandOver(ClusterState s, VmHandedOver handedOver)
    {
        var isDueToThisHost = s.OperationOf(handedOver.Vm) is { } operation
            && MigrationEnd.MayHandOver(s, operation)
            && operation.Migration!.Target == handedOver.Host;
        return isDueToThisHost ? null : $"I2: {handedOver.Host} takes {handedOver.Vm} over, though its source may still run it";
    }

    private static string? CheckEndOfSearch(ClusterState s, VmName vm) =>
        Searches.WhyIncomplete(s, vm) is { } why ? $"I2: the search for {vm} ends, though it {why}" : null;

    private static string? CheckAdoption(ClusterState s, VmAdopted adopted) =>
        IsOwnedByAnother(s, adopted.Vm, adopted.Host) ? $"I2: {adopted.Host} adopts {adopted.Vm}, which another owns" : null;

    private static string? CheckReport(ClusterState s, HostReported reported)
    {
        var takesOwnedVm = reported.Running.Any(running => running.Adopted && IsOwnedByAnother(s, running.Vm, reported.Host));
        return takesOwnedVm ? $"I2: {reported.Host} takes over a VM that another owns" : null;
    }

    private static string? CheckAdmission(ClusterState s, MemberName host) =>
        s.Host(host).Reported < s.Restored ? $"I2: {host} is admitted, and has not reported since the journal was restored" : null;

    /// <summary>I8: a replica is used only after its source is proven off or lacks the disks, or an operator has chosen it.</summary>
    private static string? CheckReplicationStep(ClusterState s, ReplicationStepBegan began)
    {
        if (began.Step is not { Action: ReplicationAction.TakeOver, Peer: { } source }) return null;
        var r = s.Vm(began.Vm).Replication;
        var isDataHere = (r?.Chosen ?? r?.Source) == began.Host;
        var lacksDisks = r?.Source == source && r.IsSourceLost(s);
        if (began.Step.IsPeerRunning && (isDataHere || lacksDisks)) return null;
        return s.Host(source).IsLiving ? $"I8: {began.Host} uses its replica of {began.Vm}, though {source} is not proven off" : null;
    }

    /// <summary>I4: a request must leave another host that can take over.</summary>
    private static string? CheckFenceRequest(ClusterState s, FenceRequested requested) =>
        FenceBrake.WhyNot(s, requested.Host, requested.LeavesHalf) is { } brake ? $"I4: {brake}" : null;

    /// <summary>I3: no host is powered off without a request.</summary>
    private static string? CheckPowerOff(ClusterState s, FenceSwitching switching)
    {
        var isRequested = s.Host(switching.Host).Request?.Number == switching.Request;
        return isRequested ? null : $"I3: {switching.Host} is powered off without an open request";
    }

    /// <summary>
    /// I2: a watchdog is proof only for the boot that armed it. If two proofs are required, the device's is needed too. I3: a proof ends an
    /// open request.
    /// </summary>
    private static string? CheckProof(ClusterState s, HostFenced fenced)
    {
        var host = s.Host(fenced.Host);
        var isByWatchdog = fenced.Proof is { Method: WatchdogRules.Method };
        if (isByWatchdog && host.Watchdog?.Incarnation != fenced.Incarnation)
            return $"I2: {fenced.Host} is proven off by a watchdog that was not armed";

        var needsTwo = fenced.Proof is { Method: not Proof.Person } && WatchdogRules.NeedsTwoProofs(s, fenced.Host);
        var hasTwo = host is { Request.Half: not null, Watchdog: not null };
        if (needsTwo && !hasTwo) return $"I2: {fenced.Host} is proven off by one proof, two are required";

        return host.Request?.Number == fenced.Request ? null : $"I3: {fenced.Host} is proven off for no open request";
    }

    private static bool IsOwnedByAnother(ClusterState s, VmName vm, MemberName host) => s.IsOwned(vm) && !s.Owns(host, vm);

    private static bool HasUnarmedWatchdog(ClusterState s, MemberName host) =>
        s.Config.Hosts.GetValueOrDefault(host)?.Watchdog is not null && s.Host(host) is { Watchdog: null, WhyWatchdogIsSuspended: null };
}

/// <summary>An invariant is broken, which is a bug. The agent exits, and the other members carry on.</summary>
public sealed class InvariantException(string message) : Exception(message);
