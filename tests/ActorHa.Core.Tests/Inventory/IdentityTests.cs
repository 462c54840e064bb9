using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A VM is the guest that its hypervisor created, not whatever has its name or number.</summary>
public sealed class IdentityTests
{
    private static VmDescription Is(string? identity) => new(Mail, 0, null, "") { Identity = identity, IsMissing = identity is null };

    private static Case Stopped()
    {
        var c = SiteOf("proxmox", (Mail, "102")).As(A).Sees(Is("first"));
        c.Settle();
        return c.And(new VmReleased(Mail, E(1), false)).As(A);
    }

    [Fact]
    public void The_first_identity_is_recorded() => Assert.Equal("first", VmIdentity.Of(Stopped().State, Mail));

    [Theory]
    [InlineData("second")]
    [InlineData(null)]
    public void A_vm_that_was_destroyed_is_an_alarm_and_is_not_started(string? now)
    {
        var c = Stopped().Sees(Is(now));
        Assert.DoesNotContain(c.Settle(), e => e is VmAssigned);
        Assert.Contains(c.Decides().Findings.Refusals, refusal => refusal.Kind == AlarmKind.VmDestroyed);
        Assert.Equal("first", VmIdentity.Of(c.State, Mail));
    }

    [Fact]
    public void A_restore_brings_a_destroyed_vm_back()
    {
        var c = Stopped().Sees(Is(null));
        c.Settle();
        Assert.Contains(c.Sees(Is("first")).Settle(), e => e is VmStarting);
    }

    [Fact]
    public void Another_definition_may_name_another_guest()
    {
        var c = Stopped();
        c.After(FileWith(c, Defined("proxmox", (Mail, "110")))).Sees(Is("second")).Settle();
        Assert.Equal("second", VmIdentity.Of(c.State, Mail));
    }

    [Fact]
    public void A_destroyed_vm_that_gets_a_driver_without_identities_is_started()
    {
        var c = Stopped().Sees(Is(null));
        c.Settle();
        c.After(FileWith(c, Defined("qemu", (Mail, c.State.Config.Vms[Mail].Definition)))).Sees(new VmDescription(Mail, 0, null, ""));
        Assert.Contains(c.Settle(), e => e is VmStarting start && start.Vm == Mail);
    }
}
