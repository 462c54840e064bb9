using System.Text.Json;
using ActorHa.Agent.Notifications;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>What the scheduler gives to mail and chats, and when it calls an alarm resolved for anybody.</summary>
public sealed class MessagesToPeopleTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);
    private static readonly NotificationItem NoWitness = Alarm(AlarmKind.NoTolerance, "witness", "witness is silent: no fault tolerance");
    private static readonly NotificationItem NoMajority = Alarm(AlarmKind.NotQuorate, "pve1", "not quorate");
    private static readonly NotificationItem FullDisk = Alarm(AlarmKind.DiskFull, "/ on pve2", "/ of pve2 has 3 of 400 MiB left");

    private readonly List<Notice> _all = [];
    private NotificationScheduler _scheduler = new("office", "pve1");
    private SituationDto? _situation;
    private TimeSpan _now;

    [Fact]
    public void A_daemon_that_is_down_for_forty_seconds_sends_nothing()
    {
        Assert.Empty(Pass(40, Report("pve1", OfLibvirt("mail"), OfLibvirt("lists"))));
        Assert.Empty(Pass(600, Report("pve1")));
    }

    [Theory]
    [InlineData(AlarmKind.DiskFull)]
    [InlineData(AlarmKind.LinkBroken)]
    [InlineData(AlarmKind.HypervisorSays)]
    [InlineData(AlarmKind.NoTolerance)]
    [InlineData(AlarmKind.Watchdog)]
    public void A_lasting_fault_is_told_once_after_five_minutes_and_so_is_its_end(AlarmKind kind)
    {
        var alarm = Alarm(kind, "pve2", "it is broken");
        Assert.Empty(Pass(300, Report("pve1", alarm), Report("witness", alarm)));
        Assert.Equal(["[office] ALARM: it is broken"], Pass(5, Report("pve1", alarm), Report("witness", alarm)));
        Assert.Empty(Pass(3000, Report("pve1", alarm), Report("witness", alarm)));
        Assert.Equal(
            ["[office] resolved: the alarm of 2026-01-02 12:05 UTC has ended (it said: it is broken)"],
            Pass(600, Report("pve1"), Report("witness")));
    }

    [Fact]
    public void An_unusable_fence_device_is_told_after_three_minutes_because_its_check_can_be_two_minutes_late()
    {
        var alarm = Alarm(AlarmKind.NotProtected, "pve2", "its BMC does not answer");
        Assert.Empty(Pass(180, Report("pve1", alarm)));
        Assert.Single(Pass(5, Report("pve1", alarm)));
    }

    [Fact]
    public void An_alarm_about_data_is_told_at_once() =>
        Assert.Single(Pass(5, Report("pve1", Alarm(AlarmKind.StrayVm, "mail", "mail runs on pve2 without permission"))));

    [Fact]
    public void An_alarm_that_flaps_is_told_once_and_ends_when_it_has_not_flapped_for_about_an_hour()
    {
        List<string> titles = [];
        for (var flap = 0; flap < 20; flap++) titles.AddRange([.. Pass(60, Report("pve1", FullDisk)), .. Pass(60, Report("pve1"))]);
        Assert.Single(titles);
        Assert.DoesNotContain(Pass(3200, Report("pve1")), title => title.Contains("resolved"));
        Assert.Contains("resolved", Assert.Single(Pass(500, Report("pve1"))));
    }

    [Fact]
    public void One_cause_on_many_guests_or_seen_by_several_members_is_one_line()
    {
        NotificationItem OfCable(string peer, string self) =>
            Alarm(AlarmKind.LinkBroken, peer, $"{peer} is alive, but {self} does not hear it on the link direct");
        var ofPve1 = Report("pve1", OfLibvirt("mail"), OfLibvirt("lists"), OfCable("pve2", "pve1"));

        Pass(20, ofPve1);
        Assert.Single(Pass(600, ofPve1, Report("pve2", OfCable("pve1", "pve2"))));

        string[] lines =
        [
            "hypervisor-says: the hypervisor reports a problem with mail: libvirtd does not answer (the same for lists)",
            "link-broken: pve2 is alive, but pve1 does not hear it on the link direct (the same for pve1)",
        ];
        Assert.Equal(lines, NotificationText.Body(_all.Single(notice => notice.Audience == Audience.People)).Skip(2).Take(2));
    }

    [Fact]
    public void A_reminder_is_one_message_for_all_that_is_open()
    {
        Pass(1800, Report("pve1", NoWitness));
        Pass(600, Report("pve1", NoWitness, FullDisk));

        Assert.StartsWith("[office] still ALARM: witness is silent", Assert.Single(Pass(3 * 3600, Report("pve1", NoWitness, FullDisk))));
        Assert.Equal(2, _all.Last(notice => notice.Audience == Audience.People).Lines!.Count);
    }

    [Fact]
    public void A_lost_majority_is_told_after_ninety_seconds_in_the_words_of_the_headline_and_resolves_nothing()
    {
        Pass(400, Report("pve1", NoWitness));
        _situation = new("pve1", "lists may be down, and pve1 has no majority", "", null, true) { Kind = SituationKind.NoMajority.Name() };

        Assert.Empty(Pass(90, Report("pve1", NoMajority)));
        Assert.Equal(["[office] ALARM: lists may be down, and pve1 has no majority"], Pass(900, Report("pve1", NoMajority)));
        Assert.DoesNotContain(_all, notice => notice.Kind == NotificationKind.End);
    }

    [Fact]
    public void A_lost_majority_is_told_at_once_if_a_guest_is_known_to_be_down() =>
        Assert.Single(Pass(5, Report("pve1", NoMajority with { IsUrgent = true })));

    [Fact]
    public void An_alarm_does_not_end_with_the_member_that_has_raised_it_or_that_it_is_about()
    {
        var ofCable = Alarm(AlarmKind.LinkBroken, "pve2", "pve2 is not heard on the cable");
        Pass(400, Report("pve1", ofCable, FullDisk with { IsRelayed = true }), Report("pve2", FullDisk));

        Pass(600, Report("pve1") with { Unheard = ["pve2"] });
        Pass(60, Report("pve1", ofCable), Report("pve2") with { IsUnsure = true });
        Assert.DoesNotContain(_all, notice => notice.Kind == NotificationKind.End);

        Assert.Contains("resolved", Assert.Single(Pass(60, Report("pve1"), Report("pve2"))));
    }

    [Fact]
    public void An_alarm_of_a_member_that_was_removed_ends()
    {
        Pass(400, Report("pve1"), Report("pve2", FullDisk));
        Assert.Single(Pass(90, Report("pve1") with { Members = ["pve1", "witness"] }));
    }

    [Fact]
    public void Another_sender_repeats_nothing_and_a_member_that_returns_brings_back_no_ended_alarm()
    {
        Pass(400, Report("pve1", NoWitness));
        var told = JsonSerializer.Deserialize<List<NotifiedItem>>(JsonSerializer.Serialize(_scheduler.Told))!;
        _scheduler = new("office", "pve2");
        _scheduler.Follow(told);

        Assert.Empty(Pass(600, Report("pve1", NoWitness)));
        Assert.Single(Pass(60, Report("pve1")));
        _scheduler.Learn(told);
        Assert.Empty(Pass(600, Report("pve1")));
        Assert.Equal(2, _all.Count(notice => notice.Audience == Audience.Programs));
    }

    [Fact]
    public void What_people_were_told_is_no_second_open_alarm()
    {
        Pass(400, Report("pve1", NoWitness));
        Assert.Equal([true, false], _scheduler.Told.Select(told => told.Item.Lasts));
    }

    [Theory]
    [InlineData("mail", null, Audience.People)]
    [InlineData("local-mail", null, Audience.People)]
    [InlineData("webhook", "slack", Audience.People)]
    [InlineData("webhook", "json", Audience.Programs)]
    [InlineData("webhook", null, Audience.Programs)]
    [InlineData("command", null, Audience.Programs)]
    public void A_channel_is_for_people_unless_it_gets_the_json(string by, string? format, Audience audience) =>
        Assert.Equal(audience, Audiences.Of(format is null ? Channel.Of(by) : Channel.Of(by, ("format", format))));

    private static NotificationItem Alarm(AlarmKind kind, string subject, string text) =>
        new($"alarm/{kind.Name()}/{subject}", kind.Name(), text, Lasts: true) { Subject = subject };

    private static NotificationItem OfLibvirt(string vm) =>
        Alarm(AlarmKind.HypervisorSays, vm, $"the hypervisor reports a problem with {vm}: libvirtd does not answer");

    private static NotificationReport Report(string member, params NotificationItem[] items) =>
        new(member, items, []) { Members = ["pve1", "pve2", "witness"], IsUnsure = items.Contains(NoMajority) };

    /// <summary>Time passes, and these reports come every five seconds. Returns the titles that people get.</summary>
    private List<string> Pass(int seconds, params NotificationReport[] reports)
    {
        var before = _all.Count;
        for (var passed = 0; passed < seconds; passed += 5)
        {
            _now += TimeSpan.FromSeconds(5);
            foreach (var report in reports) _scheduler.Take(report, _now);
            _all.AddRange(_scheduler.Step(_now, Noon + _now, () => _situation));
        }
        return [.. _all.Skip(before).Where(notice => notice.IsFor(Audience.People)).Select(NotificationText.Title)];
    }
}
