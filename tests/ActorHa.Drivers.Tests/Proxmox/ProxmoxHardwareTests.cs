using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Ports;
using ActorHa.Testing;
using static ActorHa.Drivers.Tests.Proxmox.ProxmoxCalls;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>What Proxmox VE refuses for a node's hardware or version. QEMU is real, and its emulation stands in for KVM.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Medium")]
public sealed class ProxmoxHardwareTests
{
    private const string NewerQemuServer = "machine: pc-q35-6.2+pve9";

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_lack_is_named_beforehand_exactly_when_the_start_is_refused()
    {
        await using var cluster = new StandInCluster();
        SetProcessors(cluster, "0-1");
        (string Settings, string Lack, string Refusal)[] cases =
        [
            ("cores: 2\nmachine: pc-q35-6.2+pve1,viommu=intel\ncpu: x86-64-v2-AES", "", ""),
            ("sockets: 2\ncores: 2", "4 processors (it has 2)", "MAX 2 vcpus allowed"),
            ("machine: pc-q35-99.0", "the machine type pc-q35-99.0 (its QEMU does not have it)", "too old to run machine type"),
            ("cpu: x86-64-v4", "the CPU model or its flags (TCG doesn't support requested features: avx512f, ", "requested features"),
            ("cpu: Skylake-Tomorrow", "the CPU model or its flags (unable to find CPU model 'Skylake-Tomorrow')", "unable to find"),
        ];
        var vms = cases.Select(each => cluster.Add("hostb", each.Settings)).ToList();
        var agent = cluster.Agent("hostb", vms);
        foreach (var (vm, (_, lack, refusal)) in vms.Zip(cases))
        {
            var named = await SettledLackAsync(agent, vm);
            var answer = await agent.StartAsync(Order(vm, 7), None);
            Assert.Equal((lack.Length == 0, lack.Length == 0), (named.Length == 0, answer.Started));
            Assert.StartsWith(lack, named, StringComparison.Ordinal);
            Assert.Contains(refusal, answer.Detail, StringComparison.Ordinal);
        }
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task The_flags_of_a_custom_model_count_unless_the_vm_turns_them_off_or_uses_no_kvm()
    {
        await using var cluster = new StandInCluster();
        cluster.Write("virtual-guest/cpu-models.conf", "cpu-model: wide\n\treported-model qemu64\n\tflags +avx512f;+hv-evmcs\n");
        var wide = cluster.Add("hosta", "cpu: custom-wide");
        var narrowed = cluster.Add("hosta", "cpu: cputype=custom-wide,flags=-avx512f;+nested-virt");
        var emulated = cluster.Add("hosta", "cpu: custom-wide", "kvm: 0");
        var agent = cluster.Agent("hostb", [wide, narrowed, emulated]);
        Assert.EndsWith("features: avx512f)", await SettledLackAsync(agent, wide), StringComparison.Ordinal);
        Assert.Equal("", await SettledLackAsync(agent, narrowed));
        Assert.Equal("", await SettledLackAsync(agent, emulated));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_need_that_cannot_be_checked_is_named()
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hosta", "args: -no-reboot");
        var agent = cluster.Agent("hostb", [vm]);
        Assert.Equal(("", "what its args name"), (await SettledLackAsync(agent, vm), agent.UncheckedNeeds(vm.Vm)));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_volume_on_storage_that_is_called_shared_is_identified()
    {
        await using var cluster = new StandInCluster();
        cluster.Write("storage.cfg", $"dir: nas\n\tpath {cluster.Dir}\n\tshared 1\n");
        Directory.CreateDirectory(Path.Combine(cluster.Dir, "images", "101"));
        var vm = cluster.Add("hosta", "scsi0: nas:101/vm-101-disk-0.raw");
        var facts = await cluster.Agent("hostb", [vm]).LookAtDisksAsync(vm.Vm, new VmDefinition("proxmox", vm.Id), None);
        Assert.Equal(["nas:101/vm-101-disk-0.raw"], facts.Identities.Select(disk => disk.Name));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task Missing_kvm_is_named_until_its_device_appears()
    {
        await using var cluster = new StandInCluster();
        await File.WriteAllTextAsync(cluster.NodeOf("hostb").KvmMissing, "");
        var (vm, emulated) = (cluster.Add("hostb"), cluster.Add("hostb", "kvm: 0"));
        var agent = cluster.Agent("hostb", [vm, emulated]);
        Assert.StartsWith("KVM (Could not access KVM kernel module", await SettledLackAsync(agent, vm), StringComparison.Ordinal);
        Assert.Equal("", await SettledLackAsync(agent, emulated));
        Assert.Contains("KVM virtualisation configured", (await agent.StartAsync(Order(vm, 7), None)).Detail, StringComparison.Ordinal);

        File.Delete(cluster.NodeOf("hostb").KvmMissing);
        WriteOnHost(cluster, "dev/kvm", "");
        Assert.Equal(("", ""), (await SettledLackAsync(agent, vm), RefusalOf(agent, vm)));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_refusal_that_no_check_knows_counts_for_the_next_agent_and_a_move_until_the_vm_changes()
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hostb", NewerQemuServer);
        var agent = cluster.Agent("hostb", [vm]);
        Assert.Equal(("", ""), (await SettledLackAsync(agent, vm), RefusalOf(agent, vm)));
        Assert.False((await agent.StartAsync(Order(vm, 7), None)).Started);

        var next = cluster.Agent("hostb", [vm]);
        const string Lack = "the machine type (a start there has failed: Installed qemu-server (max feature level for 6.2 is pve2) is too";
        Assert.StartsWith(Lack, RefusalOf(next, vm), StringComparison.Ordinal);
        Assert.StartsWith($"the target lacks {Lack}", (await StepAsync(next, vm, MigrationStep.CheckStart)).Text, StringComparison.Ordinal);

        var file = cluster.NodeOf("hostb").ConfigurationOf(vm.Id, "hostb");
        await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace("+pve9", "", StringComparison.Ordinal));
        await UntilAsync(() => Task.FromResult(RefusalOf(next, vm).Length == 0));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_live_migration_that_the_target_refuses_for_a_pinned_type_fails_with_the_targets_words()
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hosta", "args: -no-reboot");
        var agent = cluster.Agent("hosta", [vm]);
        await StartAsync(agent, vm, 7);
        await File.AppendAllTextAsync(cluster.NodeOf("hosta").ConfigurationOf(vm.Id, "hosta"), $"{NewerQemuServer}\n");
        var answer = await StepAsync(agent, vm, MigrationStep.Send);
        Assert.Equal(MigrationOutcome.Failed, answer.Outcome);
        Assert.EndsWith("please upgrade node 'hostb'", answer.Text, StringComparison.Ordinal);
        Assert.Equal("status: running", cluster.Call("hosta", "qm", "status", vm.Id).Said);
    }

    /// <summary>On a slow machine, QEMU's first answer takes longer than one check may.</summary>
    private static async Task<string> SettledLackAsync(HostHypervisor agent, (VmName Vm, string Id) vm)
    {
        var lack = "";
        await UntilAsync(async () => (lack = await LacksAsync(agent, vm)) != "storage that answers");
        return lack;
    }

    private static string RefusalOf(HostHypervisor agent, (VmName Vm, string Id) vm) =>
        agent.RefusedStart(vm.Vm, new VmDefinition("proxmox", vm.Id));

    private static void SetProcessors(StandInCluster cluster, string set) => WriteOnHost(cluster, "sys/devices/system/cpu/online", set);

    private static void WriteOnHost(StandInCluster cluster, string path, string text)
    {
        var file = Path.Combine(cluster.OptionsOf("hostb").HostRoot, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
    }
}
