using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// Caches values that are derived from one state, or from it and a part of a view. They are computed on first use, because the rules run
/// often and a state changes only with an entry. Nothing is decided here.
/// </summary>
/// <remarks>Each cached value is one immutable object that is assigned atomically. At worst, two threads both compute it.</remarks>
/// <param name="state">The state.</param>
/// <param name="earlier">The values of a state that it was made from. Nothing that is taken over may keep that state alive.</param>
internal sealed class Derived(ClusterState state, Derived? earlier)
{
    private DiskTables? _diskTables = earlier?._diskTables;
    private OfConfig? _ofConfig = earlier?._ofConfig;
    private ConfiguredVm[]? _configuredVms;
    private string? _hash;
    private KeyValuePair<MemberName, HostState>[]? _hosts;
    private Refusal[]? _blockedStarts;
    private bool? _anyHomeless;
    private bool? _anyOtherStarters;
    private KeyValuePair<VmName, VmState>[]? _vms;
    private ConfiguredHost[]? _configured;
    private MemberName[]? _witnesses;
    private VmName[]? _leaving;
    private VmName[]? _searched;
    private VmName[]? _followedReplicas;
    private VmName[]? _operated;
    private KeyValuePair<VmName, VmState>[]? _failedGuests;
    private VmName[]? _withCopies;
    private KeyValuePair<VmName, VmState>[]? _stopping;
    private KeyValuePair<VmName, VmState>[]? _unstarted;
    private DiskUsers? _disks;
    private Refusal[]? _failureWarnings;
    private Refusal[]? _affinityWarnings;
    private VmName[]? _groupMoved;
    private VmName[]? _outOfOrder;
    private Dictionary<MemberName, long>? _freeMemory;
    private OthersOf? _others;
    private SeenBy? _seen;
    private DescribedBy? _described;
    private PlanFor? _plan;
    private ClusterState? _trial;

    /// <summary>The state that the values are derived from.</summary>
    public ClusterState State => state;

    /// <summary>
    /// The newest listing of this host's guests that has nothing to add to this state. It saves comparing them on every run of the rules.
    /// </summary>
    public GuestsListed? RecordedListing { get; set; }

    /// <summary>The same for <see cref="View.Storage"/>.</summary>
    public ImmutableSortedDictionary<VmName, DiskFacts>? RecordedFacts { get; set; }

    /// <summary>The newest answer of <see cref="Rescue.Of"/> for this state.</summary>
    public RescueAnswer? LastRescue { get; set; }

    /// <summary>See <see cref="JournalCodec.Hash(ClusterState)"/>.</summary>
    public string Hash => _hash ??= JournalCodec.WorkHash(state);

    /// <summary>See <see cref="Core.Trial"/>.</summary>
    public ClusterState Trial => _trial ??= Core.Trial.Work(state);

    /// <summary>All hosts, in the order of their names.</summary>
    public KeyValuePair<MemberName, HostState>[] Hosts => _hosts ??= [.. state.Hosts];

    /// <summary>All VMs, in the order of their names.</summary>
    public KeyValuePair<VmName, VmState>[] Vms => _vms ??= [.. state.Vms];

    /// <summary>Configured VMs, in the order of their names.</summary>
    public ConfiguredVm[] ConfiguredVms => _configuredVms ??= WorkConfiguredVms();

    /// <summary>Configured hosts, in the order of their names.</summary>
    public ConfiguredHost[] Configured => _configured ??= [.. state.Config.Hosts.Keys.Select(h => Arming.Work(state, h))];

    /// <summary>A configured host; null for any other name.</summary>
    public ConfiguredHost? Find(MemberName host)
    {
        foreach (var h in Configured)
            if (h.Host == host) return h;
        return null;
    }

    /// <summary>The configured hosts other than this member.</summary>
    public ConfiguredHost[] Others(MemberName self) => (_others is { } o && o.Self == self ? o : _others = WorkOthers(self)).Hosts;

    /// <summary>Witnesses.</summary>
    public MemberName[] Witnesses => _witnesses ??= [.. state.Config.Witnesses];

    /// <summary>VMs that were removed from the configuration, and that their host has not released yet.</summary>
    public VmName[] Leaving => _leaving ??= WorkLeaving();

    /// <summary>VMs for which a search is open.</summary>
    public VmName[] Searched => _searched ??= NamesOf(vm => vm.Search is not null);

