namespace ActorHa.Core;

/// <summary>
/// What the placement rules say about putting a VM on a host. It counts the VMs that hosts own, those that are being moved, and those
/// that the caller has planned so far.
/// </summary>
internal sealed class Affinity(ClusterState s)
{
    private readonly VmRelations _rules = s.Derived.Relations;

    /// <summary>VMs that will get this host, and whether that is certain enough for their group to follow.</summary>
    private readonly Dictionary<VmName, (MemberName Host, bool IsFirm)> _planned = [];

    /// <summary>VMs whose group has a host already, and whose own turn has not come yet.</summary>
    private readonly Dictionary<VmName, MemberName> _following = [];

    /// <summary>The memory that those need on each host.</summary>
    private readonly Dictionary<MemberName, long> _followingMemory = [];

    // Cached for each group under its first VM. Computing them for every member would take time quadratic in the group's size.
    private readonly Dictionary<VmName, List<(VmName Vm, MemberName Host)>> _places = [];
    private readonly Dictionary<(VmName Group, MemberName Host), VmName[]> _barred = [];

    private KeyValuePair<VmName, VmConfig>[]? _preemptible;

    /// <summary>The VM's turn has come: its memory is counted by the caller from here on.</summary>
    public void Begin(VmName vm)
    {
        if (_following.Remove(vm, out var host)) _followingMemory[host] -= s.Config.Vms[vm].MemoryMb;
    }

    /// <summary>Notes the VMs that have to join the rest of their group.</summary>
    public void FindFollowers()
    {
        foreach (var vm in _rules.Placed)
            if (_rules.IsGrouped(vm) && _rules.Group(vm)[0] == vm && Places(vm) is [var first, ..]) Follow(vm, first.Host);
    }

    /// <summary>The VM gets this host with the same plan.</summary>
    public void Plan(VmName vm, MemberName host)
    {
        if (!_rules.HasPlacementRules(vm)) return;
        var places = Places(vm);
        _planned[vm] = (host, true);
        if (places.Count == 0) Follow(vm, host);
        places.Add((vm, host));
    }

    /// <summary>The VM is expected on this host: less important VMs that must run apart from it stay away.</summary>
    public void Hold(VmName vm, MemberName host)
    {
        if (_rules.HasPlacementRules(vm)) _planned[vm] = (host, false);
    }

    /// <summary>The host on which a VM is or will be, as its group sees it; null if that is open.</summary>
    public MemberName? Destination(VmName vm)
    {
        if (_planned.TryGetValue(vm, out var plan) && plan.IsFirm) return plan.Host;
        var (state, operation) = (s.Vm(vm), s.OperationOf(vm));
        if (operation is { Migration: { Failure: null } m } && operation.Involves(s, m.Target)) return m.Target;
        if (!s.IsOwned(vm)) return null;
        // A move that waits for a backup may wait for hours.
        if (state.MoveTo is { } target && operation is not { IsOverridden: false }) return target;
        return state.Phase == VmPhase.Stopping || s.Host(state.Owner!.Host).Leaving ? null : state.Owner.Host;
    }

    /// <summary>Whether the VM has a process on this host, or is about to get one.</summary>
    public bool Occupies(VmName vm, MemberName host)
    {
        if (_planned.TryGetValue(vm, out var plan) && plan.Host == host) return true;
        return Presence.Of(s, vm, host).Reason is PresenceReason.Owner or PresenceReason.Migration
            || (s.IsOwned(vm) && s.Vm(vm).MoveTo == host);
    }

    /// <summary>The VMs on this host that must run apart from this one.</summary>
    public IEnumerable<VmName> InTheWay(VmName vm, MemberName host) => _rules.ApartFrom(vm).Where(other => Occupies(other, host));

    /// <summary>Whether all strict rules allow the VM on this host.</summary>
    public bool Allows(VmName vm, MemberName host) => WhyNot(vm, host) is null;

    /// <summary>Whether the VM has hosts among these, and strict rules keep it from all of them.</summary>
    public bool Bars(VmName vm, Func<MemberName, bool> usable)
    {
        var hosts = HostCapacity.Allowed(s, vm).Where(usable).ToList();
        return hosts.Count > 0 && !hosts.Exists(host => Allows(vm, host));
    }

    /// <summary>The strict rule that keeps the VM from this host, as in "must run apart from ns1, which is on pve1"; null = none.</summary>
    public string? WhyNot(VmName vm, MemberName host) =>
        _rules.HasPlacementRules(vm) ? WhyNotWith(vm, host) ?? WhyNotApart(vm, host) : null;

    /// <summary>The same for <c>apart-from</c> alone.</summary>
    public string? WhyNotApart(VmName vm, MemberName host) =>
        InTheWay(vm, host).Select(other => $"must run apart from {other}, which {Is(other, host)} {host}").FirstOrDefault();

    /// <summary>The same for <c>with</c> alone.</summary>
    /// <param name="vm">The VM.</param>
    /// <param name="host">The host.</param>
    /// <param name="along">VMs that go there with it.</param>
    public string? WhyNotWith(VmName vm, MemberName host, IReadOnlyCollection<VmName>? along = null)
    {
        if (!_rules.IsGrouped(vm)) return null;
        var others = Places(vm).Where(place => place.Vm != vm && along?.Contains(place.Vm) != true);
        // A group that is split already is no more so if the VM joins any part of it.
        if (others.Any(place => place.Host == host)) return null;
        foreach (var (first, there) in others) return $"must run with {first}, which {Is(first, there)} {there}";
        // Nothing would bring the group together again after a start on a host that one of them can never use.
        return Barred(vm, host).Where(other => other != vm && along?.Contains(other) != true && HaveCommonHost(vm, other))
            .Select(other => $"must run with {other}, which cannot run on {host}").FirstOrDefault();
    }

