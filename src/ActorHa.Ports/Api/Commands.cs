using System.Text.Json.Serialization;
using ActorHa.Core;

namespace ActorHa.Ports.Api;

/// <summary>Puts a configuration in force.</summary>
/// <param name="Text">Self-contained HOCON, without includes or environment variables.</param>
/// <param name="ExpectedNumber">The configuration that the change is based on. The command is refused if another is in force.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record ApplyConfigCommand(
    [property: JsonConverter(typeof(LongTextConverter))] string Text, long ExpectedNumber, string Operator)
{
    /// <summary>VMs that get the disks which the text names, also where they have written to newer ones; null = none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? AllowOldDisks { get; init; }

    /// <summary>VMs that the text removes, and that go back to their hypervisors still running; null = none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Release { get; init; }

    /// <summary>VMs that the text adds, and that are not started unless they turn out to run; null = none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? KeepStopped { get; init; }

    /// <summary>With a rebuilt cluster's first configuration: what the backup says about the guests; null = nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<SavedGuestDto>? SavedGuests { get; init; }
}

/// <summary>Starts, stops or moves a VM.</summary>
/// <param name="Vm">The VM's name.</param>
/// <param name="Action">The requested action.</param>
/// <param name="Target">Where to move the VM; null = where it fits best. Only with <see cref="VmAction.Move"/>.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record VmCommand(string Vm, VmAction Action, string? Target, string Operator)
{
    /// <summary>Of a move: true = live or not at all, false = by stop and start, null = live if that is possible.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Live { get; init; }

    /// <summary>A move or a stop does not wait for a task of the hypervisor, such as a backup.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Force { get; init; }
}

/// <summary>A hypervisor's hook asks whether a process of a VM may be created on this host.</summary>
/// <param name="Vm">The VM's name in the cluster.</param>
/// <param name="Call">The hook's description of the start.</param>
public sealed record HookRequestCommand(string Vm, HookCall Call);

/// <summary>DRBD's <c>fence-peer</c> handler asks whether this host may write without the other copy.</summary>
/// <param name="Resource">The DRBD resource.</param>
public sealed record FencePeerCommand(string Resource);

/// <summary>Starts a VM on the disks that a host has, even if they are older or other ones than it last wrote to.</summary>
/// <param name="Vm">The VM's name.</param>
/// <param name="Host">The host.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record UseCopyCommand(string Vm, string Host, string Operator);

/// <summary>Starts migrating this host's VMs away, if the host is shutting down and its policy is to migrate.</summary>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record EvacuateCommand(string Operator);

/// <summary>The actions that an operator can request for a VM.</summary>
[JsonConverter(typeof(WordConverter<VmAction>))]
public enum VmAction
{
    /// <summary>Start the VM on a host that has room for it.</summary>
    [JsonStringEnumMemberName("start")]
    Start,

    /// <summary>Stop the VM, and keep it stopped.</summary>
    [JsonStringEnumMemberName("stop")]
    Stop,

    /// <summary>Move the VM to another host.</summary>
    [JsonStringEnumMemberName("move")]
    Move,

    /// <summary>Cancel a move that has not finished.</summary>
    [JsonStringEnumMemberName("cancel-move")]
    CancelMove,
}

/// <summary>Begins or ends maintenance, in which nothing is started, stopped or fenced.</summary>
/// <param name="On">Begin or end.</param>
/// <param name="ForSeconds">The duration, from 1 s to a century; null = until an operator ends it. Only with <paramref name="On"/>.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record MaintenanceCommand(bool On, long? ForSeconds, string Operator);

/// <summary>Shuts all VMs down. They start again when the hosts have booted again.</summary>
/// <param name="Hold">The VMs stay stopped even after the hosts have rebooted.</param>
/// <param name="ForSeconds">The VMs start after this time at the latest; null = time alone starts nothing.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record ClusterStopCommand(bool Hold, long? ForSeconds, string Operator);

/// <summary>Switches a host by its fence device.</summary>
/// <param name="Host">The host.</param>
/// <param name="Action">Off or on.</param>
/// <param name="Operator">The operator who gives the command.</param>
/// <param name="Force">Also when the host owns VMs, whose unwritten data is lost.</param>
public sealed record PowerCommand(string Host, PowerAction Action, string Operator, bool Force = false);

/// <summary>Forgets a host's fences: it may be admitted again.</summary>
/// <param name="Host">The host.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record HostReleaseCommand(string Host, string Operator);

/// <summary>Off or on.</summary>
[JsonConverter(typeof(WordConverter<PowerAction>))]
public enum PowerAction
{
    /// <summary>Forced off, without asking the host.</summary>
    [JsonStringEnumMemberName("off")]
    Off,

    /// <summary>On.</summary>
    [JsonStringEnumMemberName("on")]
    On,
}

/// <summary>
/// Tests the fencing of a host without VMs: powers it off and on, waits until it is admitted again, and measures the times.
/// </summary>
/// <param name="Host">The host.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record FenceDrillCommand(string Host, string Operator)
{
    /// <summary>Also when unmanaged guests run on the host, which lose their power with it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Force { get; init; }
}

/// <summary>States that a host's power is physically removed.</summary>
/// <param name="Host">The host.</param>
/// <param name="TypedName">The name as the person typed it; must be the same.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record FenceConfirmCommand(string Host, string TypedName, string Operator);

/// <summary>Keeps a host free of VMs, or no longer.</summary>
/// <param name="Host">The host.</param>
/// <param name="On">True moves the host's VMs away. The host then gets a VM only if no other host can run it.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record StandbyCommand(string Host, bool On, string Operator)
{
    /// <summary>A guest that cannot move live stays, until the command is given again without this.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Live { get; init; }

    /// <summary>The host's VMs do not wait for the tasks that its hypervisor is running, such as backups.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Force { get; init; }
}

/// <summary>Accepts a journal that was restored from a backup.</summary>
/// <param name="TypedName">The cluster's name as the person typed it.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record JournalAcceptCommand(string TypedName, string Operator);

/// <summary>Sends a test notification from this member through every channel of <c>cluster.notify</c>.</summary>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record NotifyTestCommand(string Operator);