    /// <summary>VMs with an open operation.</summary>
    public VmName[] Operated => _operated ??= NamesOf(vm => state.OperationOf(vm) is not null);

    /// <summary>VMs whose guests have failed, and that still run or are being stopped.</summary>
    public KeyValuePair<VmName, VmState>[] FailedGuests => _failedGuests ??= Array.FindAll(Vms, vm =>
        vm.Value.Health?.Failure is { } failure
        && state.PhaseOf(vm.Value) is VmPhase.Active or VmPhase.Stopping
        && HealthRules.IsMonitored(state.Config.Vms.GetValueOrDefault(vm.Key), failure));

    /// <summary>Configured VMs of whose disks the hosts may have different copies.</summary>
    public VmName[] WithCopies => _withCopies ??=
    [
        .. from vm in Vms
           where vm.Value.Storage is { } storage && !(storage.Replicas.IsEmpty && storage.Doubts.IsEmpty && vm.Value.Copies.IsEmpty)
           where state.Config.Vms.ContainsKey(vm.Key)
           select vm.Key,
    ];

    /// <summary>See <see cref="ZfsReplicaHosts.AreFollowed"/>. The most important come first.</summary>
    public VmName[] FollowedReplicas => _followedReplicas ??=
    [
        .. from vm in ConfiguredVms
           where ZfsReplicaHosts.AreFollowed(state, vm.Vm, vm.State, vm.Config)
           orderby vm.Config.Priority descending
           select vm.Vm,
    ];

    /// <summary>VMs that their owners are stopping.</summary>
    public KeyValuePair<VmName, VmState>[] Stopping => _stopping ??= Array.FindAll(Vms, vm => state.PhaseOf(vm.Value) == VmPhase.Stopping);

    /// <summary>Wanted VMs that have an owner, which has ended or has not begun to start them.</summary>
    public KeyValuePair<VmName, VmState>[] Unstarted => _unstarted ??= Array.FindAll(Vms, vm =>
        vm.Value is { Wanted: true, Owner: not null } && state.PhaseOf(vm.Value) is VmPhase.Waiting or VmPhase.Assigned);

    /// <summary>Which VMs may be writing to which disk.</summary>
    public DiskUsers Disks(View v)
    {
        if (_disks is { } known && known.Tables.AreFor(v)) return known;
        var tables = DiskTables.Of(state, v, _diskTables);
        _diskTables = tables;
        return _disks = new(state, tables);
    }

    /// <summary>See <see cref="Core.FailureWarnings"/>.</summary>
    public Refusal[] FailureWarnings => _failureWarnings ??= [.. Core.FailureWarnings.Work(state)];

    /// <summary>The memory that each configured host has left, MiB.</summary>
    public IReadOnlyDictionary<MemberName, long> FreeMemory =>
        _freeMemory ??= state.Config.Hosts.ToDictionary(h => h.Key, h => h.Value.MemoryMb - HostCapacity.MemoryUsed(state, h.Key));

    /// <summary>The placement and order rules.</summary>
    public VmRelations Relations => FromConfig.Relations;

    /// <summary>See <see cref="Core.AffinityWarnings"/>.</summary>
    public Refusal[] AffinityWarnings => _affinityWarnings ??= [.. Core.AffinityWarnings.Work(state)];

    /// <summary>VMs that are being moved with their group.</summary>
    public VmName[] GroupMoved => _groupMoved ??= NamesOf(vm => vm.GroupMoveFrom is not null);

    /// <summary>VMs whose wait for others has timed out.</summary>
    public VmName[] OutOfOrder => _outOfOrder ??= NamesOf(vm => vm.IsOutOfOrder);

    /// <summary>See <see cref="WaitingVms.BlockedStarts"/>.</summary>
    public Refusal[] BlockedStarts => _blockedStarts ??= [.. WaitingVms.BlockedStarts(state)];

    /// <summary>Whether <see cref="Placer.Place"/> has any VM to place, wherever it may go.</summary>
    public bool AnyNeedsHost => _anyHomeless ??= Array.Exists(ConfiguredVms, vm => Placer.NeedsHost(state, vm.State));

    /// <summary>
    /// Whether others can start any VM (<see cref="VmConfig.HasOtherStarters"/>), or could when one was added. Such a VM waits for each
    /// host to look for it, even if its driver has changed since.
    /// </summary>
    public bool AnyOtherStarters => _anyOtherStarters ??=
        FromConfig.AnyOtherStarters || Array.Exists(Vms, vm => vm.Value.Added > 0);

