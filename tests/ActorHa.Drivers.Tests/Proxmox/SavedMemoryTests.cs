using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Testing;
using static ActorHa.Drivers.Tests.Proxmox.ProxmoxCalls;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>A hibernated VM of Proxmox VE continues from its memory, unless its guest may have run since.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Long")]
public sealed class SavedMemoryTests
{
    private StandInCluster _cluster = null!;
    private (VmName Vm, string Id) _vm;
    private string _boot = "";

    private bool HasBootedAgain => File.ReadAllText(_cluster.NodeOf("hosta").LastBootOf(_vm.Id)) != _boot;

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task Memory_that_nothing_has_touched_is_restored_also_on_another_host()
    {
        await using var cluster = new StandInCluster();
        Hibernate(cluster);
        var home = await ActivityAsync(_cluster.Agent("hosta", [_vm]), _vm.Vm, a => !a.IsBusy);
        Assert.Equal(OperationKind.Hibernate, home.EndedBy?.Kind);
        await StartAsync(Survivor(), _vm, 7);
        Assert.False(HasBootedAgain);
        Assert.DoesNotContain("vmstate", _cluster.ConfigurationOf("hostb", _vm.Id), StringComparison.Ordinal);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_hibernation_is_unknown_while_the_configuration_hangs_and_known_afterwards()
    {
        await using var cluster = new StandInCluster();
        Hibernate(cluster);
        var agent = cluster.Agent("hosta", [_vm]);

        await cluster.StallFilesAsync("hosta", async () => Assert.True((await SearchOnceAsync(agent, _vm.Vm)).IsIncomplete));

        Assert.Equal(OperationKind.Hibernate, (await ActivityAsync(agent, _vm.Vm)).EndedBy?.Kind);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task Memory_that_a_start_may_have_used_before_its_host_died_is_discarded()
    {
        await using var cluster = new StandInCluster();
        Hibernate(cluster);
        var agent = _cluster.Agent("hosta", [_vm]);
        var first = await _cluster.IdentifyAsync(agent, "hosta", _vm, "qm", "resume", _vm.Id);
        Assert.Equal((OperationKind.Start, false), (first.Task.Kind, first.RestoresMemory));
        // From now on it takes the journal's word.
        Assert.True((await _cluster.IdentifyAsync(agent, "hosta", _vm, "qm", "start", _vm.Id)).RestoresMemory);
        await StartAsync(Survivor(), _vm, 7);
        Assert.True(HasBootedAgain);
        Assert.Contains("it was discarded", _cluster.Said, StringComparison.Ordinal);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_refused_start_does_not_cost_the_memory_that_the_journal_vouches_for()
    {
        await using var cluster = new StandInCluster();
        Hibernate(cluster);
        var agent = _cluster.Agent("hosta", [_vm]);
        await _cluster.IdentifyAsync(agent, "hosta", _vm, "qm", "start", _vm.Id);
        Assert.True((await agent.StartAsync(Order(_vm, 7) with { RestoresMemory = true }, None)).Started);
        Assert.False(HasBootedAgain);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task Memory_whose_hibernation_did_not_finish_is_discarded()
    {
        await using var cluster = new StandInCluster();
        Hibernate(cluster);
        _cluster.Lock("hosta", _vm.Id, "suspending");
        Assert.True((await Survivor().StartAsync(Order(_vm, 7) with { RestoresMemory = true }, None)).Started);
        Assert.True(HasBootedAgain);
    }

    private void Hibernate(StandInCluster cluster)
    {
        _cluster = cluster;
        _vm = _cluster.Add("hosta", "args: -no-reboot", "hookscript: local:snippets/actorha-hook");
        _cluster.OwnHook("hosta", _vm);
        _cluster.Do("hosta", "qm", "start", _vm.Id);
        _boot = File.ReadAllText(_cluster.NodeOf("hosta").LastBootOf(_vm.Id));
        _cluster.Do("hosta", "qm", "suspend", _vm.Id, "--todisk", "1");
        // qm cleanup removes it.
        Assert.True(SpinWait.SpinUntil(() => !File.Exists($"{_cluster.NodeOf("hosta").Run}/{_vm.Id}.pid"), TimeSpan.FromSeconds(60)));
    }

    private HostHypervisor Survivor()
    {
        _cluster.CutPower("hosta");
        _cluster.OwnHook("hostb", _vm);
        return _cluster.Agent("hostb", [_vm], off: "hosta");
    }
}
