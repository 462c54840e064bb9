using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>The facts and the steps of a VM that Proxmox VE replicates.</summary>
public sealed class ReplicationTests : IAsyncLifetime
{
    private static readonly ReplicationStep TakeOver = new(ReplicationAction.TakeOver) { Peer = new("hosta"), NotBefore = At(100) };
    private static readonly ReplicationStep Migrate = new(ReplicationAction.Migrate) { Peer = new("hosta") };
    private static readonly ReplicationStep Keep = new(ReplicationAction.Keep) { Copy = "7-1" };

    private static readonly string[] TakeoverCalls =
    [
        "pvesr disable ID-0",
        "zfs rollback -r tank/vm-ID-disk-0@__replicate_ID-0_100__",
        "zfs rollback -r tank/vm-ID-disk-1@__replicate_ID-0_100__",
    ];

    private readonly ScriptedZfsNode _node = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _node.RemoveAsync();

    [NeedsFact("bash")]
    public async Task A_replica_is_as_old_as_the_newest_snapshot_that_all_disks_have()
    {
        var facts = await _node.LookAsync();
        Assert.Equal((At(100), "hosta", null), (facts.Snapshot?.TakenAt, facts.Home?.Value, facts.Unreplicated));
        Assert.Equal(new($"{_node.Id}-0", new("hostb"), true), Assert.Single(facts.Jobs));
        Assert.Null((await _node.LookAsync(descriptions: 1)).Home);
        File.Delete(_node.At("tank/vm-ID-disk-1"));
        Assert.Null((await _node.LookAsync()).Snapshot);
        _node.Write("fails-list", "pool I/O is currently suspended");
        await Assert.ThrowsAsync<IOException>(() => _node.LookAsync());
        Assert.Empty(_node.Calls);
    }

    [NeedsFact("bash")]
    public async Task The_source_names_a_failing_job_and_the_disks_that_no_job_sends()
    {
        _node.Configure("hostb", "scsi1: tank:vm-ID-disk-2,replicate=0\nscsi2: thin:vm-ID-disk-0\nscsi3: tank:vm-5-disk-0\nscsi4: nas:a");
        _node.Write("var/lib/pve-manager/pve-replication-state.json", """{"ID":{"local/hosta":{"fail_count":1,"error":"no space"}}}""");
        var facts = await _node.LookAsync();
        Assert.Equal(("hosta", "no space", true), (facts.Jobs[0].Target.Value, facts.Jobs[0].Failure, facts.HasSharedDisks));
        Assert.Equal("scsi1 has replicate=0; scsi2 is not on a ZFS pool; scsi3 belongs to another VM", facts.Unreplicated);
    }

    [NeedsFact("bash")]
    public async Task A_takeover_disables_the_job_and_rolls_back_and_its_repetition_changes_nothing()
    {
        var answer = await _node.DoAsync(TakeOver);
        Assert.Equal((null, At(100), true), (answer.Failure, answer.Snapshot?.TakenAt, _node.HasVm));
        _node.Configure("hostb");
        Assert.Equal(answer, await _node.DoAsync(TakeOver));
        Assert.Equal(TakeoverCalls, _node.Calls);
    }

    [NeedsFact("bash")]
    public async Task A_takeover_keeps_the_last_run_although_an_earlier_senders_clock_was_ahead()
    {
        _node.Write("tank/vm-ID-disk-0", "__replicate_ID-1_7300__\n__replicate_ID-0_100__\n");
        _node.Write("tank/vm-ID-disk-1", "__replicate_ID-1_7300__\n__replicate_ID-0_100__\n");
        Assert.All((await _node.LookAsync()).Volumes, volume => Assert.Equal(At(100), volume.NewestAt));

        var answer = await _node.DoAsync(TakeOver);
        Assert.Equal((null, At(100)), (answer.Failure, answer.Snapshot?.TakenAt));
        Assert.Equal(TakeoverCalls, _node.Calls);
    }

    [NeedsFact("bash")]
    public async Task A_takeover_ends_the_vms_receive_and_chooses_the_snapshot_after_its_rollback()
    {
        _node.Write("tank/vm-ID-disk-1", "__replicate_ID-0_100__\n__replicate_ID-0_200__\n");
        using var own = _node.Receive("tank:vm-ID-disk-1");
        using var other = _node.Receive("tank:vm-ID0-disk-1");
        var answer = await _node.DoAsync(TakeOver);
        var isSpared = !other.HasExited;
        other.Kill(entireProcessTree: true);
        Assert.Equal((null, At(100), true), (answer.Failure, answer.Snapshot?.TakenAt, isSpared));
        Assert.Equal([TakeoverCalls[2], .. TakeoverCalls], _node.Calls[4..]);
    }

