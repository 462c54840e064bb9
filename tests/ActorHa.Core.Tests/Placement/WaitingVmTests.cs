using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The alarm for a VM that waits. The witness judges, and has nothing to record.</summary>
public sealed class WaitingVmTests
{
    private const string Outdated = "waited for something else when this was recorded";

    [Fact]
    public void A_vm_that_finds_no_memory_after_a_fence_raises_an_alarm()
    {
        var c = Case.TheSite().And(Asks(A, B), Fenced(A));
        c.Settle();

        Assert.Equal((AlarmKind.VmWaits, "tickets waits for memory: needs 128 MiB, rainbowdash has 64"), AlarmOf(c, Tickets));
    }

    [Fact]
    public void The_alarm_gives_the_present_reason_and_not_the_recorded_one()
    {
        var c = Case.TheSite().And(new VmReleased(Mail, E(1), false), new VmWaiting(Mail, Outdated));

        Assert.Equal((AlarmKind.VmWaits, "mail waits for applejack to take it"), AlarmOf(c, Mail));
    }

    [Fact]
    public void A_vm_that_has_failed_on_every_host_has_an_alarm_of_its_own()
    {
        var c = Case.TheSite().And(new VmReleased(Mail, E(1), true)).Runs(Mail, B, 5);
        c.And(new VmReleased(Mail, E(5), true), new VmWaiting(Mail, Outdated));

        Assert.Equal(AlarmKind.VmFailed, AlarmOf(c, Mail)?.Kind);
    }

    [Fact]
    public void A_new_vm_that_waits_for_a_host_after_a_restore_names_the_restore()
    {
        var c = Case.TheSite(site => site.Vms.Remove(Mail));
        c.And(new JournalRestored("ann"), new HostReported(A, I(1), []), new HostReported(B, I(1), []), Admits(A), Admits(B));
        c.With(s => s with { Vms = s.Vms.Remove(Mail) }).And(Configures(number: 2), new VmWaiting(Mail, Outdated));

        Assert.Equal(AlarmKind.JournalPutBack, AlarmOf(c, Mail)?.Kind);
    }

    [Fact]
    public void A_vm_raises_no_alarm_in_the_moment_between_two_hosts() =>
        Assert.Null(AlarmOf(Case.TheSite().And(new VmReleased(Mail, E(1), false)), Mail));

    [Fact]
    public void A_vm_raises_an_alarm_when_no_host_is_left_that_could_record_its_reason()
    {
        var c = Case.TheSite().And(Asks(A, B), Fenced(A), Joins(B, life: 2));

        Assert.Equal((AlarmKind.VmWaits, "mail waits for a host that may run it"), AlarmOf(c, Mail));
    }

    private static (AlarmKind? Kind, string Because)? AlarmOf(Case c, VmName vm) =>
        c.As(W).Decides().Findings.Refusals.FirstOrDefault(r => r.Alarm && r.Subject == vm.Value) is { } alarm
            ? (alarm.Kind, alarm.Because)
            : null;
}
