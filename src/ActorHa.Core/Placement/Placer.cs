using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// Where VMs without an owner go: pure and deterministic. Priority first, then name; memory that really fits; allowed hosts,
/// preferred first (see <see cref="Spreading"/> for VMs without a list); the placement rules (see <see cref="Affinity"/>).
/// What has an owner stays where it is.
/// </summary>
public static class Placer
{
    /// <summary>Places all VMs that are wanted and have no owner.</summary>
    /// <param name="s">Committed state.</param>
    /// <param name="usable">Hosts that may get VMs now (eligible, heard, not being shut down).</param>
    public static ImmutableArray<Placed> Place(ClusterState s, IReadOnlySet<MemberName> usable) => s.Derived.Plan(usable).Placed;

    /// <summary>Preemptible VMs that must make room, each with the VM that needs it more (docs/cases.md, 42).</summary>
    /// <param name="s">Committed state.</param>
    /// <param name="usable">Hosts that may get VMs now.</param>
    public static ImmutableSortedDictionary<VmName, VmName> Displaced(ClusterState s, IReadOnlySet<MemberName> usable) => s.Derived.Plan(usable).Displaced;

    /// <summary>Computes the plan.</summary>
    internal static Plan Work(ClusterState s, IReadOnlySet<MemberName> usable)
    {
        var free = s.Config.Hosts.ToDictionary(h => h.Key, h => h.Value.MemoryMb - HostCapacity.MemoryUsed(s, h.Key));
        var placed = ImmutableArray.CreateBuilder<Placed>();
        var displaced = ImmutableSortedDictionary.CreateBuilder<VmName, VmName>();
        var keptFor = new List<(MemberName Host, VmName Vm)>();
        var leaving = ImmutableSortedDictionary.CreateBuilder<VmName, MemberName>();
        var afterIsolation = PlanForIsolation(s, usable);
        var affinity = new Affinity(s);
        affinity.FindFollowers();
        foreach (var (name, vm) in s.Config.Vms.OrderByDescending(v => v.Value.Priority).ThenBy(v => v.Key))
        {
            var state = s.Vm(name);
            affinity.Begin(name);
            if (!IsHomeless(s, name))
            {
                // It is leaving a host that is being shut down, so its memory is reserved against less important VMs.
                var leaves = state.Wanted && !s.HasStray(name) && s.Host(state.Owner!.Host).Leaving && s.MayMove(name);
                if (leaves && Choose(s, name, usable, free, affinity, placed).Host is { } kept)
                {
                    free[kept] -= vm.MemoryMb;
                    affinity.Hold(name, kept);
                }
                if (state.Wanted && !s.IsOwned(name)) KeepRoom(name, vm, state);
                if (afterIsolation is not null) KeepRoomForMove(afterIsolation, name, vm);
                continue;
            }
            var choice = Choose(s, name, usable, free, affinity, placed);
            if (choice.Host is { } host)
            {
                free[host] -= vm.MemoryMb;
                affinity.Plan(name, host);
            }
            // Nothing is stopped for a VM that would not start in its room.
            else if (ObstacleOf(s, name) is null && Preemption.MakeRoom(s, name, usable, free, displaced, affinity) is { } made)
            {
                var lacks = free[made.Host] < vm.MemoryMb ? "memory" : "a host";
                Reserve(made.Host, vm, made.Stopped);
                foreach (var stopped in made.Stopped) displaced[stopped] = name;
                var make = made.Stopped.Length == 1 ? "makes" : "make";
                choice = new(name, null, $"waits for {lacks}: {string.Join(", ", made.Stopped)} {make} room on {made.Host}");
                affinity.Hold(name, made.Host);
            }
            else if (!KeepRoom(name, vm, state) && choice.Kind == WaitKind.Memory)
                choice = choice with { Reason = choice.Reason + KeptFor(s, name, keptFor) };
            placed.Add(choice);
        }
        return new(placed.ToImmutable(), displaced.ToImmutable()) { Leaving = leaving.ToImmutable() };

        // A VM of an isolated host gets the room that a failover would give it, also that of preemptible VMs.
        void KeepRoomForMove(Plan failover, VmName name, VmConfig vm)
        {
            var stopped = failover.Displaced.Where(other => other.Value == name).Select(other => other.Key).ToList();
            var target = failover.Placed.FirstOrDefault(other => other.Vm == name)?.Host;
            if (target is not null) leaving[name] = target.Value;
            if (stopped.Count > 0) target = s.Vm(stopped[0]).Owner!.Host;
            if (target is not { } host) return;
            foreach (var other in stopped) displaced[other] = name;
            Reserve(host, vm, stopped);
            affinity.Hold(name, host);
        }

        // The memory of VMs that are being stopped is not free yet. Nobody else gets it, nor the part of the rest that this VM needs.
        void Reserve(MemberName host, VmConfig vm, IEnumerable<VmName> stopped) =>
            free[host] = Math.Min(free[host], free[host] + stopped.Sum(v => s.Config.Vms[v].MemoryMb) - vm.MemoryMb);

        // Its obstacle is temporary. Meanwhile, a less important VM would take its memory and keep it.
        bool KeepRoom(VmName name, VmConfig vm, VmState state)
        {
            if (state.WaitsForAPerson) return false;
            // A migration has reserved its memory already.
            if (FreezePolicy.IsFrozen(s, name) || s.OperationOf(name)?.Migration is { } m && usable.Contains(m.Target)) return false;
            foreach (var host in HostCapacity.Allowed(s, name)
                .Where(h => usable.Contains(h) && free[h] >= vm.MemoryMb && affinity.Allows(name, h)))
            {
                free[host] -= vm.MemoryMb;
                // One that keeps failing must not keep the other of two name servers down.
                if (state.GaveUpOn.IsEmpty) affinity.Hold(name, host);
                keptFor.Add((host, name));
                return true;
            }
            return false;
        }
    }

