using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Proxmox;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Testing;
using static ActorHa.Drivers.Tests.Proxmox.ProxmoxCalls;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>The steps of a live migration by Proxmox VE. Whole migrations need two process tables, and are tested on a site.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Long")]
public sealed class ProxmoxLiveMigrationTests
{
    private const string Running = "args: -no-reboot";

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task The_check_names_what_rules_a_live_migration_out()
    {
        await using var cluster = new StandInCluster();
        cluster.Write("storage.cfg", "nfs: nas\n\tpath /mnt/nas\n\nrbd: ceph\n\tpool vms\n\nlvmthin: thin\n\tvgname pve\n");
        cluster.Write("mapping/pci.cfg", "gpu\n\tlive-migration-capable 1\n\nnic\n\tdescription none\n");
        var files = new ProxmoxClusterFiles(cluster.NodeOf("hosta").Mount, new MemberName("hosta"));
        (string Line, string? Obstacle)[] cases =
        [
            ("hostpci0: 03:00", "host device (hostpci0)"), ("hostpci1: mapping=nic", "host device (hostpci1)"),
            ("hostpci0: mapping=gpu", null),
            ("usb0: host=1-2", "host device (usb0)"), ("usb0: host=spice", null), ("serial0: socket", null),
            ("serial0: /dev/ttyS0", "host device (serial0)"),
            ("scsi0: thin:vm-1-disk-0", "not shared"), ("scsi0: nas:1/vm-1-disk-0.raw", null),
            ("scsi0: nas:1/vm-1-disk-0.raw,cache=writeback", "scsi0 uses this host's page cache"),
            ("scsi0: ceph:vm-1-disk-0,cache=writeback", null), ("[PENDING]\nusb0: host=1-2", null),
        ];
        foreach (var (line, obstacle) in cases)
        {
            var found = MigrationObstacles.Of("1", new VmFile(new MemberName("hosta"), line), files, new("hostb"));
            Assert.True(obstacle is null ? found is null : found?.Contains(obstacle, StringComparison.Ordinal) == true, $"{line}: {found}");
        }

        var vm = cluster.Add("hosta", Running, "cpu: host,flags=+aes");
        var agent = cluster.Agent("hosta", [vm]);
        await StartAsync(agent, vm, 7);
        var offer = await StepAsync(agent, vm, MigrationStep.Check);
        Assert.Equal(MigrationOutcome.Done, offer.Outcome);
        Assert.DoesNotContain("\"Processor\":\"\"", offer.Text, StringComparison.Ordinal);
        cluster.Do("hosta", "qm", "suspend", vm.Id);
        var paused = await StepAsync(agent, vm, MigrationStep.Check);
        Assert.Equal(new MigrationAnswer(MigrationOutcome.Impossible, "its guest is paused"), paused);
        cluster.Lock("hosta", vm.Id, "clone");
        Assert.Equal(MigrationOutcome.Failed, (await StepAsync(agent, vm, MigrationStep.Check)).Outcome);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_target_that_does_not_start_the_vm_fails_the_move_and_the_hooks_reason_is_named()
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hosta", Running, "hookscript: local:snippets/actorha-hook");
        cluster.OwnHook("hosta", vm, "echo refused: hostb is full; exit 1");
        var agent = cluster.Agent("hosta", [vm]);
        await StartAsync(agent, vm, 7);
        var answer = await StepAsync(agent, vm, MigrationStep.Send);
        Assert.Equal(MigrationOutcome.Failed, answer.Outcome);
        Assert.EndsWith("hostb is full", answer.Text, StringComparison.Ordinal);
        Assert.Equal("status: running", cluster.Call("hosta", "qm", "status", vm.Id).Said);
    }

