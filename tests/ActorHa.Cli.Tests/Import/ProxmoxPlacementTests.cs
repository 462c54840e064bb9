namespace ActorHa.Cli.Tests.Import;

/// <summary>Where a VM of Proxmox VE may run. It is on ash, one of three nodes.</summary>
public sealed class ProxmoxPlacementTests : IDisposable
{
    private readonly ImportBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData("affinity negative\n\tnodes cedar\n\tstrict 1", "ash, birch")]
    [InlineData("affinity negative\n\tnodes ash", "birch, cedar, ash")]
    [InlineData("affinity positive\n\tnodes cedar,birch\n\tstrict 1", "cedar, birch")]
    [InlineData("affinity sideways\n\tnodes cedar\n\tstrict 1", "ash, birch, cedar")]
    public async Task A_negative_node_rule_lists_the_nodes_to_avoid(string keys, string hosts)
    {
        var (text, report) = await ImportAsync("", keys);
        Assert.Contains($"hosts = [ {hosts} ]", text);
        Assert.DoesNotContain("failover = no", text);
        Assert.DoesNotContain("the key", report);
    }

    [Fact]
    public async Task An_unknown_key_is_reported()
    {
        var (_, report) = await ImportAsync("", "nodes ash\n\tinverted 1");
        Assert.Contains("unsafe: the key inverted of node-affinity:rule is not known", report);
        Assert.Contains("left out: the key colour of vm:101", (await ImportAsync("", "nodes ash", "\tcolour red\n")).Report);
    }

    [Theory]
    [InlineData("local-lvm", "")]
    [InlineData("few", "ide2 is on few, which storage.cfg does not give to birch, cedar")]
    public async Task A_local_cloud_init_drive_only_needs_its_storage_on_each_host(string storage, string said)
    {
        var (text, report) = await ImportAsync($"ide2: {storage}:vm-101-cloudinit,media=cdrom", "nodes ash");
        Assert.Contains("hosts = [ ash, birch, cedar ]", text);
        Assert.DoesNotContain("failover = no", text);
        Assert.Equal(said.Length > 0, report.Contains("ide2"));
        Assert.Contains(said, report);
    }

    private async Task<(string Text, string Report)> ImportAsync(string setting, string rule, string resource = "")
    {
        _bench.File("pve/nodes/ash/qemu-server/101.conf", $"name: ledger\nmemory: 512\n{setting}\n");
        foreach (var node in new[] { "birch", "cedar" }) Directory.CreateDirectory(_bench.At($"pve/nodes/{node}"));
        _bench.File("pve/storage.cfg", "lvmthin: local-lvm\n\tvgname pve\n\nlvmthin: few\n\tnodes ash\n");
        _bench.File("pve/ha/resources.cfg", $"vm: 101\n\tstate started\n{resource}");
        _bench.File("pve/ha/rules.cfg", $"node-affinity: rule\n\tresources vm:101\n\t{rule}\n");
        var (_, text, report) = await _bench.Import("proxmox", _bench.At("pve"), "--vms-only");
        return (text, report);
    }
}
