using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Tests.Storage;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>A guest does not start on the image below a snapshot that the journal does not know.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class UnknownOverlayTests
{
    [NeedsTheory($"{Virsh.Programs} qemu-io", root: true)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Another_host_waits_after_a_snapshot_that_no_agent_has_recorded(bool wasRunning)
    {
        await using var east = new LibvirtBench();
        await using var west = new LibvirtBench { Vm = east.Vm };
        var (image, overlay) = (east.Image("mail.qcow2"), Path.Combine(east.Daemon.Dir, "mail.nightly"));
        var definition = Domain.Empty(Domain.Qcow2(image)).Replace("as-it-was-called", east.Vm.Value);
        await File.WriteAllTextAsync(Path.Combine(east.Daemon.Dir, "domain.xml"), definition);
        await east.Daemon.VirshAsync("define", Path.Combine(east.Daemon.Dir, "domain.xml"));
        if (wasRunning) await east.VirshAsync("start");
        await east.VirshAsync("snapshot-create-as", "nightly", "--disk-only");
        if (wasRunning)
        {
            await east.VirshAsync("destroy");
            Write(overlay);
        }

        var agent = west.Agent(definition: definition);
        await WaitsAsync(west, agent, definition, $"{overlay} is a newer overlay on its image {image}");
        await west.StartAsync(agent, 7, definition.Replace(image, overlay));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_stopped_domain_with_an_overlay_in_another_folder_is_tied_to_its_host()
    {
        await using var east = new LibvirtBench { Vm = ScriptedHost.Vm };
        var (image, overlay) = (east.Image("mail.qcow2"), Path.Combine(east.Daemon.Dir, "log", "mail.nightly"));
        var definition = Domain.Empty(Domain.Qcow2(image)).Replace("as-it-was-called", east.Vm.Value);
        await File.WriteAllTextAsync(Path.Combine(east.Daemon.Dir, "domain.xml"), definition);
        await east.Daemon.VirshAsync("define", Path.Combine(east.Daemon.Dir, "domain.xml"));

        var site = new TwoHosts();
        site.HasDefinition(definition, east.Daemon.Options.DefinitionDirectory);
        foreach (var host in site.Hosts)
        {
            host.HasShare(east.Daemon.Dir);
            host.Paths[image] = image;
        }

        site.Stop();
        Assert.Null(await site.WarningAsync());
        await east.VirshAsync("snapshot-create-as", "nightly", "--disk-only", "--diskspec", $"vda,file={overlay}");
        Assert.Contains($"{overlay} is a snapshot's overlay that only east knows", await site.WarningAsync());
        Assert.Contains("run virsh start mail there", await site.RefusalAsync(site.Survivor));
    }

    [NeedsFact($"{Virsh.Programs} qemu-io", root: true)]
    public async Task What_a_block_commit_leaves_behind_holds_up_no_start()
    {
        await using var bench = new LibvirtBench();
        var image = bench.Image("mail.qcow2");
        var definition = Domain.Empty(Domain.Qcow2(image));
        var agent = bench.Agent(definition: definition);
        Write(bench.Image("committed.qcow2", "-b", "mail.qcow2", "-F", "qcow2"));
        Write(image);

        // The disk was idle during the last backup, whose overlay the journal has seen come and go.
        var idle = bench.Image("idle.qcow2", "-b", image, "-F", "qcow2");
        agent.Use(new ScriptedHost { Left = { idle } });
        await bench.StartAsync(agent, 7, definition);
        Assert.True((await agent.StopAsync(bench.Vm, TimeSpan.Zero, None)).Drained);

        // The next backup uses that name again, and the host dies before it is recorded.
        Write(idle);
        await WaitsAsync(bench, agent, definition, idle);
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Another_guest_cannot_hold_up_a_start_by_a_header_in_its_raw_disk()
    {
        await using var bench = new LibvirtBench();
        var image = bench.Image("mail.qcow2");
        var (definition, other) = (Domain.Empty(Domain.Qcow2(image)), Domain.Disk(bench.Image("wiki.raw", "-b", image, "-F", "qcow2")));
        var agent = bench.Agent(definition: definition);
        await WaitsAsync(bench, agent, definition, "wiki.raw");

        agent.Know(new Dictionary<VmName, VmDefinition>
        {
            [bench.Vm] = new("libvirt", definition),
            [new("wiki")] = new("libvirt", Domain.Empty(other)),
        });
        await bench.StartAsync(agent, 7, definition);
    }

    private static void Write(string image) => Journal.Programs.Run("qemu-io", "-c", "write 0 512", image);

    private static async Task WaitsAsync(LibvirtBench host, HostHypervisor agent, string definition, string why)
    {
        var start = await agent.StartAsync(host.Order(7, definition), None);
        Assert.True(start is { Started: false, IsBlocked: true }, start.Detail);
        Assert.Contains(why, start.Detail, StringComparison.Ordinal);
    }
}
