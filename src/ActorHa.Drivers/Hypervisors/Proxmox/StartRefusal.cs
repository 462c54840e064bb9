namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Why Proxmox VE did not start a VM, and what the cluster should make of that. Without a flag it is a failed start.</summary>
internal sealed record StartRefusal(string Why)
{
    /// <summary>The start was cancelled.</summary>
    internal static readonly StartRefusal Cancelled = new("the start was cancelled");

    /// <summary>See <see cref="Ports.StartAnswer.IsBlocked"/>.</summary>
    internal bool IsBlocked { get; init; }

    /// <summary>See <see cref="Ports.StartAnswer.MayHaveMoved"/>.</summary>
    internal bool MayHaveMoved { get; init; }
}