    /// <summary>The plan of a failover of all isolated hosts; null if they have no VM that could leave.</summary>
    private static Plan? PlanForIsolation(ClusterState s, IReadOnlySet<MemberName> usable)
    {
        if (s.Config.Links.IsEmpty) return null;
        var reachable = usable.Where(host => s.Host(host).Isolation is null).ToHashSet();
        return IsolatedVms.AsIfReleased(s, reachable) is { } released ? Work(released, reachable) : null;
    }

    private static string KeptFor(ClusterState s, VmName name, List<(MemberName Host, VmName Vm)> kept)
    {
        var others = string.Join(", ", kept.Where(room => HostCapacity.Allowed(s, name).Contains(room.Host)).Select(room => room.Vm));
        return others.Length == 0 ? "" : $"; room is kept for {others} (actorha vm stop frees it)";
    }

    /// <summary>Whether a VM is to be placed: wanted, and nowhere.</summary>
    internal static bool IsHomeless(ClusterState s, VmName vm) => s.Vm(vm).Wanted && !s.HasStray(vm) && !s.IsOwned(vm);

    /// <summary>
    /// Whether a VM that could run elsewhere must wait until this host's boot has ended. That is so if the host owns it, or may have a
    /// stray process of it; a stray also keeps a VM without failover from its home. A new VM waits for the VMs that were removed.
    /// </summary>
    /// <param name="s">Committed state.</param>
    /// <param name="vm">A configured VM.</param>
    /// <param name="host">The host.</param>
    public static bool IsHeld(ClusterState s, VmName vm, MemberName host)
    {
        var state = s.Vm(vm);
        var another = (state.Stray?.Host == host && s.HasStray(vm)) || (state.Wanted && Presence.IsReported(s, vm, host));
        if (state.Epoch == Epoch.None) another |= Array.Exists(s.Derived.Leaving, left => s.Owns(host, left));
        if (s.MayMove(vm) && ReplicaHosts.WaitsFor(s, vm, host)) return true;
        return s.MayMove(vm) ? another || s.Owns(host, vm) : another && !HostCapacity.Allowed(s, vm).Contains(host);
    }

    private static Obstacle? ObstacleOf(ClusterState s, VmName vm) => Eligibility.Of(Purpose.Assignment, s, null, vm);

