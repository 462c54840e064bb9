using System.Xml.Linq;
using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>What people and backup tools do to the disks of a running domain is in the definition that its next start takes.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Medium")]
public sealed class FollowedDisksTests
{
    [NeedsFact(Virsh.Programs, root: true)]
    public async Task An_external_snapshot_is_followed_without_an_event_and_so_is_the_way_back()
    {
        await using var bench = new LibvirtBench();
        var image = bench.Image($"{bench.Vm}.qcow2");
        var definition = Domain.Empty(Domain.Qcow2($"{bench.Daemon.Dir}/{{vm}}.qcow2", "<serial>kept</serial>"));
        var agent = bench.Agent(definition: definition);
        var pid = await bench.StartAsync(agent, 7, definition);
        Assert.Equal(new(pid, definition, definition), agent.DisksOf(bench.Vm));

        await bench.VirshAsync("snapshot-create-as", "night", "--disk-only", "--atomic", "--no-metadata");
        var followed = (await bench.DisksAsync(agent, disks => disks.Definition != definition)).Definition;
        var overlay = Path.ChangeExtension(image, "night");
        Assert.Equal([overlay, image], Sources(followed));
        Assert.Contains("<serial>kept</serial>", followed);
        bench.Manage(agent, manages: true, followed);
        Assert.Equal(new(pid, followed, followed), agent.DisksOf(bench.Vm));

        Bench.Kill(pid);
        await bench.NoticeAsync(agent, VmNoticeKind.Exited);
        Assert.Equal(followed, agent.DisksOf(bench.Vm)!.Definition);
        pid = await bench.StartAsync(agent, 8, followed);
        Assert.Contains(overlay, await bench.VirshAsync("domblklist"));
        Assert.Equal(new(pid, followed, followed), agent.DisksOf(bench.Vm));

        await bench.VirshAsync("blockcommit", "vda", "--active", "--wait");
        var committing = await bench.DisksAsync(agent, disks => disks.Unsettled.Length > 0);
        Assert.Equal($"a block commit of vda to {image} is running", committing.Unsettled);
        await bench.VirshAsync("blockjob", "vda", "--pivot");
        Assert.Equal([image], Sources((await bench.DisksAsync(agent, disks => disks.Unsettled.Length == 0)).Definition));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_block_copy_is_unsettled_until_it_has_pivoted_and_the_next_agent_finds_what_happened_meanwhile()
    {
        await using var bench = new LibvirtBench();
        var (definition, copy) = (Domain.Empty(Domain.Qcow2(bench.Image("old.qcow2"))), Path.Combine(bench.Daemon.Dir, "new.raw"));
        var first = bench.Agent(definition: definition);
        await bench.StartAsync(first, 7, definition);
        await bench.VirshAsync("blockcopy", "vda", copy, "--format", "raw", "--wait");
        var copying = await bench.DisksAsync(first, disks => disks.Unsettled.Length > 0);
        Assert.Equal(($"a block copy of vda to {copy} is running", definition), (copying.Unsettled, copying.Definition));
        await first.DisposeAsync();

        await bench.VirshAsync("blockjob", "vda", "--pivot");
        await bench.Daemon.KillAsync();
        var second = bench.Agent(definition: definition);
        Assert.True((await second.StopAsync(bench.Vm, TimeSpan.Zero, None)).Drained);
        var disks = second.DisksOf(bench.Vm)!;
        Assert.Equal(("", copy), (disks.Unsettled, Assert.Single(Sources(disks.Definition))));

        bench.Daemon.Begin();
        await bench.StartAsync(second, 8, disks.Definition);
        Assert.Contains(copy, await bench.VirshAsync("domblklist"));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task An_attached_disk_comes_with_its_controller_and_goes_when_it_is_detached()
    {
        await using var bench = new LibvirtBench();
        var definition = Domain.Empty().Replace("q35", "pc", StringComparison.Ordinal);
        var agent = bench.Agent(definition: definition);
        await bench.StartAsync(agent, 7, definition);
        var (controller, image) = (Path.Combine(bench.Daemon.Dir, "controller.xml"), bench.Image("data.qcow2"));
        await File.WriteAllTextAsync(controller, "<controller type='scsi' model='virtio-scsi'/>");
        await bench.VirshAsync("attach-device", controller, "--live");
        await bench.VirshAsync("attach-disk", image, "sda", "--subdriver", "qcow2", "--live");
        var followed = (await bench.DisksAsync(agent, disks => disks.Definition != definition)).Definition;

        bench.Manage(agent, manages: true, followed);
        Assert.True((await agent.StopAsync(bench.Vm, TimeSpan.Zero, None)).Drained);
        await bench.StartAsync(agent, 8, followed);
        Assert.Contains(image, await bench.VirshAsync("domblklist"));
        Assert.Contains("virtio-scsi", await bench.VirshAsync("dumpxml"));

        await bench.VirshAsync("detach-disk", "sda", "--live");
        Assert.Empty(Sources((await bench.DisksAsync(agent, disks => disks.Definition != followed)).Definition));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Snapshots_and_checkpoints_of_a_domain_that_is_taken_over_are_there_after_each_start()
    {
        await using var bench = new LibvirtBench();
        var definition = WithIdentity(bench, 7);
        bench.WithLibvirt(connection =>
        {
            connection.Define(definition);
            return true;
        });
        await bench.VirshAsync("start");
        await bench.VirshAsync("snapshot-create-as", "z-first", "--disk-only");
        await bench.VirshAsync("snapshot-create-as", "a-second", "--disk-only");
        await bench.VirshAsync("checkpoint-create-as", "monday");
        var agent = bench.Agent(definition: definition);
        await agent.FindAsync(None);
        Assert.Equal("", await bench.TroubleAsync(agent));
        Assert.False(bench.Virsh(domain => domain!.IsPersistent));

        // No event tells of it, and no look comes before the stop.
        await bench.VirshAsync("checkpoint-create-as", "later");
        Assert.True((await agent.StopAsync(bench.Vm, TimeSpan.FromSeconds(0.1), None)).Drained);
        var (followed, records) = (agent.DisksOf(bench.Vm)!.Definition, agent.DisksOf(bench.Vm)!.Records);
        Assert.InRange(records.Length, 100, 3000);

        await bench.StartAsync(agent, 8, followed, records);
        Assert.Equal("", await bench.TroubleAsync(agent));
        Assert.Equal("z-first", await bench.VirshAsync("snapshot-parent", "--current"));
        Assert.Equal("monday", await bench.VirshAsync("checkpoint-parent", "later"));
        Assert.Equal(records, agent.DisksOf(bench.Vm)!.Records);
        await bench.VirshAsync("checkpoint-delete", "monday", "--metadata");
        await agent.DescribeAsync(None);
        Assert.Equal(["z-first", "a-second", "later"], DomainSnapshotRecord.Unpack(agent.DisksOf(bench.Vm)!.Records)!.Select(r => r.Name));

        // A VM that leaves the cluster is stopped; the journal no longer follows it meanwhile.
        bench.Manage(agent, manages: false);
        await bench.VirshAsync("snapshot-create-as", "last", "--disk-only");
        Assert.True((await agent.StopAsync(bench.Vm, TimeSpan.FromSeconds(0.1), None)).Drained);
        await agent.DescribeAsync(None);
        Assert.EndsWith(".last", Sources(bench.Virsh(domain => domain!.Definition()))[0]);
        Assert.Equal("a-second", await bench.VirshAsync("snapshot-parent", "last"));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Records_that_cannot_be_restored_are_not_reported_as_gone_until_a_person_gives_them_up()
    {
        await using var bench = new LibvirtBench();
        var definition = WithIdentity(bench, 7);
        var first = bench.Agent(definition: definition);
        await bench.StartAsync(first, 7, definition);
        await bench.VirshAsync("snapshot-create-as", "inside");
        await first.StopAsync(bench.Vm, TimeSpan.FromSeconds(0.1), None);
        var records = first.DisksOf(bench.Vm)!.Records;
        Assert.NotEmpty(records);

        // libvirt takes no snapshot's record for a domain of another identity.
        await bench.StartAsync(first, 8, WithIdentity(bench, 8), records);
        await first.DisposeAsync();
        var second = bench.Agent(definition: definition);
        await second.FindAsync(None);
        Assert.Equal(records, second.DisksOf(bench.Vm)!.Records);
        var trouble = await bench.TroubleAsync(second);
        Assert.Contains("snapshot inside could not be restored", trouble);
        Assert.Equal(records, second.DisksOf(bench.Vm)!.Records);

        var file = Path.Combine(bench.RuntimeDirectory, bench.Vm.Value, "records.unrestored");
        Assert.Contains(file, trouble);
        File.Delete(file);
        Assert.Equal("", await bench.TroubleAsync(second));
        Assert.Equal("", second.DisksOf(bench.Vm)!.Records);
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Records_that_do_not_fit_into_the_journal_are_a_trouble_and_the_earlier_ones_stay()
    {
        await using var bench = new LibvirtBench();
        var definition = WithIdentity(bench, 7);
        var agent = bench.Agent(definition: definition);
        await bench.StartAsync(agent, 7, definition);
        await bench.VirshAsync("checkpoint-create-as", "small");
        Assert.Equal("", await bench.TroubleAsync(agent));
        var records = agent.DisksOf(bench.Vm)!.Records;
        await bench.VirshAsync("checkpoint-create-as", "large", Convert.ToBase64String(Noise(80_000)));
        Assert.Contains("too many for the journal", await bench.TroubleAsync(agent));
        Assert.Equal(records, agent.DisksOf(bench.Vm)!.Records);

        static byte[] Noise(int length) => System.Security.Cryptography.RandomNumberGenerator.GetBytes(length);
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_pause_is_reported_and_a_pause_for_an_IO_error_also_to_the_next_agent()
    {
        await using var bench = new LibvirtBench();
        var first = bench.Agent();
        await bench.StartAsync(first, 7);
        await bench.VirshAsync("suspend");
        await bench.NoticeAsync(first, VmNoticeKind.Paused);
        await bench.VirshAsync("resume");
        await bench.NoticeAsync(first, VmNoticeKind.Resumed);
        await first.StopAsync(bench.Vm, TimeSpan.Zero, None);

        // The firmware reads the boot sector, which fails.
        await bench.StartAsync(first, 8, Domain.Empty(more: FailingDisk(bench)));
        var stopped = await bench.NoticeAsync(first, VmNoticeKind.Stopped);
        Assert.Contains("I/O error", stopped.Detail);
        await first.DisposeAsync();
        var second = bench.Agent();
        await second.FindAsync(None);
        Assert.Equal(stopped, await bench.NoticeAsync(second, VmNoticeKind.Stopped));
    }

    [Theory]
    [InlineData(
        "<disk device='cdrom'><target dev='hdc'/></disk>", "<disk device='cdrom'><source file='/a.iso'/><target dev='hdc'/></disk>")]
    [InlineData("<disk><source file='/a' startupPolicy='optional'/><target dev='vda'/></disk>", "")]
    [InlineData("<disk><source file='/a'/><target dev='vda'/><transient/></disk>", "<disk><source file='/a.T'/><target dev='vda'/></disk>")]
    [InlineData(
        "<disk><source file='/a'/><target dev='vda'/></disk>",
        "<disk><source file='/a' index='2'/><backingStore><source file='/b'/></backingStore><target dev='vda'/></disk>")]
    [InlineData(
        "<disk><source protocol='iscsi' name='iqn'><host name='san'/></source><target dev='vda'/></disk>",
        "<disk><source protocol='iscsi' name='iqn/0'><host name='san' port='3260'/></source><target dev='vda'/></disk>")]
    public void Details_that_libvirt_adds_or_omits_do_not_count_as_a_disk_change(string defined, string running)
    {
        var definition = Domain.Empty(defined);
        Assert.Same(definition, DomainDisks.Follow(definition, XElement.Parse(Domain.Empty(running)), text => text));
    }

    private static string FailingDisk(LibvirtBench bench)
    {
        var (rules, image) = (Path.Combine(bench.Daemon.Dir, "blkdebug.conf"), Path.Combine(bench.Daemon.Dir, "failing.raw"));
        File.WriteAllBytes(image, new byte[4 << 20]);
        File.WriteAllText(rules, "[inject-error]\nevent = \"read_aio\"\nerrno = \"5\"\n");
        return $"""
            <qemu:commandline xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
              <qemu:arg value='-drive'/>
              <qemu:arg value='file=blkdebug:{rules}:{image},format=raw,if=none,id=failing,rerror=stop'/>
              <qemu:arg value='-device'/>
              <qemu:arg value='virtio-blk-pci,drive=failing,bus=pcie.0,addr=0x10,bootindex=1'/>
            </qemu:commandline>
            """;
    }

    private static string WithIdentity(LibvirtBench bench, byte identity)
    {
        var image = Path.Combine(bench.Daemon.Dir, "disk.qcow2");
        if (!File.Exists(image)) bench.Image("disk.qcow2");
        return Domain.Empty(Domain.Qcow2(image), $"<uuid>{new Guid([.. Enumerable.Repeat(identity, 16)])}</uuid>")
            .Replace("as-it-was-called", bench.Vm.Value, StringComparison.Ordinal);
    }

    private static List<string> Sources(string definition) =>
        [.. XElement.Parse(definition).Descendants("disk").Descendants("source").Select(source => (string)source.Attribute("file")!)];
}
