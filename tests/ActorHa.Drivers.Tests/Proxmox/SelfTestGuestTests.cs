using ActorHa.Agent.Procedures;
using ActorHa.Configuration;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>The self-test's guest gets an ID and a storage that Proxmox VE accepts, and deletes no other guest's disks.</summary>
[Trait("Needs", "root")]
[Trait("Length", "Medium")]
public sealed class SelfTestGuestTests
{
    private const string Node = "hosta";

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task Each_test_guest_gets_an_id_that_the_enforced_range_allows_until_none_is_left()
    {
        await using var cluster = new StandInCluster(true, Node);
        var options = cluster.OptionsOf(Node);
        var proxmox = new ProxmoxSettings(options.Directory, options.Qm, options.Pvecm);
        var guest = new ProxmoxTestGuest(new(Node), proxmox, cluster.Dir, () => []);
        cluster.Write("storage.cfg", $"dir: nas\n\tpath {cluster.Dir}\n\tshared 1\n\tcontent vm-vol\n");
        cluster.Write("datacenter.cfg", "next-id: enforce=1,lower=200,unique=1,upper=203\n");
        cluster.Do(Node, "qm", "create", "202");

        foreach (var id in (string[])["201", "200"])
        {
            Assert.Equal($"driver = proxmox, definition = {id}", guest.Create("nas"));
            Assert.Null(guest.WhyNotOn("nas"));
            Assert.EndsWith($"vm-{id}-disk-0.raw", guest.DiskPath("nas"));
            guest.Delete("nas");
        }

        Assert.Contains("next-id", guest.WhyNotOn("nas"));
        Assert.Equal(["202.conf"], Directory.GetFiles($"{options.Directory}/qemu-server").Select(Path.GetFileName));
    }

    [NeedsTheory("dd", root: true)]
    [InlineData("tank/vm-999999000-disk-0", false, true)]
    [InlineData("tank/vm-201-disk-0", true, true)]
    [InlineData("tank/actorha-kept-7-2-vm-201-disk-0", true, true)]
    [InlineData("tank/vm-201-disk-0", false, false)]
    [InlineData("tank/actorha-kept-7-2-vm-201-disk-0", false, false)]
    [InlineData("tank/vm-202-disk-0", true, false)]
    public void Only_the_disks_of_a_test_guest_that_is_gone_are_deleted(string volume, bool hasTestGuest, bool isDeleted)
    {
        // The disk is read without the page cache, which a /tmp in memory may not allow.
        var device = $"/var/tmp/actorha-disk-{Guid.NewGuid():n}";
        if (hasTestGuest) SelfTestDisk.CreateImage(device);
        else File.WriteAllBytes(device, new byte[4096]);
        var isLeftover = ProxmoxTestGuest.IsLeftover(volume, new HashSet<string> { "202" }, device);
        File.Delete(device);
        Assert.Equal(isDeleted, isLeftover);
    }
}
