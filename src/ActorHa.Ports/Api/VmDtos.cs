using System.Text.Json.Serialization;
using ActorHa.Core;

namespace ActorHa.Ports.Api;

/// <summary>One VM.</summary>
/// <param name="Name">The VM's name.</param>
/// <param name="Priority">Higher first.</param>
/// <param name="Wanted">False: an operator stopped the VM.</param>
/// <param name="State">The VM's state.</param>
/// <param name="Host">The VM's owner; null = none.</param>
/// <param name="Epoch">Number of the ownership; 0 = never owned.</param>
/// <param name="Since">Since when the VM is in this state.</param>
/// <param name="Reason">The reason for the VM's state.</param>
/// <param name="MemoryMb">The memory that the VM needs, MiB.</param>
/// <param name="Failover">The VM fails over when its host is lost.</param>
public sealed record VmDto(
    string Name,
    int Priority,
    bool Wanted,
    VmState State,
    string? Host,
    long Epoch,
    DateTimeOffset? Since,
    string Reason,
    long MemoryMb,
    bool Failover)
{
    /// <summary>Whether the guest is down, and whether waiting will help.</summary>
    public GuestCondition Condition { get; init; }

    /// <summary>Whether it should run, and does not serve its users.</summary>
    [JsonIgnore]
    public bool IsDown => Condition is GuestCondition.ComingBack or GuestCondition.NeedsPerson;

    /// <summary>The reason, after whether waiting will help if the guest is down.</summary>
    [JsonIgnore]
    public string Outlook => Condition switch
    {
        GuestCondition.ComingBack => $"coming back by itself: {Reason}".TrimEnd(':', ' '),
        GuestCondition.NeedsPerson => $"needs a person: {Reason}".TrimEnd(':', ' '),
        _ => Reason,
    };

    /// <summary>The VM is active, and its guest is paused. Left out of the JSON if false.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Paused { get; init; }

    /// <summary>The VM has a working host, and waits there for its start. Left out of the JSON if false.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Blocked { get; init; }

    /// <summary>
    /// Why the VM may run outside the cluster, as in "was migrated away from pve1, and no member has received it". A start ends that
    /// state. Left out of the JSON otherwise.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Outside { get; init; }

    /// <summary>The VM's host is down, and not yet proven off.</summary>
    [JsonIgnore]
    public bool IsLost => this is { State: VmState.Waiting, Host: not null, Blocked: false };

    /// <summary>The name of the state, as every view shows it.</summary>
    [JsonIgnore]
    public string StateName => this switch
    {
        { IsLost: true } => "lost",
        { Paused: true } => "paused",
        { State: VmState.Active or VmState.Starting, Move.IsMigrating: true } => "migrating",
        { Guest.Failure: not null } => "unhealthy",
        { State: VmState.Active, IsDown: true } => "unreachable",
        { State: VmState.Active } => "running",
        { State: VmState.Assigned } and ({ Wanted: false } or { Move: not null }) => "stopping",
        _ => State.ToString().ToLowerInvariant(),
    };

    /// <summary>The forecast, if the VM would find no other host although one is there. Left out of the JSON otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public VmForecastDto? IfHostFails { get; init; }

    /// <summary>The move or migration that is under way or waiting. Left out of the JSON where there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MoveDto? Move { get; init; }

    /// <summary>How a running guest is, if it has a health block or has lost its storage. Left out of the JSON otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public GuestDto? Guest { get; init; }

    /// <summary>The VM's replicas, if it may fail over to one. Left out of the JSON otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReplicationDto? Replication { get; init; }
}

/// <summary>The health of a monitored guest.</summary>
/// <param name="Answers">The guest has not failed, and its probes answer if it has any.</param>
/// <param name="AnsweredAfterSeconds">How long the guest's probes took to answer after it began to run; null if that is not known.</param>
/// <param name="Failure">Why the guest counts as failed; null if it does not.</param>
public sealed record GuestDto(bool Answers, double? AnsweredAfterSeconds, string? Failure);

/// <summary>A move of a VM that has not finished.</summary>
/// <param name="Target">Where the VM goes; null while that is not known.</param>
/// <param name="IsMigrating">A live migration has begun.</param>
/// <param name="Percent">How much of the VM's memory is copied; null if that is not known.</param>
public sealed record MoveDto(string? Target, bool IsMigrating, int? Percent);

/// <summary>The state of a VM.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<VmState>))]
public enum VmState
{
    /// <summary>The VM is not running, and is not meant to run.</summary>
    [JsonStringEnumMemberName("stopped")]
    Stopped,

    /// <summary>
    /// The VM should run, but waits for memory, a host or a fence. If <see cref="VmDto.Host"/> is set, the VM was lost with that host, and
    /// fails over once the host is proven off.
    /// </summary>
    [JsonStringEnumMemberName("waiting")]
    Waiting,

    /// <summary>The VM has an owner, which has not yet begun to start it.</summary>
    [JsonStringEnumMemberName("assigned")]
    Assigned,

    /// <summary>The VM's start is ordered.</summary>
    [JsonStringEnumMemberName("starting")]
    Starting,

    /// <summary>Confirmed running.</summary>
    [JsonStringEnumMemberName("active")]
    Active,

    /// <summary>All tries failed; tried again with pauses.</summary>
    [JsonStringEnumMemberName("failed")]
    Failed,
}