    /// <summary>Whether any VM's hypervisor has a quorum of its own.</summary>
    public bool AnyOwnQuorum => FromConfig.AnyOwnQuorum;

    /// <summary>The VMs that a member sees on its host, each with its recorded state.</summary>
    public SeenVm[] Seen(View v) => SeenOn(v).All;

    /// <summary>Those of them that it owns.</summary>
    public SeenVm[] Own(View v) => SeenOn(v).Own;

    /// <summary>The configured VMs that a member's hypervisors describe, each with its recorded state.</summary>
    public DescribedVm[] Described(View v) =>
        (_described is { } known && ReferenceEquals(known.Source, v.Described) ? known : _described = WorkDescribed(v)).Vms;

    /// <summary>Where VMs go, see <see cref="Placer"/>.</summary>
    public Plan Plan(IReadOnlySet<MemberName> usable) => (_plan is { } p && p.Usable.SetEquals(usable) ? p
        : _plan = new([.. usable], PlanBuilder.Build(state, usable))).Plan;

    private OfConfig FromConfig =>
        _ofConfig is { } known && ReferenceEquals(known.Source, state.Config.Vms) ? known : _ofConfig = new(state.Config.Vms);

    private VmName[] NamesOf(Func<VmState, bool> isWanted) => [.. Vms.Where(vm => isWanted(vm.Value)).Select(vm => vm.Key)];

    private SeenBy SeenOn(View v) =>
        _seen is { } seen && seen.Self == v.Self && ReferenceEquals(seen.Vms, v.Vms) ? seen : _seen = WorkSeen(v);

    // Separate methods, because a lambda's closure is allocated on entering its method, even if the value is already cached.
    private OthersOf WorkOthers(MemberName self) => new(self, Array.FindAll(Configured, h => h.Host != self));

    private DescribedBy WorkDescribed(View v) => new(v.Described, [.. v.Described.Where(vm => state.Config.Vms.ContainsKey(vm.Key))
        .Select(vm => new DescribedVm(vm.Key, vm.Value, state.Vm(vm.Key), state.Config.Vms[vm.Key])
        {
            Identity = VmIdentity.Of(state, vm.Key),
        })]);

    private ConfiguredVm[] WorkConfiguredVms()
    {
        var states = new VmCursor<VmState>(Vms);
        return Array.ConvertAll(FromConfig.Vms, vm => new ConfiguredVm(vm.Key, states.Find(vm.Key) ?? VmState.New, vm.Value));
    }

    private VmName[] WorkLeaving()
    {
        var configs = new VmCursor<VmConfig>(FromConfig.Vms);
        return [.. Vms.Where(vm => configs.Find(vm.Key) is null && state.IsOwned(vm.Value)).Select(vm => vm.Key)];
    }

    private SeenBy WorkSeen(View v)
    {
        var states = new VmCursor<VmState>(Vms);
        var configs = new VmCursor<VmConfig>(FromConfig.Vms);
        var all = new SeenVm[v.Vms.Count];
        var count = 0;
        foreach (var (name, seen) in v.Vms)
        {
            var vm = states.Find(name) ?? VmState.New;
            var owned = state.Owns(v.Self, vm);
            all[count++] = new(name, vm, owned ? AsKnown(vm, seen) : seen, owned) { Config = configs.Find(name) };
        }
        return new(v.Self, v.Vms, all, [.. all.Where(vm => vm.Owned)]);
    }

    /// <summary>
    /// An adopted process carries no epoch, or the one from before its migration, so its owner identifies it by the process ID in the
    /// journal. Another host may have a process with the same ID.
    /// </summary>
    private static VmObservation AsKnown(VmState vm, VmObservation seen) =>
        seen.Pid > 0 && seen.Pid == vm.Adopted ? seen with { Epoch = vm.Epoch } : seen;

    /// <summary>What follows from the VMs' configurations alone.</summary>
    private sealed class OfConfig(ImmutableSortedDictionary<VmName, VmConfig> vms)
    {
        public ImmutableSortedDictionary<VmName, VmConfig> Source => vms;

        public KeyValuePair<VmName, VmConfig>[] Vms => field ??= [.. vms];

        public VmRelations Relations => field ??= VmRelations.Of(vms);

        public bool AnyOtherStarters { get; } = vms.Values.Any(vm => vm.HasOtherStarters);

        public bool AnyOwnQuorum { get; } = vms.Values.Any(vm => DriverCapabilities.Of(vm.Driver).HasOwnQuorum);
    }

