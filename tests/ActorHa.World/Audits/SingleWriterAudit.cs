using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I1: a VM runs on at most one host, and no other guest writes to its disks.</summary>
internal sealed class SingleWriterAudit(WorldModel world) : GuaranteeAudit(world, "I1")
{
    /// <summary>Processes without permission that an entry has named, whatever the journal has said of them since.</summary>
    private readonly List<(VmName Vm, MemberName Host, int Pid, long Entry)> _strays = [];
    private readonly List<Copy> _toFind = [];
    private readonly Dictionary<VmName, Instant> _permittedAt = [];

    /// <summary>Guests that ran when the journal was restored, and that it has not had with their name and disks since.</summary>
    private readonly HashSet<SimGuest> _unreported = [];

    /// <summary>Two VMs on one disk, of whose processes at least one is not from a start by ActorHa.</summary>
    private readonly HashSet<(VmName Started, VmName Other)> _startedUnderTwoNames = [];

    /// <summary>No VM is started beside a copy that the journal had named when the start was permitted.</summary>
    public void StartOrdered(SimMember by, VmName vm, long order)
    {
        if (State.Vm(vm).Stray is { } stray && stray.Index < order && ProcessesOn(stray.Host).Any(process => process.ByHand))
            Breach($"{by.Name} starts {vm}, of which a copy is known to run on {stray.Host}");
        foreach (var copy in _strays.Where(copy => copy.Vm == vm && copy.Entry < order))
            if (ProcessesOn(copy.Host).Any(process => process.Pid == copy.Pid))
                Breach($"{by.Name} starts {vm}, of which a copy was found on {copy.Host} (entry {copy.Entry}) and still runs");

        IEnumerable<SimProcess> ProcessesOn(MemberName host) =>
            World.Member(host).Machine is { Powered: true } machine ? machine.Processes.Where(process => process.Vm == vm) : [];
    }

    public void Executes(SimMachine machine, SimProcess process, bool isOurs)
    {
        NoteTwoNames(process);
        if (!isOurs) return;
        var others = Audit.Responsibility.Running.Where(other => other.Process.Guest != process.Guest).ToList();
        if (!process.ByRight)
            foreach (var (host, other) in others) CheckDisks(machine, process, host, other);
        if (process.IsNewWriterAt(Now)) CheckKnownGuests(machine, process);
        if (others.Find(other => other.Process.Vm == process.Vm).Host is { } second)
            Breach($"{process.Vm} runs on {machine.Name} ({process.Epoch}) and on {second.Name}");
    }

    /// <summary>A migration by hand has succeeded: the cluster must learn where the VM is before any start.</summary>
    public void Migrated(SimMember source, SimProcess from, SimMember target, SimProcess to)
    {
        if (!Responsibility.IsTheOwners(State, source.Name, from)) return;
        // The world also lets a guest migrate to a host without a network, which no real one can.
        var isReachable = World.Hosts.All(host => host == target || World.Network.Linked(host, target));
        _toFind.Add(new(to.Vm, target, to.Pid, State.Vm(to.Vm).Owner) { OutlastsItsSource = isReachable && World.HasOtherStarters(to.Vm) });
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        _toFind.RemoveAll(copy => !copy.Exists(s) || Exempt(Exemption.FailoverWithoutSearch, copy.NeedsNoSearch(s)));
        switch (e)
        {
            case MaintenanceEnded or ProtectionBegan: ExpectSearches(s); break;
            case VmStrayFound stray: _strays.Add((stray.Vm, stray.Host, stray.Pid, entry.Index)); break;
            case VmStartGranted grant: _permittedAt[grant.Vm] = Now; break;
            case VmStarting start:
                _permittedAt[start.Vm] = Now;
                CheckSearched(s, by, start.Vm);
                break;
            case VmAdopted adopted: Adopted(adopted.Host, adopted.Vm, adopted.Pid); break;
            case VmHandedOver handed: Adopted(handed.Host, handed.Vm, handed.Pid); break;
            case VmProcessAdopted adopted: Adopted(entry.Who, adopted.Vm, adopted.Pid); break;
            case HostReported report:
                // A report names no disks, so a change of disks that the restore has lost stays lost.
                foreach (var process in World.ProcessesIn(report))
                    if (process.Guest.Disks?.Equals(World.Storage.Configured(process.Vm)) != false) _unreported.Remove(process.Guest);
                break;
        }
    }

