using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>
/// The result of applying all events: which VM runs where and why, which hosts have a fence pending, and which may own VMs. It contains no
/// clock times: each member measures durations from when it learned of an entry.
/// </summary>
public sealed record ClusterState
{
    /// <summary>Before the first entry.</summary>
    public static readonly ClusterState Empty = new();

    private DerivedCache _derived;

    /// <summary>Index of the newest entry that was applied.</summary>
    public long Index { get; init; }

    /// <summary>Number of the configuration; increases with each one applied; 0 = none yet.</summary>
    public long ConfigNumber { get; init; }

    /// <summary>SHA-256 of the configuration's text.</summary>
    public string ConfigSha256 { get; init; } = "";

    /// <summary>The configuration's text, as it was applied.</summary>
    [JsonConverter(typeof(LongTextConverter))]
    public string ConfigText { get; init; } = "";

    /// <summary>The configuration.</summary>
    public ClusterConfig Config { get; init; } = ClusterConfig.None;

    /// <summary>Newest epoch given to an ownership or a fence request.</summary>
    public Epoch LastEpoch { get; init; }

    /// <summary>The entry that last accepted a restored journal; 0 = never.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Restored { get; init; }

    /// <summary>The version that a member needs to read all entries so far; null = any. There is no way back to an earlier one.</summary>
    [Since("0.2.0")]
    public Version? Needs { get; init; }

    /// <summary>The newest checkpoints; null = none was taken yet.</summary>
    [Since("0.5.0")]
    public Checkpoint? Checkpoint { get; init; }

    /// <summary>The members that the newest recovery left behind. Read them with <see cref="LostMembers.Of"/>.</summary>
    [Since("0.5.0")]
    public ImmutableSortedSet<MemberName> Lost { get; init; } = [];

    /// <summary>The boot of the last host in which an operator has confirmed the other hosts as off; null = not recorded.</summary>
    [Since("0.6.0")]
    public BootId? RecoveredIn { get; init; }

    /// <summary>The agent process that each member runs.</summary>
    public ImmutableSortedDictionary<MemberName, AgentRun> Agents { get; init; } = ImmutableSortedDictionary<MemberName, AgentRun>.Empty;

    /// <summary>Hosts that ever joined or were configured.</summary>
    public ImmutableSortedDictionary<MemberName, HostState> Hosts { get; init; } = ImmutableSortedDictionary<MemberName, HostState>.Empty;

    /// <summary>VMs, also those no longer configured while they still have an owner.</summary>
    public ImmutableSortedDictionary<VmName, VmState> Vms { get; init; } = ImmutableSortedDictionary<VmName, VmState>.Empty;

    /// <summary>Disks that running VMs have left for newer ones, oldest first. No VM starts on one unless an operator allows it.</summary>
    [Since("0.3.0")]
    public ImmutableArray<ReplacedDisk> ReplacedDisks { get; init; } = [];

    /// <summary>What was recorded of local disks that no VM has any more, oldest first. See <see cref="Core.UnusedDisks"/>.</summary>
    [Since("0.7.0")]
    public ImmutableArray<VmStorage> UnusedDisks { get; init; } = [];

    /// <summary>How each VM last went back to its hypervisor. See <see cref="GiveBackRules.HasLeft"/>.</summary>
    [Since("0.4.0")]
    public ImmutableSortedDictionary<VmName, GivenBackVm> GivenBack { get; init; } = ImmutableSortedDictionary<VmName, GivenBackVm>.Empty;

    /// <summary>The replicated guests that have left the configuration while a host had unsent writes of them.</summary>
    [Since("0.5.0")]
    public ImmutableArray<UnsentWrites> UnsentWrites { get; init; } = [];

    /// <summary>DRBD resources by name. Read them with <see cref="Core.DrbdCopies.Of"/>.</summary>
    [Since("0.4.0")]
    public ImmutableSortedDictionary<string, ReplicaState> Replicas
    {
        get;
        // The state's hash depends on the order, which must be the same under every locale.
        init => field = value.WithComparers(StringComparer.Ordinal);
    } = ImmutableSortedDictionary.Create<string, ReplicaState>(StringComparer.Ordinal);

    /// <summary>See <see cref="ProtectionBegan.InstallsHooks"/>.</summary>
    [Since("0.4.0")]
    public bool InstallsHooks { get; init; }

