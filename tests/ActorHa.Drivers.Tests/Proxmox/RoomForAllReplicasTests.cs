using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>A host has kept the disks of two VMs, 20 bytes each, in a thin pool. Each VM needs a whole new replica there.</summary>
public sealed class RoomForAllReplicasTests : IAsyncLifetime
{
    private static readonly string[] Ids = ["101", "102"];

    private readonly ScriptedZfsNode _node = new();

    public Task InitializeAsync()
    {
        _node.Write("pve/storage.cfg", "zfspool: tank\n\tpool tank\n\tsparse 1\n");
        _node.Write("pve/.vmlist", """{"ids": {"101": {"node": "hosta", "type": "qemu"}, "102": {"node": "hosta", "type": "qemu"} } }""");
        foreach (var id in Ids)
        {
            _node.Write($"pve/nodes/hosta/qemu-server/{id}.conf", $"scsi0: tank:vm-{id}-disk-0\nscsi1: tank:vm-{id}-disk-1\n");
            _node.Write($"tank/actorha-kept-7-1-vm-{id}-disk-0", "");
            _node.Write($"tank/actorha-kept-7-1-vm-{id}-disk-1", "");
        }
        return Task.CompletedTask;
    }

    public Task DisposeAsync() => _node.RemoveAsync();

    [NeedsTheory("bash")]
    [InlineData(19, true)]
    [InlineData(25, true)]
    [InlineData(43, true)]
    [InlineData(44, false)]
    public async Task A_replica_has_room_if_all_have_and_a_tenth_of_the_pool_stays_free(int available, bool lacksRoom)
    {
        _node.Write("available", $"{available}");
        var facts = await Task.WhenAll(Ids.Select(_node.LookAtAsync));
        Assert.All(facts, one => Assert.Equal((20, lacksRoom), (Assert.Single(one.Kept).Bytes, one.LacksRoom)));
    }

    [NeedsFact("bash")]
    public async Task Received_data_is_not_counted_again_in_the_space_needed()
    {
        _node.Write("available", "25");
        _node.Write("tank/vm-101-disk-0", "__replicate_101-0_100__\n");
        _node.Write("tank/vm-101-disk-1", "");
        Assert.False((await _node.LookAtAsync("102")).LacksRoom);
    }

    [NeedsTheory("bash")]
    [InlineData("1K", true)]
    [InlineData("100", false)]
    public async Task A_container_without_a_kept_copy_counts_with_its_configured_size(string size, bool lacksRoom)
    {
        _node.Write("pve/.vmlist", """{"ids": {"101": {"node": "hosta", "type": "qemu"}, "103": {"node": "hosta", "type": "lxc"} } }""");
        _node.Write("pve/nodes/hosta/lxc/103.conf", $"rootfs: tank:subvol-103-disk-0,size={size}\n");
        _node.Write("pve/replication.cfg", "local: 103-0\n\ttarget hostb\n\tsource hosta\n");
        Assert.Equal(lacksRoom, (await _node.LookAtAsync("101")).LacksRoom);
    }
}
