using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>
/// What is known: the fold of all events. Which VM is active where and why, who is closed, who may own VMs. No clock in it:
/// durations are measured by each member from when it learned of an entry.
/// </summary>
public sealed record ClusterState
{
    /// <summary>Before the first entry.</summary>
    public static readonly ClusterState Empty = new();

    private Beside _beside;

    /// <summary>Index of the newest entry folded in.</summary>
    public long Index { get; init; }

    /// <summary>Number of the configuration; rises by itself with each one applied; 0 = none yet.</summary>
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

    /// <summary>Entry by which the journal was last accepted after it had been put back; 0 = never.</summary>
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

    /// <summary>Disks that running VMs have left for newer ones, oldest first: no VM is started on one unasked.</summary>
    [Since("0.3.0")]
    public ImmutableArray<ReplacedDisk> ReplacedDisks { get; init; } = [];

    /// <summary>Hands off, when set.</summary>
    public Maintenance? Maintenance { get; init; }

    /// <summary>Set in observe mode: nothing is switched, started, stopped or changed.</summary>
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

    /// <summary>What follows from this state, worked out once.</summary>
    internal Derived Derived => _beside.Of(this);

    /// <summary>All hosts as an array: for those who walk them at each turn.</summary>
    public ReadOnlySpan<KeyValuePair<MemberName, HostState>> EachHost() => Derived.Hosts;

    /// <summary>The host's state; a new one when it never joined.</summary>
    public HostState Host(MemberName host) => Hosts.GetValueOrDefault(host) ?? HostState.New;

    /// <summary>The VM's state; a new one when nothing was ever decided about it.</summary>
    public VmState Vm(VmName vm) => Vms.GetValueOrDefault(vm) ?? VmState.New;

    /// <summary>Changes one host.</summary>
    public ClusterState With(MemberName host, Func<HostState, HostState> change) => this with { Hosts = Hosts.SetItem(host, change(Host(host))) };

    /// <summary>Changes one VM.</summary>
    public ClusterState With(VmName vm, Func<VmState, VmState> change) => this with { Vms = Vms.SetItem(vm, change(Vm(vm))) };

    /// <summary>Kernel rule 5: a proof is about one incarnation. True when that life of the host is over.</summary>
    public bool IsOver(MemberName host, Incarnation life) => life <= Host(host).Over || life < Host(host).Joined;

    /// <summary>True when the VM has an owner whose life is not over: nobody else may be assigned.</summary>
    public bool IsOwned(VmName vm) => Vm(vm).Owner is { } o && !IsOver(o.Host, o.Incarnation);

    /// <summary>Where a VM is in its life. One whose owner's life is over is nowhere, whatever was recorded of it there.</summary>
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

    /// <summary>Whether a host gives all its VMs up: it is being shut down, or the cluster is stopped.</summary>
    public bool IsGoingDown(MemberName host) => IsStopped || Host(host).Leaving;

    /// <summary>Whether probes are configured for a VM.</summary>
    public bool HasProbes(VmName vm) => Config.Vms.GetValueOrDefault(vm)?.Health?.Probes.IsEmpty == false;

    /// <summary>True when <paramref name="host"/> owns the VM in its newest life.</summary>
    public bool Owns(MemberName host, VmName vm) => Vm(vm).Owner is { } o && o.Host == host && o.Incarnation == Host(host).Joined && !IsOver(host, o.Incarnation);

    /// <summary>Whether memory that was saved on this host is current. An owner that was lost may have resumed it unrecorded.</summary>
    public bool MayRestore(VmName vm, MemberName host) => Vm(vm).SavedOn == host && (Vm(vm).Owner is null || IsOwned(vm));

    /// <summary>
    /// The VM's open operation; null = none. One on a single host ends with that host's ownership. A migration ends only with a search.
    /// </summary>
    public VmOperation? OperationOf(VmName vm) =>
        Vm(vm).Operation is { } operation && (operation.IsMigration || Owns(operation.Host, vm)) ? operation : null;

    /// <summary>Time for the guest's own shutdown: as configured, or as it was until the VM was taken out.</summary>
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

