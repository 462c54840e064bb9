using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>A domain's name, and the one host that has its definition when it has left the cluster.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Long")]
public sealed class GivenBackDomainTests
{
    private const string Name = "NW Win_10";

    private static readonly string Xml =
        Domain.Empty(more: $"<uuid>{Guid.NewGuid()}</uuid>").Replace("as-it-was-called", Name, StringComparison.Ordinal);

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_stopped_domain_stays_under_its_name_which_is_reported_with_its_autostart()
    {
        await using var bench = new LibvirtBench();
        await bench.HookAsync();
        await DefineAsync(bench);
        var agent = Agent(bench, name: bench.Vm.Value);
        bench.Place(agent, isHere: true);
        for (var look = 0; look < 2; look++)
        {
            var told = Assert.Single(await agent.DescribeAsync(None));
            Assert.Equal(("", new VmOrigin(new("hostA"), Name, Autostart: true)), (told.Trouble, told.Origin));
        }
        Assert.Equal((Name, ""), (await ListAsync(bench, "--all"), await ListAsync(bench, "--all", "--autostart")));
        await bench.StartAsync(agent, 7, Xml);
        Assert.Equal(Name, await ListAsync(bench));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Another_host_starts_a_domain_under_its_name_and_defines_it_with_autostart_at_its_release()
    {
        await using var bench = new LibvirtBench();
        var agent = Agent(bench, Name);
        var pid = await bench.StartAsync(agent, 7, Xml);
        Assert.Equal(Name, await ListAsync(bench));
        await agent.DisposeAsync();

        agent = bench.Agent(manages: false);
        Assert.Contains(new FoundVm(bench.Vm, new Epoch(7), pid), await agent.FindAsync(None));
        GiveBack(bench, agent, "hostA");
        Assert.True(Assert.Single(await agent.DescribeAsync(None)).IsDefinedAgain);
        Assert.Equal(Name, await ListAsync(bench, "--persistent", "--autostart"));
        Assert.DoesNotContain("actorha", await bench.Daemon.VirshAsync("dumpxml", Name, "--inactive"));
        Assert.True(Bench.Runs(pid));

        var other = new VmName("another");
        agent.Know(new Dictionary<VmName, VmDefinition> { [other] = new("libvirt", Xml) { Name = other.Value } });
        Assert.Contains(new FoundVm(other, new Epoch(7), pid), await agent.FindAsync(None));
        await agent.StopAsync(other, TimeSpan.Zero, None);
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task The_original_host_keeps_no_definition_if_another_host_gets_the_domain()
    {
        await using var bench = new LibvirtBench();
        await bench.HookAsync();
        await DefineAsync(bench);
        var agent = Agent(bench, Name);
        bench.Place(agent, isHere: true);
        await agent.DescribeAsync(None);
        await bench.Daemon.VirshAsync("setmaxmem", Name, "128M", "--config");
        GiveBack(bench, agent, "hostB");
        Assert.Empty(await agent.GiveBackAsync([], None));
        Assert.Equal("", await ListAsync(bench, "--all"));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Another_domain_with_the_original_name_is_left_alone()
    {
        await using var bench = new LibvirtBench();
        await bench.HookAsync();
        await DefineAsync(bench, Domain.Empty().Replace("as-it-was-called", Name, StringComparison.Ordinal));
        var agent = Agent(bench, Name);
        bench.Place(agent, isHere: true);
        Assert.Equal("", await bench.TroubleAsync(agent));
        await bench.StartAsync(agent, 7, Xml);
        Assert.Equal((bench.Vm.Value, Name), (await ListAsync(bench), await ListAsync(bench, "--all", "--autostart")));
    }

    private static HostHypervisor Agent(LibvirtBench bench, string name)
    {
        var agent = bench.Agent(manages: false);
        agent.Know(new Dictionary<VmName, VmDefinition> { [bench.Vm] = new("libvirt", Xml) { Name = name } });
        return agent;
    }

    private static void GiveBack(LibvirtBench bench, HostHypervisor agent, string host)
    {
        var given = new GivenBackVm(new(host)) { Definition = Xml, Autostart = true, Name = Name, Release = new(new(7), [], []) };
        agent.Know(new Dictionary<VmName, GivenBackVm> { [bench.Vm] = given });
        bench.Manage(agent, manages: false);
    }

    private static async Task DefineAsync(LibvirtBench bench, string? xml = null)
    {
        var file = Path.Combine(bench.Daemon.Dir, "domain.xml");
        await File.WriteAllTextAsync(file, xml ?? Xml);
        await bench.Daemon.VirshAsync("define", file);
        await bench.Daemon.VirshAsync("autostart", Name);
    }

    private static async Task<string> ListAsync(LibvirtBench bench, params string[] options) =>
        (await bench.Daemon.VirshAsync(["list", "--name", .. options])).Trim();
}
