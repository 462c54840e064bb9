using ActorHa.Configuration.Proxmox;

namespace ActorHa.Configuration.Tests;

/// <summary>The words of <c>storage.cfg</c> mean what they mean to pve-storage 9.1.26.</summary>
public sealed class ProxmoxStorageTests
{
    [Theory]
    [InlineData("zfspool", "content images,rootdir", true, true)]
    [InlineData("zfspool", "content vm-vol,ct-vol", true, true)]
    [InlineData("zfspool", "content ct-vol", false, true)]
    [InlineData("zfspool", "content vm-state", false, false)]
    [InlineData("zfspool", "content vm-vol\n\tdisable", false, false)]
    [InlineData("nfs", "content backup,iso", false, false)]
    [InlineData("nfs", "server nas", true, true)]
    [InlineData("cephfs", "path /mnt/pve/fs", false, false)]
    public void A_storage_takes_disks_by_its_old_or_new_content_types(string type, string setting, bool ofVms, bool ofAnyGuest)
    {
        var storage = Assert.Single(ProxmoxStorage.Read($"{type}: one\n\t{setting}\n"));
        Assert.Equal((ofVms, ofAnyGuest), (storage.TakesVmDisks, storage.TakesDisks));
    }

    [Fact]
    public void NVMe_over_Fabrics_is_always_shared_and_allocates_nothing()
    {
        var storage = Assert.Single(ProxmoxStorage.Read("nvmeof: san\n\tportals 192.0.2.40\n"));
        Assert.Equal((true, false), (storage.IsShared, storage.AllocatesLocalPaths));
    }

    [Fact]
    public void Local_cannot_be_restricted_to_some_nodes() =>
        Assert.True(ProxmoxStorage.ByName("dir: local\n\tnodes pve1\n")["local"].IsFor("pve2"));
}
