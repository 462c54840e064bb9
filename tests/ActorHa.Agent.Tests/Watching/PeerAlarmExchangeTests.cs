using System.Text;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Watching;

/// <summary>What is wrong with one member's machine stands on every member's page.</summary>
public sealed class PeerAlarmExchangeTests
{
    private static readonly MemberName Own = new("applejack"), Other = new("witness");
    private readonly FakeTimeProvider _time = new();
    private readonly List<AlarmDto> _trouble = [new("disk-full", "/ of witness has 3 of 400 MiB left\u001b[31m")];

    private PeerAlarmExchange Notes(MemberName member) => new(member, () => member == Other ? _trouble : [], _time);

    private static Dictionary<MemberName, ReadOnlyMemory<byte>> Pulse(MemberName member, byte[] pulse) => new() { [member] = pulse };

    [Fact]
    public void Every_member_shows_a_peers_alarm_until_it_ends()
    {
        var (here, there) = (Notes(Own), Notes(Other));
        here.Read(Pulse(Other, there.Write(new Instant(1))));
        var heard = Assert.Single(here.Alarms);
        Assert.Equal("disk-full", heard.Name);
        Assert.StartsWith("/ of witness has 3 of 400 MiB left", heard.Because, StringComparison.Ordinal);
        Assert.DoesNotContain(heard.Because, char.IsControl);
        _trouble.Clear();
        here.Read(Pulse(Other, there.Write(new Instant(2))));
        Assert.Empty(here.Alarms);
    }

    [Fact]
    public void A_probe_that_may_only_read_still_writes_when_an_alarm_begins_or_ends()
    {
        var there = Notes(Other);
        Assert.NotEmpty(there.Write(new Instant(1), onlyIfChanged: true));
        Assert.Empty(there.Write(new Instant(2), onlyIfChanged: true));
        Assert.NotEmpty(there.Write(new Instant(3)));
        _trouble.Clear();
        Assert.NotEmpty(there.Write(new Instant(4), onlyIfChanged: true));
    }

    [Fact]
    public void A_lasting_alarm_that_only_one_member_sees_makes_the_others_unhealthy_too()
    {
        AlarmDto[] onlyThere =
            [AlarmKind.NotProtected.Raise("its BMC is unusable", "applejack"), AlarmKind.SlowDisk.Raise("slow", "witness")];
        var (here, there) = (Notes(Own), new PeerAlarmExchange(Other, () => [], _time) { StatusAlarmsHere = () => onlyThere });
        Exchange(here, there, seconds: 8);
        Assert.Empty(here.Findings);
        Exchange(here, there, seconds: 4);
        Assert.Equal("not-protected", Assert.Single(here.Findings).Name);
    }

    [Fact]
    public void An_alarm_that_a_member_has_raised_itself_ends_for_it_at_once()
    {
        AlarmDto[] maintenance = [AlarmKind.Maintenance.Raise("maintenance is on", "cluster")];
        var own = maintenance.ToList();
        var here = new PeerAlarmExchange(Own, () => [], _time) { StatusAlarmsHere = () => own };
        var there = new PeerAlarmExchange(Other, () => [], _time) { StatusAlarmsHere = () => maintenance };
        Exchange(here, there, seconds: 20);
        own.Clear();
        Exchange(here, there, seconds: 4);
        Assert.Empty(here.Findings);
    }

    [Fact]
    public void A_host_learns_what_another_member_has_found_about_its_fence_device()
    {
        var checks = new Dictionary<MemberName, Protection> { [Own] = new(false, false, "", "its certificate has changed", default) };
        var here = Notes(Own);
        Exchange(here, new PeerAlarmExchange(Other, () => [], _time) { FenceChecksHere = () => checks }, seconds: 2);
        Assert.Equal("its certificate has changed", here.OwnFenceFault);
    }

    private void Exchange(PeerAlarmExchange here, PeerAlarmExchange there, int seconds)
    {
        for (var passed = 0; passed < seconds; passed += 2)
        {
            _time.Advance(TimeSpan.FromSeconds(2));
            here.Write(new Instant(_time.GetTimestamp()));
            here.Read(Pulse(Other, there.Write(new Instant(_time.GetTimestamp()))));
        }
    }

    [Fact]
    public void An_alarm_has_the_same_identity_on_every_member_however_long_its_subject_is()
    {
        _trouble[0] = _trouble[0] with { Subject = new string('x', 500) };
        var here = Notes(Own);
        here.Read(Pulse(Other, Notes(Other).Write(new Instant(1))));
        Assert.Equal(AlarmIdentity.KeyOf(_trouble[0] with { Because = "other words" }), AlarmIdentity.KeyOf(Assert.Single(here.Alarms)));
    }

    [Fact]
    public void The_voters_that_a_member_does_not_reach_are_known_while_it_names_them_and_pulses()
    {
        List<MemberName> unreached = [new("rainbowdash")];
        var here = Notes(Own);
        var there = new PeerAlarmExchange(Other, () => [], _time) { UnreachedHere = () => unreached };
        here.Read(Pulse(Other, there.Write(new Instant(1))));
        Assert.Equal(unreached, here.UnreachedBy(Other));
        Assert.Empty(here.Alarms);

        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Null(here.UnreachedBy(Other));

        unreached.Clear();
        here.Read(Pulse(Other, there.Write(new Instant(2))));
        Assert.Null(here.UnreachedBy(Other));
    }

    [Fact]
    public void A_paused_guest_is_known_to_all_and_is_no_alarm()
    {
        var (here, mail) = (Notes(Own), new VmName("mail"));
        var pulse = new PeerAlarmExchange(Other, () => [], _time) { PausedHere = () => [mail] }.Write(new Instant(1));
        here.Read(Pulse(Other, pulse));
        Assert.Equal((true, false), (here.IsPaused(Other, mail), here.IsPaused(Own, mail)));
        Assert.Empty(here.Alarms);
    }

    [Fact]
    public void Many_alarms_of_one_kind_leave_room_for_another()
    {
        for (var i = 0; i < 20; i++) _trouble.Add(new("guest-stands-still", $"vm{i}"));
        _trouble.Add(new("failover-would-fail", "mail"));
        var here = Notes(Own);
        here.Read(Pulse(Other, Notes(Other).Write(new Instant(1))));
        Assert.Contains(here.Alarms, alarm => alarm.Name == "failover-would-fail");
    }

    [Fact]
    public void Alarms_in_a_quorum_probe_that_no_longer_changes_expire()
    {
        var (here, pulse) = (Notes(Own), Notes(Other).Write(new Instant(1)));
        here.Read(Pulse(Other, pulse));
        _time.Advance(TimeSpan.FromSeconds(40));
        here.Read(Pulse(Other, pulse));
        Assert.Empty(here.Alarms);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\u0001")]
    [InlineData("12345678")]
    [InlineData("12345678[{\"name\":null},null]")]
    [InlineData("12345678{\"newer\":true}")]
    public void A_quorum_probe_of_another_version_does_no_harm(string pulse)
    {
        var here = Notes(Own);
        here.Read(Pulse(Other, Encoding.UTF8.GetBytes(pulse)));
        Assert.Empty(here.Alarms);
    }

    [Fact]
    public void The_size_of_a_quorum_probe_is_bounded()
    {
        for (var i = 0; i < 1000; i++) _trouble.Add(new("disk-full", new string('x', 10_000)));
        Assert.InRange(Notes(Other).Write(new Instant(1)).Length, 100, 4096);
    }
}
