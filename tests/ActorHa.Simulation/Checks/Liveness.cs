using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>
/// The liveness phase: some hosts meet their fate, all other members and the chassis are healed, and an operator does
/// what the alarms ask of a person. Then every VM that fits must run within the bound (I6).
/// </summary>
public sealed class Liveness(WorldModel world, Plan plan)
{
    /// <summary>
    /// The bound, seconds. A SET that was not answered holds a host back for <c>set-lifetime</c> (180 s); a request that was
    /// taken over often has a patience of 80 s and a pause of 30 s; then boot, challenge, proof, starts.
    /// </summary>
    public const double Bound = 420;

    /// <summary>A reference site also waits for slow boots, for an old host, and for ten minutes after a replica's failed steps.</summary>
    public const double BoundOfReferenceSites = 1200;

    private readonly HealedSite _site = new(world, plan);
    private readonly Dictionary<SimMember, BootId> _boots = [];

    /// <summary>The guests that waited for a good reason when all was well. If that reason ends, their start takes a moment.</summary>
    private HashSet<VmName> _waiting = [];

    /// <summary>Seconds until all was well; null = not reached.</summary>
    public double? Took { get; private set; }

    /// <summary>Whether all is well now.</summary>
    internal bool IsWell => Missing() is null;

    /// <summary>Heals the core and waits; a breach of I6 is noted where the bound passes.</summary>
    public void Demand()
    {
        Heal();
        foreach (var m in _site.Others) _boots[m] = m.Machine.Boot;
        var began = world.Time.Now;
        // Whoever waits does so by its own clock.
        var bound = Math.Ceiling((plan.Reference is null ? Bound : BoundOfReferenceSites) / world.Members.Min(m => m.Machine.ClockRate));
        var caretaker = new Caretaker(world, plan, _site);
        var seconds = 0;
        while (true)
        {
            while (Missing() is { } missing)
            {
                if (seconds >= bound) { world.Audit.Breach("I6", $"after {bound} s: {missing}; {Refusals()}"); return; }
                if (seconds % 5 == 0 && !plan.Unattended) caretaker.TakeCare(seconds);
                world.Run(1);
                seconds++;
            }
            Took = (world.Time.Now - began).TotalSeconds;
            // It must also stay so. After a disturbance it must recover once more, within the same bound.
            var before = Disturbances();
            _waiting = [.. world.Journal.State.Config.Vms.Keys.Where(vm => !world.Journal.State.IsOwned(vm))];
            world.Run(3);
            seconds += 3;
            if (Missing(stays: true) is not { } lost) return;
            if (world.Audit.Exempt(Exemption.DisturbedAgain, Disturbances() != before)) continue;
            world.Audit.Breach("I6", $"it did not stay healthy: {lost}");
            return;
        }

        // The proof of a lost host may turn a wait for memory into one that needs an operator. A person may come back to a guest that
        // they have shut down only after the faults have ended.
        (int, int, int, string, int, int, int, int) Disturbances()
        {
            var counts = world.Audit.Counts;
            return (counts.Disturbances, counts.OwnChanges, counts.Departures, Back, Resets, Acts, ProvenOff, world.TasksBegun);
        }
    }