    internal override void OnEntriesLost()
    {
        if (Exempt(Exemption.LostEntries, _toFind.Count > 0)) _toFind.Clear();
        _unreported.UnionWith(World.Members.SelectMany(member => member.Machine.Processes).Select(process => process.Guest));
    }

    private void ExpectSearches(ClusterState s) => _toFind.AddRange(
        from host in World.Members
        from process in host.Machine.Processes
        where process.ByHand && !Responsibility.IsTheOwners(s, host.Name, process)
        select new Copy(process.Vm, host, process.Pid, Source: null));

    private void CheckSearched(ClusterState s, SimMember by, VmName vm)
    {
        // The hypervisor that has the copy starts no second process of the VM.
        _toFind.RemoveAll(copy => copy.Vm == vm && Exempt(Exemption.FailoverWithoutSearch, copy.Host == by && copy.HasLostItsSource(s)));
        if (_toFind.Find(copy => copy.Vm == vm) is { } missed)
            Breach($"{by.Name} starts {vm} without having asked {missed.Host.Name}, where people have put it");
    }

    private void Adopted(MemberName host, VmName vm, int pid)
    {
        _toFind.RemoveAll(copy => copy.Vm == vm && copy.Pid == pid && copy.Host.Name == host);
        _strays.RemoveAll(copy => copy.Vm == vm && copy.Pid == pid && copy.Host == host);
        if (Audit.Responsibility.OtherHostOf(vm, host) is { } other) Breach($"{host} adopts {vm} while it runs on {other.Name}");
    }

    /// <summary>Two guests for which ActorHa is responsible have no disk in common.</summary>
    private void CheckDisks(SimMachine machine, SimProcess process, SimMember host, SimProcess other)
    {
        var common = World.Storage.DisksOf(other).Names.FirstOrDefault(World.Storage.DisksOf(process).Has);
        if (common is null && !HaveOneDiskUnderTwoNames(process, other)) return;
        if (Exempt(Exemption.UnreportedAfterRestore, _unreported.Contains(other.Guest))) return;
        var both = $"{process.Vm} on {machine.Name} and {other.Vm} on {host.Name}";
        Breach(common is null ? $"{both} write to one disk under two names" : $"{both} both write to {common}");
    }

    private bool HaveOneDiskUnderTwoNames(SimProcess one, SimProcess other)
    {
        if (!SimStorage.Overlap(one.Guest.Disks, other.Guest.Disks)) return false;
        if (Exempt(Exemption.DiskUnderTwoNames, !DefinedDisks(one).Intersect(DefinedDisks(other)).Any())) return false;
        var wereWritersBefore = _startedUnderTwoNames.Contains((one.Vm, other.Vm)) || _startedUnderTwoNames.Contains((other.Vm, one.Vm));
        return !Exempt(Exemption.DiskUnderTwoNames, one.Guest.CameByMigration && wereWritersBefore);
    }

    /// <summary>The first names of the disks that a process has from ActorHa's definition; none if somebody else has started it.</summary>
    private IEnumerable<string> DefinedDisks(SimProcess process) =>
        World.Storage.DisksOf(process.Definition).Names.Where(World.Storage.DisksOf(process).Has).Select(SimStorage.RealName);

