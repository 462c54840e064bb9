using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>Domains that people had before, and what people do to them later.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Medium")]
public sealed class AdoptedDomainTests
{
    private static string Before(LibvirtBench bench) =>
        Domain.Empty(more: $"<title>as people had it</title><uuid>{new Guid([.. Enumerable.Repeat((byte)7, 16)])}</uuid>")
            .Replace("as-it-was-called", bench.Vm.Value, StringComparison.Ordinal);

    /// <summary>Defined, started with its host, and running: as a site has it.</summary>
    private static void Have(LibvirtBench bench) => bench.WithLibvirt(connection =>
    {
        connection.Define(Before(bench));
        connection.Create(Before(bench));
        using var domain = connection.Find(bench.Vm.Value)!;
        domain.StartsWithHost = true;
        return true;
    });

    private static async Task<string> TroubleAsync(HostHypervisor agent) => Assert.Single(await agent.DescribeAsync(None)).Trouble;

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task A_domain_that_runs_goes_on_and_libvirt_keeps_no_definition_until_it_leaves_the_cluster()
    {
        await using var bench = new LibvirtBench();
        Have(bench);
        var agent = bench.Agent(definition: Before(bench));
        var pid = await bench.PidAsync(agent);
        Assert.Contains(new FoundVm(bench.Vm, null, pid), await agent.FindAsync(None));

        Assert.Equal("", await TroubleAsync(agent));
        Assert.False(bench.Virsh(domain => domain!.IsPersistent));
        Assert.Equal("", await TroubleAsync(agent));
        Assert.True(Bench.Runs(pid));

        bench.Manage(agent, manages: false);
        Assert.Empty(await agent.DescribeAsync(None));
        Assert.True(bench.Virsh(domain => domain!.IsPersistent));
        Assert.False(bench.Virsh(domain => domain!.StartsWithHost));
        Assert.Contains("as people had it", bench.Virsh(domain => domain!.Definition()));
        Assert.True(Bench.Runs(pid));
    }

    /// <summary>An agent that has not read the journal yet takes every VM for one that has left, or has come.</summary>
    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task Nothing_is_taken_out_or_given_back_while_the_list_of_vms_may_be_old()
    {
        await using var bench = new LibvirtBench();
        Have(bench);
        var first = bench.Agent(definition: Before(bench), isCurrent: false);
        await first.DescribeAsync(None);
        Assert.True(bench.Virsh(domain => domain!.IsPersistent && domain.StartsWithHost));
        first.Confirm(true);
        await first.DescribeAsync(None);
        Assert.False(bench.Virsh(domain => domain!.IsPersistent));
        await first.DisposeAsync();

        var second = bench.Agent(manages: false, isCurrent: false);
        await second.DescribeAsync(None);
        Assert.False(bench.Virsh(domain => domain!.IsPersistent));
        bench.Manage(second, manages: true, Before(bench).Replace("as people had it", "as it was years ago", StringComparison.Ordinal));
        await second.DescribeAsync(None);
        bench.Manage(second, manages: false);
        second.Confirm(true);
        await second.DescribeAsync(None);
        Assert.Contains("as people had it", bench.Virsh(domain => domain!.Definition()));
    }

    /// <summary>It would be started a second time, on the other host.</summary>
    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task A_domain_with_another_name_is_adopted_by_its_uuid()
    {
        await using var bench = new LibvirtBench();
        var name = $"As-People-Call-{bench.Vm}";
        var xml = Before(bench).Replace(bench.Vm.Value, name, StringComparison.Ordinal);
        bench.WithLibvirt(connection =>
        {
            connection.Define(xml);
            connection.Create(xml);
            return true;
        });
        // As an agent sees it that has not read yet what the cluster manages.
        var agent = bench.Agent(manages: false);
        Assert.Contains(await agent.FindAsync(None), vm => vm.Vm.Value == name);
        bench.Manage(agent, manages: true, xml);
        var pid = Assert.Single(await agent.FindAsync(None), vm => vm.Vm == bench.Vm).Pid;
        Assert.DoesNotContain(await agent.FindAsync(None), vm => vm.Vm.Value == name);

        Assert.Equal("", await TroubleAsync(agent));
        Assert.False(bench.WithLibvirt(connection => connection.Defined().ContainsKey(name)), "it could be started by itself");
        Assert.True(Bench.Runs(pid));

        Assert.True((await agent.StopAsync(bench.Vm, TimeSpan.Zero, None)).Drained);
        Assert.False(Bench.Runs(pid));
        var started = await agent.StartAsync(bench.Order(7, xml), None);
        Assert.True(started.Started, started.Detail);
    }

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task A_vm_that_has_left_the_cluster_is_defined_again_by_a_restarted_agent()
    {
        await using var bench = new LibvirtBench();
        Have(bench);
        var first = bench.Agent(definition: Before(bench));
        await first.DescribeAsync(None);
        await Bench.UntilAsync(() => first.StopAsync(bench.Vm, TimeSpan.Zero, None).Result.Drained);
        Assert.True(bench.Virsh(domain => domain is null), "nothing is left of it");
        await first.DisposeAsync();

        var second = bench.Agent(manages: false);
        await second.DescribeAsync(None);
        Assert.False(bench.Virsh(domain => domain!.StartsWithHost));
        Assert.Contains("as people had it", bench.Virsh(domain => domain!.Definition()));
    }

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task Libvirt_gets_back_the_definition_as_it_was_changed_in_the_cluster()
    {
        await using var bench = new LibvirtBench();
        Have(bench);
        var agent = bench.Agent(definition: Before(bench));
        await agent.DescribeAsync(None);
        bench.Manage(agent, manages: true, Before(bench).Replace("as people had it", "as the cluster has it", StringComparison.Ordinal));
        bench.Manage(agent, manages: false);
        await agent.DescribeAsync(None);
        Assert.Contains("as the cluster has it", bench.Virsh(domain => domain!.Definition()));
    }

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task A_definition_added_later_is_reported_and_kept_but_loses_its_autostart()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent(definition: Before(bench));
        Assert.Equal("", await TroubleAsync(agent));
        var started = await agent.StartAsync(bench.Order(7, Before(bench)), None);
        Assert.True(started.Started, started.Detail);

        bench.WithLibvirt(connection =>
        {
            connection.Define(Before(bench));
            using var domain = connection.Find(bench.Vm.Value)!;
            return domain.StartsWithHost = true;
        });
        Assert.Contains($"virsh undefine --keep-nvram {bench.Vm}", await TroubleAsync(agent));
        Assert.True(bench.Virsh(domain => domain!.IsPersistent));
        Assert.False(bench.Virsh(domain => domain!.StartsWithHost));

        bench.Virsh(domain =>
        {
            domain!.Undefine(hasTpm: false);
            return true;
        });
        Assert.Equal("", await TroubleAsync(agent));
    }
}