    private void Heal()
    {
        var (healed, others) = (Names(world.Members.Except(_site.Others)), Names(_site.Others));
        world.Say("core", $"{healed} and the chassis are healed; {others}: {plan.Fate.ToString().ToLowerInvariant()}");
        world.Heal();
        world.Chassis.Heal();
        // "another host's MAC is in its slot": somebody puts the cables right.
        world.Chassis.Swapped = false;
        world.Journal.Heal();
        world.BusyGuests.Clear();
        StorageFaults.Mend(world);
        foreach (var m in world.Members)
        {
            (m.Watchdog.Refuses, m.Watchdog.Broken, m.Watchdog.Looked) = (false, false, null);
            m.Machine.SearchLag = TimeSpan.Zero;
            (m.EtcdUp, m.Deaf, m.Lag, m.BeatLag, m.WatchSilent, m.WatchConfused, m.AgentHeldDown) = (true, false, TimeSpan.Zero, TimeSpan.Zero, false, false, false);
            m.Machine.CannotStart.Clear();
            m.Machine.HangsAtStart.Clear();
            m.Machine.Unkillable.Clear();
            (m.Machine.StorageStalls, m.Machine.StorageMissing) = (false, false);
            if (_site.Lost.Contains(m)) continue;
            m.Machine.Thaw();
            m.Machine.PowerOn();
            if (m.MindStuck) m.CrashAgent(TimeSpan.FromMilliseconds(500));
            m.StartAgent();
            JournalFaults.Upgrade(world, m);
        }
        // Isolated hosts still reach each other: the site is split.
        if (plan.Fate == Fate.Isolated) world.Network.Separate(_site.Lost);
        foreach (var host in _site.Lost)
        {
            switch (plan.Fate)
            {
                case Fate.Off: host.Machine.PowerOff(fence: false); break;
                case Fate.Unplugged: host.Machine.Supply.SetCord(isIn: false); break;
                case Fate.Isolated: world.Network.CutChassis(host); break;
                case Fate.Deafened: Deafen(world, host); break;
                case Fate.Hung: host.Machine.Freeze(kernelLives: false); break;
            }
        }
    }

    private static string Names(IEnumerable<SimMember> members) => string.Join(", ", members.Select(m => m.Name));

    /// <summary>Nothing reaches a host any more, and it reaches the chassis no longer: what it sends goes out.</summary>
    public static void Deafen(WorldModel world, SimMember host)
    {
        foreach (var m in world.Members.Where(m => m != host)) world.Cut(m.Name.Value, host.Name.Value, oneWay: true);
        world.CutChassis(host.Name.Value);
    }

    /// <summary>
    /// The host was reset by its watchdog since, or switched on by an order that came late: it is back whatever its fate was.
    /// </summary>
    private bool IsBack(SimMember m) =>
        m.Machine.Boot != _boots[m] && m.Machine.Runs && world.Journal.State.Host(m.Name) is { IsFit: true } h && h.Boot == m.Machine.Boot;

    private string Back => Names(_site.Others.Where(IsBack));

    private int ProvenOff => _site.Lost.Count(host => !world.Journal.State.Host(host.Name).IsLiving);

    /// <summary>Resets by watchdogs so far; that each was right is checked where it happens.</summary>
    private int Resets => world.Members.Sum(m => m.Watchdog.Resets);

    /// <summary>What the hosts that are not healed have written.</summary>
    private int Acts => plan.Fate == Fate.Healed ? 0 : world.Journal.Entries.Count(e => _site.IsLost(e.Who));

