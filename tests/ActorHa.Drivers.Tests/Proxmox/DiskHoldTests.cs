using ActorHa.Core;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>When the driver places and ends holds. <c>ZfsTests</c> shows on real ZFS what a hold prevents.</summary>
public sealed class DiskHoldTests : IAsyncLifetime
{
    private static readonly ReplicationStep TakeOver = new(ReplicationAction.TakeOver) { Peer = new("hosta") };
    private static readonly string[] BothDisks = ["vm-ID-disk-0", "vm-ID-disk-1"];
    private readonly ScriptedZfsNode _node = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _node.RemoveAsync();

    [NeedsFact("bash")]
    public async Task A_takeover_replaces_an_earlier_hold_with_one_after_its_rollback()
    {
        await _node.HoldAsync();

        Assert.Null((await _node.DoAsync(TakeOver)).Failure);

        Assert.Equal(BothDisks, _node.Held);
        Assert.Matches("^__replicate_[0-9-]+_100__\nactorha-hold-[0-9a-f]+\n$", await SnapshotsAsync(BothDisks[0]));
    }

    [NeedsFact("bash")]
    public async Task A_takeover_holds_disks_whose_configuration_is_here_already()
    {
        _node.Configure("hostb");

        Assert.Null((await _node.DoAsync(TakeOver)).Failure);

        Assert.Equal(BothDisks, _node.Held);
    }

    [NeedsFact("bash")]
    public async Task A_hold_that_fails_does_not_keep_the_guest_down()
    {
        _node.Write("fails-snapshot", "out of space");

        Assert.Equal((null, true), ((await _node.DoAsync(TakeOver)).Failure, _node.HasVm));
    }

    [NeedsFact("bash")]
    public async Task A_hold_ends_with_its_snapshot_when_it_is_not_needed()
    {
        var before = await SnapshotsAsync(BothDisks[0]);
        await _node.HoldAsync();

        await _node.EndHoldsAsync(isNeeded: true);
        Assert.Equal(BothDisks, _node.Held);

        await _node.EndHoldsAsync(isNeeded: false);
        Assert.Empty(_node.Held);
        Assert.Equal(before, await SnapshotsAsync(BothDisks[0]));
    }

    [NeedsTheory("bash")]
    [InlineData("hosta", "vm-ID-disk-0 vm-ID-disk-1 vm-ID-disk-2 vm-ID-disk-3")]
    [InlineData("hostb", "vm-ID-disk-0 vm-ID-disk-1")]
    public async Task A_host_that_has_lost_the_guest_also_holds_the_volumes_that_a_job_would_destroy(string home, string held)
    {
        _node.Configure(home, "unused0: tank:vm-ID-disk-2");
        foreach (var name in (string[])["disk-2", "disk-3", "cloudinit"]) _node.Write($"tank/vm-ID-{name}", "");

        await _node.HoldAsync();

        Assert.Equal(held, string.Join(' ', _node.Held));
    }

    /// <summary>OpenZFS 2.1 renames the snapshot so.</summary>
    [NeedsFact("bash")]
    public async Task A_hold_ends_although_a_refused_receive_has_renamed_its_snapshot()
    {
        _node.Write("tank/vm-ID-disk-0", "recv-228-1\nrecv-7-1\n");
        _node.Write("held", "tank/vm-ID-disk-0@recv-228-1\n");

        await _node.EndHoldsAsync(isNeeded: false);

        Assert.Empty(_node.Held);
        Assert.Equal("recv-7-1\n", await SnapshotsAsync(BothDisks[0]));
    }

    [NeedsFact("bash")]
    public async Task A_kept_copy_loses_its_hold_while_the_guests_disks_need_theirs()
    {
        _node.Write("tank/actorha-kept-7-vm-ID-disk-0", "actorha-hold-1\n");
        _node.Write("held", "tank/actorha-kept-7-vm-ID-disk-0@actorha-hold-1\n");
        await _node.HoldAsync();

        await _node.EndHoldsAsync(isNeeded: true);

        Assert.Equal(BothDisks, _node.Held);
    }

    [NeedsFact("bash")]
    public async Task A_configuration_is_taken_from_a_running_node_unless_a_task_has_locked_it()
    {
        var step = TakeOver with { IsPeerRunning = true };
        _node.Write("pve/.members", """{"nodelist": {"hosta": {"online": 1}, "hostb": {"online": 1}}}""");
        _node.Configure("hosta", "lock: rollback");
        Assert.Contains("has locked VM", (await _node.DoAsync(step)).Failure, StringComparison.Ordinal);

        _node.Configure("hosta");
        Assert.Equal((null, true), ((await _node.DoAsync(step)).Failure, _node.HasVm));
    }

    private Task<string> SnapshotsAsync(string volume) => File.ReadAllTextAsync(_node.At($"tank/{volume}"));
}