    [NeedsTheory("bash")]
    [InlineData("tank/vm-ID-disk-1", "manual\n", "no snapshot in common")]
    [InlineData("pve/nodes/hosta/qemu-server/ID.conf", "scsi0: tank:vm-ID-disk-2", "has no copy of")]
    [InlineData("pve/nodes/hosta/qemu-server/ID.conf", "scsi0: tank:vm-ID-disk-0,replicate=no", "replicate=0")]
    [InlineData("pve/nodes/hosta/qemu-server/ID.conf", "scsi0: tank:vm-ID-disk-0\nnet0: bridge=lan", "would fail without bridge lan")]
    [InlineData("pve/ha/resources.cfg", "vm: ID", "own HA")]
    [InlineData("pve/.members", """{"nodelist": {"hosta": {"online": 1}}}""", "still sees hosta online")]
    [InlineData("pve/.members", "{}", "lists no nodes")]
    [InlineData("available", "much", "not understood")]
    public async Task A_takeover_that_is_refused_changes_nothing(string file, string text, string why)
    {
        _node.Write(file, text);
        await RefusedAsync(TakeOver, why);
        Assert.False(_node.HasVm);
    }

    [NeedsFact("bash")]
    public async Task No_replica_is_rolled_back_for_a_vm_with_more_processors_than_the_host_unless_a_person_says_so()
    {
        _node.Write("sys/devices/system/cpu/online", "0-1");
        _node.Configure("hosta", "cores: 4");
        await RefusedAsync(TakeOver, "would fail without 4 processors (it has 2)");
        Assert.Null((await _node.DoAsync(TakeOver with { NotBefore = null })).Failure);
    }

    [NeedsFact("bash")]
    public async Task No_replica_is_rolled_back_for_a_start_that_this_host_has_refused_before()
    {
        _node.NoteFailedStart("Installed qemu-server (max feature level for 10.0 is pve0) is too old to run machine type");
        await RefusedAsync(TakeOver, "would fail without the machine type (a start there has failed");
    }

    [NeedsFact("bash")]
    public async Task A_takeover_obeys_the_limits_of_its_step()
    {
        await RefusedAsync(TakeOver with { NotBefore = At(101) }, "too old");
        await RefusedAsync(TakeOver with { Peer = new("hostc") }, "not on hostc");
        Assert.Null((await _node.DoAsync(TakeOver with { NotBefore = null, RollsBackFrom = At(101) })).Failure);
        Assert.Equal(TakeoverCalls[..1], _node.Calls);
    }

    [NeedsTheory("bash")]
    [InlineData("disable")]
    [InlineData("rollback")]
    public async Task The_configuration_moves_only_after_all_else_has_succeeded(string command)
    {
        _node.Timeout = TimeSpan.Zero;
        _node.Write($"fails-{command}", "it is busy");
        Assert.EndsWith("it is busy", (await _node.DoAsync(TakeOver)).Failure, StringComparison.Ordinal);
        Assert.False(_node.HasVm);
        Assert.Equal((null, true), ((await _node.DoAsync(TakeOver)).Failure, _node.HasVm));
    }

    [NeedsFact("bash")]
    public async Task Saved_memory_counts_as_used_after_a_takeover()
    {
        _node.Configure("hosta", "lock: suspended\nvmstate: nas:state");
        Assert.Null((await _node.DoAsync(TakeOver)).Failure);
        Assert.True(File.Exists(_node.At("pve/actorha/restores/ID")));
    }

    [NeedsFact("bash")]
    public async Task Outdated_disks_are_kept_once_and_only_the_named_copy_is_discarded()
    {
        string[] others = ["actorha-kept-7-1-vm-ID0-disk-0", "actorha-kept-7-vm-ID-disk-0", "vm-ID0-disk-0"];
        foreach (var other in others) _node.Write($"tank/{other}", "");
        Assert.Null((await _node.DoAsync(Keep)).Failure);
        var facts = await _node.LookAsync();
        Assert.Equal([("7", 10L), ("7-1", 20L)], facts.Kept.Select(copy => (copy.Name, copy.Bytes)));
        Assert.Equal((null, null), (facts.Snapshot, ReplicaRoom.FullPool(facts.Volumes, [])));
        _node.Write("available", "219");
        Assert.Equal("tank", ReplicaRoom.FullPool((await _node.LookAsync()).Volumes, []));

        _node.Write("tank/vm-ID-disk-0", "__replicate_ID-0_300__\n");
        Assert.Null((await _node.DoAsync(Keep)).Failure);
        Assert.Null((await _node.DoAsync(Keep with { Action = ReplicationAction.Discard })).Failure);
        Assert.Equal([others[0], others[1], "vm-ID-disk-0", others[2]], _node.Volumes);
    }

