using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// Computes one plan for the <see cref="Placer"/>. It takes the VMs from the most important to the least, and each sees only the memory and
/// the hosts that the earlier ones have left.
/// </summary>
internal sealed class PlanBuilder(ClusterState s, IReadOnlySet<MemberName> usable)
{
    /// <summary>Each host's memory in MiB that is neither used nor promised to an earlier VM of this plan.</summary>
    private readonly Dictionary<MemberName, long> _free =
        s.Config.Hosts.ToDictionary(host => host.Key, host => host.Value.MemoryMb - HostCapacity.MemoryUsed(s, host.Key));

    private readonly Affinity _affinity = new(s);
    private readonly List<Placed> _placed = [];

    /// <summary>The preemptible VMs that must stop, each with the VM that needs its room.</summary>
    private readonly ImmutableSortedDictionary<VmName, VmName>.Builder _displaced =
        ImmutableSortedDictionary.CreateBuilder<VmName, VmName>();

    /// <summary>See <see cref="Plan.Leaving"/>.</summary>
    private readonly Dictionary<VmName, MemberName> _leaving = [];

    /// <summary>The VMs that cannot start yet, and the hosts on which memory is kept for them.</summary>
    private readonly List<(MemberName Host, VmName Vm)> _keptRoom = [];

    public static Plan Build(ClusterState s, IReadOnlySet<MemberName> usable) => new PlanBuilder(s, usable).Build();

    private Plan Build()
    {
        var isolationPlan = PlanForIsolation();
        _affinity.FindFollowers();
        foreach (var (vm, _) in s.Config.Vms.OrderByDescending(each => each.Value.Priority).ThenBy(each => each.Key))
        {
            _affinity.Begin(vm);
            if (Placer.NeedsHost(s, vm))
            {
                _placed.Add(Place(vm));
                continue;
            }

            if (s.Vm(vm).Wanted) KeepRoomForLater(vm);
            if (isolationPlan is not null) KeepRoomForMove(isolationPlan, vm);
        }
        return new([.. _placed], _displaced.ToImmutable()) { Leaving = _leaving.ToImmutableSortedDictionary() };
    }

    private Placed Place(VmName vm)
    {
        var choice = Choose(vm);
        if (choice.Host is { } host)
        {
            _free[host] -= MemoryOf(vm);
            _affinity.Plan(vm, host);
            return choice;
        }

        if (Preempt(vm) is { } waiting) return waiting;
        if (TryKeepRoom(vm) || choice.Kind != WaitKind.Memory) return choice;
        return choice with { Reason = choice.Reason + DescribeKeptRoom(vm) };
    }

    private Placed Choose(VmName vm)
    {
        if (ObstacleOf(vm) is { } obstacle)
        {
            var isForRestore = obstacle.Kind == ObstacleKind.Unlooked && s.Restored > 0;
            return new(vm, null, obstacle.Text) { Kind = isForRestore ? WaitKind.RestoredJournal : WaitKind.Other };
        }

        var state = s.Vm(vm);
        var (allowed, rule) = RankHosts(vm);

        // Standby bars a host only while another can take the VM: the last one left takes all.
        var candidates = allowed.Where(usable.Contains).OrderBy(host => Eligibility.Reluctance(s, host)).ToList();
        var willing = candidates.FindAll(host => !state.GaveUpOn.Contains(host));
        if (FirstWithRoom(willing, vm) is { } best) return new(vm, best, "");

        // If the VM ran well until it lost its host, an older failure on the last host that is left is no reason to wait.
        var hasJustFailed = state is { Owner: null, LastHost: { } last } && state.GaveUpOn.Contains(last);
        if (!hasJustFailed && FirstWithRoom(candidates, vm) is { } lastResort) return new(vm, lastResort, "");

        if (candidates.Count > 0) return WaitForCandidates(vm, candidates, willing, rule);
        return new(vm, null, rule is null ? PlacementMessages.WhyNoHost(s, vm, allowed) : $"waits for a host: it {rule}");
    }

    /// <summary>The hosts that the VM may have, best first; and the first placement rule that has excluded a usable host.</summary>
    private (List<MemberName> Hosts, string? Rule) RankHosts(VmName vm)
    {
        var state = s.Vm(vm);
        var allowed = HostCapacity.Allowed(s, vm).Where(s.Config.Hosts.ContainsKey);
        if (SavedMemory.HostOf(s, vm) is { } saved) allowed = allowed.Where(host => host == saved);
        var byLoad = Spreading.Rank(s, s.Config.Vms[vm], allowed, host => _free[host]);
        var byData = ZfsReplicaHosts.Rank(s, state.Replication, byLoad);
        var hosts = _affinity.Rank(vm, byData, usable.Contains, host => _free[host]).ToList();

        var rule = hosts.Where(usable.Contains).Select(host => _affinity.WhyNot(vm, host)).FirstOrDefault(why => why is not null);
        if (rule is not null) hosts.RemoveAll(host => usable.Contains(host) && !_affinity.Allows(vm, host));

        var wanted = state.MoveTo ?? state.SavedOn ?? state.Health?.Restart?.Host;
        if (wanted is { } target && hosts.Remove(target)) hosts.Insert(0, target);
        return (hosts, rule);
    }