    private static Placed Choose(
        ClusterState s,
        VmName name,
        IReadOnlySet<MemberName> usable,
        Dictionary<MemberName, long> free,
        Affinity affinity,
        IEnumerable<Placed> planned)
    {
        if (ObstacleOf(s, name) is { } obstacle)
        {
            var isForRestore = obstacle.Kind == ObstacleKind.Unlooked && s.Restored > 0;
            return new(name, null, obstacle.Text) { Kind = isForRestore ? WaitKind.RestoredJournal : WaitKind.Other };
        }

        var (vm, state) = (s.Config.Vms[name], s.Vm(name));
        var spread = Spreading.Rank(s, vm, HostCapacity.Allowed(s, name).Where(s.Config.Hosts.ContainsKey), h => free[h]);
        var allowed = affinity.Rank(name, ReplicaHosts.Rank(s, state.Replication, spread), usable.Contains, h => free[h]).ToList();
        var rule = allowed.Where(usable.Contains).Select(h => affinity.WhyNot(name, h)).FirstOrDefault(why => why is not null);
        if (rule is not null) allowed.RemoveAll(h => usable.Contains(h) && !affinity.Allows(name, h));
        var wanted = state.MoveTo ?? state.SavedOn ?? state.Health?.Restart?.Host;
        if (wanted is { } target && allowed.Remove(target)) allowed.Insert(0, target);

        // Standby bars a host only while another can take the VM: the last one left takes all.
        var here = allowed.Where(usable.Contains).OrderBy(h => Eligibility.Reluctance(s, h)).ToList();
        var willing = here.Where(h => !state.GaveUpOn.Contains(h)).ToList();
        var fitting = willing.Where(HasRoom).ToList();
        if (fitting.Count > 0) return new(name, fitting[0], "");

        // It ran well until it lost its host: an older failure on the last host that is left is no reason to wait.
        var hasJustFailed = state.Owner is null && state.LastHost is { } last && state.GaveUpOn.Contains(last);
        if (!hasJustFailed && here.FindIndex(HasRoom) is >= 0 and var left) return new(name, here[left], "");

        if (here.Count == 0) return new(name, null, rule is null ? WhyNoHost(s, name, allowed) : $"waits for a host: it {rule}");
        var andRule = rule is null ? "" : $"; it {rule}";
        if (willing.Count > 0)
            return new(name, null, WhyNoRoom(s, vm, free, willing, here.Except(willing)) + andRule) { Kind = WaitKind.Memory };
        var failed = $"failed too often on {string.Join(", ", here)}: it is tried again in ever longer pauses";
        return new(name, null, $"{failed} (actorha vm start tries at once){andRule}") { Kind = WaitKind.FailedEverywhere };

        bool HasRoom(MemberName host) => HostCapacity.HasRoom(s, host, name, free[host], planned);
    }

    private static string WhyNoHost(ClusterState s, VmName name, List<MemberName> allowed)
    {
        var (vm, state) = (s.Config.Vms[name], s.Vm(name));
        if (WhyNoCopy(s, name) is { } copies) return copies;
        if (state.Replication is { } r && vm.Failover) return ReplicaHosts.WhyWait(s, name, r);
        if (state.Pin is { } pin) return $"waits for its host {pin.Host}, which alone has one of its disks";
        if (vm.Failover) return "waits for a host that may run it";
        if (allowed.Count > 0) return $"waits for its host {allowed[0]}: not marked for failover";
        return $"waits for its host {state.LastHost}, which the configuration does not name any more: not marked for failover";
    }

    /// <summary>Null if the hosts' copies are not why the VM waits.</summary>
    private static string? WhyNoCopy(ClusterState s, VmName vm)
    {
        var hosts = s.Config.Hosts.Keys.Where(s.Config.Vms[vm].MayRunOn).OrderByDescending(host => s.Host(host).IsLiving);
        var reason = hosts.Select(host => NewestData.OfCopies(s, vm, host)).FirstOrDefault(data => !data.IsYes).Reason;
        if (reason is null) return null;
        var what = NewestData.OnlyHost(s, vm) is { } only ? $"{only}, which alone is known to have its newest data" : "its newest data";
        return $"waits for {what}: {reason} ({Replicas.WayOut(vm, "HOST")})";
    }

    private static string WhyNoRoom(
        ClusterState s, VmConfig vm, Dictionary<MemberName, long> free, List<MemberName> willing, IEnumerable<MemberName> gaveUp)
    {
        var room = string.Join(", ", willing.Select(h => $"{h} has {Math.Max(0, free[h])}{Unmanaged(h)}"));
        var failed = string.Join(", ", gaveUp);
        var reason = $"waits for memory: needs {vm.MemoryMb} MiB, {room}";
        return failed.Length == 0 ? reason : $"{reason}; it failed too often on {failed} (actorha vm start tries again)";

        string Unmanaged(MemberName host) => HostCapacity.UnmanagedMemory(s, host) is > 0 and var taken
            ? $" (its unmanaged guests take {taken})"
            : "";
    }
}
