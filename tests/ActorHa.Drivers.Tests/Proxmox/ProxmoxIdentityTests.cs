using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Tests.Backends;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;
using static ActorHa.Drivers.Tests.Proxmox.ProxmoxCalls;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>Proxmox gives a destroyed VM's ID to the next new one. A node lists all its VMs.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Medium")]
public sealed class ProxmoxIdentityTests
{
    private const string Node = "hosta", Uuid = "5ab0c2e4-1111-4222-8333-444455556666";

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_shutdown_timeout_that_is_raised_later_is_described()
    {
        await using var cluster = new StandInCluster(true, Node);
        var vm = cluster.Add(Node, "startup: down=5");
        var agent = cluster.Agent(Node, [vm]);
        await UntilAsync(async () => (await DescribeAsync(agent, vm.Vm)).ShutdownTime == TimeSpan.FromSeconds(5));
        cluster.Do(Node, "qm", "set", vm.Id, "--startup", "down=40");
        await UntilAsync(async () => (await DescribeAsync(agent, vm.Vm)).ShutdownTime == TimeSpan.FromSeconds(40));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_new_vm_under_the_id_of_a_destroyed_one_is_left_alone_also_when_that_leaves_the_configuration()
    {
        await using var cluster = new StandInCluster(true, Node);
        var vm = cluster.Add(Node, $"smbios1: uuid={Uuid}", "onboot: 1");
        var agent = cluster.Agent(Node, [vm]);
        Identify(agent, vm);
        await UntilAsync(async () => (await DescribeAsync(agent, vm.Vm)).Identity == Uuid);
        Assert.Contains("onboot: 0", cluster.ConfigurationOf(Node, vm.Id), StringComparison.Ordinal);
        cluster.Do(Node, "qm", "destroy", vm.Id);
        Assert.True((await DescribeAsync(agent, vm.Vm)).IsMissing);

        cluster.Do(Node, "qm", "create", vm.Id, "--name", "new", "--memory", "96", "--args", "-S", "--start", "1");
        try
        {
            var created = cluster.ConfigurationOf(Node, vm.Id);
            Assert.Empty(await FoundAsync(agent, vm.Vm));
            // An agent that starts reads the journal's older entries first, which have no identity.
            var next = cluster.Agent(Node, [vm], isCurrent: false);
            Assert.Single(await FoundAsync(next, vm.Vm));
            Identify(next, vm);
            Assert.True((await KillAsync(next, vm.Vm)).Drained);

            Assert.True(await agent.StartAsync(Order(vm, 7), None) is { Started: false, IsBlocked: true });
            Assert.True(agent.IsOtherGuest(vm.Vm, new HookCall("proxmox", "start", 0, "")));
            var guest = await agent.GuestAsync(vm.Id, listed => listed is { IsRunning: true, Name: "new" });
            Assert.Null(guest!.Vm);
            Assert.Equal(guest.Identity, (await DescribeAsync(agent, vm.Vm)).Identity);

            agent.Know(new Dictionary<VmName, VmDefinition>());
            Assert.True((await KillAsync(agent, vm.Vm)).Drained);
            Assert.Empty(await agent.GiveBackAsync([], None));
            Assert.Equal("status: prelaunch", cluster.Call(Node, "qm", "status", vm.Id).Said);
            Assert.Equal(created, cluster.ConfigurationOf(Node, vm.Id));
        }
        finally
        {
            cluster.Do(Node, "qm", "stop", vm.Id);
        }
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_restore_is_the_same_vm_and_a_clone_is_another_that_keeps_its_onboot()
    {
        await using var cluster = new StandInCluster(true, Node);
        var (vm, template) = (cluster.Add(Node, $"smbios1: uuid={Uuid}"), cluster.Add(Node, "onboot: 1"));
        var agent = cluster.Agent(Node, [vm]);
        Identify(agent, vm);
        cluster.Do(Node, "vzdump", vm.Id);
        cluster.Do(Node, "qm", "destroy", vm.Id);
        cluster.Do(Node, "qm", "clone", template.Id, vm.Id);
        await UntilAsync(async () => (await DescribeAsync(agent, vm.Vm)).Identity is not (null or Uuid));
        Assert.Contains("onboot: 1", cluster.ConfigurationOf(Node, vm.Id), StringComparison.Ordinal);
        var check = new MigrationOrder(1, MigrationStep.CheckStart, new MemberName("hostb")) { Driver = "proxmox", Definition = vm.Id };
        Assert.Equal(MigrationOutcome.Failed, (await agent.MigrateAsync(vm.Vm, check)).Outcome);

        var backup = cluster.NodeOf(Node).BackupOf(vm.Id);
        cluster.Do(Node, "qmrestore", backup, vm.Id, "--force", "1", "--start", "1", "--allow-identity-mismatch", "1");
        Assert.Single(await FoundAsync(agent, vm.Vm));
        Assert.Equal(Uuid, (await DescribeAsync(agent, vm.Vm)).Identity);
        Assert.Equal(MigrationAnswer.Done, await agent.MigrateAsync(vm.Vm, check));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_vm_whose_uuid_changes_with_our_own_start_keeps_running_and_the_change_is_reported()
    {
        await using var cluster = new StandInCluster(true, Node);
        var vm = cluster.Add(Node, $"smbios1: uuid={Uuid}", "[PENDING]", $"smbios1: uuid={Guid.NewGuid()}");
        var agent = cluster.Agent(Node, [vm]);
        Identify(agent, vm);
        await StartAsync(agent, vm, 7);
        await DescribeAsync(agent, vm.Vm);
        var told = await DescribeAsync(agent, vm.Vm);
        Assert.Null(told.Identity);
        Assert.Contains("UUID", told.Trouble, StringComparison.Ordinal);
        Assert.Single(await FoundAsync(agent, vm.Vm));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_node_lists_its_own_vms_with_their_disks_and_follows_changes()
    {
        await using var cluster = new StandInCluster();
        var managed = cluster.Add(Node, "scsi0: /dev/lun,shared=1");
        var other = cluster.Add(
            Node, "meta: ctime=17", "scsi0: nas:9/vm-9-disk-0.raw", "scsi1: /dev/lun,shared=1", "ide2: nas:a.iso,media=cdrom");
        var elsewhere = cluster.Add("hostb");
        var agent = cluster.Agent(Node, [managed], isCurrent: false);
        var guests = await agent.GuestsAsync(all => all.Any(guest => guest.Id == other.Id));
        var expected = new HostGuest("proxmox", other.Id, other.Vm.Value)
        {
            Identity = "ctime=17",
            Disks = new(["nas:9/vm-9-disk-0.raw"]),
            SharedDisks = new(["/dev/lun"]),
            MemoryMb = 96 + 96,
        };
        Assert.Contains(expected, guests);
        Assert.Equal(managed.Vm, guests.Single(guest => guest.Id == managed.Id).Vm);
        Assert.DoesNotContain(guests, guest => guest.Id == elsewhere.Id);
        Assert.Equal(expected.SharedDisks, Assert.Single(await agent.InspectAsync(None)).SharedDisks);

        File.AppendAllText(cluster.NodeOf(Node).ConfigurationOf(other.Id, Node), "vmstate: nas:9/state.raw\n");
        await agent.GuestAsync(other.Id, guest => guest!.HasSavedMemory);
    }

    private static void Identify(HostHypervisor agent, (VmName Vm, string Id) vm) =>
        agent.Know(new Dictionary<VmName, VmDefinition> { [vm.Vm] = new("proxmox", vm.Id) { Identity = Uuid } });

    private static async Task<IEnumerable<FoundVm>> FoundAsync(HostHypervisor agent, VmName vm) =>
        (await agent.FindAsync(None)).Where(found => found.Vm == vm);
}
