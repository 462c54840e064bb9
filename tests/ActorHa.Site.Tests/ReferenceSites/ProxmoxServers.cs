using ActorHa.Lab;
using ActorHa.ProxmoxStandIn;

namespace ActorHa.Site.Tests;

/// <summary>Two servers with Redfish BMCs, watchdogs, and a direct cable that is corosync's second link.</summary>
internal sealed class ProxmoxServers(SiteMachines machines) : ProxmoxNodes(machines)
{
    private const string Mount = "/mnt/pve/nas";

    public const string Page = "tutorial-proxmox.md";

    protected override string StorageName => "nas";

    protected override string StorageSection =>
        $"nfs: nas\n\tserver {SiteMachines.NfsServer}\n\texport /srv/vms\n\tpath {Mount}\n\tcontent images\n\toptions vers=4.2\n";

    public override SiteDescription Describe(SiteDescription site) => site with { Device = "redfish", DirectLink = true, Bridge = "vmbr0" };

    public override StandInNode Node(string host) => base.Node(host) with
    {
        Links = new Dictionary<string, string[]> { ["pve1"] = ["192.0.2.11", "198.51.100.1"], ["pve2"] = ["192.0.2.12", "198.51.100.2"] },
    };

    public override async Task PrepareAsync()
    {
        await Machines.AddWatchdogsAsync(expiries: 2);
        await Machines.MountNfsAsync(Mount, new ChassisDescription().Password);
        await StartNodesAsync();
        await CreateGuestsAsync();
    }
}
