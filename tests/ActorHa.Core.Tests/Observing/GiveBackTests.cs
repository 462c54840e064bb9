using ActorHa.World;
using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>VMs that go back to their hypervisors: one with a release, or all with <c>unprotect</c>.</summary>
public sealed class GiveBackTests
{
    private static readonly VmName Wiki = new("wiki");

    [Theory]
    [InlineData("libvirt")]
    [InlineData("qemu")]
    public void A_released_vm_keeps_running_and_is_adopted_when_it_is_added_again(string driver)
    {
        var c = Running(driver);
        var with = c.State.Config;
        c.After(Release(c)).As(A, run: 2).Sees(Wiki, VmCondition.Running, epoch: 50);
        Assert.False(c.State.Vms.ContainsKey(Wiki));
        Assert.DoesNotContain(c.Settle(), e => e is VmStrayFound { Vm.Value: "wiki" } or VmStopping { Vm.Value: "wiki" });

        c.After(new ApplyConfig("text", "again", with, null, "ann"));
        Assert.Equal(c.Index, c.State.Vm(Wiki).Added);
        c.Sees(Wiki, VmCondition.Running, epoch: 50).Sees(Wiki, seen => seen with { LookedSince = c.Index });
        Assert.DoesNotContain(c.Settle(), e => e is VmStrayFound { Vm.Value: "wiki" } or VmStarting { Vm.Value: "wiki" });
        Assert.True(c.State.Owns(A, Wiki) && c.State.Vm(Wiki).Active);
    }

    [Fact]
    public void No_other_vm_starts_on_a_released_vms_disks_before_its_host_has_listed_it()
    {
        var c = Running().Sees(v => v with { DisksOf = (vm, _) => new([$"/{vm}"]) });
        var guest = Assert.Single(HostInventory.Unmanaged(c.After(Release(c)).State, A));
        Assert.True(guest.IsRunning && guest.Disks.Has("/wiki"));
    }

    [Fact]
    public void A_release_is_refused_while_the_vm_is_busy_or_its_place_is_not_known()
    {
        Refused(Running().And(new VmMoveOrdered(Wiki, B, "ann")), "is being moved");
        Refused(Running().And(new VmSearchBegan(Wiki, AfterMaintenance: false)), "searching");
        Refused(Running().And(new VmDisksUnsettled(Wiki, "a block copy is running")), "block copy");
        Refused(Running().And(new VmLeftCluster(Wiki, "was migrated")), "outside the cluster");
        Refused(Running().And(new MaintenanceBegan("ann", null)), "maintenance");
        Refused(Running().Sees(A, Verdict.Silent), "sends no heartbeats");
        Refused(TheSite().And(Brings("libvirt")), "has not said whether it runs wiki");

        static void Refused(Case c, string why) => c.Commands(Release(c)).ThenNothing(why);
    }

    [Fact]
    public void A_host_that_is_declared_off_spares_a_released_vm_unless_that_came_before_the_release()
    {
        var c = Running();
        Assert.Equal([Wiki], c.After(Release(c)).And(Asks(A, B), Fenced(A)).As(A).Orders().Spared);
        c = Running().And(Asks(A, B), Fenced(A));
        Assert.Empty(c.After(Release(c)).As(A).Orders().Spared);
    }

    [Fact]
    public void The_journal_keeps_name_and_autostart_for_a_host_that_is_up_when_the_first_one_is_dead()
    {
        var c = Running().As(A).Sees(new VmDescription(Wiki, 0, null, "") { Origin = new(A, "NW_Wiki", Autostart: true) });
        c.Sees(Wiki, VmCondition.Running, epoch: 50).Settle();
        c.And(Asks(A, B), Fenced(A)).As(W).With(s => s with { Vms = s.Vms.SetItem(Wiki, s.Vm(Wiki) with { Search = null }) });
        c.After(new Unprotect("ann"));
        Assert.Equal(new GivenBackVm(B) { Definition = "its own", Autostart = true, Name = "NW_Wiki" }, c.State.GivenBack[Wiki]);
    }

    [Fact]
    public void Another_host_defines_a_released_vm_if_its_own_is_removed_before_it_has_done_so()
    {
        var c = Running();
        c.After(Release(c)).And(Asks(A, B), Fenced(A));
        var without = c.State.Config with { Hosts = c.State.Config.Hosts.Remove(A) };
        c.After(new ApplyConfig("text", "smaller", without, null, "ann"));
        Assert.Equal((B, "its own"), (c.State.GivenBack[Wiki].Host, c.State.GivenBack[Wiki].Definition));
        c.As(B).Sees(new VmDescription(Wiki, 0, null, "") { IsDefinedAgain = true }).Settle();
        Assert.Null(c.State.GivenBack[Wiki].Definition);
    }

    [Fact]
    public void A_vm_that_never_ran_belongs_where_it_was_found() =>
        Assert.Equal(B, GiveBackRules.HomeOf(TheSite().And(Brings("libvirt"), new VmOriginFound(Wiki, new(B, "wiki", false))).State, Wiki));

    private static ConfigurationApplied Brings(string driver) =>
        Configures(b => b.Vms[Wiki] = b.Vms[Lists] with { MemoryMb = 1, Hosts = [], Driver = driver, Definition = "its own" }, 2);

    private static Case Running(string driver = "libvirt")
    {
        var c = TheSite().And(Brings(driver));
        c.And(new HostReported(A, c.State.Host(A).Joined, []), new HostReported(B, c.State.Host(B).Joined, []));
        return c.Runs(Wiki, A, 50).As(W);
    }

    private static ApplyConfig Release(Case c) =>
        new("text", "without", c.State.Config with { Vms = c.State.Config.Vms.Remove(Wiki) }, null, "ann") { Release = [Wiki] };

    [Theory]
    [InlineData("@overlay", true)]
    [InlineData("@base@base", false)]
    public void A_vm_that_is_added_again_waits_if_its_last_process_wrote_to_a_disk_that_its_definition_lacks(string last, bool waits)
    {
        var c = Running();
        var with = c.State.Config with { Vms = c.State.Config.Vms.SetItem(Wiki, c.State.Config.Vms[Wiki] with { Definition = "@base" }) };
        c.After(Release(c)).After(new ApplyConfig("text", "again", with, null, "ann")).As(A).Sees(Wiki, VmCondition.Absent);
        c.Sees(Wiki, seen => seen with { Disks = new(7, "@base", last) }).Settle();
        Assert.Equal(waits, c.State.Vm(Wiki).Unsettled is not null);
    }
}
