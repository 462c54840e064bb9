using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I9 for probes and lost storage: only a real failure has consequences, and only those that the configuration asks for.</summary>
internal sealed class HealthAudit(WorldModel world) : GuaranteeAudit(world, "I9")
{
    /// <summary>Disks are read every 10 s, a reading may take 10 s, and an agent acts on a finding for 15 s.</summary>
    private static readonly TimeSpan FindingsLast = TimeSpan.FromSeconds(40);

    /// <summary>Hosts that have lost their storage or their guests' bridge, and when that was last noted.</summary>
    private readonly Dictionary<MemberName, Instant> _lostStorage = [], _lostBridge = [];

    /// <summary>
    /// Remembers faults that may be over when their consequences are recorded. A fault is forgotten when its host's agent has since been
    /// able to probe its guests, and to write to the journal, for <see cref="FindingsLast"/>.
    /// </summary>
    public void Note(SimMember host)
    {
        var isHindered = Audit.Knowledge.IsHindered(host) || World.Guests.PathCut.Contains(host.Name);
        Update(_lostStorage, host.Machine.StorageStalls || World.Guests.DiskErrors.Contains(host.Name));
        var isReachedByNobody = World.Members.All(member => !member.Machine.Runs || World.Guests.PathCut.Contains(member.Name));
        Update(_lostBridge, World.Guests.BridgeDown.Contains(host.Name) || isReachedByNobody);

        void Update(Dictionary<MemberName, Instant> faults, bool isPresent)
        {
            var isRemembered = faults.TryGetValue(host.Name, out var last);
            if (isPresent || (isRemembered && isHindered)) faults[host.Name] = Now;
            else if (isRemembered && Now - last > FindingsLast) faults.Remove(host.Name);
        }
    }

    public void ResumedAfterIoError(SimMember host, SimProcess process)
    {
        Audit.Commands.Acts(host, $"resumes {process.Vm}");
        if (World.Guests.DiskErrors.Contains(host.Name) && process.Guest.Resumes++ > 3)
            Breach($"{process.Vm} is resumed again and again on {host.Name}, which cannot read its disks");
    }

    internal override void OnEntry(ClusterState before, SimMember by, JournalEntry entry)
    {
        foreach (var e in entry.Events)
        {
            // An order to restart is dropped if the search before the stop finds a task, so only the stop counts.
            if (e is VmStopping stop && before.Vm(stop.Vm).Health?.Restart is { } restart && stop.Reason == restart.Reason)
                CheckRestart(before, World.Member(entry.Who), stop.Vm, restart.Cause);
            if (e is FenceRequested { Reason: FenceReason.LostStorage } request && !MayFenceForStorage(before, request.Host))
                Breach($"{request.Host} is fenced for its storage, which it has not lost or no policy allows");
        }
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

    private void CheckRestart(ClusterState s, SimMember host, VmName vm, FailureCause cause)
    {
        Audit.Checks++;
        if (s.Config.Vms.GetValueOrDefault(vm)?.Health is not { } config) return;
        if (s.Vm(vm).CheckPause?.Epoch == s.Vm(vm).Epoch) Breach($"{vm} is restarted while its health checks are paused");
        if (cause == FailureCause.Storage)
        {
            if (!_lostStorage.ContainsKey(host.Name) || config.StorageMoveAfter is null)
                Breach($"{vm} leaves {host.Name} for its storage, which it has not lost or no policy allows");
            return;
        }
        if (config.Action == HealthAction.Notify) Breach($"{vm} is restarted, and should only have raised an alarm");
        if (host.Machine.Processes.Find(process => process.Vm == vm) is not { Guest: { WasSick: false } guest }) return;
        if (Exempt(Exemption.CopyAnswersProbes, World.Hosts.Any(other => other != host && HasFailingCopy(other, vm)))) return;
        if (Exempt(Exemption.TaskBetweenScans, Now - guest.SilencedUnseenAt < World.Cadence.Look && !host.Hypervisor.HasTask(vm))) return;
        var hasGuestAgent = config.Probes.Values.Any(probe => probe.Kind == ProbeKind.GuestAgent);
        if (Exempt(Exemption.LostBridge, _lostBridge.ContainsKey(host.Name) && !hasGuestAgent)) return;
        if (Exempt(Exemption.StalledStorage, _lostStorage.ContainsKey(host.Name))) return;
        Breach($"{vm} is restarted on {host.Name}, and its guest never failed");
    }

    /// <summary>A second copy has the guest's address, so the probes may get its answers.</summary>
    private bool HasFailingCopy(SimMember host, VmName vm)
    {
        if (host.Hypervisor.ProcessOf(vm) is not { ByHand: true } copy) return false;
        return copy.Guest.Sickness == Sickness.DeadService || _lostStorage.ContainsKey(host.Name);
    }
}
