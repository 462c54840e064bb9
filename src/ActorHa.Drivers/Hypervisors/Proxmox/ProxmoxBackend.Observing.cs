using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

// Observe mode, and giving all VMs back to Proxmox VE.
internal abstract partial class ProxmoxBackend
{
    public Task<IReadOnlyList<VmDescription>> InspectAsync(CancellationToken cancel) =>
        _descriptions.InspectAsync(_options.CallTimeout, cancel);

    /// <summary>Which VMs had onboot is noted in the cluster's file system, where each node finds it.</summary>
    public async Task<string?> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel) =>
        await _descriptions.GiveBackAsync(_options.CallTimeout, cancel) is { Count: > 0 } left
            ? $"the onboot or tag of VM {string.Join(", ", left)} is not restored yet; the agent's log says why"
            : null;
}
