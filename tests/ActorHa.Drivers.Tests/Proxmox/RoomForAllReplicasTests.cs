using ActorHa.Core;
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
        Assert.Equal(20, Assert.Single((await _node.LookAtAsync("101")).Kept).Bytes);
        Assert.Equal((lacksRoom, lacksRoom), (await LacksRoomAsync("101"), await LacksRoomAsync("102")));
    }

    [NeedsFact("bash")]
    public async Task Received_data_is_not_counted_again_in_the_space_needed()
    {
        _node.Write("available", "25");
        _node.Write("tank/vm-101-disk-0", "__replicate_101-0_100__\n");
        _node.Write("tank/vm-101-disk-1", "");
        Assert.False(await LacksRoomAsync("102"));
    }

    [NeedsFact("bash")]
    public async Task A_thin_disk_that_is_added_long_after_a_failover_needs_no_room()
    {
        _node.Write("available", "25");
        foreach (var id in Ids)
            foreach (var disk in (int[])[0, 1]) _node.Write($"tank/vm-{id}-disk-{disk}", $"__replicate_{id}-0_100__\n");
        File.AppendAllText(_node.At("pve/nodes/hosta/qemu-server/101.conf"), "scsi2: tank:vm-101-disk-2,size=500G\n");

        var facts = await _node.LookAtAsync("101");

        Assert.Equal((true, false), (facts.LacksDisk, await LacksRoomAsync("101")));
    }

    private async Task<bool> LacksRoomAsync(string id)
    {
        var (own, other) = (await _node.LookAtAsync(id), await _node.LookAtAsync(Ids.Single(one => one != id)));
        return ReplicaRoom.FullPool(own.Volumes, [other.Volumes]) is not null;
    }
}
