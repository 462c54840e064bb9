using ActorHa.Testing;
using static ActorHa.Drivers.Tests.Proxmox.ProxmoxCalls;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>What a VM's disks and network mean for a start on another node.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class ProxmoxFailoverTests
{
    private const string Card = "net0: virtio=BC:24:11:00:00:01,bridge=vmbr0";

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_start_never_fetches_a_vm_with_a_local_disk()
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hosta", "scsi0: tank:vm-1-disk-0,size=16G");
        cluster.Write("storage.cfg", "zfspool: tank\n\tpool tank\n");
        cluster.Write("replication.cfg", $"local: {vm.Id}-0\n\ttarget hostb\n");
        var agent = cluster.Agent("hostb", [vm]);
        var described = await DescribeAsync(agent, vm.Vm);
        Assert.Equal(["tank:vm-1-disk-0"], described.Disks!.Names.ToArray());
        foreach (var off in new[] { null, "hosta" })
        {
            cluster.Prove(agent, off);
            var refused = await agent.StartAsync(Order(vm, 7, clear: ["hosta"]), None);
            Assert.Equal((false, false), (refused.Started, refused.IsBlocked));
            Assert.Equal($"VM {vm.Id} cannot leave hosta: {described.LocalDisk}", refused.Detail);
        }

        // Its job sends a volume that is its own, so the start waits for a takeover.
        File.AppendAllText(cluster.NodeOf("hosta").ConfigurationOf(vm.Id, "hosta"), $"scsi0: tank:vm-{vm.Id}-disk-0\n");
        Assert.True((await agent.StartAsync(Order(vm, 7, clear: ["hosta"]), None)).IsBlocked);
        Assert.True(cluster.StandsOn("hosta", vm.Id));
        await StartAsync(cluster.Agent("hosta", [vm]), vm, 8);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task The_configuration_is_moved_first_where_the_bridge_does_not_learn_or_the_firewall_is_on()
    {
        await using var cluster = new StandInCluster();
        var plain = cluster.Add("hosta", $"{Card},firewall=1");
        var unlearned = cluster.Add("hosta", Card.Replace("vmbr0", "vmbr1", StringComparison.Ordinal));
        var inZone = cluster.Add("hosta", Card.Replace("vmbr0", "dmz", StringComparison.Ordinal));
        var guarded = cluster.Add("hosta", $"{Card},firewall=1");
        var network = Directory.CreateDirectory(Path.Combine(cluster.Dir, "hostb", "etc", "network")).FullName;
        const string Interfaces = "iface vmbr1 inet manual\n\tbridge-disable-mac-learning 1\n\niface vmbr0 inet manual\n";
        await File.WriteAllTextAsync(Path.Combine(network, "interfaces"), Interfaces);
        cluster.Write("sdn/vnets.cfg", "vnet: dmz\n\tzone outer\n");
        cluster.Write("sdn/zones.cfg", "vlan: outer\n\tbridge vmbr0\n\tbridge-disable-mac-learning 1\n");
        cluster.Write("firewall/cluster.fw", "[OPTIONS]\nenable: 1\n");
        cluster.Write($"firewall/{guarded.Id}.fw", "[OPTIONS]\n\nenable: 1\n\n[RULES]\nIN SSH(ACCEPT)\n");
        cluster.CutPower("hosta");
        var agent = cluster.Agent("hostb", [plain, unlearned, inZone, guarded], off: "hosta");
        async Task<bool> StartsInPlaceAsync((Core.VmName, string) vm) =>
            SurroundingsOf((await StartAsync(agent, vm, 7)).Pid).Contains("PVE_MIGRATED_FROM=hosta", StringComparison.Ordinal);

        Assert.True(await StartsInPlaceAsync(plain));
        Assert.False(await StartsInPlaceAsync(unlearned));
        Assert.False(await StartsInPlaceAsync(inZone));
        var began = System.Diagnostics.Stopwatch.StartNew();
        Assert.False(await StartsInPlaceAsync(guarded));
        Assert.True(began.Elapsed >= cluster.OptionsOf("hostb").FirewallCycle);
    }
}
