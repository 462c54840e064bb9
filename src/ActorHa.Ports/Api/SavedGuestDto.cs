namespace ActorHa.Ports.Api;

/// <summary>The state that a backup keeps of a guest besides its configuration.</summary>
public sealed class SavedGuestDto
{
    /// <summary>The guest's name in the configuration.</summary>
    public required string Name { get; init; }

    /// <summary>Whether the guest was meant to run.</summary>
    public bool Running { get; init; }

    /// <summary>The host that had the guest last.</summary>
    public required string Host { get; init; }

    /// <summary>Whether all hosts had the guest's newest data, on shared storage. Otherwise a person decides where it starts.</summary>
    public bool SharedDisks { get; init; }

    /// <summary>
    /// Whether libvirt started the guest at boot before the cluster managed it. Proxmox VE's onboot is noted in /etc/pve.
    /// </summary>
    public bool Autostart { get; init; }

    /// <summary>The guest's libvirt domain name before the cluster managed it; null = not known.</summary>
    public string? Domain { get; init; }
}
