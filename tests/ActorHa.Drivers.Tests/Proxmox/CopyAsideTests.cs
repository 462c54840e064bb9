using ActorHa.Core;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>The scripted node has lost its VM in a failover, and is back with unsent writes on both disks.</summary>
public sealed class CopyAsideTests : IAsyncLifetime
{
    private static readonly string[] Disks = ["vm-ID-disk-0", "vm-ID-disk-1"];

    private readonly ScriptedZfsNode _node = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _node.RemoveAsync();

    [NeedsFact("bash")]
    public async Task The_disks_keep_their_names_and_snapshots_beside_their_copies()
    {
        var before = File.ReadAllText(_node.At("tank/vm-ID-disk-0"));
        await _node.HoldAsync();

        var answer = await KeepAsync(CopyNeed.Required);

        Assert.Equal((null, CopyOutcome.Kept), (answer.Failure, answer.Copied));
        Assert.Equal([.. KeptAs("7-2"), .. Disks], _node.Volumes);
        Assert.Equal(before, File.ReadAllText(_node.At("tank/vm-ID-disk-0")));
        Assert.StartsWith(before, File.ReadAllText(_node.At("tank/actorha-kept-7-2-vm-ID-disk-0")), StringComparison.Ordinal);
        Assert.Empty(_node.Held);
    }

    [NeedsFact("bash")]
    public async Task Nothing_is_kept_of_a_guest_that_has_written_nothing()
    {
        _node.Write("written", "0\n");
        Assert.Equal(CopyOutcome.NothingWritten, (await KeepAsync(CopyNeed.Required)).Copied);
        Assert.Equal(Disks, _node.Volumes);
    }

    [NeedsTheory("bash")]
    [InlineData(30, CopyOutcome.Kept)]
    [InlineData(29, CopyOutcome.NoRoom)]
    public async Task A_copy_is_made_only_if_a_tenth_of_the_pool_stays_free(int available, CopyOutcome outcome)
    {
        SetRoom(available);
        var answer = await KeepAsync(CopyNeed.IfRoom);
        Assert.Equal((null, outcome), (answer.Failure, answer.Copied));
        Assert.Equal(outcome == CopyOutcome.Kept ? [.. KeptAs("7-2"), .. Disks] : Disks, _node.Volumes);
    }

    [NeedsFact("bash")]
    public async Task A_required_copy_without_room_fails_and_the_disks_are_held()
    {
        SetRoom(29);
        var answer = await KeepAsync(CopyNeed.Required);
        Assert.Contains("a copy of 1 MiB would leave less than a tenth", answer.Failure, StringComparison.Ordinal);
        Assert.Equal(Disks, _node.Volumes);
        Assert.Equal(Disks, _node.Held);
    }

    [NeedsFact("bash")]
    public async Task A_copy_is_given_up_when_others_fill_the_pool_meanwhile()
    {
        _node.Write("after-receiving", "echo 91 >used; echo 9 >available");
        Assert.Equal(CopyOutcome.NoRoom, (await KeepAsync(CopyNeed.IfRoom)).Copied);
        Assert.Equal(Disks, _node.Volumes);
    }

    [NeedsTheory("bash")]
    [InlineData(30, "7-1 7-2")]
    [InlineData(10, "7-2")]
    [InlineData(9, "7-1")]
    public async Task An_older_copy_gives_way_only_if_the_newer_one_then_fits(int available, string kept)
    {
        SetRoom(available);
        foreach (var volume in KeptAs("7-1")) _node.Write($"tank/{volume}", "");
        _node.Write("copied", string.Concat(KeptAs("7-1").Select(volume => $"tank/{volume} 7-1\n")));
        await KeepAsync(CopyNeed.IfRoom, replaceable: "7-1");
        Assert.Equal([.. kept.Split(' ').SelectMany(KeptAs), .. Disks], _node.Volumes);
    }

    [NeedsTheory("bash")]
    [InlineData("__replicate_ID-0_100__\n", "7-2")]
    [InlineData("", "7-1")]
    public async Task A_copy_with_a_renamed_volume_does_not_give_way(string snapshotsOfSecondDisk, string kept)
    {
        _node.Write("tank/vm-ID-disk-1", snapshotsOfSecondDisk);
        var terms = new CopyTerms($"__replicate_{_node.Id}-0_100__", CopyNeed.IfRoom);
        await _node.DoAsync(new(ReplicationAction.Keep) { Copy = "7-1", Aside = terms });
        _node.Write("tank/vm-ID-disk-1", "__replicate_ID-0_100__\n");
        SetRoom(10);

        await KeepAsync(CopyNeed.IfRoom, replaceable: "7-1");

        Assert.Equal([.. KeptAs(kept), .. Disks], _node.Volumes);
    }