    private sealed record OthersOf(MemberName Self, ConfiguredHost[] Hosts);

    private sealed record SeenBy(MemberName Self, ImmutableSortedDictionary<VmName, VmObservation> Vms, SeenVm[] All, SeenVm[] Own);

    private sealed record DescribedBy(object Source, DescribedVm[] Vms);

    private sealed record PlanFor(HashSet<MemberName> Usable, Plan Plan);
}

/// <summary>Holds a state's <see cref="Derived"/> without affecting the state's equality.</summary>
internal struct DerivedCache : IEquatable<DerivedCache>
{
    private Derived? _derived;

    /// <summary>
    /// The derived values of this state. A <c>with</c> copy inherits the original's cache, so the cache's owner is checked.
    /// </summary>
    public Derived Of(ClusterState s) => _derived is { } d && ReferenceEquals(d.State, s) ? d : _derived = new Derived(s, _derived);

    /// <inheritdoc/>
    public readonly bool Equals(DerivedCache other) => true;

    /// <inheritdoc/>
    public override readonly bool Equals(object? obj) => obj is DerivedCache;

    /// <inheritdoc/>
    public override readonly int GetHashCode() => 0;
}

/// <summary>A configured host and what is known of it.</summary>
internal readonly record struct ConfiguredHost(MemberName Host, HostState State)
{
    /// <summary>See <see cref="Arming.Fingerprint"/>.</summary>
    public required string Fingerprint { get; init; }

    /// <summary>See <see cref="Arming.WhyUnverified(ClusterState, MemberName)"/>.</summary>
    public required string Unverified { get; init; }

    /// <summary>See <see cref="Arming.WhyNot"/>.</summary>
    public required string Unarmed { get; init; }
}

/// <summary>A configured VM and what is known of it.</summary>
internal readonly record struct ConfiguredVm(VmName Vm, VmState State, VmConfig Config);

/// <summary>Finds VMs in a list that is sorted by name, all in one pass. They must be asked for in that order.</summary>
internal sealed class VmCursor<T>(KeyValuePair<VmName, T>[] sorted) where T : class
{
    private int _next;

    /// <summary>The VM's value; null if the list has none.</summary>
    public T? Find(VmName vm)
    {
        for (; _next < sorted.Length; _next++)
        {
            var order = sorted[_next].Key.CompareTo(vm);
            if (order > 0) return null;
            if (order == 0) return sorted[_next++].Value;
        }
        return null;
    }
}

/// <summary>A VM as it is known and as it is seen on this host.</summary>
/// <param name="Vm">Its name.</param>
/// <param name="State">What is known of it.</param>
/// <param name="Seen">What is seen of it here.</param>
/// <param name="Owned">Whether this host owns it in its newest boot.</param>
internal readonly record struct SeenVm(VmName Vm, VmState State, VmObservation Seen, bool Owned)
{
    /// <summary>Its configuration; null where it is no longer configured.</summary>
    public required VmConfig? Config { get; init; }

    /// <summary>An earlier agent was starting or stopping it, and this one finds no process: nobody saw how that ended.</summary>
    public bool EndedUnwatched(View v) =>
        Seen.Condition != VmCondition.Running && (State.Stop ?? State.Start) is { } last && last.Run != v.Run;
}

/// <summary>A configured VM as its hypervisor describes it, and as the journal has it.</summary>
internal readonly record struct DescribedVm(VmName Vm, VmDescription Told, VmState State, VmConfig Config)
{
    /// <summary>See <see cref="VmIdentity.Of"/>.</summary>
    public required string? Identity { get; init; }
}

/// <summary>Where VMs go, and which make room.</summary>
internal sealed record Plan(ImmutableArray<Placed> Placed, ImmutableSortedDictionary<VmName, VmName> Displaced)
{
    /// <summary>The hosts that the VMs of isolated hosts are to move to. Their memory is reserved.</summary>
    public ImmutableSortedDictionary<VmName, MemberName> Leaving { get; init; } = ImmutableSortedDictionary<VmName, MemberName>.Empty;
}

/// <summary>Lookups that avoid an interface call.</summary>
internal static class Lookup
{
    /// <summary>The value, or the default.</summary>
    public static TValue? GetValueOrDefault<TKey,
    TValue>(this ImmutableSortedDictionary<TKey, TValue> among, TKey key) where TKey : notnull =>
        among.TryGetValue(key, out var value) ? value : default;
}
