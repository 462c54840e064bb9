namespace ActorHa.Cli.Tests.Import;

public sealed class NamesInReportsTests : IDisposable
{
    private readonly ImportBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData("blade")]
    [InlineData("fm")]
    [InlineData("modulename")]
    public async Task An_old_name_of_a_plug_becomes_the_plug(string attribute)
    {
        string Node(int n) =>
            $"<clusternode name='n{n}'><fence><method><device name='bc' {attribute}='{n + 4}'/></method></fence></clusternode>";
        var file = _bench.File("cluster.conf", $"""
            <cluster name='old'><clusternodes>{Node(1)}{Node(2)}</clusternodes>
            <fencedevices><fencedevice name='bc' agent='fence_bladecenter' ipaddr='192.0.2.2' login='a'/></fencedevices></cluster>
            """);
        var (_, text, _) = await _bench.Import("cluster-conf", file);
        Assert.Matches("device = bc, plug = \"?6", text);
        Assert.DoesNotContain($"{attribute} =", text);
    }

    [Theory]
    [InlineData("<disk type='volume'><driver cache='unsafe'/><source pool='images' volume='mail.qcow2'/></disk>", "mail.qcow2 has cache")]
    [InlineData("<disk type='vhostvdpa'><driver cache='unsafe'/><source/><target dev='vdb'/></disk>", "its disk vdb has cache")]
    [InlineData("<disk type='nvme'><source type='pci'/><target dev='vdc'/></disk>", "passed through to it (vdc)")]
    public async Task Each_disk_is_named(string disk, string said)
    {
        var file = _bench.File("mail.xml", $"<domain type='kvm'><name>mail</name><memory>65536</memory><devices>{disk}</devices></domain>");
        Assert.Contains(said, (await _bench.Import("libvirt", file)).Error);
    }
}
