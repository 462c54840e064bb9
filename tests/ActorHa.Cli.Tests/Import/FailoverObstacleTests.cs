namespace ActorHa.Cli.Tests.Import;

/// <summary>An import names everything in its sources that would keep a VM from starting on the other host.</summary>
public sealed class FailoverObstacleTests : IDisposable
{
    private const string Storages = "dir: local\n\tpath /var/lib/vz\n\nnfs: nas\n\tserver 192.0.2.20\n\n"
        + "zfspool: tank\n\tpool tank\n\tcontent vm-vol,ct-vol\n\n"
        + "drbd: mirror\n\tresourcegroup two-copies\n\nnvmeof: san\n\tportals 192.0.2.40\n";

    private const string Corosync = "nodelist {\n node {\n  name: ash\n }\n node {\n  name: birch\n }\n}\n";

    private readonly ImportBench bench = new();

    public void Dispose() => bench.Dispose();

    [Theory]
    [InlineData("cicustom: user=local:snippets/a.yaml,meta=nas:snippets/b", "the snippet local:snippets/a.yaml (cicustom) must be", false)]
    [InlineData("hookscript: local:snippets/gpu.pl", "the snippet local:snippets/gpu.pl (hookscript) must be on each host", false)]
    [InlineData("[PENDING]\nhostpci0: 0000:03:00.0", "is passed through to it (pending hostpci0)", true)]
    [InlineData("[PENDING]\nscsi1: tank:vm-101-disk-1", "pending scsi1 is on tank, which is local to one host", true)]
    [InlineData("scsi1: old-san:vm-101-disk-1", "storage.cfg has no old-san", false)]
    [InlineData("scsi1: /dev/mapper/lun", "the VM is not moved until the drive has shared=1", false)]
    public async Task Host_dependencies_of_a_proxmox_vm_are_reported_as_unsafe(string lines, string said, bool isBound)
    {
        var (text, report) = await ProxmoxAsync(lines);
        Assert.Contains(said, Assert.Single(Unsafe(report)), StringComparison.Ordinal);
        Assert.Equal(isBound, text.Contains("failover = no", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("mirror:pm-0a1b2c3d_101")]
    [InlineData("san:nvme-uuid.5ab0c2e4-1111-4222-8333-444455556666")]
    public async Task Drbd_and_nvme_over_fabrics_are_shared_and_our_own_hook_is_on_every_host(string volume)
    {
        var (text, report) = await ProxmoxAsync($"scsi0: {volume}\nhookscript: local:snippets/actorha-hook");
        Assert.Contains("hosts = [ ash, birch ]", text, StringComparison.Ordinal);
        Assert.Empty(Unsafe(report));
    }

    [Theory]
    [InlineData("", "ide2: nas:iso/a.iso,media=cdrom", "30m")]
    [InlineData("schedule */1", "", "5m")]
    [InlineData("schedule monthly", "", "DURATION")]
    [InlineData("schedule */2:00", "scsi1: nas:101/vm-101-disk-0.raw", "4h mixed-disks=yes")]
    public async Task A_loss_is_proposed_for_a_replicated_vm_and_never_set(string job, string disk, string proposal)
    {
        bench.File("pve/replication.cfg", $"local: 101-0\n\ttarget birch\n\t{job}\n");
        var (text, report) = await ProxmoxAsync($"scsi0: tank:vm-101-disk-0\n{disk}");
        Assert.EndsWith($"actorha vm set mail max-data-loss={proposal}", Assert.Single(Unsafe(report)).Trim(), StringComparison.Ordinal);
        Assert.Contains($"# max-data-loss = {proposal.Split(' ')[0]}", text, StringComparison.Ordinal);
        Assert.Contains("hosts = [ ash, birch ]", text, StringComparison.Ordinal);
        Assert.DoesNotContain("failover = no", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_replicated_linked_clone_is_named()
    {
        bench.File("pve/replication.cfg", "local: 101-0\n\ttarget birch\n");
        var (_, report) = await ProxmoxAsync("scsi0: tank:base-9-disk-0/vm-101-disk-0");
        Assert.Contains(Unsafe(report), line => line.Contains("scsi0 is a linked clone of base-9-disk-0", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_disk_that_the_job_does_not_send_binds_the_vm()
    {
        bench.File("pve/replication.cfg", "local: 101-0\n\ttarget birch\n\nlocal: 1010-0\n\ttarget birch\n");
        var (text, report) = await ProxmoxAsync("scsi0: tank:vm-101-disk-0\nscsi1: tank:vm-101-disk-1,replicate=0");
        var line = Assert.Single(Unsafe(report), l => l.Contains("replication", StringComparison.Ordinal));
        Assert.Contains("job 101-0 copies its disks to birch. The job keeps running", line, StringComparison.Ordinal);
        Assert.Contains("failover = no", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("stopped", true)]
    [InlineData("disabled", true)]
    [InlineData("started", false)]
    public async Task A_vm_that_proxmoxs_ha_kept_off_is_named(string state, bool isNamed)
    {
        bench.File("pve/ha/resources.cfg", $"vm: 101\n\tstate {state}\n");
        Assert.Equal(isNamed, (await ProxmoxAsync("onboot: 1")).Report.Contains($"was kept off (state {state})", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("quorum {\n device {\n  model: net\n }\n}\n", false)]
    [InlineData("quorum {\n two_node: 1\n}\n", false)]
    public async Task Two_votes_without_a_qdevice_are_named(string quorum, bool isNamed) =>
        Assert.Equal(isNamed, (await ProxmoxAsync("", quorum)).Report.Contains("two votes and no QDevice", StringComparison.Ordinal));

    [Theory]
    [InlineData("<graphics type='vnc' listen='192.0.2.11'><listen type='address' address='192.0.2.11'/></graphics>", "on 192.0.2.11")]
    [InlineData("<graphics type='spice'><listen type='address' address='2001:db8::1'/></graphics>", "listens on 2001:db8::1")]
    [InlineData("<serial type='tcp'><source mode='bind' host='192.0.2.11' service='7000'/></serial>", "listens on 192.0.2.11")]
    [InlineData("<interface type='vdpa'><mac address='52:54:00:00:00:48'/><source dev='/dev/vhost-vdpa-2'/></interface>", "vhost-vdpa-2")]
    [InlineData("<input type='evdev'><source dev='/dev/input/event3'/></input>", "an input device of the host")]
    [InlineData("<graphics type='vnc' listen='0.0.0.0'/><graphics type='spice'><listen address='::1'/></graphics>", null)]
    [InlineData("<disk type='file' device='cdrom'><source startupPolicy='optional'/><target dev='sda'/><readonly/></disk>", null)]
    public async Task Host_dependencies_of_a_domain_are_reported_as_unsafe(string devices, string? said)
    {
        var found = Unsafe(await LibvirtAsync(devices))
            .Where(l => l.Contains("unsafe: mail:", StringComparison.Ordinal) && !l.Contains("no password", StringComparison.Ordinal));
        if (said is null) Assert.Empty(found);
        else Assert.Contains(said, Assert.Single(found), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("<disk type='file'><source file='/srv/a'><encryption><secret uuid='a-1'/></encryption></source></disk>", "/srv/a")]
    [InlineData("<tpm><backend type='emulator'><encryption secret='a-1'/></backend></tpm>", "its TPM")]
    public async Task A_secret_is_among_the_needs(string devices, string owner) =>
        Assert.Contains($"the secret a-1 for {owner} (virsh secret-define)", await LibvirtAsync(devices), StringComparison.Ordinal);

    [Theory]
    [InlineData("libvirt")]
    [InlineData("cluster-conf")]
    public async Task A_pacemaker_file_is_refused_with_advice(string source)
    {
        var (code, _, error) = await bench.Import(source, bench.File("cib.xml", "<cib><configuration/></cib>"));
        Assert.Equal(ExitCodes.Bad, code);
        Assert.Contains("found a configuration of Pacemaker (<cib>)", error, StringComparison.Ordinal);
        Assert.Contains("the files that its VirtualDomain resources name", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_hostname_of_an_old_fence_device_is_its_ip()
    {
        var (_, text, _) = await bench.Import("cluster-conf", bench.File("cluster.conf", """
            <cluster name="site">
              <clusternodes><clusternode name="ash"><fence><method><device name="ilo"/></method></fence></clusternode></clusternodes>
              <fencedevices><fencedevice agent="fence_ilo" name="ilo" hostname="192.0.2.21" login="fencer"/></fencedevices>
              <rm><pvevm vmid="101"/></rm>
            </cluster>
            """));
        Assert.Matches("""ip = "?192\.0\.2\.21""", text);
        Assert.DoesNotContain("hostname", text, StringComparison.Ordinal);
    }

    private static string[] Unsafe(string report) => [.. report.Split('\n').Where(l => l.Contains(": unsafe: ", StringComparison.Ordinal))];

    private async Task<(string Text, string Report)> ProxmoxAsync(string lines, string quorum = "")
    {
        bench.File("pve/nodes/ash/qemu-server/101.conf", $"name: mail\nmemory: 2048\n{lines}\n");
        bench.File("pve/storage.cfg", Storages);
        bench.File("pve/corosync.conf", Corosync + quorum);
        var (code, text, report) = await bench.Import("proxmox", bench.At("pve"), "--vms-only");
        Assert.True(code == ExitCodes.Ok, report);
        return (text, report);
    }

    private async Task<string> LibvirtAsync(string devices)
    {
        var domain = "<domain type='kvm'><name>mail</name><uuid>5f0c7a52-1111-4222-8333-000000000026</uuid>"
            + $"<memory unit='GiB'>2</memory><devices>{devices}</devices></domain>";
        var (code, _, report) = await bench.Import("libvirt", bench.File("mail.xml", domain), "--vms-only");
        Assert.True(code == ExitCodes.Ok, report);
        return report;
    }
}
