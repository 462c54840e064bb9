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
        return closed > FenceBrake.MostClosed(after) ? $"I4: {closed} hosts are closed at once" : null;
    }

    private static bool Acts(Event e) =>
        Orders.IsPermission(e)
        || e is VmAssigned or VmAdopted or HostReported { Running.IsEmpty: false } or FenceRequested or WatchdogArmed;

    private static bool Unarmed(ClusterState s, MemberName host) => s.Config.Hosts.GetValueOrDefault(host)?.Watchdog is not null && s.Host(host).Watchdog is null;

    private static string? Breach(ClusterState s, Event e) => e switch
    {
        // Observe mode: nothing is owned, permitted or armed.
        _ when s.IsObserving && Acts(e) => $"{e.GetType().Name} is recorded in observe mode",
        VmAssigned or VmStarting or VmStartGranted or FenceRequested { Operator: null } when s.IsStopped =>
            $"{e.GetType().Name} is recorded while the cluster is stopped",
        // I2: a VM leaves an owner only on proof, and goes only to a host that may own it.
        VmAssigned a when s.IsOwned(a.Vm) => $"I2: {a.Vm} is assigned to {a.Host} while {s.Vm(a.Vm).Owner!.Host} owns it",
        VmAssigned a when !s.Host(a.Host).IsFit || s.Host(a.Host).Joined != a.Incarnation => $"I2: {a.Vm} is assigned to {a.Host}, which may not own VMs",
        VmAssigned or VmStarting when HostReports.Awaited(s) is { } awaited =>
            $"I2: a VM is assigned, and {awaited} has not reported since the journal was restored",
        VmAssigned a when HostReports.Unlooked(s, a.Vm) is { } unlooked =>
            $"I2: {a.Vm} is assigned, and {unlooked} has not looked for it",
        // I2: nothing is started before all hosts have searched for a VM that may have gone elsewhere.
        VmAssigned a when s.Vm(a.Vm).Search is not null => $"I2: {a.Vm} is assigned while it is searched for",
        VmStarting t when s.Vm(t.Vm).Search is not null => $"I2: {t.Vm} is started while it is searched for",
        VmAssigned a when s.Vm(a.Vm).Outside is not null => $"I2: {a.Vm} is assigned while it may run outside the cluster",
        VmStarting t when s.Vm(t.Vm).Outside is not null => $"I2: {t.Vm} is started while it may run outside the cluster",
        // I2: during an operation only its own starts happen, and only on the hosts that it involves.
        VmAssigned a when s.OperationOf(a.Vm) is { } open => $"I2: {a.Vm} is assigned during {open}",
        VmStarting t when s.OperationOf(t.Vm) is { } open => $"I2: {t.Vm} is started during {open}",
        VmStartGranted g when s.OperationOf(g.Vm)?.Involves(s, g.Host) != true => $"I2: {g.Host} may start {g.Vm} without an operation",
        VmHandedOver h
            when s.OperationOf(h.Vm) is not { } open || !MigrationEnd.MayHandOver(s, open) || open.Migration!.Target != h.Host =>
            $"I2: {h.Host} takes {h.Vm} over, though its source may still run it",
        VmSearchEnded x when Searches.WhyIncomplete(s, x.Vm) is { } why => $"I2: the search for {x.Vm} ends, though it {why}",
        VmAdopted a when s.IsOwned(a.Vm) && !s.Owns(a.Host, a.Vm) => $"I2: {a.Host} adopts {a.Vm}, which another owns",
        HostReported r when r.Running.Any(vm => vm.Adopted && s.IsOwned(vm.Vm) && !s.Owns(r.Host, vm.Vm)) =>
            $"I2: {r.Host} takes over a VM that another owns",
        HostAdmitted a when s.Host(a.Host).Reported < s.Restored =>
            $"I2: {a.Host} is admitted, and has not reported since the journal was restored",
        VmAssigned a when a.Epoch.Number <= s.LastEpoch.Number => $"I2: epoch {a.Epoch} is not new",
        // I2: only the owner starts a VM, in its current boot and under its epoch.
        VmStarting t when s.Vm(t.Vm).Owner is not { } o || s.Vm(t.Vm).Epoch != t.Epoch || o.Incarnation != t.Incarnation || s.IsOver(o.Host, o.Incarnation) => $"I2: {t.Vm} is started without being owned",
        // I8: a replicated VM starts only where its current data is, and a replica is used only after a proof.
        VmStarting t when s.Vm(t.Vm).Replication is { } r && !s.Owns(r.Source, t.Vm) =>
            $"I8: {t.Vm} is started, but its data is on {r.Source}",
        ReplicationStepBegan { Step: { Action: ReplicationAction.TakeOver, Peer: { } source } } b when s.Host(source).IsLiving =>
            $"I8: {b.Host} uses its replica of {b.Vm}, though {source} is not proven off",
        // I2: a host with a watchdog takes or starts a VM only while it is armed.
        VmAssigned a when Unarmed(s, a.Host) => $"I2: {a.Vm} is assigned to {a.Host}, whose watchdog is not armed",
        VmStarting t when Unarmed(s, s.Vm(t.Vm).Owner!.Host) => $"I2: {t.Vm} is started on {s.Vm(t.Vm).Owner!.Host}, whose watchdog is not armed",
        // I2: a watchdog is proof only for the boot that armed it. If two proofs are required, the device's is needed too.
        HostFenced { Proof.Method: WatchdogRules.Method } f when s.Host(f.Host).Watchdog?.Incarnation != f.Incarnation => $"I2: {f.Host} is proven off by a watchdog that was not armed",
        HostFenced { Proof.Method: not Proof.Person } f when WatchdogRules.NeedsTwo(s, f.Host) && (s.Host(f.Host).Request?.Half is null || s.Host(f.Host).Watchdog is null) => $"I2: {f.Host} is proven off by one proof, two are required",
        // I3: no host is powered off without a request.
        FenceSwitching w when s.Host(w.Host).Request?.Number != w.Request => $"I3: {w.Host} is powered off without an open request",
        HostFenced f when s.Host(f.Host).Request?.Number != f.Request => $"I3: {f.Host} is proven off for no open request",
        // I4: a request must leave another host that can take over.
        FenceRequested r when FenceBrake.WhyNot(s, r.Host, r.LeavesHalf) is { } brake => $"I4: {brake}",
        _ => null,
    };
}

/// <summary>An invariant is broken, which is a bug. The agent exits, and the other members carry on.</summary>
public sealed class InvariantException(string message) : Exception(message);
