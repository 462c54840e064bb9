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

    private Beside _beside;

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

    /// <summary>The agent process that each member runs.</summary>
    public ImmutableSortedDictionary<MemberName, AgentRun> Agents { get; init; } = ImmutableSortedDictionary<MemberName, AgentRun>.Empty;

    /// <summary>Hosts that ever joined or were configured.</summary>
    public ImmutableSortedDictionary<MemberName, HostState> Hosts { get; init; } = ImmutableSortedDictionary<MemberName, HostState>.Empty;

    /// <summary>VMs, also those no longer configured while they still have an owner.</summary>
    public ImmutableSortedDictionary<VmName, VmState> Vms { get; init; } = ImmutableSortedDictionary<VmName, VmState>.Empty;

    /// <summary>Disks that running VMs have left for newer ones, oldest first. No VM starts on one unless an operator allows it.</summary>
    [Since("0.3.0")]
    public ImmutableArray<ReplacedDisk> ReplacedDisks { get; init; } = [];

    /// <summary>How each VM last went back to its hypervisor. See <see cref="GiveBackRules.HasLeft"/>.</summary>
    [Since("0.4.0")]
    public ImmutableSortedDictionary<VmName, GivenBackVm> GivenBack { get; init; } = ImmutableSortedDictionary<VmName, GivenBackVm>.Empty;

    /// <summary>DRBD resources by name. Read them with <see cref="Core.Replicas.Of"/>.</summary>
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
    internal Derived Derived => _beside.Of(this);

    /// <summary>All hosts as a span, for code that iterates over them on every run of the rules.</summary>
    public ReadOnlySpan<KeyValuePair<MemberName, HostState>> EachHost() => Derived.Hosts;

    /// <summary>The host's state; a new one when it never joined.</summary>
    public HostState Host(MemberName host) => Hosts.GetValueOrDefault(host) ?? HostState.New;

    /// <summary>The VM's state; a new one when nothing was ever decided about it.</summary>
    public VmState Vm(VmName vm) => Vms.GetValueOrDefault(vm) ?? VmState.New;

    /// <summary>Changes one host.</summary>
    public ClusterState With(MemberName host, Func<HostState, HostState> change) => this with { Hosts = Hosts.SetItem(host, change(Host(host))) };

    /// <summary>Changes one VM.</summary>
    public ClusterState With(VmName vm, Func<VmState, VmState> change) => this with { Vms = Vms.SetItem(vm, change(Vm(vm))) };

    /// <summary>Whether that boot of the host has ended. By rule 5, a proof applies to one boot.</summary>
    public bool IsOver(MemberName host, Incarnation life) => life <= Host(host).Over || life < Host(host).Joined;

    /// <summary>Whether the VM has an owner whose boot has not ended. It may then not be assigned to another host.</summary>
    public bool IsOwned(VmName vm) => Vm(vm).Owner is { } o && !IsOver(o.Host, o.Incarnation);

    /// <summary>A VM's phase. If its owner's boot has ended, the VM runs nowhere, whatever was recorded for it there.</summary>
    public VmPhase PhaseOf(VmName vm)
    {
        if (IsOwned(vm)) return Vm(vm).Phase;
        return Vm(vm).Wanted ? VmPhase.Waiting : VmPhase.Stopped;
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
    public bool Owns(MemberName host, VmName vm) => Vm(vm).Owner is { } o && o.Host == host && o.Incarnation == Host(host).Joined && !IsOver(host, o.Incarnation);

    /// <summary>Whether memory that was saved on this host is current. An owner that was lost may have resumed it unrecorded.</summary>
    public bool MayRestore(VmName vm, MemberName host) => Vm(vm).SavedOn == host && (Vm(vm).Owner is null || IsOwned(vm));

    /// <summary>
    /// The VM's open operation; null = none. One on a single host ends with that host's ownership. A migration ends only with a search.
    /// </summary>
    public VmOperation? OperationOf(VmName vm) =>
        Vm(vm).Operation is { } operation && (operation.IsMigration || Owns(operation.Host, vm)) ? operation : null;

    /// <summary>Time for the guest's own shutdown: as configured, or as it was until the VM was removed.</summary>
    public TimeSpan StopGraceOf(VmName vm)
    {
        // A guest that has crashed, or has no disks, cannot shut down.
        if (Vm(vm).Health?.Restart is { Cause: not FailureCause.Probe }) return TimeSpan.Zero;
        return Config.Vms.GetValueOrDefault(vm)?.StopGrace ?? Vm(vm).StopGrace ?? VmConfig.UsualStopGrace;
    }

    /// <summary>Whether a configured VM may leave its host: it is marked for failover, and has no disk that ties it there.</summary>
    public bool MayMove(VmName vm) => Config.Vms[vm].Failover && Vm(vm).Pin is null;

    /// <summary>Whether a VM has used up its restarts on its present host.</summary>
    internal bool HasFailedTooOften(VmName vm) => Vm(vm).Failures > (Config.Vms.GetValueOrDefault(vm)?.MaxRestarts ?? 0);

    /// <summary>The VMs that this member owns in its present boot, with what it sees of them.</summary>
    internal SeenVm[] Own(View v) => IsPresentBoot(v) ? Derived.Own(v) : [];

    /// <summary>Whether this member is a host whose present boot has joined.</summary>
    internal bool IsPresentBoot(View v) => v.IsHost && Host(v.Self).Boot == v.Boot;

    /// <summary>Whether a stray process may still be running in a boot that has not ended.</summary>
    public bool HasStray(VmName vm) => Vm(vm).Stray is { } t && !IsOver(t.Host, t.Incarnation);

    /// <summary>Applies one entry.</summary>
    public ClusterState Evolve(JournalEntry entry) => Evolve(entry.Events, entry.Index);

    /// <summary>Applies the events of one entry.</summary>
    public ClusterState Evolve(IEnumerable<Event> events, long index) =>
        events.Aggregate(this, (s, e) => Readers.Note(e.Apply(s, index), e)) with { Index = index };
}

