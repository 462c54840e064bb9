using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>What a domain needs and this host lacks is named before a failover would find out.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Medium")]
public sealed class DomainNeedsTests
{
    private const string Secret = "0a81f5b2-8403-7b23-c8d6-21ccc2f80d6f";

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Each_thing_that_is_missing_is_named_and_nothing_else()
    {
        await using var bench = new LibvirtBench();
        var (agent, dir) = (bench.Agent(), bench.Daemon.Dir);
        bench.Image("middle.qcow2", "-u", "-b", "base.raw", "-F", "raw");
        var top = bench.Image("top.qcow2", "-u", "-b", $"{dir}/middle.qcow2", "-F", "qcow2");
        (string Device, string Missing)[] cases =
        [
            (Domain.Disk($"{dir}/{{vm}}.raw"), $"{dir}/{bench.Vm}.raw"),
            (Domain.Qcow2(top), $"the backing file {dir}/base.raw"),
            (Domain.Qcow2(top, "<backingStore type='file'><format type='raw'/><source file='/no/base'/></backingStore>"), "/no/base"),
            // What looks like a header in a raw image is the guest's.
            (Domain.Disk(top), ""),
            ("<disk type='block'><source dev='/dev/vg/mail'/></disk>", "/dev/vg/mail"),
            ("<disk type='file' device='cdrom'><source file='/no/install.iso'/></disk>", "/no/install.iso"),
            ("<disk type='file' device='cdrom'><source file='/no/install.iso' startupPolicy='optional'/></disk>", ""),
            ("<disk type='file' device='cdrom'><target dev='hdc'/></disk>", ""),
            ("<filesystem><source dir='/no/share'/></filesystem>", "/no/share"),
            ("<interface type='bridge'><source bridge='br-none'/></interface>", "the bridge br-none"),
            ("<interface type='direct'><source dev='lo'/></interface>", ""),
            ("<interface type='user'><filterref filter='none'/></interface>", "the network filter none"),
            ("<graphics type='vnc'><listen type='address' address='192.0.2.11'/></graphics>", "the listen address 192.0.2.11"),
            ("<graphics type='vnc' listen='127.0.0.1'/><graphics type='spice' listen='0.0.0.0'/>", ""),
            ("<hostdev type='pci'><source><address domain='0xfff0' bus='0x03' slot='0x1f'/></source></hostdev>",
                "the PCI device fff0:03:1f.0"),
            ("<hostdev type='usb'><source><vendor id='0xfff1'/><product id='0x2'/></source></hostdev>", "the USB device fff1:0002"),
            ("<serial type='dev'><source path='/dev/ttyNONE'/></serial>", "/dev/ttyNONE"),
            ("<disk type='network'><auth><secret type='ceph' usage='client.vms'/></auth></disk>", "the secret for client.vms"),
        ];
        foreach (var (device, missing) in cases)
            Assert.Equal(missing, await agent.LacksAsync(bench.Vm, new VmDefinition("libvirt", Domain.Empty(device)), None));

        var pinned = Domain.Empty().Replace("</os>", "</os><cputune><vcpupin vcpu='0' cpuset='9999'/></cputune>");
        Assert.Equal("the pinned processors 9999", await agent.LacksAsync(bench.Vm, new VmDefinition("libvirt", pinned), None));

        var uefi = Domain.Empty().Replace("</os>", "<loader>/no/CODE.fd</loader><nvram>/no/vars/mail.fd</nvram></os>");
        Assert.Equal("/no/CODE.fd, the directory /no/vars", await agent.LacksAsync(bench.Vm, new VmDefinition("libvirt", uefi), None));
        var passed = Domain.Empty(more: """
            <commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><arg value='-drive'/><arg value='file=/no/disk'/></commandline>
            """);
        Assert.Equal("/no/disk", await agent.LacksAsync(bench.Vm, new VmDefinition("libvirt", passed), None));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Needs_that_cannot_be_checked_are_named_also_for_an_image_of_another_account_than_qemus()
    {
        await using var bench = new LibvirtBench(ownsImages: true);
        // libvirtd listens before it has given its folders to QEMU's account, and answers only afterwards.
        await bench.Daemon.VirshAsync("list");
        var agent = bench.Agent();
        var domain = Domain.Empty(Domain.Qcow2(bench.Image("mail.qcow2")), "<resource><partition>/machine/mail</partition></resource>");
        Assert.Equal("", await agent.LacksAsync(bench.Vm, new VmDefinition("libvirt", domain), None));
        Assert.Equal("its control group, permission to write its images", agent.UncheckedNeeds(bench.Vm));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_cpu_that_libvirt_checks_only_after_the_start_is_known_beforehand()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        Assert.Equal(MigrationAnswer.Done, await CheckAsync(Requiring("sse4.2")));
        Assert.EndsWith("requested features: avx512f)", (await CheckAsync(Requiring("avx512f"))).Text, StringComparison.Ordinal);

        var order = new StartOrder(bench.Vm, new Epoch(7), Requiring("avx512f")) { Driver = "libvirt" };
        Assert.False((await agent.StartAsync(order, None)).Started);
        var refusal = agent.RefusedStart(bench.Vm, new("libvirt", order.Definition));
        Assert.Contains("guest CPU doesn't match specification", refusal, StringComparison.Ordinal);

        Task<MigrationAnswer> CheckAsync(string domain) =>
            agent.MigrateAsync(bench.Vm, new(1, MigrationStep.CheckStart, new("b")) { Driver = "libvirt", Definition = domain });

        static string Requiring(string flag) => Domain.Empty().Replace(
            "</os>", $"</os><cpu mode='custom' check='full'><model>qemu64</model><feature policy='require' name='{flag}'/></cpu>");
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_volume_of_a_pool_is_examined_like_its_file_and_a_variable_store_is_no_disk()
    {
        await using var bench = new LibvirtBench();
        var (agent, daemon, pool) = (bench.Agent(), bench.Daemon, $"{bench.Daemon.Dir}/pool");
        const string name = "mail.raw in the pool images";
        var domain = Domain.Empty("<disk type='volume'><source pool='images' volume='mail.raw'/></disk>")
            .Replace("</os>", "<nvram>/var/lib/libvirt/qemu/nvram/mail_VARS.fd</nvram></os>");
        Assert.Equal(name, Assert.Single((await agent.LookAtDisksAsync(bench.Vm, new("libvirt", domain), None)).Missing.Names));

        await daemon.VirshAsync("pool-create-as", "images", "dir", "--target", Directory.CreateDirectory(pool).FullName);
        await daemon.VirshAsync("vol-create-as", "images", "mail.raw", "1M");
        var byPool = await agent.LookAtDisksAsync(bench.Vm, new("libvirt", domain), None);
        var byPath = await agent.LookAtDisksAsync(bench.Vm, new("libvirt", Domain.Empty(Domain.Disk($"{pool}/mail.raw"))), None);
        Assert.Equal(Assert.Single(byPath.Identities) with { Name = name }, Assert.Single(byPool.Identities));
        Assert.Empty(byPool.Missing.Names);
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Pools_networks_and_secrets_are_missing_until_libvirt_could_use_them()
    {
        await using var bench = new LibvirtBench();
        var (agent, daemon) = (bench.Agent(), bench.Daemon);
        Task<string> LacksAsync(string device) => agent.LacksAsync(bench.Vm, new VmDefinition("libvirt", Domain.Empty(device)), None);
        async Task DefineAsync(string command, string xml)
        {
            await File.WriteAllTextAsync(Path.Combine(daemon.Dir, "object.xml"), xml);
            await daemon.VirshAsync(command, Path.Combine(daemon.Dir, "object.xml"));
        }

        const string volume = "<disk type='volume'><source pool='images' volume='mail.qcow2'/></disk>";
        Assert.Equal("the storage pool images", await LacksAsync(volume));
        await daemon.VirshAsync("pool-define-as", "images", "dir", "--target", Directory.CreateDirectory($"{daemon.Dir}/pool").FullName);
        Assert.Equal("the storage pool images (it is not started)", await LacksAsync(volume));
        await daemon.VirshAsync("pool-start", "images");
        Assert.StartsWith("the volume mail.qcow2 in the storage pool images", await LacksAsync(volume));
        await daemon.VirshAsync("vol-create-as", "images", "mail.qcow2", "1M", "--format", "qcow2");
        Assert.Equal("", await LacksAsync(volume));

        const string card = "<interface type='network'><source network='office'/></interface>";
        Assert.Equal("the network office", await LacksAsync(card));
        await DefineAsync("net-define", "<network><name>office</name><forward mode='bridge'/><bridge name='br-none'/></network>");
        Assert.Equal("the network office (it is not started)", await LacksAsync(card));
        await daemon.VirshAsync("net-start", "office");
        Assert.Equal("the bridge br-none", await LacksAsync(card));

        const string encrypted = $"<disk><encryption format='luks'><secret type='passphrase' uuid='{Secret}'/></encryption></disk>";
        Assert.Equal($"the secret {Secret}", await LacksAsync(encrypted));
        await DefineAsync("secret-define", $"<secret private='yes'><uuid>{Secret}</uuid></secret>");
        Assert.Equal("", await LacksAsync(encrypted));
    }

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task A_machine_type_that_is_unknown_here_and_a_daemon_that_is_away_are_named()
    {
        await using var bench = new LibvirtBench();
        var newer = new VmDefinition("libvirt", Domain.Empty().Replace("q35", "pc-q35-99.0", StringComparison.Ordinal));
        var agent = bench.Agent(definition: newer.Text);
        await agent.DescribeAsync(None);
        Assert.Contains("pc-q35-99.0", await agent.LacksAsync(bench.Vm, newer, None));

        var well = new VmDefinition("libvirt", Domain.Empty());
        bench.Manage(agent, manages: true);
        await agent.DescribeAsync(None);
        Assert.Equal("", await agent.LacksAsync(bench.Vm, well, None));
        await bench.Daemon.KillAsync();
        await agent.DescribeAsync(None);
        Assert.StartsWith("a libvirt that can start it (", await agent.LacksAsync(bench.Vm, well, None));
    }
}
