using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I9: healthy guests are left alone.</summary>
public sealed partial class Audit
{
    private readonly HashSet<MemberName> _lostStorage = [];
    private readonly HashSet<MemberName> _lostBridge = [];

    /// <summary>Remembers faults that may be over when their consequences are recorded.</summary>
    internal void NoteHealth(SimMember host)
    {
        if (host.Machine.StorageStalls || world.Guests.DiskErrors.Contains(host.Name)) _lostStorage.Add(host.Name);
        if (world.Guests.BridgeDown.Contains(host.Name)) _lostBridge.Add(host.Name);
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

    private bool MayFenceForStorage(ClusterState s, MemberName host) =>
        _lostStorage.Contains(host) && s.Config.Vms.Any(vm => vm.Value.Health is { StorageFence: true } && s.Owns(host, vm.Key));

    private void Restarted(ClusterState s, SimMember host, VmName vm, FailureCause cause)
    {
        Checks++;
        if (s.Config.Vms.GetValueOrDefault(vm)?.Health is not { } config) return;
        if (s.Vm(vm).CheckPause?.Epoch == s.Vm(vm).Epoch) Breach("I9", $"{vm} is restarted while its health checks are paused");
        if (cause == FailureCause.Storage)
        {
            if (!_lostStorage.Contains(host.Name) || config.StorageMoveAfter is null)
                Breach("I9", $"{vm} leaves {host.Name} for its storage, which it has not lost or no policy allows");
            return;
        }
        if (config.Action == HealthAction.Notify) Breach("I9", $"{vm} is restarted, and should only have raised an alarm");
        if (host.Machine.Processes.Find(p => p.Vm == vm) is not { Guest: { WasSick: false } guest }) return;
        // A task that begins and ends between two scans leaves no trace (docs/health.md).
        if (world.Time.Now - guest.SilencedUnseenAt < world.Cadence.Look && !host.Hypervisor.HasTask(vm)) return;
        // Without a guest agent, a guest that nobody reaches cannot be told from one that hangs. Several at once: see the scenarios.
        if (_lostBridge.Contains(host.Name) && config.Probes.Values.All(p => p.Kind != ProbeKind.GuestAgent)) return;
        // Nor can a guest whose storage has stalled between two readings of its disks.
        if (!_lostStorage.Contains(host.Name)) Breach("I9", $"{vm} is restarted on {host.Name}, and its guest never failed");
    }
}