    /// <summary>These hosts, the best one for the VM first. Equal ones keep their order.</summary>
    /// <param name="vm">The VM.</param>
    /// <param name="hosts">The hosts that it may run on.</param>
    /// <param name="usable">The hosts that may get VMs now.</param>
    /// <param name="free">A host's free memory.</param>
    public IEnumerable<MemberName> Rank(
        VmName vm, IEnumerable<MemberName> hosts, Func<MemberName, bool> usable, Func<MemberName, long> free)
    {
        if (_following.Count == 0 && !_rules.HasPlacementRules(vm)) return hosts;
        var memory = s.Config.Vms[vm].MemoryMb;
        if (hosts.Count(host => usable(host) && free(host) >= memory && Allows(vm, host)) < 2) return hosts;
        List<VmName> group = [vm, .. _rules.With(vm).Where(other => IsToPlace(other) || IsOnSameHost(vm, other))];
        var friends = _rules.PreferWith(vm).Where(IsToPlace).Except(group).ToList();
        return hosts.OrderBy(host => (
            Shortage(group, host, free(host)),
            TakesMemoryOfFollowers(vm, host, free(host)),
            group.Sum(member => TakesLastHost(_rules.ApartFrom(member), host, usable)),
            group.Sum(member => BrokenPreferences(member, host).Count() + TakesLastHost(_rules.PreferApartFrom(member), host, usable)),
            friends.Count(friend => !MayRunOn(friend, host) || Memory(group) + Memory(friends) > free(host))));
    }

    /// <summary>The VMs with which a preferred rule would be broken if the VM ran on this host.</summary>
    public IEnumerable<VmName> BrokenPreferences(VmName vm, MemberName host) =>
        _rules.PreferApartFrom(vm).Where(other => Occupies(other, host))
            .Concat(_rules.PreferWith(vm).Where(other => Destination(other) is { } there && there != host))
            .Where(other => _rules.Group(other)[0] != _rules.Group(vm)[0]);

    /// <summary>The memory that these VMs need together, MiB.</summary>
    public long Memory(IEnumerable<VmName> vms) => vms.Sum(vm => s.Config.Vms[vm].MemoryMb);

    /// <summary>The VMs of its group that have a destination.</summary>
    private List<(VmName Vm, MemberName Host)> Places(VmName vm)
    {
        var group = _rules.Group(vm);
        if (_places.TryGetValue(group[0], out var places)) return places;
        places = _places[group[0]] = [];
        foreach (var each in group)
            if (Destination(each) is { } host) places.Add((each, host));
        return places;
    }

    /// <summary>The VMs of its group that should run, and cannot use this host.</summary>
    private VmName[] Barred(VmName vm, MemberName host)
    {
        var group = _rules.Group(vm);
        if (_barred.TryGetValue((group[0], host), out var barred)) return barred;
        return _barred[(group[0], host)] = [.. group.Where(each => s.Vm(each).Wanted && !MayRunOn(each, host))];
    }

    private void Follow(VmName vm, MemberName host)
    {
        foreach (var other in _rules.Group(vm).Where(other => !_following.ContainsKey(other) && IsToPlace(other)))
        {
            _following[other] = host;
            _followingMemory[host] = _followingMemory.GetValueOrDefault(host) + s.Config.Vms[other].MemoryMb;
        }
    }

    private bool IsToPlace(VmName vm) => s.Vm(vm).Wanted && Destination(vm) is null;

    private bool IsOnSameHost(VmName vm, VmName other) => s.IsOwned(vm) && s.Owns(s.Vm(vm).Owner!.Host, other);

    private string Is(VmName vm, MemberName host)
    {
        if (_planned.TryGetValue(vm, out var plan) && plan.Host == host) return plan.IsFirm ? "is on" : "is expected on";
        return s.Owns(host, vm) ? "is on" : "is moving to";
    }

    private bool MayRunOn(VmName vm, MemberName host) => HostCapacity.Allowed(s, vm).Contains(host);

    private bool HaveCommonHost(VmName vm, VmName other) =>
        HostCapacity.Allowed(s, vm).Any(host => MayRunOn(other, host));

    /// <summary>0: the whole group can run on the host. 1: it can once preemptible VMs have stopped. 2: only a part of it can.</summary>
    private int Shortage(List<VmName> group, MemberName host, long free)
    {
        if (group.Count == 1) return 0;
        if (group.Exists(member => InTheWay(member, host).Any() || s.Vm(member).GaveUpOn.Contains(host))) return 2;
        var missing = Memory(group) - free;
        if (missing <= 0) return 0;
        var least = group.Min(member => s.Config.Vms[member].Priority);
        _preemptible ??= [.. s.Config.Vms.Where(vm => vm.Value.Preemptible)];
        var stopped = _preemptible.Where(vm => vm.Value.Priority < least && s.Owns(host, vm.Key));
        return stopped.Sum(vm => vm.Value.MemoryMb) >= missing ? 1 : 2;
    }

    /// <summary>They have no other host to go to, and this VM may have one.</summary>
    private bool TakesMemoryOfFollowers(VmName vm, MemberName host, long free) =>
        _followingMemory.GetValueOrDefault(host) is > 0 and var needed && needed + s.Config.Vms[vm].MemoryMb > free;

    /// <summary>How many of these VMs still need a host, and have none but this one.</summary>
    private int TakesLastHost(IEnumerable<VmName> others, MemberName host, Func<MemberName, bool> usable) => others.Count(other =>
        IsToPlace(other)
        && HostCapacity.Allowed(s, other).Where(h => usable(h) && Allows(other, h)).SequenceEqual([host]));
}
