using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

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

    /// <summary>Its network addresses, as it reported them. They identify its machine, and its slot in a chassis.</summary>
    public ImmutableArray<string> Macs { get; init; } = [];

    /// <summary>Why it could come back from sleep with old VMs; empty when it cannot.</summary>
    public string CanSleep { get; init; } = "";

    /// <summary>Its hardware, as it reported it; null if no fence device or drill depends on that.</summary>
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

    /// <summary>It is leaving in order to boot again, so it gets its power back if it is fenced meanwhile.</summary>
    [Since("0.8.0")]
    public bool IsRebooting { get; init; }

    /// <summary>The operator who put it in standby; null = it is not. VMs run there only if no other host can take them.</summary>
    public string? Standby { get; init; }

    /// <summary>Its newest standby restarts no guest: one that cannot move live stays.</summary>
    [Since("0.6.0")]
    public bool IsStandbyLive { get; init; }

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

    /// <summary>See <see cref="WatchdogSuspended"/>. Read it with <see cref="WhyWatchdogIsSuspended"/>.</summary>
    [Since("0.6.0")]
    public SuspendedWatchdog? Suspended { get; init; }

    /// <summary>Why its newest boot may run VMs with an unarmed watchdog; null = it may not.</summary>
    internal string? WhyWatchdogIsSuspended => Suspended?.Incarnation == Joined ? Suspended.Reason : null;

    /// <summary>A power-on order that has not been executed yet.</summary>
    public PowerOnOrder? PowerOn { get; init; }

    /// <summary>Set if its fence device ended its newest boot, and it has not been powered on since.</summary>
    public SwitchedOff? SwitchedOff { get; init; }

    /// <summary>The power-off that <see cref="PowerOnPolicy.Restore"/> is to undo; null = none.</summary>
    [Since("0.7.0")]
    public PowerCut? Cut { get; init; }

    /// <summary>That power-off, if it belongs to the open request.</summary>
    internal PowerCut? OpenCut => Cut?.Request == Request?.Number ? Cut : null;

    /// <summary>The entry of the newest proof by its fence device, which also shows that the device can power it off; 0 = never.</summary>
    public long LastFenced { get; init; }

    /// <summary>A fence drill under way.</summary>
    public Drill? Drill { get; init; }

    /// <summary>The newest drill's result.</summary>
    public DrillResult? Drilled { get; init; }

    /// <summary>What drills have shown of single fence levels. Read it with <see cref="FenceLevels"/>.</summary>
    [Since("0.6.0")]
    public ImmutableArray<DrilledLevel> DrilledLevels { get; init; } = [];

    /// <summary>Whether its open request is the order of a drill.</summary>
    internal bool IsBeingCutInDrill => Request is { } open && open.Number == Drill?.Request && open.Reason.IsByPerson();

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

    /// <summary>Its newest boot before it was removed from the cluster. That boot and all earlier ones are over.</summary>
    [Since("0.5.0")]
    public Incarnation Forgotten { get; init; }

    /// <summary>What it has last recorded of its hypervisor's quorum device; null = nothing.</summary>
    [Since("0.6.0")]
    public RecordedDeviceVote? DeviceVote { get; init; }

    /// <summary>The highest number that a boot of this name has ever had.</summary>
    internal Incarnation HighestBoot => Joined > Forgotten ? Joined : Forgotten;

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
/// <param name="Operator">The operator who ordered it, if any. See also <see cref="Reason"/>.</param>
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

    /// <summary>See <see cref="ProofReported"/>.</summary>
    [Since("0.4.0")]
    public Proof? Reported { get; init; }

    /// <summary>
    /// The reason, if <see cref="Operator"/> does not imply it. A silent host's request is thus readable by every version.
    /// </summary>
    [Since("0.5.0")]
    public FenceReason? RecordedReason { get; init; }

    /// <summary>Why the fence was requested. The host contests only a request for <see cref="FenceReason.SilentHost"/>.</summary>
    [JsonIgnore]
    public FenceReason Reason => RecordedReason ?? FenceReasons.Implied(Operator);

    /// <summary>The request's phase.</summary>
    /// <param name="host">What is known of the host that it is about.</param>
    public FencePhase Phase(HostState host)
    {
        // A new FenceSwitching ends an earlier dispute.
        if (Reason == FenceReason.SilentHost && host.Spoke > Index && host.Spoke > SwitchIndex)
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
public sealed record PowerOnOrder(MemberName Executor, AgentRun Run, string Operator, long Index)
{
    /// <summary>Stands in the place of the operator's name if ActorHa has given the order by itself.</summary>
    public const string ByPolicy = "policy";
}

/// <summary>A host that ActorHa has powered off.</summary>
/// <param name="Level">The fencing level that proved it off, which is also used to power it on.</param>
/// <param name="ByOperator">An operator ordered it, or had shut the host down, so the policy leaves it off.</param>
/// <param name="Tries">The number of failed power-on orders.</param>
/// <param name="TriedIndex">Entry of the newest of them, or of the proof.</param>
public sealed record SwitchedOff(int Level, bool ByOperator, int Tries, long TriedIndex)
{
    /// <summary>It was running, and was not being shut down, when ActorHa cut its power. See <see cref="Proof.WasRunning"/>.</summary>
    [Since("0.6.0")]
    public bool WasRunning { get; init; }
}
