using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// I8: a VM starts on the disks that it last wrote to, and never continues from memory that is older than they are. Disks of which each
/// host has a copy also have a <see cref="DiskCopyAudit"/> or a <see cref="ReplicationAudit"/>.
/// </summary>
internal sealed class NewestDataAudit(WorldModel world) : GuaranteeAudit(world, "I8")
{
    private readonly List<Replacement> _replacements = [];

    /// <summary>Each VM's newest <see cref="SimGuest.Run"/>.</summary>
    private readonly Dictionary<VmName, long> _runs = [];

    /// <summary>Saved memory of VMs that are known to have run since.</summary>
    private readonly HashSet<(VmName Vm, long Run)> _outdatedMemory = [];

    /// <summary>A running VM has left a disk for another one.</summary>
    public void Replaced(SimMember host, SimProcess process, string old, string by)
    {
        _replacements.RemoveAll(change => change.Old == by);
        var isSeen = host.Mind?.View.Vms.GetValueOrDefault(process.Vm)?.Pid == process.Pid
            && Responsibility.IsTheOwners(State, host.Name, process);
        _replacements.Add(new(process.Vm, process.Guest, old, by, host, Now)
        {
            SeenByAgent = isSeen ? host.Life : null,
            WasAnnounced = State.Vm(process.Vm).Unsettled is not null,
        });
    }

    /// <summary>A guest's memory is saved; returns its run. A guest that people have started belongs to the newest one.</summary>
    public long Saved(SimProcess process)
    {
        var run = process.Guest.Run ?? _runs.GetValueOrDefault(process.Vm);
        _outdatedMemory.Remove((process.Vm, run));
        return run;
    }

    /// <summary>An agent must have seen that the VM runs, so its saved memory may not be used any more.</summary>
    public void IsKnownToRun(VmName vm)
    {
        if (!State.Config.Vms.ContainsKey(vm)) return;
        foreach (var host in World.Hosts)
            if (host.Hypervisor.Saved.TryGetValue(vm, out var run)) _outdatedMemory.Add((vm, run));
    }

    /// <summary>Notes the changes of disks that this host's agent must have seen by now.</summary>
    public void Note(SimMember host)
    {
        foreach (var change in _replacements)
        {
            if (change.IsKnown || change.Host != host || World.DriverOf(change.Vm) != "libvirt") continue;
            change.IsKnown = Audit.Knowledge.HasWatched(host, change.At) && host.Hypervisor.ProcessOf(change.Vm)?.Guest == change.Guest;
        }
    }

    /// <summary>A person may go back to older disks on purpose.</summary>
    public void CommandGiven(Command command)
    {
        if (command is not ApplyConfig apply) return;
        foreach (var vm in apply.AllowOldDisks)
            _replacements.RemoveAll(change => World.Storage.DisksOf(apply.Config.Vms[vm].Definition).Has(change.Old));
    }

    public void Executes(SimMachine machine, SimProcess process, bool isOurs)
    {
        var disks = World.Storage.DisksOf(process);
        if (isOurs && !process.ByRight) CheckDisks(machine, process.Vm, disks);
        if (isOurs && !process.ByRight) WentBackTo(disks);
        else PeopleWentBackTo(disks);
        SimReplication.Of(World, process.Vm)?.Audit.Executes(World.Member(machine.Name), process);
        if (isOurs) CheckMemory(machine, process, disks);
    }