/// <summary>What is known of a host.</summary>
public sealed record HostState
{
    /// <summary>A host that never joined.</summary>
    public static readonly HostState New = new();

    /// <summary>The ID of its newest boot.</summary>
    public BootId Boot { get; init; } = new("");

    /// <summary>Newest incarnation that joined: older ones are over.</summary>
    public Incarnation Joined { get; init; }

    /// <summary>Newest incarnation admitted: may own VMs, ask for fences, count as the survivor.</summary>
    public Incarnation Admitted { get; init; }

    /// <summary>Newest incarnation that is proven to have ended, other than by a later join.</summary>
    public Incarnation Over { get; init; }

    /// <summary>Its network addresses, as it reported them. They verify the mapping from host to slot.</summary>
    public ImmutableArray<string> Macs { get; init; } = [];

    /// <summary>Why it could come back from sleep with old VMs; empty when it cannot.</summary>
    public string CanSleep { get; init; } = "";

    /// <summary>Its hardware, as it reported it; null if no fence device depends on that.</summary>
    [Since("0.3.0")]
    public HostHardware? Hardware { get; init; }

    /// <summary>The fingerprint of its fencing when its smart plugs last cut its power in a drill; null = they never have.</summary>
    [Since("0.3.0")]
    public string? SmartPlugsDrilled { get; init; }

    /// <summary>The open fence request against it; null = none.</summary>
    public FenceRequest? Request { get; init; }

    /// <summary>The <c>FenceSwitching</c> entries whose power-off commands may still take effect.</summary>
    public ImmutableSortedSet<long> OpenSwitches { get; init; } = [];

    /// <summary>
    /// The entry that ended the last power-off whose commands were all answered; 0 = none. An answered command may not have cut the power
    /// yet.
    /// </summary>
    public long SwitchEnded { get; init; }

    /// <summary>Fences since it was last healthy for a whole <c>fence-window</c>, or was released by an operator.</summary>
    public int Fences { get; init; }

