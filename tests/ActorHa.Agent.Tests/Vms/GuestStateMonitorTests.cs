using ActorHa.Agent.Vms;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Tests.Vms;

public sealed class GuestStateMonitorTests
{
    private static readonly VmName Mail = new("mail");
    private readonly GuestStateMonitor troubles = new(new("a"));

    private void Hears(VmNoticeKind kind) => troubles.Hear(new VmNotice(Mail, new Epoch(3), 7, kind, "internal error"));

    [Fact]
    public void A_pause_is_shown_at_once_and_is_an_alarm_after_a_minute()
    {
        var time = new TestKit.FakeTimeProvider();
        var guests = new GuestStateMonitor(new("a"), time);
        void Hear(VmNoticeKind kind) => guests.Hear(new VmNotice(Mail, new Epoch(3), 7, kind, "by a person"));
        Hear(VmNoticeKind.Paused);
        time.Advance(TimeSpan.FromSeconds(59));
        Hear(VmNoticeKind.DisksChanged);
        Hear(VmNoticeKind.Paused);
        Assert.Equal([Mail], guests.Paused);
        Assert.Empty(guests.Alarms);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("mail has been paused on a for more than a minute: by a person", Assert.Single(guests.Alarms).Because);
        Hear(VmNoticeKind.Resumed);
        Assert.Empty(guests.Paused);
    }

    /// <summary>The cluster takes it for running: nothing else would tell.</summary>
    [Fact]
    public void A_halted_guest_is_an_alarm_until_it_resumes_or_exits()
    {
        Hears(VmNoticeKind.IoError);
        Assert.Empty(troubles.Alarms);
        foreach (var end in new[] { VmNoticeKind.Resumed, VmNoticeKind.Exited, VmNoticeKind.GuestShutdown })
        {
            Hears(VmNoticeKind.Stopped);
            Assert.Equal("mail runs on a, but its guest is paused or hung: internal error", Assert.Single(troubles.Alarms).Because);
            Hears(end);
            Assert.Empty(troubles.Alarms);
        }
        Hears(VmNoticeKind.GuestPanicked);
        troubles.Found([new(Mail, new Epoch(3), 7)]);
        Assert.Single(troubles.Alarms);
        troubles.Found([]);
        Assert.Empty(troubles.Alarms);
    }

    [Fact]
    public void A_recorded_failure_is_left_to_the_alarms_of_guest_health()
    {
        var isRecorded = true;
        var guests = new GuestStateMonitor(new("a")) { HasFailed = _ => isRecorded };
        guests.Hear(new VmNotice(Mail, new Epoch(3), 7, VmNoticeKind.GuestPanicked, "panic"));
        Assert.Empty(guests.Alarms);
        isRecorded = false;
        Assert.Single(guests.Alarms);
    }

    /// <summary>Its page's way out, stop and start, takes less time than lies between two searches.</summary>
    [Fact]
    public void A_restarted_guest_does_not_inherit_the_alarm()
    {
        Hears(VmNoticeKind.Stopped);
        troubles.Found([new(Mail, new Epoch(4), 8)]);
        Assert.Empty(troubles.Alarms);
    }
}