    /// <summary>True while a process without permission may still run in a life that is not over.</summary>
    public bool HasStray(VmName vm) => Vm(vm).Stray is { } t && !IsOver(t.Host, t.Incarnation);

    /// <summary>Folds one entry in.</summary>
    public ClusterState Evolve(JournalEntry entry) => Evolve(entry.Events, entry.Index);

    /// <summary>Folds events in that stand in one entry.</summary>
    public ClusterState Evolve(IEnumerable<Event> events, long index) =>
        events.Aggregate(this, (s, e) => Readers.Note(e.Apply(s, index), e)) with { Index = index };
}

/// <summary>What is known of a host.</summary>
public sealed record HostState
{
    /// <summary>A host that never joined.</summary>
    public static readonly HostState New = new();

    /// <summary>Boot id of its newest life.</summary>
    public BootId Boot { get; init; } = new("");

    /// <summary>Newest incarnation that joined: older ones are over.</summary>
    public Incarnation Joined { get; init; }

    /// <summary>Newest incarnation admitted: may own VMs, ask for fences, count as the survivor.</summary>
    public Incarnation Admitted { get; init; }

    /// <summary>Newest incarnation proven to be over by something else than a join.</summary>
    public Incarnation Over { get; init; }

    /// <summary>Its network addresses, by its own word: the mapping host → slot is proven with them.</summary>
    public ImmutableArray<string> Macs { get; init; } = [];

    /// <summary>Why it could come back from sleep with old VMs; empty when it cannot.</summary>
    public string CanSleep { get; init; } = "";

    /// <summary>Its machine, by its own word; null where no fence device depends on that.</summary>
    [Since("0.3.0")]
    public HostHardware? Hardware { get; init; }

    /// <summary>The fingerprint of its fencing when its smart plugs last cut its power in a drill; null = they never have.</summary>
    [Since("0.3.0")]
    public string? SmartPlugsDrilled { get; init; }

    /// <summary>The open fence request against it: the host is closed.</summary>
    public FenceRequest? Request { get; init; }

    /// <summary>Entries (<c>FenceSwitching</c>) whose SETs may still take effect.</summary>
    public ImmutableSortedSet<long> OpenSwitches { get; init; } = [];

    /// <summary>Entry that ended the newest switching whose SETs were all answered; 0 = none. What is answered may still be cutting the power.</summary>
    public long SwitchEnded { get; init; }

    /// <summary>Fences counted since it was last well for a whole window, or released.</summary>
    public int Fences { get; init; }

    /// <summary>An announced stop of its agent.</summary>
    public AnnouncedStop? Announced { get; init; }

    /// <summary>It is being shut down in an orderly way: gives its VMs up and gets none.</summary>
    public bool Leaving { get; init; }

    /// <summary>Who keeps it free of VMs; null = nobody. VMs run there only where no other host can take them.</summary>
    public string? Standby { get; init; }

    /// <summary>Members whose request this life has refuted and that asked last: deaf to it until they hear it again, or start anew.</summary>
    public ImmutableSortedDictionary<MemberName, long> Refuted { get; init; } = ImmutableSortedDictionary<MemberName, long>.Empty;

    /// <summary>Entry by which this life refuted or disputed a request last, a sign that its agent lived; 0 = none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Spoke { get; init; }

    /// <summary>Entry by which it last reported what it runs, or was proven off: counts after a restore; 0 = never.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Reported { get; init; }

    /// <summary>Fingerprint of the mapping host → plugs when it was last proven; fencing is armed while it is still the same.</summary>
    public string Armed { get; init; } = "";

    /// <summary>Entry that armed or disarmed it last; 0 = none.</summary>
    public long ArmingChanged { get; init; }

    /// <summary>Its promise about its watchdog in its newest life; null = its watchdog proves nothing.</summary>
    public ArmedWatchdog? Watchdog { get; init; }

    /// <summary>An order to switch it on, not yet carried out.</summary>
    public PowerOnOrder? PowerOn { get; init; }

