using ActorHa.Agent.Api;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Core;
using ActorHa.Core.Wire;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Api;

/// <summary>applejack has run mail, and is silent. rainbowdash answers.</summary>
public sealed class SituationTests
{
    private static readonly MemberName Self = new("rainbowdash"), Host = new("applejack");
    private static readonly VmName Mail = new("mail");
    private static readonly Incarnation Boot = new(1);
    private static readonly Epoch Request = new(2);
    private static readonly HostFenced Proof = new(Request, Host, Boot, new(Core.Proof.Device, []));

    private readonly ClusterReadModel _readModel = new();
    private ClusterState _state = PowerOnly.Site(Host, "192.0.2.7");

    public SituationTests()
    {
        var (config, mail) = (_state.Config, new VmConfig(0, 64, true, [], 3, TimeSpan.Zero, TimeSpan.Zero, "qemu", ""));
        config = config with { Hosts = config.Hosts.Add(Self, config.Hosts[Host]), Vms = config.Vms.Add(Mail, mail) };
        _state = (_state with { Config = config }).With(Mail, vm => vm with { Wanted = true });
        foreach (var host in config.Hosts.Keys) _state = _state.With(host, h => h with { Joined = Boot, Admitted = Boot });
        Record(new FencingArmed(Host, Arming.Fingerprint(_state, Host), ""), new VmAssigned(Mail, Host, Boot, new(1)));
    }

    [Fact]
    public void The_situation_advises_waiting_then_a_confirmation_and_then_a_power_on()
    {
        Record(new FenceRequested(Request, Host, Boot, Self, null) { Silence = TimeSpan.FromSeconds(9) });
        Assert.Equal(("mail is down", null), Lead());
        Assert.Equal(("mail is down", "actorha fence confirm applejack"), Lead(AlarmKind.NotProvenOff));

        Record(Proof with { Proof = new(Core.Proof.Person, []) }, new VmAssigned(Mail, Self, Boot, new(3)));
        Record(new VmActive(Mail, new(3), 7));
        Assert.Matches(
            "^mail is back after .* s. applejack stopped responding and was fenced. rainbowdash has taken over mail.* power on applejack$",
            Page().Situation!.Text);
    }

    [Fact]
    public void In_maintenance_the_situation_says_that_nothing_fails_over()
    {
        Record(new MaintenanceBegan("root", null));
        Assert.Equal(("mail is down", "actorha maintenance off"), Lead());
    }

    [Theory]
    [InlineData("root", 0)]
    [InlineData(null, 1)]
    public void A_host_that_is_off_is_an_alarm_unless_an_operator_has_just_switched_it_off(string? person, int alarms)
    {
        Record(new FenceRequested(Request, Host, Boot, Self, person));
        Record(Proof);
        Assert.Equal(alarms, Page(AlarmKind.NoTolerance).Alarms.Count);
    }

    [Theory]
    [InlineData("root", 19, 0)]
    [InlineData("root", 21, 1)]
    [InlineData(null, 1, 1)]
    public void A_reboot_in_standby_is_no_alarm_for_twenty_minutes(string? standby, int minutes, int alarms)
    {
        _state = _state.With(Host, h => h with { Leaving = true, Standby = standby });
        Assert.Equal(alarms, Page(AlarmKind.NothingToRecover, minutes).Alarms.Count);
    }

    private (string?, string?) Lead(AlarmKind? alarm = null) => (Page(alarm).Situation?.Headline, Page(alarm).Situation?.Command);

    private void Record(params Event[] events)
    {
        var (index, at) = (_state.Index + 1, DateTimeOffset.UnixEpoch);
        _state = _state.Evolve(events, index);
        _readModel.Keep(new JournalEntry(1, index, $"{index}", Self, at, "rule", "because", [], "", "", [.. events]), at);
    }

    private StatusDto Page(AlarmKind? alarm = null, int silentMinutes = 1)
    {
        var view = new View { Self = Self, Run = new("run"), Quorate = true, Now = default(Instant) + TimeSpan.FromMinutes(silentMinutes) };
        view = view with { Peers = view.Peers.Add(Host, new() { Verdict = Verdict.Silent, Evidence = "", HeardAt = default(Instant) }) };
        view = view with { Learned = view.Learned.Add(_state.Index, default) };
        _readModel.Publish(new(_state, new(1, _state.Index, ""), _state.Index, view, [new(Host.Value, "because", alarm)], null));
        var who = new MemberIdentity(Self, "pony", true, new BootId(""), view.Run, [], "", "0");
        var beats = new HeartbeatCounters(0, 0, 0, 0, new Dictionary<BeatRefusal, long>());
        return new StatusBuilder(who, _readModel, () => beats, now => RefusalAlarms.Of(now, _readModel)).Build();
    }
}