    /// <summary>An announced stop of its agent.</summary>
    public AnnouncedStop? Announced { get; init; }

    /// <summary>It is being shut down cleanly: it releases its VMs and gets no new ones.</summary>
    public bool Leaving { get; init; }

    /// <summary>The operator who put it in standby; null = it is not. VMs run there only if no other host can take them.</summary>
    public string? Standby { get; init; }

    /// <summary>It has lost the link that its guests are on; null = it has not.</summary>
    [Since("0.4.0")]
    public Isolation? Isolation { get; init; }

    /// <summary>Whether VMs are kept away from it where possible: it is in standby, or isolated.</summary>
    [JsonIgnore]
    public bool IsAvoided => Standby is not null || Isolation is not null;

    /// <summary>
    /// Members whose last request this boot has refuted. They count as missing its heartbeats until they hear it again or restart.
    /// </summary>
    public ImmutableSortedDictionary<MemberName, long> Refuted { get; init; } = ImmutableSortedDictionary<MemberName, long>.Empty;

    /// <summary>
    /// The entry with which this boot last refuted or disputed a request, which shows that its agent was running; 0 = none.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Spoke { get; init; }

    /// <summary>Entry by which it last reported what it runs, or was proven off: counts after a restore; 0 = never.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Reported { get; init; }

    /// <summary>The fingerprint of its plugs when they were last verified. Fencing is armed while the current one is the same.</summary>
    public string Armed { get; init; } = "";

    /// <summary>Entry that armed or disarmed it last; 0 = none.</summary>
    public long ArmingChanged { get; init; }

    /// <summary>Its armed watchdog in its newest boot; null = its watchdog proves nothing.</summary>
    public ArmedWatchdog? Watchdog { get; init; }

    /// <summary>A power-on order that has not been executed yet.</summary>
    public PowerOnOrder? PowerOn { get; init; }

    /// <summary>Set if its fence device ended its newest boot, and it has not been powered on since.</summary>
    public SwitchedOff? SwitchedOff { get; init; }

    /// <summary>The entry of the newest proof by its fence device, which also shows that the device can power it off; 0 = never.</summary>
    public long LastFenced { get; init; }

    /// <summary>A fence drill under way.</summary>
    public Drill? Drill { get; init; }

    /// <summary>The newest drill's result.</summary>
    public DrillResult? Drilled { get; init; }

    /// <summary>A watchdog drill under way.</summary>
    [Since("0.3.0")]
    public WatchdogDrill? WatchdogDrill { get; init; }

    /// <summary>The result of the last watchdog drill that had one.</summary>
    [Since("0.3.0")]
    public WatchdogDrillResult? WatchdogDrilled { get; init; }

    /// <summary>What it has besides the VMs that it owns; null = nothing.</summary>
    [Since("0.4.0")]
    public HostInventory? Inventory { get; init; }

    /// <summary>How long it has been silent without having failed; null = no day has been measured yet.</summary>
    [Since("0.4.0")]
    public HostSilences? Silences { get; init; }

    /// <summary>See <see cref="HostsNotJoined"/>.</summary>
    [Since("0.4.0")]
    public bool WasNotJoined { get; init; }

    /// <summary>False for a host that is known to be only configured so far.</summary>
    internal bool Counts => !WasNotJoined || Joined > Incarnation.None;

    /// <summary>Whether it has a fence pending.</summary>
    [JsonIgnore]
    public bool IsClosed => Request is not null;

    /// <summary>Whether its pending fence counts against the number that may be pending at once.</summary>
    internal bool TakesFenceSlot => Request is { IsStalled: false } && Counts;

    /// <summary>Whether its newest boot is still running, according to the journal.</summary>
    [JsonIgnore]
    public bool IsLiving => Joined > Over;

    /// <summary>Whether its present boot is in a watchdog drill.</summary>
    internal bool IsInWatchdogDrill => WatchdogDrill?.Incarnation == Joined;