    /// <summary>What is not well yet; null when all is.</summary>
    /// <param name="stays">All was well, and must be still; what an order that came late has stopped since is not missed.</param>
    private string? Missing(bool stays = false)
    {
        var s = world.Journal.State;
        var hosts = _site.Healed;
        SimMember[] running = [.. hosts, .. _site.Lost.Where(IsBack)];
        foreach (var m in hosts.Append(_site.Admin))
        {
            if (m.Mind is not { } mind) return $"the agent of {m.Name} is down";
            if (mind.ReadOnly is { } why) return $"{m.Name} is read-only: {why}";
        }
        if (s.Maintenance is not null) return "maintenance";
        if (s.IsStopped) return ClusterStop.Reason;
        if (world.Inventory.Destroyed.Count > 0) return $"{world.Inventory.Destroyed.Min()} was destroyed, and no alarm says so";
        if (s.IsObserving) return $"observe mode: {string.Join("; ", ModeCommands.Obstacles(s, _site.Admin.Mind!.View, world.Voters))}";
        foreach (var m in hosts)
        {
            var h = s.Host(m.Name);
            if (!h.IsFit || h.Boot != m.Machine.Boot) return $"{m.Name} is not admitted";
            if (h.Isolation is not null && _site.Lost.Length == 0) return $"{m.Name} is still isolated";
            if (m.Hypervisor.IsBusy) return $"the hypervisor of {m.Name} has a task";
            if (m.Machine.Processes.Find(p => !p.Guest.IsExecuting) is { } idle) return $"{idle.Vm} is {idle.Guest.State} on {m.Name}";
            if (m.Machine.Processes.Find(p => IsSurplus(m, p) || world.Audit.Responsibility.IsWronglyConfirmed(m.Machine)) is { } stray)
                return $"{stray.Vm} runs on {m.Name} without permission";
            foreach (var vm in s.Vms.Keys)
                if (!s.Config.Vms.ContainsKey(vm) && s.Owns(m.Name, vm)) return $"{vm} was removed, and {m.Name} has not released it";
        }
        foreach (var (vm, config) in s.Config.Vms)
        {
            var v = s.Vm(vm);
            if (stays && (!v.Wanted || _waiting.Contains(vm))) continue;
            // A lost host is not fenced for a guest that could run nowhere else, so nothing can end that guest's task.
            var hasLostItsHost = s.IsOwned(vm) && !running.Any(m => m.Name == v.Owner!.Host);
            var awaitsItsHost = hasLostItsHost && (!config.Failover || v.Pin is not null);
            if (s.OperationOf(vm) is { } operation && !stays && !awaitsItsHost) return $"{vm} is in {operation}";
            if (v.Active && v.MoveTo is null && running.Any(m => s.Owns(m.Name, vm) && m.Machine.Processes.Exists(p => IsIts(p, vm, v)))) continue;
            if (world.Audit.Exempt(Exemption.DataOnLostHost, _site.Lost.Length > 0 && !_site.HasUsableCopy(_site.Core, vm))) continue;
            // A replicated guest is tied to its host only until the journal follows its replicas.
            if (config.MaxDataLoss is not null && v is { Replication: null, Pin: not null } && SimReplication.Of(world, vm) is not null)
                return $"the replicas of {vm} are not followed";
            if (world.Audit.Exempt(Exemption.DataOnLostHost, v.Pin is { } pin && _site.IsLost(pin.Host))) continue;
            var allowed = UsableHosts(s, vm, running);
            var mayUseAReplica = v.Replication is not null && config.Failover && config.MayRunOn(_site.Core.Name);
            if (mayUseAReplica && allowed.Count == 0) return $"{vm} waits for its data";
            // Not marked for failover: it waits for its home, or for the host that took it when a restored journal was told where it runs.
            if (!config.Failover && (allowed.Count == 0 || hasLostItsHost)) continue;
            // A strict rule is a reason to wait, if it is recorded.
            allowed.RemoveAll(h => !StrictRules.Allow(s, [vm], h));
            // Where not all fit, the rest waits, by name and reason: for memory, of which there is none indeed, or for a host that comes back.
            var room = allowed.Exists(h =>
                s.Config.Hosts[h].MemoryMb - HostCapacity.MemoryUsed(s, h) + HostMemory.Preemptible(s, h, config.Priority)
                >= config.MemoryMb);
            if (!room && !s.IsOwned(vm) && v.Waiting?.StartsWith("waits for ", StringComparison.Ordinal) == true) continue;
            return $"{vm} does not run (owner {v.Owner?.Host.ToString() ?? "none"}, {v.Waiting ?? "no reason recorded"})";
        }
        // A guest that has left the cluster keeps the hold on its unsent writes.
        bool MayHold(VmName vm) => s.Vm(vm).Replication is { } r
            ? r.Chosen is not null || r.Takeover is not null || r.Hosts.Values.Any(copy => copy.Outdated is not null)
            : !s.Config.Vms.ContainsKey(vm) && !s.UnsentWrites.IsEmpty;
        var stillHeld = world.Storage.Zfs.Guests
            .Find(guest => !MayHold(guest.Vm) && running.Any(host => guest.PoolOf(host).Hold is not null));
        // An outdated copy may have been kept a moment ago, and its hold ends only at the host's next look.
        if (!stays && stillHeld is not null) return $"the disks of {stillHeld.Vm} stay held";
        var toAbsentHosts = world.Storage.Zfs.Guests.SelectMany(guest => guest.Jobs)
            .Where(job => s.Config.Hosts.ContainsKey(job.Target.Name) && s.Host(job.Target.Name).Joined == Incarnation.None);
        // No job may run while a guest has not started on its new copy. Whether it may wait was judged above.
        var held = s.Vms.Where(vm => s.PhaseOf(vm.Key) != VmPhase.Waiting)
            .SelectMany(vm => vm.Value.Replication is { Chosen: null } r ? r.HeldJobs : []).ToList();
        var awaitAJoin = !held.Except(toAbsentHosts.Select(job => job.Id)).Any();
        if (_site.Lost.Length == 0 && !stays && held.Count > 0 && !world.Audit.Exempt(Exemption.JobToAbsentHost, awaitAJoin))
            return $"a job stays disabled: {string.Join(", ", held)}";
        return NotEmptied(s, hosts) ?? (stays ? null : RuleLiveness.Broken(s, world.Audit, _site.Told));
    }

