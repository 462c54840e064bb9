using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I9: healthy guests are left alone.</summary>
public sealed partial class Audit
{
    /// <summary>Disks are read every 10 s, a reading may take 10 s, and an agent acts on a finding for 15 s.</summary>
    private static readonly TimeSpan FindingsLast = TimeSpan.FromSeconds(40);

    /// <summary>Hosts that have lost their storage or their guests' bridge, and when that was last noted.</summary>
    private readonly Dictionary<MemberName, Instant> _lostStorage = [], _lostBridge = [];

    /// <summary>
    /// Remembers faults that may be over when their consequences are recorded. A fault is forgotten when its host's agent has since been
    /// able to probe its guests, and to write to the journal, for <see cref="FindingsLast"/>.
    /// </summary>
    internal void NoteHealth(SimMember host)
    {
        var now = world.Time.Now;
        var isHindered = _blindAt[host.Number] == now || world.Guests.PathCut.Contains(host.Name);
        Note(_lostStorage, host.Machine.StorageStalls || world.Guests.DiskErrors.Contains(host.Name));
        var isReachedByNobody = world.Members.All(member => !member.Machine.Runs || world.Guests.PathCut.Contains(member.Name));
        Note(_lostBridge, world.Guests.BridgeDown.Contains(host.Name) || isReachedByNobody);

        void Note(Dictionary<MemberName, Instant> faults, bool isPresent)
        {
            var isRemembered = faults.TryGetValue(host.Name, out var last);
            if (isPresent || (isRemembered && isHindered)) faults[host.Name] = now;
            else if (isRemembered && now - last > FindingsLast) faults.Remove(host.Name);
        }
    }

    internal void CheckHealth(ClusterState before, JournalEntry entry)
    {
        foreach (var e in entry.Events)
        {
            // An order is dropped if the search before the stop finds a task, so only the stop counts.
            if (e is GuestRestartOrdered) Late++;
            if (e is VmStopping stop && before.Vm(stop.Vm).Health?.Restart is { } restart && stop.Reason == restart.Reason)
                Restarted(before, world.Member(entry.Who), stop.Vm, restart.Cause);
            if (e is FenceRequested { Reason: FenceReason.LostStorage } request && !MayFenceForStorage(before, request.Host))
                Breach("I9", $"{request.Host} is fenced for its storage, which it has not lost or no policy allows");
        }
    }

    internal void ResumedAfterIoError(SimMember host, SimProcess process)
    {
        Acts(host, $"resumes {process.Vm}");
        if (world.Guests.DiskErrors.Contains(host.Name) && process.Guest.Resumes++ > 3)
            Breach("I9", $"{process.Vm} is resumed again and again on {host.Name}, which cannot read its disks");
    }

    private bool MayFenceForStorage(ClusterState s, MemberName host)
    {
        foreach (var (vm, config) in s.Config.Vms)
        {
            if (config.Health is not { StorageFence: true } || !s.Owns(host, vm)) continue;
            // The stop was checked when it began. A process that does not exit remains a reason after the storage is back.
            var isBeingStopped = s.Vm(vm) is { Stop: not null, Health.Restart.Cause: FailureCause.Storage };
            if (isBeingStopped || _lostStorage.ContainsKey(host)) return true;
        }
        return false;
    }

    private void Restarted(ClusterState s, SimMember host, VmName vm, FailureCause cause)
    {
        Checks++;
        if (s.Config.Vms.GetValueOrDefault(vm)?.Health is not { } config) return;
        if (s.Vm(vm).CheckPause?.Epoch == s.Vm(vm).Epoch) Breach("I9", $"{vm} is restarted while its health checks are paused");
        if (cause == FailureCause.Storage)
        {
            if (!_lostStorage.ContainsKey(host.Name) || config.StorageMoveAfter is null)
                Breach("I9", $"{vm} leaves {host.Name} for its storage, which it has not lost or no policy allows");
            return;
        }
        if (config.Action == HealthAction.Notify) Breach("I9", $"{vm} is restarted, and should only have raised an alarm");
        // The failed guest has ended, and the process here is one without permission, which another rule stops.
        if (s.Vm(vm).Stray?.Host == host.Name) return;
        if (host.Machine.Processes.Find(p => p.Vm == vm) is not { Guest: { WasSick: false } guest }) return;
        // A task that begins and ends between two scans leaves no trace (docs/health.md).
        if (world.Time.Now - guest.SilencedUnseenAt < world.Cadence.Look && !host.Hypervisor.HasTask(vm)) return;
        // Without a guest agent, a guest that nobody reaches cannot be told from one that hangs. Several at once: see the scenarios.
        if (_lostBridge.ContainsKey(host.Name) && config.Probes.Values.All(p => p.Kind != ProbeKind.GuestAgent)) return;
        // Nor can a guest whose storage has stalled between two readings of its disks.
        if (!_lostStorage.ContainsKey(host.Name)) Breach("I9", $"{vm} is restarted on {host.Name}, and its guest never failed");
    }
}