    /// <summary>
    /// Whether it is eligible to own VMs and to fence (rules 8 and 10): its newest boot is running and admitted, with no fence pending.
    /// </summary>
    [JsonIgnore]
    public bool IsFit => IsLiving && !IsClosed && Admitted == Joined && Joined > Incarnation.None;
}

/// <summary>An open fence request.</summary>
/// <param name="Number">Its epoch; readings, proofs and orders repeat it.</param>
/// <param name="Incarnation">The boot that it is about; a newer join resolves it.</param>
/// <param name="Asker">The member that made the request.</param>
/// <param name="Operator">The operator who ordered it, if any. The host cannot refute such a request.</param>
/// <param name="Index">Entry of the request.</param>
/// <param name="Executor">The only member that may send power-off commands, since the newest <c>FenceSwitching</c>.</param>
/// <param name="ExecutorRun">Its agent process.</param>
/// <param name="SwitchIndex">Entry of the newest <c>FenceSwitching</c>; 0 = none.</param>
/// <param name="ProgressIndex">The entry of the latest progress. The takeover delay runs from when it was learned.</param>
/// <param name="Level">Fencing level that is tried.</param>
/// <param name="Switches">The number of <c>FenceSwitching</c> entries. Each doubles the takeover delay.</param>
/// <param name="Half">The first of two proofs, where two are required.</param>
public sealed record FenceRequest(
    Epoch Number,
    Incarnation Incarnation,
    MemberName Asker,
    string? Operator,
    long Index,
    MemberName? Executor,
    AgentRun? ExecutorRun,
    long SwitchIndex,
    long ProgressIndex,
    int Level,
    int Switches,
    Proof? Half = null)
{
    /// <summary>Whether a power-off command may have been sent.</summary>
    [JsonIgnore]
    public bool EverSwitched => SwitchIndex > 0;

    /// <summary>The entry that last challenged the host after a dispute; 0 = never.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Challenged { get; init; }

    /// <summary>See <see cref="FenceStalled"/>.</summary>
    [Since("0.4.0")]
    public bool IsStalled { get; init; }

    /// <summary>The request's phase.</summary>
    /// <param name="host">What is known of the host that it is about.</param>
    public FencePhase Phase(HostState host)
    {
        // An operator's request cannot be disputed. A new FenceSwitching ends an earlier dispute.
        if (Operator is null && host.Spoke > Index && host.Spoke > SwitchIndex)
            return host.Spoke > Challenged ? FencePhase.Disputed : FencePhase.ChallengedAnew;
        if (Half is not null) return FencePhase.HalfProven;
        return EverSwitched ? FencePhase.Switching : FencePhase.Challenged;
    }
}

/// <summary>An announced stop of an agent.</summary>
/// <param name="Within">It will be back within this; measured from when the entry was learned.</param>
/// <param name="Index">Entry of the announcement.</param>
public sealed record AnnouncedStop(TimeSpan Within, long Index);

/// <summary>An order to power a host on.</summary>
public sealed record PowerOnOrder(MemberName Executor, AgentRun Run, string Operator, long Index);

/// <summary>A host that ActorHa has powered off.</summary>
/// <param name="Level">The fencing level that proved it off, which is also used to power it on.</param>
/// <param name="ByOperator">An operator or a drill ordered it, so the policy leaves it off.</param>
/// <param name="Tries">The number of failed power-on orders.</param>
/// <param name="TriedIndex">Entry of the newest of them, or of the proof.</param>
public sealed record SwitchedOff(int Level, bool ByOperator, int Tries, long TriedIndex);

/// <summary>Maintenance: nothing is started, stopped or fenced.</summary>
/// <param name="Operator">Who set it.</param>
/// <param name="For">It ends by itself after this, measured from when the entry was learned; null = when an operator ends it.</param>
/// <param name="Index">Entry that began it.</param>
public sealed record Maintenance(string Operator, TimeSpan? For, long Index)
{
    /// <summary>The refusal for a command that would act.</summary>
    internal string Refusal => $"maintenance, set by {Operator}: end it first (actorha maintenance off)";
}
