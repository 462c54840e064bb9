using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>How a VM's guest is monitored, and what follows when it fails.</summary>
public sealed record HealthConfig
{
    /// <summary>The probes, by name.</summary>
    public ImmutableSortedDictionary<string, ProbeConfig> Probes { get; init; } = ImmutableSortedDictionary<string, ProbeConfig>.Empty;

    /// <summary>What follows when the guest has failed.</summary>
    public HealthAction Action { get; init; } = HealthAction.Move;

    /// <summary>Restarts on the same host before the VM is moved, or has to wait.</summary>
    public int Restarts { get; init; } = 1;

    /// <summary>So many resets within <see cref="ResetWindow"/> are a reset loop, unless its probes answered in between.</summary>
    public int MaxResets { get; init; } = 5;

    /// <summary>See <see cref="MaxResets"/>.</summary>
    public TimeSpan ResetWindow { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How long its host may be unable to read its disks before it is restarted on one that can; null = it never is.</summary>
    public TimeSpan? StorageMoveAfter { get; init; }

    /// <summary>Whether its host is fenced if the VM cannot be stopped and flushed there for that move.</summary>
    public bool StorageFence { get; init; }

    /// <summary>Compares by value.</summary>
    public bool Equals(HealthConfig? other) =>
        other is not null
        && Probes.SequenceEqual(other.Probes)
        && (Action, Restarts, MaxResets, ResetWindow) == (other.Action, other.Restarts, other.MaxResets, other.ResetWindow)
        && (StorageMoveAfter, StorageFence) == (other.StorageMoveAfter, other.StorageFence);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Probes.Count, Action);
}

/// <summary>One check that a guest answers.</summary>
/// <param name="Kind">How it asks.</param>
/// <param name="Target">An address with its port, a URL, or a command as a JSON array; empty for the guest agent or a secret URL.</param>
public sealed record ProbeConfig(ProbeKind Kind, string Target)
{
    /// <summary>Time between two probes.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long one probe waits for its answer.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>After a start or a reset, misses do not count for this long, or until the first answer.</summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>So many misses in a row mean that the guest has failed.</summary>
    public int Misses { get; init; } = 12;

    /// <summary>What it takes from each member's secrets, separated by commas: its URL, headers or variables. Null = nothing.</summary>
    [Since("0.9.0")]
    public string? Secrets { get; init; }

    /// <summary>Whether other members than the VM's host can run it.</summary>
    internal bool IsRemote => Kind is not (ProbeKind.GuestAgent or ProbeKind.Exec);
}

/// <summary>How a probe asks.</summary>
public enum ProbeKind
{
    /// <summary>Pings the QEMU guest agent. Only the VM's host can do that.</summary>
    GuestAgent,

    /// <summary>Connects to a TCP port.</summary>
    Tcp,

    /// <summary>Requests a URL.</summary>
    Http,

    /// <summary>Runs a command.</summary>
    Command,

    /// <summary>Runs a command inside a container. Only its host can do that.</summary>
    [Since("0.4.0")]
    Exec,
}

/// <summary>What follows when a guest has failed. Each value includes those before it.</summary>
public enum HealthAction
{
    /// <summary>An alarm.</summary>
    Notify,

    /// <summary>It is restarted on its host.</summary>
    Restart,

    /// <summary>If restarts do not help, it is restarted once on another host.</summary>
    Move,
}
