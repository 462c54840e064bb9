using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What is checked of disks: one writer (I1), and the newest data (I8).</summary>
public sealed partial class Audit
{
    private readonly List<Replacement> _replacements = [];
    private readonly List<Copy> _toFind = [];

    /// <summary>Guests that ran when the journal was restored, and that it has not had with their name and disks since.</summary>
    private readonly HashSet<SimGuest> _unreported = [];

    /// <summary>Two VMs on one disk, of whose processes at least one is not from a start by ActorHa.</summary>
    private readonly HashSet<(VmName Started, VmName Other)> _startedUnderTwoNames = [];

    /// <summary>A running VM has left a disk for another one.</summary>
    internal void Replaced(SimMember host, SimProcess process, string old, string by)
    {
        _replacements.RemoveAll(r => r.Old == by);
        var s = world.Journal.State;
        var isSeen = host.Mind?.View.Vms.GetValueOrDefault(process.Vm)?.Pid == process.Pid && IsTheOwners(s, host.Name, process);
        _replacements.Add(new(process.Vm, old, by, host, isSeen ? host.Life : null)
        {
            WasAnnounced = s.Vm(process.Vm).Unsettled is not null,
            Guest = process.Guest,
            At = world.Time.Now,
        });
    }

    /// <summary>A migration by hand has succeeded: the cluster must learn where the VM is before any start.</summary>
    internal void Migrated(SimMember source, SimProcess from, SimMember target, SimProcess to)
    {
        var s = world.Journal.State;
        if (!IsTheOwners(s, source.Name, from) || !CanSearch(s)) return;
        // The world also lets a guest migrate to a host without a network, which no real one can.
        var isReachable = world.Hosts.All(host => host == target || world.Network.Linked(host, target));
        _toFind.Add(new(to.Vm, target, to.Pid, s.Vm(to.Vm).Owner) { OutlastsItsSource = isReachable && world.HasOtherStarters(to.Vm) });
    }

    /// <summary>Whether the journal takes this process on this host for the VM.</summary>
    internal static bool IsTheOwners(ClusterState s, MemberName host, SimProcess process) =>
        s.Owns(host, process.Vm) && (process.Epoch == s.Vm(process.Vm).Epoch || process.Pid == s.Vm(process.Vm).Adopted);

    private static bool CanSearch(ClusterState s) => s.AllHave(Feature.Searches);

    private bool IsWriter(SimGuest guest) => guest.IsExecuting && !_unreported.Contains(guest);

    /// <summary>I1 and I8 at a guest that begins to run.</summary>
    private void CheckDisks(SimMachine machine, SimProcess process)
    {
        var disks = world.Storage.DisksOf(process);
        NoteTwoNames(process);
        if (!process.ByHand && !process.ByRight && !IsDeclaredOver(machine))
        {
            foreach (var m in world.Members.Where(m => m.Machine.Powered && !IsDeclaredOver(m.Machine)))
                foreach (var other in m.Machine.Processes.Where(p => p.Guest != process.Guest && !p.ByHand && IsWriter(p.Guest)))
                    if (world.Storage.DisksOf(other).Names.FirstOrDefault(disks.Has) is { } both)
                        Breach("I1", $"{process.Vm} on {machine.Name} and {other.Vm} on {m.Name} both write to {both}");
                    else if (IsUnderTwoNames(process, other))
                        Breach("I1", $"{process.Vm} on {machine.Name} and {other.Vm} on {m.Name} write to one disk under two names");
            if (_replacements.Find(r => disks.Has(r.Old) && (r.IsKnown || r.WasAnnounced)) is { } old)
                Breach("I8", $"{process.Vm} starts on {old.Old}, though {old.Vm} has written to {old.New} since");
            if (world.Storage.Local.TryGetValue(process.Vm, out var home) && home != machine.Name)
                Breach("I8", $"{process.Vm} starts on {machine.Name}, on a replica of the disk that {home} has");
        }
        // The host was lost before its agent could record the change, or a person went back: that disk is the VM's again.
        _replacements.RemoveAll(r => disks.Has(r.Old));
    }

    /// <summary>Only ActorHa's own start asks what a disk is (docs/safety.md).</summary>
    private bool IsUnderTwoNames(SimProcess one, SimProcess other)
    {
        var wereWritersBefore = _startedUnderTwoNames.Contains((one.Vm, other.Vm)) || _startedUnderTwoNames.Contains((other.Vm, one.Vm));
        if (one.Guest.CameByMigration && wereWritersBefore) return false;
        return DefinedDisks(one).Intersect(DefinedDisks(other)).Any();
    }

    /// <summary>The first names of the disks that a process has from ActorHa's definition; none if somebody else has started it.</summary>
    private IEnumerable<string> DefinedDisks(SimProcess process) =>
        world.Storage.DisksOf(process.Definition).Names.Where(world.Storage.DisksOf(process).Has).Select(SimStorage.RealName);

    /// <summary>Remembers two writers of which one is not ActorHa's start, until that VM boots again. A migration adds no writer.</summary>
    private void NoteTwoNames(SimProcess process)
    {
        if (process.Guest.CameByMigration) return;
        _startedUnderTwoNames.RemoveWhere(pair => pair.Started == process.Vm);
        var names = RealNames(process.Guest.Disks);
        foreach (var other in world.Hosts.SelectMany(host => host.Machine.Processes).Where(other => other.Vm != process.Vm))
        {
            var areBothOurs = process.Definition.Length > 0 && other.Definition.Length > 0;
            if (!areBothOurs && RealNames(other.Guest.Disks).Intersect(names).Any()) _startedUnderTwoNames.Add((process.Vm, other.Vm));
        }
    }