    /// <summary>Its newest life was ended by our fence device, and it has not been switched on since.</summary>
    public SwitchedOff? SwitchedOff { get; init; }

    /// <summary>Entry of the newest proof by its fence device: that the device may switch it is known since then; 0 = never.</summary>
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

    /// <summary>See <see cref="HostsNotJoined"/>.</summary>
    [Since("0.4.0")]
    public bool WasNotJoined { get; init; }

    /// <summary>False for a host that is known to be only configured so far.</summary>
    internal bool Counts => !WasNotJoined || Joined > Incarnation.None;

    /// <summary>Closed: has an open fence request.</summary>
    [JsonIgnore]
    public bool IsClosed => Request is not null;

    /// <summary>Whether its pending fence counts against the number that may be pending at once.</summary>
    internal bool TakesFenceSlot => Request is { IsStalled: false } && Counts;

    /// <summary>Its newest life is not over (as far as the journal knows).</summary>
    [JsonIgnore]
    public bool IsLiving => Joined > Over;

    /// <summary>Whether its present boot is in a watchdog drill.</summary>
    internal bool IsInWatchdogDrill => WatchdogDrill?.Incarnation == Joined;

    /// <summary>Kernel rules 8 and 10: may own VMs, ask and execute: admitted in its newest life, living, not closed.</summary>
    [JsonIgnore]
    public bool IsFit => IsLiving && !IsClosed && Admitted == Joined && Joined > Incarnation.None;
}

/// <summary>An open fence request.</summary>
/// <param name="Number">Its epoch; readings, proofs and orders repeat it.</param>
/// <param name="Incarnation">The life it is about; a newer join resolves it.</param>
/// <param name="Asker">The member that asked.</param>
/// <param name="Operator">Who ordered it, when a person did: it is not refuted by the host.</param>
/// <param name="Index">Entry of the request.</param>
/// <param name="Executor">The one member that may send SETs, since the newest <c>FenceSwitching</c>.</param>
/// <param name="ExecutorRun">Its agent process.</param>
/// <param name="SwitchIndex">Entry of the newest <c>FenceSwitching</c>; 0 = none.</param>
/// <param name="ProgressIndex">Entry of the newest progress: take-over counts from when it was learned.</param>
/// <param name="Level">Fencing level that is tried.</param>
/// <param name="Switches">How often it was switched: take-overs come ever more slowly.</param>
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
    /// <summary>Whether somebody may have sent a SET.</summary>
    [JsonIgnore]
    public bool EverSwitched => SwitchIndex > 0;

    /// <summary>Entry by which a host that has disputed this request was last asked again; 0 = never.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Challenged { get; init; }

    /// <summary>See <see cref="FenceStalled"/>.</summary>
    [Since("0.4.0")]
    public bool IsStalled { get; init; }

    /// <summary>Where it is in its life.</summary>
    /// <param name="host">What is known of the host that it is about.</param>
    public FencePhase Phase(HostState host)
    {
        // Nobody disputes a person's order. A new switching ends what was said before.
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

/// <summary>An order to switch a host on.</summary>
public sealed record PowerOnOrder(MemberName Executor, AgentRun Run, string Operator, long Index);

/// <summary>A host that we switched off.</summary>
/// <param name="Level">The fencing level that proved it: that is where it is switched on again.</param>
/// <param name="ByOperator">A person ordered it (or a drill did): policy leaves it off.</param>
/// <param name="Tries">Orders to switch it on that failed.</param>
/// <param name="TriedIndex">Entry of the newest of them, or of the proof.</param>
public sealed record SwitchedOff(int Level, bool ByOperator, int Tries, long TriedIndex);

/// <summary>Hands off: nothing is started, stopped or fenced.</summary>
/// <param name="Operator">Who set it.</param>
/// <param name="For">Ends by itself after this, measured from when the entry was learned; null = until switched off.</param>
/// <param name="Index">Entry that began it.</param>
public sealed record Maintenance(string Operator, TimeSpan? For, long Index)
{
    /// <summary>What a command that would act is told.</summary>
    internal string Refusal => $"maintenance, set by {Operator}: end it first (actorha maintenance off)";
}
