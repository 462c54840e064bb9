using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Proxmox VE's quorum for the commands in which an operator confirms that the other hosts are disconnected from power.</summary>
public static class LastProxmoxNode
{
    /// <summary>Gets quorum as a start does, and blocks until it is there.</summary>
    /// <returns>Null if Proxmox VE has quorum or is not installed; otherwise why it has none.</returns>
    public static string? TakeQuorum(HypervisorOptions options, IEnumerable<MemberName> confirmedOff, CancellationToken cancel)
    {
        var self = options.Qemu.Host;
        var files = new ProxmoxClusterFiles(options.Proxmox.Directory, self);
        var hosts = new HostFenceStates(self) { IsCurrent = true };
        hosts.Know(confirmedOff.ToDictionary(host => host, _ => true));
        var device = new QDeviceControl(options);
        var quorum = new ProxmoxQuorumControl(files, hosts, device, self, options.Proxmox.WriteTimeout, Pvecm, options.Log);
        try
        {
            return files.IsKnownAbsent ? null : quorum.Ensure(cancel)?.Why;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }

        string? Pvecm(string[] words) => new CorosyncPrograms(options.Proxmox).Pvecm(words) is { Length: > 0 } said ? said : null;
    }
}