    /// <summary>Null in a cluster that is older than 0.4.0 or was installed by hand, until its secrets are changed.</summary>
    [Since("0.4.0")]
    public TrustState? Trust { get; init; }

    /// <summary>The dashboard's named users.</summary>
    [Since("0.4.0")]
    public ImmutableArray<DashboardUser> Users { get; init; } = [];

    /// <summary>Set during maintenance.</summary>
    public Maintenance? Maintenance { get; init; }

    /// <summary>Set in observe mode: nothing is powered off or on, started, stopped or changed.</summary>
    [Since("0.3.0")]
    public Observation? Observation { get; init; }

    /// <summary>The newest <c>actorha cluster stop</c>. Whether it is in force: see <see cref="IsStopped"/>.</summary>
    [Since("0.3.0")]
    public ClusterStop? Stop { get; init; }

    /// <summary>Whether all VMs are to be stopped. A stop that came back with a restored journal may have ended long ago.</summary>
    [JsonIgnore]
    public bool IsStopped => Stop is { Ended: 0 } stop && stop.Index > Restored;

    /// <summary>Whether the cluster is in observe mode.</summary>
    [JsonIgnore]
    public bool IsObserving => Observation is not null;

    /// <summary>Cached values that are derived from this state.</summary>
    internal Derived Derived => _derived.Of(this);

    /// <summary>All hosts as a span, for code that iterates over them on every run of the rules.</summary>
    public ReadOnlySpan<KeyValuePair<MemberName, HostState>> EachHost() => Derived.Hosts;

    /// <summary>The host's state; a new one when it never joined.</summary>
    public HostState Host(MemberName host) => Hosts.GetValueOrDefault(host) ?? HostState.New;

    /// <summary>The VM's state; a new one when nothing was ever decided about it.</summary>
    public VmState Vm(VmName vm) => Vms.GetValueOrDefault(vm) ?? VmState.New;

    /// <summary>Changes one host.</summary>
    public ClusterState With(MemberName host, Func<HostState, HostState> change) =>
        this with { Hosts = Hosts.SetItem(host, change(Host(host))) };

    /// <summary>Changes one VM.</summary>
    public ClusterState With(VmName vm, Func<VmState, VmState> change) => this with { Vms = Vms.SetItem(vm, change(Vm(vm))) };

    /// <summary>Whether a host was fenced too often to be powered on without a person.</summary>
    internal bool IsQuarantined(HostState h) => h.Fences >= Config.Policies.MaxFences;

    /// <summary>Whether that boot of the host has ended. By rule 5, a proof applies to one boot.</summary>
    public bool IsOver(MemberName host, Incarnation boot) => IsOver(Host(host), boot);

    private static bool IsOver(HostState h, Incarnation boot) => boot <= h.Over || boot < h.Joined || boot <= h.Forgotten;

    /// <summary>Whether the VM has an owner whose boot has not ended. It may then not be assigned to another host.</summary>
    public bool IsOwned(VmName vm) => IsOwned(Vm(vm));

    // The overloads with a VM's state are for code that goes through all VMs, and would otherwise look each one up again.
    internal bool IsOwned(VmState vm) => vm.Owner is { } o && !IsOver(o.Host, o.Incarnation);

    /// <summary>A VM's phase. If its owner's boot has ended, the VM runs nowhere, whatever was recorded for it there.</summary>
    public VmPhase PhaseOf(VmName vm) => PhaseOf(Vm(vm));

    internal VmPhase PhaseOf(VmState vm)
    {
        if (IsOwned(vm)) return vm.Phase;
        return vm.Wanted ? VmPhase.Waiting : VmPhase.Stopped;
    }

    /// <summary>Whether a VM is in service: it runs, its guest has not failed, and its probes answer if it has any.</summary>
    public bool Answers(VmName vm)
    {
        if (PhaseOf(vm) != VmPhase.Active || Vm(vm).Health?.Failure is not null) return false;
        return Vm(vm).Health?.Answers == true || !HasProbes(vm);
    }

    /// <summary>Whether a host releases all its VMs: it is being shut down, or the cluster is stopped.</summary>
    public bool IsGoingDown(MemberName host) => IsStopped || Host(host).Leaving;

    /// <summary>Whether probes are configured for a VM.</summary>
    public bool HasProbes(VmName vm) => Config.Vms.GetValueOrDefault(vm)?.Health?.Probes.IsEmpty == false;

