using ActorHa.Agent.Composition;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Observing;

/// <summary>Defines what this member may do to fence devices, hypervisors and its watchdog.</summary>
public enum ActionGateState
{
    /// <summary>Only read: the cluster is in observe mode, or the journal has not said yet that it is protected.</summary>
    Closed,

    /// <summary>Read, and undo what it changed while the cluster was protected.</summary>
    GivingBack,

    /// <summary>Everything that the journal permits.</summary>
    Open,
}

/// <summary>
/// Stands between the agent and its drivers: modules get the drivers only through <c>Guard</c>. The rules order nothing in observe
/// mode; the gate also stops what the agent does without an order, and what a faulty rule would order.
/// </summary>
public sealed class ActionGate
{
    /// <summary>The answer to whatever the gate stops.</summary>
    internal const string Refusal = "not done: the cluster is in observe mode, or the journal has not been read yet";

    private volatile ActionGateState _state;
    private volatile bool _wasProtected;
    private volatile ClusterState? _followed;

    /// <summary>Raised by the decision loop when <see cref="State"/> has changed. A handler must not block.</summary>
    public event Action? Changed;

    /// <summary>The actions that are allowed now.</summary>
    public ActionGateState State => _state;

    /// <summary>Whether the cluster is protected.</summary>
    public bool IsOpen => _state == ActionGateState.Open;

    /// <summary>The cluster observes after <c>actorha unprotect</c>, so a watchdog that runs may be ours.</summary>
    public bool WasProtected => _wasProtected;

    /// <summary>
    /// Whether connections may be routed over a second link; null until the journal has been read. Routes stay allowed until every host has
    /// finished <c>actorha unprotect</c>, because a host that lost its quorum before that could be reset by its watchdog.
    /// </summary>
    public bool? AllowsRoutes => _followed switch
    {
        null or { ConfigNumber: 0 } => null,
        { Observation: null } => true,
        { Observation: var observation } state => state.Config.Hosts.Keys.Any(observation.IsGivingBack),
    };

    /// <summary>See <see cref="ClusterState.GivenBack"/>. Only for the decision loop, which learns of it before the drivers do.</summary>
    internal IReadOnlyDictionary<VmName, GivenBackVm> GivenBack { get; private set; } = ClusterState.Empty.GivenBack;

    /// <summary>The same drivers behind this gate.</summary>
    /// <param name="parts">The drivers.</param>
    /// <param name="storage">Decides what the hypervisor may do to the VMs' storage.</param>
    public AgentDrivers Guard(AgentDrivers parts, IStorageAuthority storage) => parts with
    {
        Hypervisor = parts.Hypervisor is { } hypervisor ? new GatedHypervisor(hypervisor, this, storage) : null,
        MakeDevice = (name, device, plug) => new GatedDevice(parts.MakeDevice(name, device, plug), this),
    };

    /// <summary>The same watchdog behind this gate.</summary>
    /// <param name="watchdog">The device.</param>
    /// <param name="hasInheritedDeadline">The previous agent had armed the timer, so it is ours even before the journal is read.</param>
    public IWatchdogDevice Guard(IWatchdogDevice watchdog, bool hasInheritedDeadline) =>
        new GatedWatchdog(watchdog, this, hasInheritedDeadline);

    /// <summary>Follows the journal. Called by the decision loop, before it executes its effects.</summary>
    /// <param name="self">This member.</param>
    /// <param name="s">The state; null until the journal was read to its end, because older entries may say "protected".</param>
    public void Follow(MemberName self, ClusterState? s)
    {
        _followed = s;
        _wasProtected = s?.Observation is { WasProtected: true };
        GivenBack = s?.GivenBack ?? GivenBack;
        var next = s switch
        {
            null or { ConfigNumber: 0 } => ActionGateState.Closed,
            { Observation: null } => ActionGateState.Open,
            { Observation: var o } when o.IsGivingBack(self) => ActionGateState.GivingBack,
            _ => ActionGateState.Closed,
        };
        if (next == _state) return;
        _state = next;
        Changed?.Invoke();
    }
}
