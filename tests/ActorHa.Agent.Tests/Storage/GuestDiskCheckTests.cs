using ActorHa.Agent.Guests;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Storage;

/// <summary>What the hosts tell <c>actorha vm add</c> and <c>doctor</c> about a guest's disks.</summary>
public sealed class GuestDiskCheckTests
{
    private static readonly MemberName A = new("applejack"), B = new("rainbowdash");
    private static readonly HostGuest Billing = new("proxmox-lxc", "173", "billing");
    private static readonly GuestFilesDto NotHere = GuestFiles.Refused("it is on another host");

    [Fact]
    public void A_host_names_what_it_doubts_and_lacks_also_for_another_nodes_guest()
    {
        var facts = new DiskFacts { Doubts = [new("san:a", "is a thin volume", "copy it")], Lack = "the share at /mnt/papers" };
        string[] expected =
        [
            "billing (173) would not fail over: on rainbowdash, san:a is a thin volume; copy it",
            "billing (173) could not fail over to rainbowdash, which lacks the share at /mnt/papers; see docs/storage.md",
        ];
        Assert.Equal(expected, Answer(Task.FromResult(facts)).Warnings);
    }

    [Fact]
    public void Storage_that_hangs_does_not_keep_a_guest_from_being_added() =>
        Assert.Same(NotHere, Answer(new TaskCompletionSource<DiskFacts>().Task));

    [Fact]
    public void The_files_of_a_domain_are_refused_while_another_host_defines_it_with_other_disks()
    {
        var web = new HostGuest("libvirt", "web", "web") { Disks = new(["base"]) };
        var s = Site((A, web), (B, web with { Disks = new(["new"]) }));
        Assert.Contains("virsh undefine", new GuestFiles("", "").Read(s, A, web.Key).Obstacle);
    }

    [Theory]
    [InlineData("/dev/md/other", true, 1)]
    [InlineData("/dev/md/mail", true, 0)]
    [InlineData("/dev/md/other", false, 0)]
    public void Doctor_names_a_stopped_vms_disk_unless_it_is_declared_or_stays_anyway(string declared, bool failover, int findings)
    {
        var (s, mail) = (Site((A, Billing), (B, Billing)), new VmName("mail"));
        var config = new VmConfig(0, 64, failover, [], 3, default, default, "qemu", "") { SharedDevices = [declared] };
        s = s with { Config = s.Config with { Vms = s.Config.Vms.SetItem(mail, config) } };
        var view = new View { Self = B, Run = new("run") };
        view = view with { Storage = view.Storage.Add(mail, new() { Doubts = [new("/dev/md/mail", "has no ID", null)] }) };
        Assert.Equal(findings, DiskWarnings.OfStoppedVms(s, view).Count());
    }

    [Theory]
    [InlineData(UnsentWritesPolicy.Keep, true, 1)]
    [InlineData(UnsentWritesPolicy.Keep, false, 0)]
    [InlineData(UnsentWritesPolicy.KeepIfRoom, true, 0)]
    public void Doctor_names_a_pool_without_room_only_if_replication_would_wait(UnsentWritesPolicy policy, bool isFull, int findings)
    {
        var s = Site((A, Billing), (B, Billing));
        s = s with { Config = s.Config with { Policies = s.Config.Policies with { UnsentWrites = policy } } };
        var view = new View { Self = B, Run = new("run") };
        view = view with { Storage = view.Storage.Add(new("mail"), new() { Replication = new() { LacksRoomForCopy = isFull } }) };
        Assert.Equal(findings, DiskWarnings.OfRoomForCopies(s, view).Count());
    }

    [Theory]
    [InlineData("rainbowdash", null)]
    [InlineData("pve3", "mail")]
    public void Doctor_names_a_managed_guest_on_a_node_that_is_no_host(string node, string? guest)
    {
        var view = new View { Self = B, Run = new("run") };
        view = view with { Described = view.Described.Add(new("mail"), new(new("mail"), 64, new MemberName(node), "")) };
        Assert.Equal(guest, StrandedGuests.Of(Site(), view).SingleOrDefault()?.Guest);
    }

    private static ClusterState Site(params (MemberName Host, HostGuest Guest)[] guests)
    {
        var (s, boot) = (PowerOnly.Site(A, "192.0.2.7"), new Incarnation(1));
        s = s with { Config = s.Config with { Hosts = s.Config.Hosts.SetItem(B, s.Config.Hosts[A]) } };
        foreach (var (host, guest) in guests)
            s = new InventoryChanged(host, boot, [guest], []).Apply(s.With(host, h => h with { Joined = boot }), 1);
        return s;
    }

    private static GuestFilesDto Answer(Task<DiskFacts> look) => new GuestDiskCheck(B, new Disks(look), TimeSpan.Zero)
        .AddWarnings(Site((A, Billing)), Billing.Key, NotHere);

    private sealed class Disks(Task<DiskFacts> look) : IUsesStorage
    {
        public Task<DiskFacts> LookAtDisksAsync(VmName vm, VmDefinition definition, CancellationToken cancel) =>
            definition == new VmDefinition("proxmox-lxc", "173") ? look : Task.FromResult(DiskFacts.None);

        public void Use(IStorageAuthority authority) => throw new NotSupportedException();

        public Task<ReplicaCopy?> LookAtReplicaAsync(string resource, CancellationToken cancel) => throw new NotSupportedException();
    }
}
