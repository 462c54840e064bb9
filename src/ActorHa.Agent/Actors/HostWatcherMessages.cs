using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;

namespace ActorHa.Agent.Actors;

/// <summary>A message for the <see cref="HostWatcherActor"/>.</summary>
public closed record HostWatcherMessage;

/// <summary>Asks for a scan for VM processes at once.</summary>
public sealed record ScanVmsNow : HostWatcherMessage;

/// <summary>The timer of the periodic scan.</summary>
public sealed record VmScanTick : HostWatcherMessage;

/// <summary>A supervisor subscribes to the scans and events of its VM.</summary>
public sealed record SubscribeVmSupervisor(VmName Vm, IActorRef Supervisor) : HostWatcherMessage;

/// <summary>A removed VM's supervisor has stopped. The handle starts another one if there is news of that VM.</summary>
public sealed record VmSupervisorStopped(VmName Vm, IActorRef Supervisor, VmSupervisorHandle Handle) : HostWatcherMessage;

/// <summary>A scan has found these VM processes.</summary>
public sealed record VmScanCompleted(IReadOnlyList<FoundVm> Vms, Instant Asked) : HostWatcherMessage
{
    /// <summary>The hypervisor's activity for each VM just before the scan.</summary>
    public IReadOnlyDictionary<VmName, VmActivity> Activities { get; init; } = ImmutableDictionary<VmName, VmActivity>.Empty;

    /// <summary>All guests of this host; null = not known.</summary>
    public IReadOnlyList<HostGuest>? Guests { get; init; }
}

/// <summary>A scan has thrown an exception.</summary>
public sealed record ScanFailed(string Why) : HostWatcherMessage;

/// <summary>The VMs as the hypervisors' own configurations describe them; default = they could not be read.</summary>
public sealed record VmDescriptionsRead(ImmutableArray<VmDescription> Vms) : HostWatcherMessage;

/// <summary>The current scan has not ended in time.</summary>
public sealed record VmScanOverdue : HostWatcherMessage;

/// <summary>The hypervisor could not kill a VM, or its event stream has ended.</summary>
public sealed record HypervisorFailed(string Why) : HostWatcherMessage;

/// <summary>The hypervisor has reported an event about a VM.</summary>
public sealed record HypervisorEventReceived(VmNotice Notice) : HostWatcherMessage;

/// <summary>This host is recorded as fenced, so every VM process must be killed at once.</summary>
public sealed record KillAllVmProcesses : HostWatcherMessage
{
    /// <summary>See <see cref="Orders.Spared"/>.</summary>
    public ImmutableSortedSet<VmName> Spared { get; init; } = [];
}
