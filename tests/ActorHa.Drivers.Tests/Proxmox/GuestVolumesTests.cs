using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>Detached disks and snapshots' volumes, which jobs send too. The last complete run began at second 100.</summary>
public sealed class GuestVolumesTests : IAsyncLifetime
{
    private const string Run = "__replicate_ID-0_100__\n", Detached = "unused0: tank:vm-ID-disk-2";
    private const string Drives = "scsi0: tank:vm-ID-disk-0,size=1G\nefidisk0: tank:base-9-disk-0/vm-ID-disk-1\n";

    private static readonly ReplicationStep TakeOver = new(ReplicationAction.TakeOver) { Peer = new("hosta") };

    private readonly ScriptedZfsNode _node = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _node.RemoveAsync();

    [NeedsFact("bash")]
    public async Task The_volumes_are_those_of_all_sections_that_proxmox_replicates()
    {
        _node.Configure("hosta", $"""
            {Detached}
            unused1: nas:vm-ID-disk-3
            unused2: tank:vm-5-disk-0
            ide2: tank:vm-ID-cloudinit,media=cdrom
            scsi1: tank:vm-ID-disk-4,ro=1
            [PENDING]
            scsi2: tank:vm-ID-disk-5
            [special:cloudinit]
            scsi3: tank:vm-ID-disk-6
            [old]
            scsi0: tank:vm-ID-disk-0
            scsi4: tank:vm-ID-disk-7
            scsi5: tank:vm-ID-disk-8,replicate=0
            vmstate: tank:vm-ID-state-old
            """);

        var volumes = (await _node.LookAsync()).Volumes.Select(one => $"{_node.Plain(one.Name)["tank/vm-ID-".Length..]} {one.Role}");

        Assert.Equal(
            "disk-0 Written, disk-1 Written, disk-5 Written, disk-2 Detached, disk-4 Other, disk-7 Other, state-old Other",
            string.Join(", ", volumes));
    }

    [NeedsFact("bash")]
    public async Task A_volume_has_its_own_guid_and_those_of_its_jobs_snapshots()
    {
        _node.Write("tank/vm-ID-disk-1", $"manual\n{Run}");

        var volume = (await _node.LookAsync()).Volumes[1];

        Assert.Equal("guid of tank/vm-ID-disk-1", _node.Plain(volume.Id!));
        Assert.Equal(["guid of __replicate_ID-0_100__"], volume.Snapshots.Select(_node.Plain));
    }

    [NeedsFact("bash")]
    public async Task A_detached_disk_that_the_last_run_has_not_reached_goes_back_with_the_others()
    {
        _node.Configure("hosta", Detached);
        _node.Write("tank/vm-ID-disk-1", $"{Run}__replicate_ID-0_200__\n");
        _node.Write("tank/vm-ID-disk-2", Run);

        var answer = await _node.DoAsync(TakeOver);

        Assert.Equal((100, true), (answer.Snapshot?.TakenAt.ToUnixTimeSeconds(), answer.LostDisks.IsEmpty));
        Assert.Contains(Detached, _node.VmFile, StringComparison.Ordinal);
    }

    [NeedsFact("bash")]
    public async Task A_detached_disk_that_this_host_lacks_is_known_beforehand_and_leaves_the_file()
    {
        _node.Configure("hosta", Detached);
        var facts = await _node.LookAsync();
        Assert.Equal((false, VolumeRole.Detached), (facts.LacksDisk, Assert.Single(facts.Volumes, volume => volume.IsMissing).Role));

        var answer = await _node.DoAsync(TakeOver);

        Assert.Equal(["tank/vm-ID-disk-2"], answer.LostDisks.Select(_node.Plain));
        Assert.Equal(Drives, _node.VmFile);
    }

