namespace ActorHa.Ports.Api;

/// <summary>A VM whose local disks are replicated at intervals.</summary>
/// <param name="Source">The host with the VM's current data.</param>
/// <param name="LossSeconds">How much of the VM's writes the newest replica lacks at most; null = no replica is known.</param>
/// <param name="MaxLossSeconds">The VM's <c>max-data-loss</c>; null if the setting was removed.</param>
/// <param name="Problem">Why the VM could not fail over to a replica; null = it could.</param>
/// <param name="Kept">The unsent writes of earlier failovers.</param>
public sealed record ReplicationDto(
    string Source, long? LossSeconds, long? MaxLossSeconds, string? Problem, IReadOnlyList<KeptCopyDto> Kept)
{
    /// <summary>Whether a replica is within its bound.</summary>
    public bool IsProtected => Problem is null;

    /// <summary>Whether the last writes of a VM that has stopped with the cluster or its host are yet to be sent.</summary>
    public bool LastRunPending { get; init; }

    /// <summary>Why they could not be sent; null unless that has failed.</summary>
    public string? LastRunFailure { get; init; }
}

/// <summary>A VM's former disks, which a host has kept after a failover.</summary>
/// <param name="Name">The time of that failover, in UTC.</param>
/// <param name="Host">The host.</param>
/// <param name="Volumes">The current names of the kept volumes.</param>
/// <param name="Bytes">The space that they take.</param>
public sealed record KeptCopyDto(string Name, string Host, IReadOnlyList<string> Volumes, long Bytes);

/// <summary>Destroys a kept copy.</summary>
/// <param name="Vm">The copy's VM.</param>
/// <param name="Copy">See <see cref="KeptCopyDto.Name"/>.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record DiscardCopyCommand(string Vm, string Copy, string Operator);