    [NeedsFact("bash")]
    public async Task A_receive_that_fails_leaves_nothing_behind()
    {
        _node.Write("after-receiving", "case $5 in *disk-1) echo 'I/O error' >&2; exit 1 ;; esac");
        Assert.Contains("I/O error", (await KeepAsync(CopyNeed.IfRoom)).Failure, StringComparison.Ordinal);
        AssertNothingIsLeft();
    }

    [NeedsFact("bash")]
    public async Task A_copy_that_is_stopped_leaves_nothing_behind()
    {
        _node.Write("after-receiving", "touch receiving; sleep 600");
        using var stop = new CancellationTokenSource();
        var keeping = KeepAsync(CopyNeed.IfRoom, cancel: stop.Token);
        while (!File.Exists(_node.At("receiving")) && !keeping.IsCompleted) await Task.Delay(20);

        await stop.CancelAsync();

        Assert.Contains("was stopped", (await keeping).Failure, StringComparison.Ordinal);
        AssertNothingIsLeft();
    }

    [NeedsFact("bash")]
    public async Task What_a_crash_has_left_of_a_copy_is_removed()
    {
        _node.Write("tank/actorha-copying-7-2-vm-ID-disk-0", "");
        File.AppendAllText(_node.At("tank/vm-ID-disk-0"), "actorha-copying-7-2\n");
        await _node.EndHoldsAsync(isNeeded: true);
        AssertNothingIsLeft();
    }

    [NeedsTheory("bash")]
    [InlineData("tank/vm-ID-disk-1", "")]
    [InlineData("own-keys", "tank/vm-ID-disk-1\n")]
    public async Task A_volume_without_the_common_snapshot_or_with_its_own_key_is_renamed(string file, string content)
    {
        _node.Write(file, content);
        Assert.Null((await KeepAsync(CopyNeed.Required)).Failure);
        Assert.Equal([.. KeptAs("7-2"), "vm-ID-disk-0"], _node.Volumes);
    }

    [NeedsTheory("bash")]
    [InlineData(30, false)]
    [InlineData(29, true)]
    public async Task The_host_of_a_guest_knows_beforehand_whether_a_copy_would_fit(int available, bool lacksRoom)
    {
        SetRoom(available);
        _node.Configure("hostb");
        Assert.Equal(lacksRoom, (await _node.LookAsync()).LacksRoomForCopy);
    }

    [NeedsFact("bash")]
    public async Task A_suspended_pool_that_the_guest_does_not_use_changes_nothing()
    {
        _node.Write("pve/storage.cfg", "zfspool: tank\n\tpool tank\nzfspool: usb\n\tpool usb\n\tnodes hostb\n");
        Assert.NotNull((await _node.LookAsync()).Snapshot);
        Assert.Null((await KeepAsync(CopyNeed.Required)).Failure);
        await _node.HoldAsync();
        await _node.EndHoldsAsync(isNeeded: false);
        Assert.Empty(_node.Held);
    }

    private static IEnumerable<string> KeptAs(string copy) => Disks.Select(disk => $"actorha-kept-{copy}-{disk}");

    /// <summary>The pool has 100 bytes.</summary>
    private void SetRoom(int available)
    {
        _node.Write("available", $"{available}");
        _node.Write("used", $"{100 - available}");
    }

    private Task<ReplicationAnswer> KeepAsync(CopyNeed need, string? replaceable = null, CancellationToken cancel = default)
    {
        var terms = new CopyTerms($"__replicate_{_node.Id}-0_100__", need) { Replaceable = replaceable is null ? [] : [replaceable] };
        return _node.DoAsync(new(ReplicationAction.Keep) { Copy = "7-2", Aside = terms }, cancel: cancel);
    }

    private void AssertNothingIsLeft()
    {
        Assert.Equal(Disks, _node.Volumes);
        var snapshots = Disks.Select(disk => File.ReadAllText(_node.At($"tank/{disk}")));
        Assert.All(snapshots, names => Assert.DoesNotContain("actorha-copying-", names, StringComparison.Ordinal));
    }
}
