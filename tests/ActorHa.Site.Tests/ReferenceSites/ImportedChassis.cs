using ActorHa.Lab;

namespace ActorHa.Site.Tests;

/// <summary>Two blades of an Intel Modular Server with running guests, and the cluster.conf of their former cluster.</summary>
internal sealed class ImportedChassis(SiteMachines machines) : ProxmoxNodes(machines)
{
    private const string ClusterConf = """
        <?xml version="1.0"?>
        <cluster name="office" config_version="17">
          <cman two_node="1" expected_votes="1"/>
          <clusternodes>
            <clusternode name="pve1" nodeid="1"><fence><method name="1"><device name="ims" port="1"/></method></fence></clusternode>
            <clusternode name="pve2" nodeid="2"><fence><method name="1"><device name="ims" port="2"/></method></fence></clusternode>
          </clusternodes>
          <fencedevices>
            <fencedevice name="ims" agent="fence_intelmodular" ipaddr="192.0.2.2" login="snmpv3user" passwd="SNMPpass"
                         snmp_version="3" snmp_auth_prot="SHA" snmp_sec_level="authNoPriv"/>
          </fencedevices>
          <rm><pvevm autostart="1" vmid="101"/><pvevm autostart="1" vmid="102"/></rm>
        </cluster>
        """;

    public const string Page = "import.md";

    protected override string StorageName => "san";

    protected override string StorageSection => "dir: san\n\tpath /mnt/san\n\tshared 1\n\tcontent images\n";

    public override SiteDescription Describe(SiteDescription site) => site with
    {
        Device = "modular-server",
        Bridge = "vmbr0",
        Members = [.. site.Members.Select(member => member with { BmcAddress = null })],
    };

    public override async Task PrepareAsync()
    {
        await Machines.OnHostsAsync($"mkdir /mnt/san; echo {Machines.Storage} /mnt/san none bind >>/etc/fstab; mount -a");
        await StartNodesAsync();
        await CreateGuestsAsync();
        await File.WriteAllTextAsync($"{Machines.Shared}/cluster.conf", ClusterConf);
        await Machines.Console.ShellAsync("pve1", $"cp {Machines.Shared}/cluster.conf /root");
    }
}