    internal override void OnEntry(ClusterState before, SimMember by, JournalEntry entry)
    {
        foreach (var guest in World.Storage.Zfs.Guests) guest.Audit.Committed(entry);
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case VmStarting start: CouldHaveRecorded(s, by, start.Vm); break;
            case VmReleased released: CouldHaveRecorded(s, by, released.Vm); break;
            case VmDisksUnsettled { Reason: null } settled: Settled(s, settled.Vm); break;
            case VmDisksChanged changed:
                foreach (var change in _replacements.Where(change => changed.Disks.Has(change.New))) change.IsKnown = true;
                break;
            case HostReported report:
                // People have started these guests unmanaged, on the configured disks.
                foreach (var process in World.ProcessesIn(report).Where(process => process.Guest.Disks is null))
                    PeopleWentBackTo(World.Storage.Configured(process.Vm) ?? DiskSet.Empty);
                break;
            case VmStorageRecorded { Storage: { } storage } chosen when entry.Command == "use copy":
                World.Storage.Accepted(chosen.Vm, storage.Host);
                break;
        }
    }

    internal override void OnEntriesLost()
    {
        if (Exempt(Exemption.LostEntries, _replacements.Count > 0)) _replacements.Clear();
        if (Exempt(Exemption.LostEntries, _outdatedMemory.Count > 0)) _outdatedMemory.Clear();
        foreach (var process in World.Members.SelectMany(member => member.Machine.Processes)) process.Guest.IsOfLostEntries = true;
    }

    private void CheckDisks(SimMachine machine, VmName vm, DiskSet disks)
    {
        foreach (var change in _replacements.Where(change => disks.Has(change.Old)))
            if (!Exempt(Exemption.DiskChangeNotSeen, !change.IsKnown && !change.WasAnnounced))
                Breach($"{vm} starts on {change.Old}, though {change.Vm} has written to {change.New} since");
        if (World.Storage.Local.TryGetValue(vm, out var home) && home != machine.Name)
            Breach($"{vm} starts on {machine.Name}, on a replica of the disk that {home} has");
    }

    private void CheckMemory(SimMachine machine, SimProcess process, DiskSet disks)
    {
        var (vm, guest) = (process.Vm, process.Guest);
        if (guest.SourceDisks is { } before && !before.Equals(disks))
            Breach($"{vm} continues on {machine.Name} with other disks than it had before its migration");
        if (process.IsNewWriterAt(Now) && guest.Run is { } run && _outdatedMemory.Contains((vm, run)))
            Breach($"{vm} continues on {machine.Name} from saved memory, though people have run it since");
        var newest = _runs.GetValueOrDefault(vm);
        if (guest.Run < newest && !Exempt(Exemption.PausedAtRestore, guest.IsOfLostEntries))
            Breach($"{vm} continues on {machine.Name} from old memory, though it has written to its disks since");
        guest.Run = _runs[vm] = newest + 1;
    }

    /// <summary>A guest writes to these disks, so they are the newest again.</summary>
    private void WentBackTo(DiskSet disks) => _replacements.RemoveAll(change => disks.Has(change.Old));

    private void PeopleWentBackTo(DiskSet disks)
    {
        if (Exempt(Exemption.OldDiskRunByPeople, _replacements.Exists(change => disks.Has(change.Old)))) WentBackTo(disks);
    }

    /// <summary>An agent that has seen a change, and records something else of that VM, could have recorded the change too.</summary>
    private void CouldHaveRecorded(ClusterState s, SimMember by, VmName vm)
    {
        foreach (var change in _replacements.Where(change => change.Vm == vm && change.Host == by && change.SeenByAgent == by.Life))
            if (s.Config.Vms.ContainsKey(vm)) change.IsKnown = true;
            else change.WasAnnounced = false;
    }

    private void Settled(ClusterState s, VmName vm)
    {
        // The operator was told which disk is newer, and goes back on purpose.
        _replacements.RemoveAll(change => s.Vm(vm).Unsettled?.Contains($"last wrote to {change.New}", StringComparison.Ordinal) == true);
        foreach (var change in _replacements.Where(change => change.Vm == vm)) change.WasAnnounced = false;
    }

    private sealed record Replacement(VmName Vm, SimGuest Guest, string Old, string New, SimMember Host, Instant At)
    {
        /// <summary>The agent process that saw it; null = none did.</summary>
        public int? SeenByAgent { get; init; }

        /// <summary>The journal said beforehand that a disk might be exchanged.</summary>
        public bool WasAnnounced { get; set; }

        /// <summary>The journal has it, or should have.</summary>
        public bool IsKnown { get; set; }
    }
}
