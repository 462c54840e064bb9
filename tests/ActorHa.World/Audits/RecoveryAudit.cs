using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// I6 during a run: nothing is done that would keep a VM from running again. The simulator's <c>Liveness</c> checks at the end of the run
/// that all VMs do.
/// </summary>
internal sealed class RecoveryAudit(WorldModel world) : GuaranteeAudit(world, "I6")
{
    private const int MostRepeats = 20;

    /// <summary>How often each VM has really failed since its assignment.</summary>
    private readonly Dictionary<VmName, int> _failures = [];
    private readonly HashSet<VmName> _blocked = [];

    /// <summary>Whether a member has known that the journal is nearly full each time that it sent its newest append.</summary>
    private readonly bool[] _knewOfLowSpace = new bool[world.Size];
    private (MemberName Who, string Because, Instant First, int Count) _repeated;

    /// <summary>A VM's process has ended, or could not be started.</summary>
    public void Failed(VmName vm) => _failures[vm] = _failures.GetValueOrDefault(vm) + 1;

    /// <summary>A start has ended without a process, for a reason that passes.</summary>
    public void Blocked(VmName vm) => _blocked.Add(vm);

    public void Unblocked(VmName vm) => _blocked.Remove(vm);

    /// <summary>An index that is sent again may carry the same entry, or a new one.</summary>
    public void AppendSent(SimMember by, bool isRepeated)
    {
        var knewBefore = !isRepeated || _knewOfLowSpace[by.Number];
        _knewOfLowSpace[by.Number] = knewBefore && by.Mind is { View.NearlyFull.Length: > 0 };
    }

    /// <summary>A VM is not stopped for failures that never happened.</summary>
    public void Stopped(SimMachine machine, VmName vm)
    {
        if (State.Vm(vm) is not { Wanted: true, MoveTo: null } state || !State.Owns(machine.Name, vm) || _failures.ContainsKey(vm)) return;
        if (!State.Config.Vms.TryGetValue(vm, out var config) || state.Failures <= config.MaxRestarts) return;
        if (machine.Processes.Exists(process => process.Vm == vm && process.Epoch == state.Epoch))
            Breach($"{vm} is stopped on {machine.Name} because it failed {state.Failures} times, and it never failed");
    }

