using ActorHa.Core;
using ActorHa.Drivers.Tests.Proxmox;
using ActorHa.Hooks;
using ActorHa.Testing;
using static ActorHa.Drivers.Tests.Proxmox.ProxmoxCalls;

namespace ActorHa.Drivers.Tests.Hooks;

/// <summary>A managed VM of Proxmox VE, and who may start it.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class ProxmoxHookTests
{
    private const string Named = "hookscript: local:snippets/actorha-hook";

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_Proxmox_vm_starts_only_by_the_clusters_order_or_with_the_agents_grant()
    {
        await using var cluster = new StandInCluster(true, "hosta");
        var (vm, other) = (cluster.Add("hosta", Named), cluster.Add("hosta", Named));
        var agent = cluster.Agent("hosta", [vm, other]);
        (string, string)[] refusals = [("echo refused: it is on hostb; exit 1", "it is on hostb"), ("exit 2", "does not answer")];
        foreach (var (answer, reason) in refusals)
        {
            cluster.OwnHook("hosta", vm, answer);
            var (code, said) = cluster.Call("hosta", "qm", "start", vm.Id);
            Assert.Equal(255, code);
            Assert.Contains(reason, said, StringComparison.Ordinal);
            Assert.Equal("status: stopped", cluster.Call("hosta", "qm", "status", vm.Id).Said);
        }

        await StartAsync(agent, vm, 7);
        cluster.Do("hosta", "qm", "start", other.Id);
        Assert.True((await KillAsync(agent, vm.Vm)).Drained);
        cluster.OwnHook("hosta", vm, "exit 0");
        cluster.Do("hosta", "qm", "start", vm.Id);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_start_of_ours_without_its_permit_is_refused_whatever_the_agent_would_say()
    {
        await using var cluster = new StandInCluster(true, "hosta");
        var vm = cluster.Add("hosta", Named);
        cluster.Agent("hosta", [vm]);
        cluster.OwnHook("hosta", vm, "exit 0");
        Assert.Equal(255, cluster.Call("hosta", "/usr/bin/env", "ACTORHA_EPOCH=7", cluster.OptionsOf("hosta").Qm, "start", vm.Id).Code);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_vm_that_a_hook_on_a_disabled_storage_keeps_from_starting_starts_after_the_hook_has_moved()
    {
        await using var cluster = new StandInCluster(true, "hosta");
        var vm = cluster.Add("hosta", Named);
        cluster.OwnHook("hosta", vm);
        cluster.Write("storage.cfg", "dir: local\n\tpath /var/lib/vz\n\tdisable\n\nbtrfs: local-btrfs\n\tpath /var/lib/pve/local-btrfs\n");
        Assert.Contains("storage 'local' is disabled", cluster.Call("hosta", "qm", "start", vm.Id).Said, StringComparison.Ordinal);

        var host = new LocalMachine(Path.Combine(cluster.Dir, "root"), (program, words) =>
            cluster.Call("hosta", program, [.. words]) is { Code: not 0 } failed ? failed.Said : null);
        foreach (var folder in (string[])["/etc", "/proc"]) Directory.CreateDirectory(host.At(folder));
        File.CreateSymbolicLink(host.At("/etc/pve"), cluster.NodeOf("hosta").Mount);
        await File.WriteAllTextAsync(host.At("/proc/mounts"), "/dev/sda3 / btrfs rw 0 0\n");
        var settings = new HookSettings("proxmox", Path.Combine(cluster.Dir, "list"), "/nowhere", "/nowhere", ["true"]);
        Assert.Empty(new ProxmoxHook(host).On(settings, without: []).Trouble);

        Assert.Contains("local-btrfs:snippets/actorha-hook", cluster.ConfigurationOf("hosta", vm.Id), StringComparison.Ordinal);
        cluster.Agent("hosta", [vm]);
        cluster.Do("hosta", "qm", "start", vm.Id);
    }

    [NeedsTheory(StandInCluster.Programs, root: true)]
    [InlineData(OperationKind.Start, "ann@pve", "hosta", "api ann@pve start ID")]
    [InlineData(OperationKind.Backup, "root@pam", "hosta", "vzdump ID")]
    [InlineData(OperationKind.Migration, "root@pam", "hostb", "qm start ID --migratedfrom hosta --stateuri unix")]
    [InlineData(OperationKind.Start, "root@pam", "hostb", "qm start ID --migratedfrom hosta")]
    public async Task The_tasks_above_the_hook_say_who_wants_a_start_and_what_for(OperationKind kind, string user, string node, string call)
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hosta", Named);
        var agent = cluster.Agent(node, [vm]);
        var request = await cluster.IdentifyAsync(agent, node, vm, call.Replace("ID", vm.Id, StringComparison.Ordinal).Split(' '));
        Assert.Equal((kind, user, false), (request.Task.Kind, request.Task.User, request.RestoresMemory));
        Assert.StartsWith($"UPID:{node}:", request.Task.Id, StringComparison.Ordinal);
    }
}