    [NeedsTheory("bash")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Snapshots_from_after_the_last_run_leave_the_file_also_in_a_repeated_takeover(bool isMovedAlready)
    {
        const string Early = "[early]\n#before the run\nscsi0: tank:vm-ID-disk-0\nvmstate: tank:vm-ID-state-early\n";
        _node.Write("tank/vm-ID-disk-0", $"early\n{Run}");
        _node.Write("tank/vm-ID-state-early", Run);
        _node.Configure(isMovedAlready ? "hostb" : "hosta", $"""
            parent: later

            {Early}
            [late]
            #before the upgrade
            parent: early
            scsi0: tank:vm-ID-disk-0
            vmstate: tank:vm-ID-state-late

            [later]
            parent: late
            scsi0: tank:vm-ID-disk-0
            """);

        var answer = await _node.DoAsync(TakeOver);

        Assert.Equal("late later", string.Join(' ', answer.LostSnapshots));
        Assert.Equal($"{Drives}parent: early\n\n{Early}", _node.VmFile);
    }

    [NeedsFact("bash")]
    public async Task A_container_loses_a_late_snapshot_but_not_that_of_a_backup()
    {
        const string Root = "rootfs: tank:subvol-ID-disk-0\n";
        _node.Kind = ProxmoxGuestKind.Container;
        _node.Write("tank/subvol-ID-disk-0", Run);
        _node.Configure("hosta", $"{Root}parent: late\n[late]\n{Root}[vzdump]\nparent: late\n{Root}");

        await _node.DoAsync(TakeOver);

        Assert.Equal($"{Root}[vzdump]\n{Root}", _node.VmFile);
    }

    [NeedsTheory("bash")]
    [InlineData(Detached, "vm-ID-disk-2")]
    [InlineData("[early]\nvmstate: tank:vm-ID-state-early", "vm-ID-state-early")]
    public async Task A_volume_that_was_sent_and_not_written_keeps_its_name_and_its_snapshots(string lines, string volume)
    {
        _node.Configure("hosta", lines);
        _node.Write($"tank/{volume}", Run);
        _node.Write("written", "0\n");

        var answer = await KeepAsync();

        Assert.Equal(CopyOutcome.NothingWritten, answer.Copied);
        Assert.Equal(["vm-ID-disk-0", "vm-ID-disk-1", volume], _node.Volumes);
        Assert.Equal(Run, SnapshotsOf(volume));
    }

    [NeedsFact("bash")]
    public async Task Saved_memory_that_was_sent_is_not_copied_whatever_zfs_counts_as_written()
    {
        _node.Configure("hosta", "[early]\nvmstate: tank:vm-ID-state-early");
        _node.Write("tank/vm-ID-state-early", Run);

        await KeepAsync();

        Assert.Equal(["vm-ID-state-early"], _node.Volumes.Where(name => name.EndsWith("early", StringComparison.Ordinal)));
    }

    [NeedsFact("bash")]
    public async Task A_disk_that_was_detached_after_its_last_writes_is_copied_aside()
    {
        _node.Configure("hosta", Detached);
        _node.Write("tank/vm-ID-disk-2", Run);

        await KeepAsync();

        Assert.Equal(["actorha-kept-7-vm-ID-disk-2", "vm-ID-disk-2"], _node.Volumes.Where(name => name.EndsWith('2')));
    }

    /// <summary>Its first run was interrupted. The job would destroy it for the snapshot of that run.</summary>
    [NeedsFact("bash")]
    public async Task The_only_copy_of_a_detached_disk_is_no_unsent_write_and_is_out_of_the_jobs_reach()
    {
        _node.Write("tank/vm-ID-disk-2", "manual\n__replicate_ID-0_200__\n");

        var answer = await KeepAsync();
        await _node.DoAsync(new(ReplicationAction.Discard) { Copy = "7" });

        Assert.Equal(["tank/vm-ID-disk-2"], answer.Left.Select(_node.Plain));
        Assert.Equal(["vm-ID-disk-0", "vm-ID-disk-1", "vm-ID-disk-2"], _node.Volumes);
        Assert.Equal("manual\n", SnapshotsOf("vm-ID-disk-2"));
    }

    [NeedsFact("bash")]
    public async Task The_memory_of_a_lost_snapshot_is_part_of_the_kept_copy()
    {
        _node.Write("tank/vm-ID-state-late", "");

        await KeepAsync();

        Assert.Equal(["actorha-kept-7-vm-ID-state-late"], _node.Volumes.Where(name => name.EndsWith("late", StringComparison.Ordinal)));
    }

    private string SnapshotsOf(string volume) => _node.Plain(File.ReadAllText(_node.At($"tank/{volume}")));

    private Task<ReplicationAnswer> KeepAsync() =>
        _node.DoAsync(new(ReplicationAction.Keep) { Copy = "7", Aside = new($"__replicate_{_node.Id}-0_100__", CopyNeed.Required) });
}