    internal override void OnEntry(ClusterState before, SimMember by, JournalEntry entry)
    {
        if (_knewOfLowSpace[by.Number] && entry.Who == by.Name && entry.Events.Any(CanWait))
            Breach($"{by.Name} writes an entry that could wait ({entry.Because}), knowing that the journal is nearly full");
        CheckRepeats(entry);
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case VmAssigned taken:
                _failures.Remove(taken.Vm);
                CheckPriorities(s, taken.Apply(s, entry.Index), taken);
                break;
            case VmReleased { GaveUp: true } released when s.Vm(released.Vm).Epoch == released.Epoch: CheckGivenUp(s, released.Vm); break;
            case VmWaiting waits: CheckTriedAtOnce(s, by, waits); break;
            case VmFailed failed when _blocked.Contains(failed.Vm) && s.Vm(failed.Vm).Start?.Run == World.Member(entry.Who).Run:
                Breach($"{failed.Vm} counts as crashed on {entry.Who}, and its start was only blocked");
                break;
        }
    }

    private static bool CanWait(Event e) =>
        e is ConfigurationApplied or MaintenanceBegan or StandbyBegan or DrillBegan or WatchdogDrillBegan or VmMoveOrdered;

    /// <summary>A rule's decision makes its own condition false. One that does not fills the journal, and blocks all later rules.</summary>
    private void CheckRepeats(JournalEntry entry)
    {
        if (Exempt(Exemption.RepeatedCommand, entry.Events is [DashboardUserSet])) return;
        var (who, because, first, count) = _repeated;
        var isRepeat = who == entry.Who && because == entry.Because && Now - first < TimeSpan.FromSeconds(2);
        _repeated = isRepeat ? (who, because, first, count + 1) : (entry.Who, entry.Because, Now, 1);
        if (_repeated.Count == MostRepeats) Breach($"{entry.Who} has recorded {MostRepeats} times in a row: {entry.Because}");
    }

    /// <summary>A host gives a VM up only for failures that have happened.</summary>
    private void CheckGivenUp(ClusterState s, VmName vm)
    {
        if (s.Vm(vm).Owner is not { } owner || !s.Config.Vms.TryGetValue(vm, out var config)) return;
        var failures = _failures.GetValueOrDefault(vm);
        if (failures <= config.MaxRestarts)
            Breach($"{vm} is released by {owner.Host} because it failed {s.Vm(vm).Failures} times, and it failed {failures} times");
    }

    /// <summary>The last memory that a more important VM could use is not given away while that one is being tried again.</summary>
    private void CheckPriorities(ClusterState before, ClusterState after, VmAssigned taken)
    {
        var priority = before.Config.Vms[taken.Vm].Priority;
        foreach (var (vm, config) in before.Config.Vms)
        {
            if (config.Priority <= priority || !config.Failover) continue;
            var state = before.Vm(vm);
            if (!state.Wanted || before.IsOwned(vm) || !state.GaveUpOn.Contains(taken.Host)) continue;
            if (!DiskContents.AreNewestOn(World, vm, World.Member(taken.Host))) continue;
            if (!Fits(before, taken.Host, config) || before.Config.Hosts.Keys.Any(host => Fits(after, host, config))) continue;
            if (Exempt(Exemption.NoMemoryReserved, MayNotUseTheMemory(before, vm))) continue;
            Breach($"{taken.Vm} takes the last memory on {taken.Host}, which {vm} needs with a higher priority");
        }
    }

    private static bool Fits(ClusterState s, MemberName host, VmConfig vm) =>
        s.Host(host).IsFit && HostMemory.Used(s, host) + vm.MemoryMb <= s.Config.Hosts[host].MemoryMb;

    private static bool MayNotUseTheMemory(ClusterState s, VmName vm) =>
        s.Config.Policies.Shutdown == ShutdownPolicy.Freeze
        || VmRelations.Of(s.Config.Vms).HasPlacementRules(vm)
        || s.Config.Hosts.Keys.Any(host => FitsAfterPreemption(s, host, s.Config.Vms[vm]));

    private static bool FitsAfterPreemption(ClusterState s, MemberName host, VmConfig vm)
    {
        if (!s.Host(host).IsFit || !vm.MayRunOn(host)) return false;
        var freed = HostMemory.Preemptible(s, host, vm.Priority);
        return freed > 0 && HostMemory.Used(s, host) - freed + vm.MemoryMb <= s.Config.Hosts[host].MemoryMb;
    }

    /// <summary>A VM that has just lost its host does not wait because of older failures on the host that is left.</summary>
    private void CheckTriedAtOnce(ClusterState s, SimMember by, VmWaiting waits)
    {
        if (s.Vm(waits.Vm).Owner is null || s.IsOwned(waits.Vm)) return;
        if (!waits.Reason.StartsWith("failed too often", StringComparison.Ordinal)) return;
        // Others that wait may come first.
        var priority = s.Config.Vms[waits.Vm].Priority;
        var needed = s.Config.Vms.Where(vm => vm.Value.Priority >= priority && !s.IsOwned(vm.Key)).Sum(vm => vm.Value.MemoryMb);
        if (HostMemory.Used(s, by.Name) + needed > s.Config.Hosts[by.Name].MemoryMb) return;
        var isBoundByARule = waits.Reason.Contains("it must run", StringComparison.Ordinal);
        if (Exempt(Exemption.RetryWaits, isBoundByARule || s.Config.Hosts.Keys.Any(host => s.Host(host).Leaving))) return;
        Breach($"{waits.Vm} has lost its host, and is not tried on {by.Name} at once");
    }
}