    private MemberName? FirstWithRoom(List<MemberName> hosts, VmName vm)
    {
        foreach (var host in hosts)
            if (HostCapacity.HasRoom(s, host, vm, _free[host], _placed)) return host;
        return null;
    }

    private Placed WaitForCandidates(VmName vm, List<MemberName> candidates, List<MemberName> willing, string? rule)
    {
        var andRule = rule is null ? "" : $"; it {rule}";
        if (willing.Count > 0)
        {
            var noRoom = PlacementMessages.WhyNoRoom(s, vm, _free, willing, candidates.Except(willing));
            return new(vm, null, noRoom + andRule) { Kind = WaitKind.Memory };
        }

        var failed = $"failed too often on {string.Join(", ", candidates)}: it is tried again in ever longer pauses";
        return new(vm, null, $"{failed} (actorha vm start tries at once){andRule}") { Kind = WaitKind.FailedEverywhere };
    }

    /// <summary>Has preemptible VMs stop for this VM; null if that would not let it start.</summary>
    private Placed? Preempt(VmName vm)
    {
        if (ObstacleOf(vm) is not null) return null;
        if (Preemption.MakeRoom(s, vm, usable, _free, _displaced, _affinity) is not { } room) return null;

        var lacks = _free[room.Host] < MemoryOf(vm) ? "memory" : "a host";
        Displace(room.Stopped, room.Host, vm);
        var make = room.Stopped.Length == 1 ? "makes" : "make";
        return new(vm, null, $"waits for {lacks}: {string.Join(", ", room.Stopped)} {make} room on {room.Host}");
    }

    /// <summary>The memory of VMs that are being stopped is not free yet. No later VM gets it, nor the rest that this VM needs.</summary>
    private void Displace(IReadOnlyList<VmName> stopped, MemberName host, VmName vm)
    {
        foreach (var other in stopped) _displaced[other] = vm;
        var stillNeeded = MemoryOf(vm) - stopped.Sum(MemoryOf);
        _free[host] -= Math.Max(0, stillNeeded);
        _affinity.Hold(vm, host);
    }

    /// <summary>A wanted VM that has a stray process, or whose host is being shut down, will soon need a host.</summary>
    private void KeepRoomForLater(VmName vm)
    {
        if (!s.IsOwned(vm))
        {
            TryKeepRoom(vm);
            return;
        }

        var isLeaving = !s.HasStray(vm)
            && s.Host(s.Vm(vm).Owner!.Host).Leaving
            && s.MayMove(vm);
        if (!isLeaving || Choose(vm).Host is not { } host) return;
        _free[host] -= MemoryOf(vm);
        _affinity.Hold(vm, host);
    }

    /// <summary>While a VM has a temporary obstacle, a less important VM would take its memory and keep it.</summary>
    private bool TryKeepRoom(VmName vm)
    {
        var state = s.Vm(vm);
        if (state.WaitsForAPerson || FreezePolicy.IsFrozen(s, vm)) return false;
        var isReservedByMigration = s.OperationOf(vm)?.Migration is { } migration && usable.Contains(migration.Target);
        if (isReservedByMigration) return false;

        foreach (var host in HostCapacity.Allowed(s, vm).Where(usable.Contains))
        {
            if (_free[host] < MemoryOf(vm) || !_affinity.Allows(vm, host)) continue;
            _free[host] -= MemoryOf(vm);
            _keptRoom.Add((host, vm));

            // A VM that keeps failing must not keep down a VM that has to stay apart from it, such as a second name server.
            if (state.GaveUpOn.IsEmpty) _affinity.Hold(vm, host);
            return true;
        }
        return false;
    }

    /// <summary>A VM of an isolated host gets the room that a failover would give it, also that of preemptible VMs.</summary>
    private void KeepRoomForMove(Plan failover, VmName vm)
    {
        var target = failover.Placed.FirstOrDefault(placed => placed.Vm == vm)?.Host;
        if (target is not null) _leaving[vm] = target.Value;

        var stopped = failover.Displaced.Where(other => other.Value == vm).Select(other => other.Key).ToList();
        if (stopped.Count > 0) target = s.Vm(stopped[0]).Owner!.Host;
        if (target is { } host) Displace(stopped, host, vm);
    }

    /// <summary>The plan of a failover of all isolated hosts; null if they have no VM that could leave.</summary>
    private Plan? PlanForIsolation()
    {
        if (s.Config.Links.IsEmpty) return null;
        var reachable = usable.Where(host => s.Host(host).Isolation is null).ToHashSet();
        return IsolatedVms.AsIfReleased(s, reachable) is { } released ? Build(released, reachable) : null;
    }

    private string DescribeKeptRoom(VmName vm)
    {
        var onItsHosts = _keptRoom.Where(room => HostCapacity.Allowed(s, vm).Contains(room.Host));
        var others = string.Join(", ", onItsHosts.Select(room => room.Vm));
        return others.Length == 0 ? "" : $"; room is kept for {others} (actorha vm stop frees it)";
    }

    private Obstacle? ObstacleOf(VmName vm) => Eligibility.Of(Purpose.Assignment, s, null, vm);

    private long MemoryOf(VmName vm) => s.Config.Vms[vm].MemoryMb;
}
