using ActorHa.Drivers.Hypervisors;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>The definition that libvirt keeps of a managed VM, with its saved memory and its snapshots.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class KeptDefinitionTests
{
    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_definition_is_kept_only_on_the_vms_host_and_only_behind_the_hook()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        Assert.False(await IsDefinedAsync(bench, agent, isHere: true));
        await bench.HookAsync();
        Assert.False(await IsDefinedAsync(bench, agent, isHere: false));
        await bench.StartAsync(agent, 7);
        Assert.True(await IsDefinedAsync(bench, agent, isHere: true));
        Assert.DoesNotContain("epoch", await bench.VirshAsync("dumpxml", "--inactive"));

        await bench.VirshAsync("autostart");
        bench.Manage(agent, manages: true, Domain.Empty(more: "<title>newer</title>"));
        Assert.True(await IsDefinedAsync(bench, agent, isHere: true));
        Assert.False(bench.Virsh(domain => domain!.StartsWithHost));
        Assert.Contains("newer", await bench.VirshAsync("dumpxml", "--inactive"));
        Assert.False(await IsDefinedAsync(bench, agent, isHere: false));

        Assert.True(await IsDefinedAsync(bench, agent, isHere: true));
        File.Delete(bench.Daemon.Options.HookFile);
        Assert.False(await IsDefinedAsync(bench, agent, isHere: true));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task An_edit_is_reported_and_kept_until_the_cluster_has_it_or_a_person_discards_it()
    {
        await using var bench = new LibvirtBench();
        var agent = await HomeAsync(bench, WithDisk(bench));
        await EditAsync(bench, "<driver name='qemu'", "<driver cache='none' name='qemu'");
        bench.Manage(agent, manages: true, WithDisk(bench).Replace("<vcpu>1", "<vcpu>2", StringComparison.Ordinal));
        foreach (var isHere in new[] { false, true })
        {
            bench.Place(agent, isHere);
            Assert.Contains("virsh edit", await bench.TroubleAsync(agent));
            Assert.Contains("cache='none'", await bench.VirshAsync("dumpxml"));
        }

        bench.Manage(agent, manages: true, await bench.VirshAsync("dumpxml"));
        Assert.Equal("", await bench.TroubleAsync(agent));
        await EditAsync(bench, "<devices>", "<title>by hand</title><devices><graphics type='vnc' autoport='yes' passwd='hidden'/>");
        var told = Assert.Single(await agent.DescribeAsync(None));
        Assert.Contains("with a password", told.Trouble);
        Assert.Null(told.Edit);
        await bench.VirshAsync("undefine");
        Assert.True(await IsDefinedAsync(bench, agent, isHere: true));
        Assert.DoesNotContain("by hand", await bench.VirshAsync("dumpxml"));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    [Trait("Length", "Long")]
    public async Task An_edit_of_the_newest_definition_is_passed_on_for_the_configuration()
    {
        await using var bench = new LibvirtBench();
        var agent = await HomeAsync(bench, Domain.Empty());
        await bench.VirshAsync("setmaxmem", "128M", "--config");
        var told = Assert.Single(await agent.DescribeAsync(None));
        Assert.Equal(("", Domain.Empty()), (told.Trouble, told.Edit!.BasedOn));
        Assert.Contains("\n  <memory unit='KiB'>131072</memory>\n", told.Edit.Definition);
        Assert.DoesNotContain("actorha", told.Edit.Definition);

        bench.Manage(agent, manages: true, told.Edit.Definition);
        Assert.True(Assert.Single(await agent.DescribeAsync(None)) is { Trouble: "", Edit: null });
        await bench.VirshAsync("setmaxmem", "96M", "--config");
        var second = Assert.Single(await agent.DescribeAsync(None)).Edit!.Definition;

        // A third edit comes before the agent has written the second one back.
        await bench.VirshAsync("setmaxmem", "80M", "--config");
        bench.Manage(agent, manages: true, second);
        Assert.Contains("81920", Assert.Single(await agent.DescribeAsync(None)).Edit!.Definition);
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_live_snapshot_is_no_edit_and_its_record_goes_with_the_vm()
    {
        await using var bench = new LibvirtBench();
        var definition = WithDisk(bench);
        var agent = await HomeAsync(bench, definition);
        await bench.StartAsync(agent, 7, definition);
        await bench.VirshAsync("snapshot-create-as", "night", "--disk-only");
        var disks = await bench.DisksAsync(agent, now => now.Definition != definition && now.Records.Length > 0);
        Assert.Equal("", await bench.TroubleAsync(agent));
        Assert.Contains("disk.night", await bench.VirshAsync("domblklist", "--inactive"));
        bench.Manage(agent, manages: true, disks.Definition);
        await agent.StopAsync(bench.Vm, TimeSpan.Zero, None);
        Assert.True(await IsDefinedAsync(bench, agent, isHere: true));
        Assert.False(await IsDefinedAsync(bench, agent, isHere: false));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Snapshots_of_a_stopped_domain_are_neither_dropped_nor_written_beneath()
    {
        await using var bench = new LibvirtBench();
        var definition = WithDisk(bench);
        var agent = await HomeAsync(bench, definition);
        await bench.VirshAsync("snapshot-create-as", "inside");
        bench.Place(agent, isHere: false);
        Assert.Contains("only hostA has the record of its snapshot inside", await bench.TroubleAsync(agent));
        Assert.Contains("inside", await bench.VirshAsync("snapshot-list"));

        bench.Place(agent, isHere: true);
        await bench.VirshAsync("snapshot-create-as", "above", "--disk-only");
        Assert.Contains($"virsh start {bench.Vm}", await bench.TroubleAsync(agent));
        var start = await agent.StartAsync(bench.Order(7, definition), None);
        Assert.True(start is { Started: false, IsBlocked: true }, start.Detail);
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Saved_memory_is_restored_under_the_new_epoch_if_the_journal_says_so_and_removed_otherwise()
    {
        await using var bench = new LibvirtBench();
        var agent = await HomeAsync(bench, Domain.Empty());
        await bench.VirshAsync("start");
        await bench.VirshAsync("managedsave");
        var started = await agent.StartAsync(bench.Order(8) with { RestoresMemory = true }, None);
        Assert.True(started.Started, started.Detail);
        Assert.Equal("running (restored)", await bench.VirshAsync("domstate", "--reason"));

        await bench.VirshAsync("managedsave");
        await bench.StartAsync(agent, 9);
        Assert.Equal("running (booted)", await bench.VirshAsync("domstate", "--reason"));
        Assert.False(bench.Virsh(domain => domain!.HasSavedMemory));

        // An edit keeps the definition on this host, but not the memory.
        await bench.VirshAsync("managedsave");
        await EditAsync(bench, "<devices>", "<title>by hand</title><devices>");
        await agent.DescribeAsync(None);
        Assert.True(bench.Virsh(domain => domain!.HasSavedMemory));
        bench.Place(agent, isHere: false, isSettled: false);
        await agent.DescribeAsync(None);
        Assert.False(bench.Virsh(domain => domain!.HasSavedMemory));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_definition_that_arrives_is_reported_as_an_offline_migration_and_one_that_was_left_behind_is_not()
    {
        await using var bench = new LibvirtBench();
        var agent = await HomeAsync(bench, Domain.Empty());
        await EditAsync(bench, "<devices>", "<title>by hand</title><devices>");
        var xml = await bench.VirshAsync("dumpxml");
        bench.Place(agent, isHere: false);
        Assert.False(Assert.Single(await agent.DescribeAsync(None)).WasDefinedHere);

        await bench.VirshAsync("undefine");
        await agent.DescribeAsync(None);
        Define(bench, xml);
        Assert.True(Assert.Single(await agent.DescribeAsync(None)).WasDefinedHere);
        bench.Place(agent, isHere: true);
        Assert.False(Assert.Single(await agent.DescribeAsync(None)).WasDefinedHere);
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_domain_starts_with_a_new_uuid_from_the_cluster_and_leaves_without_our_marks()
    {
        await using var bench = new LibvirtBench();
        var agent = await HomeAsync(bench, Domain.Empty());
        var other = Domain.Empty(more: $"<uuid>{Guid.NewGuid()}</uuid>");
        await bench.StartAsync(agent, 7, other);
        bench.Manage(agent, manages: true, other);
        Assert.True(await IsDefinedAsync(bench, agent, isHere: true));
        bench.Manage(agent, manages: false);
        await agent.DescribeAsync(None);
        Assert.DoesNotContain("actorha", await bench.VirshAsync("dumpxml", "--inactive"));
    }

    private static string WithDisk(LibvirtBench bench) => Domain.Empty(Domain.Qcow2(bench.Image("disk.qcow2")));

    /// <summary>An agent on the host where the VM belongs, which has its definition.</summary>
    private static async Task<HostHypervisor> HomeAsync(LibvirtBench bench, string definition)
    {
        await bench.HookAsync();
        var agent = bench.Agent(definition: definition);
        Assert.True(await IsDefinedAsync(bench, agent, isHere: true));
        return agent;
    }

    private static async Task<bool> IsDefinedAsync(LibvirtBench bench, HostHypervisor agent, bool isHere)
    {
        bench.Place(agent, isHere);
        Assert.Equal("", await bench.TroubleAsync(agent));
        return bench.Virsh(domain => domain?.IsPersistent == true);
    }

    private static async Task EditAsync(LibvirtBench bench, string text, string with) =>
        Define(bench, (await bench.VirshAsync("dumpxml", "--inactive")).Replace(text, with, StringComparison.Ordinal));

    private static void Define(LibvirtBench bench, string xml) => bench.WithLibvirt(connection =>
    {
        connection.Define(xml);
        return true;
    });
}