    [NeedsTheory(StandInCluster.Programs, root: true)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_firewalls_connection_state_is_moved_only_by_version_9(bool isNine)
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hosta", Running);
        var (agent, options) = (cluster.Agent("hosta", [vm]), cluster.OptionsOf("hosta"));
        await StartAsync(agent, vm, 7);
        var helpers = Directory.CreateDirectory($"{options.HostRoot}/usr/libexec/qemu-server");
        if (isNine) await File.WriteAllTextAsync($"{helpers.FullName}/dbus-vmstate", "");
        cluster.Hook("qm", $"echo \"$*\" >>{cluster.Dir}/calls; exit 1");
        File.Move($"{cluster.Dir}/qm", options.Qm, overwrite: true);
        await StepAsync(agent, vm, MigrationStep.Send);
        Assert.Contains(
            $"migrate {vm.Id} hostb --online{(isNine ? " --with-conntrack-state 1" : "")} --migration_type secure",
            await File.ReadAllLinesAsync($"{cluster.Dir}/calls"));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_process_that_waits_for_a_guest_is_inert_and_a_guest_that_runs_never_is()
    {
        await using var cluster = new StandInCluster();
        var (incoming, running) = (cluster.Add("hosta", Running), cluster.Add("hosta", Running));
        var agent = cluster.Agent("hostb", [incoming, running]);
        cluster.Do("hostb", "qm", "start", incoming.Id, "--migratedfrom", "hosta", "--stateuri", "unix");
        cluster.Do("hostb", "qm", "start", running.Id, "--migratedfrom", "hosta");
        Assert.True((await ActivityAsync(agent, incoming.Vm, a => a.IsInert is not null)).IsInert);
        Assert.False((await ActivityAsync(agent, running.Vm, a => a.IsInert is not null)).IsInert);
        Assert.True((await StepAsync(agent, incoming, MigrationStep.Await)).HasFailed);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_complete_copy_is_taken_over_only_when_the_configuration_has_moved()
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hosta", Running);
        cluster.Do("hosta", "qm", "start", vm.Id);
        // Proxmox does not resume a paused guest on the target, just as if the source had died before that.
        cluster.Do("hosta", "qm", "suspend", vm.Id);
        cluster.Do("hosta", "qm", "migrate", vm.Id, "hostb", "--online");
        var agent = cluster.Agent("hostb", [vm]);
        cluster.Lock("hostb", vm.Id, "migrate");
        cluster.Move(vm.Id, "hostb", "hosta");
        Assert.True((await ActivityAsync(agent, vm.Vm, a => a.IsInert is not null)).IsInert);
        Assert.True((await StepAsync(agent, vm, MigrationStep.Await)).HasFailed);

        cluster.Move(vm.Id, "hosta", "hostb");
        Assert.False((await ActivityAsync(agent, vm.Vm, a => a.IsInert is not null)).IsInert);
        Assert.False((await StepAsync(agent, vm, MigrationStep.Await)).HasFailed);
        Assert.Equal(MigrationAnswer.Done, await StepAsync(agent, vm, MigrationStep.Resume));
        Assert.Equal("status: running", cluster.Call("hostb", "qm", "status", vm.Id).Said);
        await Bench.UntilAsync(() => !cluster.ConfigurationOf("hostb", vm.Id).Contains("lock:", StringComparison.Ordinal));
    }

    [NeedsTheory(StandInCluster.Programs, root: true)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_guest_that_a_killed_task_has_sent_is_resumed_on_the_source_only_before_the_commit(bool isCommitted)
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hosta", Running);
        var agent = cluster.Agent("hosta", [vm]);
        await StartAsync(agent, vm, 7);
        cluster.Lock("hosta", vm.Id, "migrate");
        cluster.Do("hosta", "send-away", vm.Id);
        if (isCommitted) cluster.Move(vm.Id, "hosta", "hostb");
        Assert.Equal(MigrationAnswer.Done, await StepAsync(agent, vm, MigrationStep.Cancel));
        Assert.Equal(isCommitted, (await ActivityAsync(agent, vm.Vm, a => a.IsInert is not null)).IsInert);
        if (isCommitted) cluster.Move(vm.Id, "hostb", "hosta");
        Assert.Equal(isCommitted ? "status: postmigrate" : "status: running", cluster.Call("hosta", "qm", "status", vm.Id).Said);
        Assert.Equal(isCommitted, cluster.ConfigurationOf("hosta", vm.Id).Contains("lock: migrate", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(null, "starting online/live migration on unix:/run/qemu-server/101.migrate")]
    [InlineData(25, "transferred 1.0 MiB of 4.0 GiB VM-state, 1 B/s\ntransferred 1024.0 MiB of 4.0 GiB VM-state, 9.0 MiB/s")]
    [InlineData(99, "migration active, transferred 5.1 GiB of 4.0 GiB VM-state, 112.0 MiB/s, VM dirties lots of memory: 200.0 MiB/s")]
    public void Progress_is_read_from_the_last_report(int? percent, string log) => Assert.Equal(percent, new MigrationLog(log).Percent);

    [Theory]
    [InlineData(true, "ERROR: migration aborted (duration 00:00:00): can't migrate VM which uses local devices: ivshmem")]
    [InlineData(true, "ERROR: migration aborted (duration 00:00:00): Can't connect to destination address using public key")]
    [InlineData(false, "ERROR: migration aborted (duration 00:00:00): can't migrate to 'b': missing mapped devices gpu")]
    [InlineData(false, "cluster not ready - no quorum?")]
    public void Only_what_a_boot_would_avoid_is_a_lasting_obstacle(bool isLasting, string log) =>
        Assert.Equal(isLasting, new MigrationLog(log).HasLastingObstacle);
}