    /// <summary>A VM that is still on a host in standby, though it may move and another could take it.</summary>
    private static string? NotEmptied(ClusterState s, SimMember[] hosts)
    {
        var open = hosts.Where(m => !s.Host(m.Name).IsAvoided).Select(m => m.Name).ToList();
        foreach (var host in hosts.Select(m => m.Name).Where(host => s.Host(host).Standby is not null))
            foreach (var vm in s.Config.Vms.Keys)
                if (s.Owns(host, vm) && s.Vm(vm).Wanted
                    && open.Exists(h => !s.Vm(vm).GaveUpOn.Contains(h) && RuleLiveness.CouldMove(s, vm, h)))
                    return $"{vm} runs on {host}, which is in standby";
        return null;
    }

    private bool IsSurplus(SimMember m, SimProcess p) =>
        IsCopy(m, p) && !world.Audit.Exempt(Exemption.CopyAwaitsLostHost, AwaitsLostHost(p.Vm));

    /// <summary>The search for a VM without failover waits for a lost host, which is not fenced for that.</summary>
    private bool AwaitsLostHost(VmName vm)
    {
        var s = world.Journal.State;
        if (s.Config.Vms[vm].Failover || s.Vm(vm).Search is not { } search) return false;
        return _site.Lost.Any(host => s.Host(host.Name).IsLiving && !search.Results.ContainsKey(host.Name));
    }

    /// <summary>A VM that was taken out is people's own: also where they had migrated it by hand before.</summary>
    private bool IsCopy(SimMember m, SimProcess p) => p.ByHand && world.Journal.State.Config.Vms.ContainsKey(p.Vm) && !Adopted(m, p);

    /// <summary>The VM's own process, though people made it: adopted, reported after a restore, or migrated away and back.</summary>
    private bool Adopted(SimMember m, SimProcess p)
    {
        var s = world.Journal.State;
        if (!s.Owns(m.Name, p.Vm)) return false;
        return IsIts(p, p.Vm, s.Vm(p.Vm));
    }

    /// <summary>
    /// Whether a process on the owner is the VM's: marked with its epoch, adopted, or restarted there under maintenance while the search
    /// waits for a lost host. That host is not fenced for a VM that runs.
    /// </summary>
    private bool IsIts(SimProcess p, VmName vm, VmState v) => p.Vm == vm && (p.Epoch == v.Epoch || p.Pid == v.Adopted
        || (plan.Fate != Fate.Healed && v.Active && v.Search?.Results.GetValueOrDefault(v.Owner!.Host)?.Pid == p.Pid));

    /// <summary>
    /// The hosts among these that the VM can use. The product's answer only adds hosts, such as those with a replica that it accepts. If
    /// it wrongly denies that a host has the data, the disks still show it.
    /// </summary>
    private List<MemberName> UsableHosts(ClusterState s, VmName vm, SimMember[] running)
    {
        var config = s.Config.Vms[vm];
        var isChosen = s.Vm(vm) is { Storage.IsAccepted: true } or { Replication.Chosen: not null };
        var mayMove = config.Failover && !isChosen;
        var withData = running.Where(host => mayMove && config.MayRunOn(host.Name) && DiskContents.AreNewestOn(world, vm, host));
        var offered = HostCapacity.Allowed(s, vm).Where(host => running.Any(m => m.Name == host));
        return [.. offered.Union(withData.Select(host => host.Name))];
    }

    /// <summary>What the members say.</summary>
    internal string Refusals() => string.Join(
        "; ", world.Members.SelectMany(m => (m.Mind?.Refusals ?? []).Select(r => $"{m.Name}: {r.Because}")).Take(12));
}
