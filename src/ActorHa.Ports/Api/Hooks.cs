namespace ActorHa.Ports.Api;

/// <summary>The state of the hooks that keep a host's hypervisors from starting managed VMs outside ActorHa.</summary>
/// <param name="List">Folder with the list of managed VMs that their hooks read.</param>
/// <param name="Permits">The folder with the permits that the agent writes before its own starts.</param>
/// <param name="Stale">Why the list is older than what the cluster knows; null when it is not.</param>
/// <param name="Hypervisors">The hypervisors that this host has, bare QEMU apart.</param>
public sealed record HooksDto(string List, string Permits, string? Stale, IReadOnlyList<HookDto> Hypervisors)
{
    /// <summary>The hypervisor whose hook the agent installs by itself once the cluster is protected; null = none.</summary>
    public string? Planned { get; init; }

    /// <summary>Whether a hypervisor's hook is on that host.</summary>
    public bool IsInstalled(string driver) => Of(driver) is { Installed: true };

    /// <summary>The state of a hypervisor's hook; null if the host does not have that hypervisor.</summary>
    public HookDto? Of(string driver) => Hypervisors.FirstOrDefault(h => h.Driver == driver);
}

/// <summary>One hypervisor of a host.</summary>
/// <param name="Driver"><c>libvirt</c> or <c>proxmox</c>.</param>
/// <param name="Installed">The hypervisor's hook is there.</param>
/// <param name="On">The hypervisor asks the hook before every start of a managed VM.</param>
/// <param name="Vms">Managed VMs that the hypervisor could start.</param>
/// <param name="Detail">Why the hypervisor does not ask; empty when it does.</param>
public sealed record HookDto(string Driver, bool Installed, bool On, int Vms, string Detail)
{
    /// <summary>Why the hypervisor's hook cannot be installed, with the command that changes that; null = it can.</summary>
    public string? Obstacle { get; init; }

    /// <summary>The hook does not guard the VMs yet, and will do so without a command once the cluster is protected.</summary>
    public bool Due { get; init; }

    /// <summary>The storage of Proxmox VE that has the hook, or that would get it; null for other hypervisors.</summary>
    public string? Storage { get; init; }
}