    [NeedsFact("bash")]
    public async Task Disks_that_may_be_current_or_cannot_be_seen_do_not_count_as_kept()
    {
        await RefusedAsync(Keep, "no quorum", descriptions: 1);
        await RefusedAsync(Keep with { Copy = "../x" }, "not the name");
        _node.Configure("hostb");
        await RefusedAsync(Keep, "the current ones");
        _node.Configure("hosta", "lock: migrate");
        await RefusedAsync(Keep, "is migrating");
        _node.Configure("hosta");
        Directory.Delete(_node.At("tank"), recursive: true);
        await RefusedAsync(Keep, "not imported");
    }

    [NeedsFact("bash")]
    public async Task A_containers_file_system_is_taken_over_migrated_and_kept_like_a_disk()
    {
        const string Root = "rootfs: tank:subvol-ID-disk-0";
        _node.Kind = ProxmoxGuestKind.Container;
        File.Move(_node.At("tank/vm-ID-disk-1"), _node.At("tank/subvol-ID-disk-0"));
        _node.Configure("hosta", $"{Root}\nmp0: /srv/media,mp=/media,replicate=0");
        await RefusedAsync(TakeOver, "mp0 mounts /srv/media of the host");

        _node.Configure("hosta", Root);
        Assert.Null((await _node.DoAsync(TakeOver)).Failure);
        Assert.Equal(
            ["pvesr disable ID-0", "zfs rollback -r tank/subvol-ID-disk-0@__replicate_ID-0_100__", "zfs unmount tank/subvol-ID-disk-0"],
            _node.Calls);
        _node.Configure("hostb", Root);
        Assert.Null((await _node.DoAsync(Migrate)).Failure);
        Assert.Equal("pct migrate ID hosta", _node.Calls[^1]);
        Assert.Null((await _node.DoAsync(Keep)).Failure);
        Assert.Contains("zfs set refreservation=none tank/actorha-kept-7-1-subvol-ID-disk-0", _node.Calls);
    }

    [NeedsTheory("bash")]
    [InlineData("cannot unmount 'tank/subvol-ID-disk-0': not currently mounted", true)]
    [InlineData("cannot unmount '/tank/subvol-ID-disk-0': pool or dataset is busy", false)]
    public async Task A_container_is_taken_over_only_if_its_file_system_is_not_mounted(string error, bool isTaken)
    {
        _node.Kind = ProxmoxGuestKind.Container;
        File.Move(_node.At("tank/vm-ID-disk-1"), _node.At("tank/subvol-ID-disk-0"));
        _node.Configure("hosta", "rootfs: tank:subvol-ID-disk-0");
        _node.Write("fails-unmount", error);
        Assert.Equal((isTaken, isTaken), ((await _node.DoAsync(TakeOver)).Failure is null, _node.HasVm));
    }

    [NeedsFact("bash")]
    public async Task A_cloud_init_volume_is_created_by_a_takeover_and_is_not_left_on_the_old_host()
    {
        const string Image = "ide2: tank:vm-ID-cloudinit,media=cdrom";
        _node.Configure("hosta", Image);
        _node.Write("fails-rollback", "it is busy");
        Assert.NotNull((await _node.DoAsync(TakeOver)).Failure);
        Assert.DoesNotContain("vm-ID-cloudinit", _node.Volumes);
        Assert.Null((await _node.DoAsync(TakeOver)).Failure);
        Assert.Equal("zfs create -V 4M tank/vm-ID-cloudinit", _node.Calls[^1]);

        _node.Configure("hosta", Image);
        Assert.Null((await _node.DoAsync(Keep)).Failure);
        Assert.Equal(["actorha-kept-7-1-vm-ID-disk-0", "actorha-kept-7-1-vm-ID-disk-1"], _node.Volumes);
    }