    /// <summary>Remembers two writers of which one is not ActorHa's start, until that VM boots again. A migration adds no writer.</summary>
    private void NoteTwoNames(SimProcess process)
    {
        if (process.Guest.CameByMigration) return;
        _startedUnderTwoNames.RemoveWhere(pair => pair.Started == process.Vm);
        foreach (var other in World.Hosts.SelectMany(host => host.Machine.Processes).Where(other => other.Vm != process.Vm))
        {
            var areBothOurs = process.Definition.Length > 0 && other.Definition.Length > 0;
            if (areBothOurs || !SimStorage.Overlap(other.Guest.Disks, process.Guest.Disks)) continue;
            _startedUnderTwoNames.Add((process.Vm, other.Vm));
        }
    }

    /// <summary>Nothing is started beside a guest, whoever started it, that an agent could know of when the start was permitted.</summary>
    private void CheckKnownGuests(SimMachine machine, SimProcess process)
    {
        var (vm, disks) = (process.Vm, World.Storage.DisksOf(process));
        foreach (var host in World.Hosts)
            foreach (var other in host.Machine.Processes.Where(other => other.Guest != process.Guest && other.Guest.IsExecuting))
                if ((HasADiskName(other.Guest) || IsOfThisVm(other)) && Counts(host))
                    Found($"{other.Vm} on {host.Name}", other.Guest.KnownAt, Exemption.GuestNotYetSeen);
        foreach (var other in World.Inventory.Unmanaged)
        {
            if (!other.IsRunning || !SimStorage.Overlap(other.Guest.Disks, disks) || !Counts(other.Host)) continue;
            // The drivers may need a second scan to learn that a disk has two names.
            var knownAt = HasADiskName(other.Guest) ? other.Guest.KnownAt : other.Guest.KnownAt + AgentKnowledge.NoticedWithin;
            Found($"the unmanaged guest {other.Name} on {other.Host.Name}", knownAt, Exemption.GuestNotYetSeen);
        }
        foreach (var outside in World.Outside.Guests.Where(outside => outside.Vm == vm || HasADiskName(outside.Guest)))
            Found($"{outside.Vm} outside the cluster", outside.Guest.KnownAt, Exemption.DepartureNotSeen);

        bool HasADiskName(SimGuest other) => other.Disks?.Names.Any(disks.Has) == true;

        bool IsOfThisVm(SimProcess other) =>
            other.Vm == vm && !Exempt(Exemption.PlainQemuRanBefore, Audit.Responsibility.RanBeforeItsVm(other.Guest));

        bool Counts(SimMember host) => !Exempt(Exemption.WronglyConfirmedOff, Audit.Responsibility.IsWronglyConfirmed(host.Machine));

        void Found(string who, Instant? knownAt, Exemption ifUnknown)
        {
            var wasKnown = knownAt < _permittedAt.GetValueOrDefault(vm);
            if (!Exempt(ifUnknown, !wasKnown)) Breach($"{vm} is started on {machine.Name} while {who} writes to its disks");
        }
    }

    /// <summary>A process that people have put on a host, and that the cluster must search for before a start.</summary>
    /// <param name="Source">The owner that it was migrated from; null = it was there at the end of a maintenance.</param>
    private sealed record Copy(VmName Vm, SimMember Host, int Pid, Owner? Source)
    {
        /// <summary>A failover has to search for it too. That is promised for libvirt and Proxmox VE.</summary>
        public bool OutlastsItsSource { get; init; }

        public bool HasLostItsSource(ClusterState s) => Source is not null && s.IsOver(Source.Host, Source.Incarnation);

        /// <summary>A real source takes longer to boot than the target needs to notice the copy. A simulated one takes 2 s.</summary>
        public bool NeedsNoSearch(ClusterState s) => HasLostItsSource(s) && (!OutlastsItsSource || s.Host(Source!.Host).IsLiving);

        public bool Exists(ClusterState s) =>
            s.Config.Vms.ContainsKey(Vm)
            && s.Config.Hosts.ContainsKey(Host.Name)
            && s.Host(Host.Name).IsLiving
            && Host.Machine.Processes.Exists(process => process.Pid == Pid);
    }
}