    /// <summary>Whether <paramref name="host"/> owns the VM in its newest boot.</summary>
    public bool Owns(MemberName host, VmName vm) => Owns(host, Vm(vm));

    internal bool Owns(MemberName host, VmState vm)
    {
        if (vm.Owner is not { } o || o.Host != host) return false;
        var h = Host(host);
        return o.Incarnation == h.Joined && !IsOver(h, o.Incarnation);
    }

    /// <summary>Whether memory that was saved on this host is current. An owner that was lost may have resumed it unrecorded.</summary>
    public bool MayRestore(VmName vm, MemberName host) => Vm(vm).SavedOn == host && (Vm(vm).Owner is null || IsOwned(vm));

    /// <summary>
    /// The VM's open operation; null = none. One on a single host ends with that host's ownership. A migration ends only with a search.
    /// </summary>
    public VmOperation? OperationOf(VmName vm) => OperationOf(Vm(vm));

    internal VmOperation? OperationOf(VmState vm) =>
        vm.Operation is { } operation && (operation.IsMigration || Owns(operation.Host, vm)) ? operation : null;

    /// <summary>Time for the guest's own shutdown: as configured, or as it was until the VM was removed.</summary>
    public TimeSpan StopGraceOf(VmName vm)
    {
        // A guest that has crashed, or has no disks, cannot shut down.
        if (Vm(vm).Health?.Restart is { Cause: not FailureCause.Probe }) return TimeSpan.Zero;
        return Config.Vms.ContainsKey(vm) ? ShutdownTimeOf(vm) : Vm(vm).StopGrace ?? VmConfig.UsualStopGrace;
    }

    /// <summary>The <c>stop-grace</c> in force of a configured VM.</summary>
    public TimeSpan ShutdownTimeOf(VmName vm) =>
        Config.Vms[vm].StopGraceIsTold && Vm(vm).ShutdownTime is { } told ? told : Config.Vms[vm].StopGrace;

    /// <summary>Whether a configured VM may leave its host: it is marked for failover, and has no disk that ties it there.</summary>
    public bool MayMove(VmName vm) => Config.Vms[vm].Failover && Vm(vm).Pin is null;

    /// <summary>Whether a move of the VM was ordered and is not over, or it is being migrated.</summary>
    internal bool IsMoving(VmName vm) => (IsOwned(vm) && Vm(vm).MoveTo is not null) || OperationOf(vm) is { IsMigration: true };

    /// <summary>Whether a VM has used up its restarts on its present host.</summary>
    internal bool HasFailedTooOften(VmName vm) => Vm(vm).Failures > (Config.Vms.GetValueOrDefault(vm)?.MaxRestarts ?? 0);

    /// <summary>The VMs that this member owns in its present boot, with what it sees of them.</summary>
    internal SeenVm[] Own(View v) => IsPresentBoot(v) ? Derived.Own(v) : [];

    /// <summary>Whether this member is a host whose present boot has joined.</summary>
    internal bool IsPresentBoot(View v) => v.IsHost && Host(v.Self).Boot == v.Boot;

    /// <summary>Whether a stray process may still be running in a boot that has not ended.</summary>
    public bool HasStray(VmName vm) => HasStray(Vm(vm));

    internal bool HasStray(VmState vm) => vm.Stray is { } t && !IsOver(t.Host, t.Incarnation);

    /// <summary>Applies one entry.</summary>
    public ClusterState Evolve(JournalEntry entry) => Evolve(entry.Events, entry.Index);

    /// <summary>Applies the events of one entry.</summary>
    public ClusterState Evolve(IEnumerable<Event> events, long index) =>
        events.Aggregate(this, (s, e) => Readers.Note(e.Apply(s, index), e)) with { Index = index };
}

/// <summary>Maintenance: nothing is started, stopped or fenced.</summary>
/// <param name="Operator">Who set it.</param>
/// <param name="For">It ends by itself after this, measured from when the entry was learned; null = when an operator ends it.</param>
/// <param name="Index">Entry that began it.</param>
public sealed record Maintenance(string Operator, TimeSpan? For, long Index)
{
    /// <summary>The refusal for a command that would act.</summary>
    internal string Refusal => $"maintenance, set by {Operator}: end it first (actorha maintenance off)";
}
