using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Proxmox;

namespace ActorHa.Cli.Recovery;

/// <summary>Gives Proxmox VE its quorum on the last host. Without it <c>/etc/pve</c> is read-only, also if no guest has to start.</summary>
internal static class ProxmoxQuorumStep
{
    /// <summary>Call it only after the operator has confirmed that all other hosts are off. Returns false if quorum is missing.</summary>
    public static bool Run(SetupMachine machine, MemberSettings settings, ClusterState state, CancellationToken cancel)
    {
        var options = HypervisorOptions.Of(settings) with { Log = machine.Print };
        if (LastProxmoxNode.TakeQuorum(options, LastHost.OtherHosts(state, settings.Name), cancel) is not { } why) return true;
        machine.Print($"{why}.");
        machine.Print("Make sure that all other nodes of Proxmox VE are off, and then run:");
        machine.Print("  corosync-cmapctl -s quorum.device.votes u32 0    # only with a QDevice");
        machine.Print("  pvecm expected 1");
        return false;
    }
}
