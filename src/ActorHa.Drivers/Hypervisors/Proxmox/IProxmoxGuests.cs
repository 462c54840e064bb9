using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>What the parts that VMs and containers share must ask the backend of their kind.</summary>
internal interface IProxmoxGuests
{
    /// <summary>The guest's main process on this host, which may have ended; null = none.</summary>
    int? PidOf(string id);

    bool IsRunning(string id);

    bool RunsByOurStart(string id);

    /// <summary>
    /// Whether a VM that ActorHa started still runs here. If it has moved away, its configuration must not be fetched back.
    /// </summary>
    bool RunsHere(string id);

    /// <summary>A problem with a guest's processes on this host, for the operator; null if there is none.</summary>
    string? TroubleOf(string id);

    /// <summary>Whether Proxmox is to start the guest again by itself.</summary>
    bool HasRebootRequest(string id);

    /// <summary>Adds what Proxmox's tasks do not show.</summary>
    Task<VmActivity> CompleteAsync(string id, VmActivity activity, List<ProxmoxTaskProcess> work, TimeSpan readTimeout);
}