    [NeedsFact("bash")]
    public async Task A_linked_clone_is_named()
    {
        Assert.StartsWith("efidisk0 is a linked clone of base-9-disk-0", (await _node.LookAsync()).Immovable, StringComparison.Ordinal);
        _node.Write("pve/nodes/hosta/qemu-server/ID.conf", "scsi0: tank:vm-ID-disk-0");
        Assert.Null((await _node.LookAsync()).Immovable);
    }

    [NeedsFact("bash")]
    public async Task A_failed_job_has_its_reason_from_the_log_also_while_the_next_run_overwrites_that()
    {
        const string Start = "2027-01-14 12:00:01 ID-0: start replication job\n";
        _node.Configure("hostb");
        _node.Write("var/lib/pve-manager/pve-replication-state.json", """{"ID":{"local/hosta":{"last_sync":90,"error":"command 'a'"}}}""");
        _node.Write("var/log/pve/replicate/ID-0", $"""
            {Start}2027-01-14 12:00:04 ID-0: (remote_prepare_local_job) ssh: connect to host 192.0.2.11 port 22: No route to host
            2027-01-14 12:00:04 ID-0: end replication job with error: command 'ssh' failed: exit code 255
            """);
        var looks = await _node.LookTwiceAsync(between: () => _node.Write("var/log/pve/replicate/ID-0", Start));
        Assert.All(looks, facts => Assert.Equal("ssh: connect to host 192.0.2.11 port 22: No route to host", facts.Jobs[0].Failure));
        Assert.Equal(At(90), looks[0].Jobs[0].LastRun);
    }

    [NeedsFact("bash")]
    public async Task The_last_run_of_a_stopped_vm_names_its_snapshot_or_fails()
    {
        var send = new ReplicationStep(ReplicationAction.Send) { Peer = new("hosta") };
        await RefusedAsync(send, "not on hostb");
        _node.Configure("hostb");
        _node.Write("fails-run", "out of space");
        Assert.EndsWith("out of space", (await _node.DoAsync(send)).Failure, StringComparison.Ordinal);
        Assert.Equal(At(300), (await _node.DoAsync(send)).Snapshot?.TakenAt);
        Assert.Equal("the run has left no new snapshot", (await _node.DoAsync(send)).Failure);
    }

    [NeedsFact("bash")]
    public async Task A_job_is_reversed_before_it_is_enabled_and_scheduled()
    {
        var enable = new ReplicationStep(ReplicationAction.EnableJobs) { Jobs = [$"{_node.Id}-0", $"{_node.Id}-9"] };
        await RefusedAsync(enable, "not on hostb");
        _node.Configure("hostb");
        Assert.Null((await _node.DoAsync(enable with { Action = ReplicationAction.DisableJobs })).Failure);
        Assert.Null((await _node.DoAsync(enable)).Failure);
        Assert.Equal(["pvesr disable ID-0", "pvesr status", "pvesr enable ID-0", "pvesr schedule-now ID-0"], _node.Calls);
    }

    [NeedsTheory("bash")]
    [InlineData("can't lock file '/var/lock/pve-manager/pve-migrate-ID' - got timeout", null)]
    [InlineData("ERROR: start time before last sync (100 <= 100)", null)]
    [InlineData("ERROR: start time before last sync (100 <= 900)", "qm migrate: start time before last sync (100 <= 900)")]
    [InlineData("ERROR: out of space", "qm migrate: out of space")]
    public async Task A_migration_waits_for_a_running_job_and_leaves_the_vm_here_if_it_fails(string error, string? failure)
    {
        _node.Configure("hostb");
        await RefusedAsync(Migrate with { Peer = new("hostc") }, "no replication job leads to hostc");
        _node.Write("fails-migrate", error);
        Assert.Equal((failure, failure is not null), ((await _node.DoAsync(Migrate)).Failure, _node.HasVm));
        Assert.Equal(["pvesr status", "qm migrate ID hosta --migration_type secure"], _node.Calls.Distinct());
    }

    private static DateTimeOffset At(long seconds) => DateTimeOffset.FromUnixTimeSeconds(seconds);

    private async Task RefusedAsync(ReplicationStep step, string why, int descriptions = 2)
    {
        _node.Timeout = TimeSpan.Zero;
        Assert.Contains(why, (await _node.DoAsync(step, descriptions)).Failure, StringComparison.Ordinal);
        Assert.Empty(_node.Calls);
    }
}