    private static IEnumerable<string> RealNames(DiskSet? disks) => disks?.Names.Select(SimStorage.RealName) ?? [];

    /// <summary>What an entry means for the checks above.</summary>
    private void LookAtDisks(ClusterState s, SimMember sender, JournalEntry entry, Event e)
    {
        _toFind.RemoveAll(copy => !copy.Matters(s));
        switch (e)
        {
            case MaintenanceEnded or ProtectionBegan when CanSearch(s):
                foreach (var m in world.Members)
                    _toFind.AddRange(m.Machine.Processes.Where(p => p.ByHand && !IsTheOwners(s, m.Name, p)).Select(p => new Copy(p.Vm, m, p.Pid, null)));
                break;
            case VmStarting t:
                // A failover to the host that has the copy needs no search: its hypervisor starts no second process of the VM.
                _toFind.RemoveAll(copy => copy.Vm == t.Vm && copy.Host == sender && copy.HasLostItsSource(s));
                if (_toFind.Find(copy => copy.Vm == t.Vm) is { } unfound)
                    Breach("I1", $"{entry.Who} starts {t.Vm} without having asked {unfound.Host.Name}, where people have put it");
                Witnessed(s, sender, t.Vm);
                break;
            case VmReleased r:
                Witnessed(s, sender, r.Vm);
                break;
            case VmAdopted a:
                TookOver(a.Host, a.Vm, a.Pid);
                break;
            case VmHandedOver h:
                TookOver(h.Host, h.Vm, h.Pid);
                break;
            case VmProcessAdopted p:
                TookOver(entry.Who, p.Vm, p.Pid);
                break;
            case HostReported reported:
                foreach (var process in world.Member(reported.Host).Machine.Processes.Where(p => reported.Running.Any(r => r.Pid == p.Pid)))
                {
                    var configured = world.Storage.Configured(process.Vm);
                    // A guest that people have started unmanaged gets its disks only here. If one was replaced, they went back to it.
                    if (process.Guest.Disks is null) _replacements.RemoveAll(r => configured?.Has(r.Old) == true);
                    process.Guest.Disks ??= configured;
                    // A report names no disks, so a change of disks that the restore has lost stays lost (docs/safety.md).
                    if (Equals(process.Guest.Disks, configured)) _unreported.Remove(process.Guest);
                }
                break;
            case VmStorageRecorded { Storage: { } storage } chosen when entry.Command == "use copy":
                world.Storage.Accepted(chosen.Vm, storage.Host);
                break;
            case VmDisksChanged c:
                foreach (var r in _replacements.Where(r => c.Disks.Has(r.New))) r.IsKnown = true;
                break;
            case VmDisksUnsettled { Reason: null } u:
                // The operator was told which disk is newer, and goes back on purpose.
                _replacements.RemoveAll(r => s.Vm(u.Vm).Unsettled?.Contains($"last wrote to {r.New}", StringComparison.Ordinal) == true);
                foreach (var r in _replacements.Where(r => r.Vm == u.Vm)) r.WasAnnounced = false;
                break;
        }
    }

    /// <summary>The agent that saw the change has lived to record something else of that VM: it has no excuse.</summary>
    private void Witnessed(ClusterState s, SimMember by, VmName vm)
    {
        foreach (var r in _replacements.Where(r => r.Vm == vm && r.Host == by && r.Life == by.Life))
            if (s.Config.Vms.ContainsKey(vm)) r.IsKnown = true;
            else r.WasAnnounced = false;
    }

    /// <summary>A person goes back to older disks on purpose.</summary>
    private void Allowed(ApplyConfig c)
    {
        foreach (var vm in c.AllowOldDisks) _replacements.RemoveAll(r => world.Storage.DisksOf(c.Config.Vms[vm].Definition).Has(r.Old));
    }

    /// <summary>What the lost entries said of disks and copies is lost with them (docs/alarms/journal-put-back.md).</summary>
    private void ForgetDisks()
    {
        _replacements.Clear();
        _toFind.Clear();
        foreach (var process in world.Members.SelectMany(m => m.Machine.Processes))
        {
            process.Guest.IsOfLostEntries = true;
            _unreported.Add(process.Guest);
        }
    }

    /// <param name="Life">The agent process that saw it; null = none did.</param>
    private sealed record Replacement(VmName Vm, string Old, string New, SimMember Host, int? Life)
    {
        /// <summary>The journal said beforehand that a disk might be exchanged.</summary>
        public bool WasAnnounced { get; set; }

        public bool IsKnown { get; set; }

        public required SimGuest Guest { get; init; }

        public required Instant At { get; init; }
    }

    /// <summary>A process that people have put on a host, at a moment after which the cluster must search for it.</summary>
    /// <param name="Source">The owner that it was migrated from; null = it was there at the end of a maintenance.</param>
    private sealed record Copy(VmName Vm, SimMember Host, int Pid, Owner? Source)
    {
        /// <summary>A failover has to search for it too. That is promised for libvirt and Proxmox VE (docs/safety.md).</summary>
        public bool OutlastsItsSource { get; init; }

        public bool HasLostItsSource(ClusterState s) => Source is not null && s.IsOver(Source.Host, Source.Incarnation);

        public bool Matters(ClusterState s)
        {
            if (!s.Config.Vms.ContainsKey(Vm) || !s.Config.Hosts.ContainsKey(Host.Name) || !s.Host(Host.Name).IsLiving) return false;
            if (HasLostItsSource(s) && !OutlastsItsSource) return false;
            // A real host takes longer to boot than the target needs to notice the copy. A simulated one takes two seconds.
            if (HasLostItsSource(s) && s.Host(Source!.Host).IsLiving) return false;
            return Host.Machine.Processes.Exists(p => p.Pid == Pid);
        }
    }
}
