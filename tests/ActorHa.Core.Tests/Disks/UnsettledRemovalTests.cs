using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A VM stays in the configuration while only a person can say where its newest data is.</summary>
public sealed class UnsettledRemovalTests
{
    private static Case Copying() => SiteOf("libvirt", (Mail, "@base")).As(A).And(new VmDisksUnsettled(Mail, "a block copy is running"));

    private static Case Ended() => Copying().And(new VmReleased(Mail, E(1), false));

    private static ApplyConfig Removal(Case c) => FileWith(c, site => site.Vms.Remove(Mail));

    [Fact]
    public void A_running_vm_stays_until_its_block_job_is_over()
    {
        var c = Copying();
        c.Commands(Removal(c)).ThenNothing("because a block copy is running: wait until that is over");
        c.Commands(Removal(c) with { Release = [Mail] }).ThenNothing("because a block copy is running");
    }

    [Fact]
    public void The_refusal_names_the_command_that_settles_the_disks()
    {
        var c = Ended();
        c.Commands(Removal(c)).ThenNothing("actorha vm start mail");
        c.After(new WantVm(Mail, true, "ann")).Commands(Removal(c)).ThenRecords<ConfigurationApplied>();
    }

    [Fact]
    public void A_vm_that_its_hypervisor_no_longer_has_can_be_released()
    {
        var c = Ended().And(new VmDestroyed(Mail, "it is gone"));
        c.Commands(Removal(c) with { Release = [Mail] }).ThenRecords<ConfigurationApplied>();
    }

    [Fact]
    public void Protection_can_be_ended_and_the_answer_names_the_vm() =>
        Ended().Commands(new Unprotect("ann")).ThenRecords<ProtectionEnded>().ThenBecause("mail may have newer data");

    [Fact]
    public void A_vm_that_0_7_0_let_go_waits_again_when_it_is_added()
    {
        var c = SiteOf("libvirt", (Mail, "@base")).As(A).And(new VmReleased(Mail, E(1), false));
        c.After(Removal(c)).And(new VmLeftUnsettled(Mail, "a block copy is running"));
        c.After(new ApplyConfig("text", "again", World.Site.Config(Defined("libvirt", (Mail, "@base"))), null, "ann"));
        Assert.Equal("a block copy is running", c.State.Vm(Mail).Unsettled);
    }
}
