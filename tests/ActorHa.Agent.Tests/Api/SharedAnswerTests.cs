using ActorHa.Agent.Api;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Forecasting;
using ActorHa.Agent.Guests;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Agent.Vms;
using ActorHa.Core;
using ActorHa.Core.Wire;
using ActorHa.Ports.Api;
using ActorHa.Setup.Checks;

namespace ActorHa.Agent.Tests.Api;

/// <summary>The answers that all views share. applejack runs the guests, and rainbowdash is asked.</summary>
public sealed class SharedAnswerTests
{
    private static readonly MemberName Self = new("rainbowdash"), Host = new("applejack"), Witness = new("witness");
    private static readonly VmName Mail = new("mail");
    private static readonly Incarnation Boot = new(1);
    private static readonly DateTimeOffset Then = DateTimeOffset.UnixEpoch;
    private static readonly PeerView Alive = new() { Verdict = Verdict.Alive, Evidence = "", HeardAt = default(Instant) };
    private readonly ClusterReadModel _readModel = new();
    private ClusterState _state = PowerOnly.Site(Host, "192.0.2.7");
    private View _view = new() { Self = Self, Run = new("run"), IsHost = true, Quorate = true, Well = true, Wall = Then };

    public SharedAnswerTests()
    {
        var (config, host) = (_state.Config, _state.Config.Hosts[Host] with { MemoryMb = 1000 });
        _state = _state with { Config = config with { Hosts = config.Hosts.SetItem(Host, host).Add(Self, host), Witnesses = [Witness] } };
        foreach (var name in _state.Config.Hosts.Keys)
        {
            _state = _state.With(name, h => h with { Joined = Boot, Admitted = Boot });
            Record(new FencingArmed(name, Arming.Fingerprint(_state, name), ""), FenceLevels.Result(_state, name, 0, hasCut: true));
        }
        _view = _view with { Peers = _view.Peers.Add(Host, Alive).Add(Witness, Alive) };
    }

    [Fact]
    public void The_status_names_a_disk_without_its_login()
    {
        Run(Mail, memory: 100);
        var reason = "waits for its disk iscsi://ann%hunter2@192.0.2.9/iqn/1";
        Record(new VmStarting(Mail, _state.Vm(Mail).Epoch, Boot, _view.Run), new VmWaiting(Mail, reason));
        var now = new DecisionSnapshot(_state, new(1, _state.Index, ""), 0, _view, [new("mail", reason, AlarmKind.VmWaits)], null);

        Assert.Contains("iscsi://ann%***@", Assert.Single(Status().Vms).Reason);
        Assert.Contains("iscsi://ann%***@", Assert.Single(RefusalAlarms.Of(now, _readModel)).Because);
    }

    [Fact]
    public void So_does_its_list_of_what_waits()
    {
        var status = Status(new Refusal("mail", "waits for its disk iscsi://ann%hunter2@192.0.2.9/iqn/1"));
        Assert.Contains("iscsi://ann%***@", Assert.Single(status.Refusals).Because);
    }

    [Fact]
    public void So_does_the_forecast()
    {
        Run(Mail);
        var facts = new ForecastFacts([Self, Host, Witness]) { Lacks = (_, _) => "iscsi://ann%hunter2@192.0.2.9/iqn/1" };
        var forecast = ForecastMapper.Of(_state, _view, facts, new FailoverTimes(_state.Config, []));
        Assert.Contains("iscsi://ann%***@", Assert.Single(forecast.Hosts[0].Vms).Reason);
    }

    [Fact]
    public void In_maintenance_the_status_names_each_running_host_until_it_has_disarmed()
    {
        var time = TimeSpan.FromSeconds(10);
        Record(new WatchdogArmed(Host, Boot, time, time, ""), new WatchdogArmed(Self, Boot, time, time, ""));
        Record(new MaintenanceBegan("ann", null));
        Assert.Equal(["applejack", "rainbowdash"], Status().Maintenance.ArmedHosts);

        Silence(Power.Unknown);
        Assert.Equal(["rainbowdash"], Status().Maintenance.ArmedHosts);

        Record(new WatchdogDisarmed(Self, Boot, "maintenance"));
        Assert.Null(Status().Maintenance.ArmedHosts);
    }

    [Fact]
    public void The_status_the_list_the_forecast_and_doctor_give_one_reason_and_one_fix()
    {
        Run(Mail, memory: 2000);
        var (status, forecast, guests) = Views();
        var outcome = forecast.Hosts[0].Vms.Single();
        var findings = ClusterChecks.Run(new(status, new(true, "", [], []), _state.Config, Then));
        var finding = findings.Single(finding => finding.Guest == "mail");
        Assert.StartsWith("add memory", outcome.Fix);
        Assert.All([status.Vms[0].Reason, guests[0].Reason, finding.Problem], reason => Assert.EndsWith(outcome.Reason, reason));
        Assert.Equal((outcome.Fix, outcome.Fix), (guests[0].Fix, finding.Fix));
    }

    [Fact]
    public void The_list_takes_a_stopped_guests_doubtful_disk_and_its_new_name_from_the_reports()
    {
        Run(Mail);
        Record(new VmWanted(Mail, false, "root"));
        var report = new OwnWordDto("", 0, [], [], null, null, [])
        {
            Findings = [new("storage", "applejack", false, "its disk is local", "move it") { Guest = "mail" }],
            Aliases = new Dictionary<string, string> { ["mail"] = "post" },
        };
        var guest = Views(new(true, "", [new("applejack", "", "", report)], [])).Guests[0];
        Assert.Equal(("mail (post)", "unprotected", "move it"), (guest.Names, guest.ProtectionName, guest.Fix));
    }

    [Theory]
    [InlineData(Power.Unknown, "not ready")]
    [InlineData(Power.On, "ready")]
    public void The_device_of_a_silent_host_is_as_its_newest_reading_says(Power power, string state)
    {
        Silence(power);
        Assert.Equal(state, MemberStatusText.ReadinessOf(Status().Members[0]));
    }

    [Fact]
    public void A_check_from_before_the_silence_shows_its_age()
    {
        var host = Status().Members[0] with { Verdict = "silent", BeatAgeMs = 20_000, Protection = new(true, "", 90_000) };
        Assert.Equal("ready 90 s ago", MemberStatusText.ReadinessOf(host));
    }

    [Theory]
    [InlineData(1, true, false)]
    [InlineData(45, false, false)]
    [InlineData(60, false, true)]
    public void A_lone_agent_is_first_starting_and_proposes_a_recovery_after_a_minute(int seconds, bool isStarting, bool proposes)
    {
        _view = _view with { Quorate = false, NotQuorateSince = default(Instant), Peers = _view.Peers.Clear() };
        Pass(TimeSpan.FromSeconds(seconds));
        Assert.Equal((isStarting, proposes), (Status().Starting, Status().RecoveryAdvice is not null));
    }

    [Fact]
    public void An_agent_with_a_quorum_is_starting_until_the_journal_has_its_start()
    {
        _state = _state with { ConfigNumber = 1 };
        Assert.Contains("is starting", Status().WhyUnhealthy());
        _state = _state with { Agents = _state.Agents.SetItem(Self, _view.Run) };
        Assert.False(Status().Starting);
    }

    [Fact]
    public void A_delayed_failover_counts_from_the_last_heartbeat_and_its_start_names_the_lost_host()
    {
        Run(Mail);
        Silence(Power.Off);
        Pass(TimeSpan.FromSeconds(130));
        Record(new FenceRequested(new(2), Host, Boot, Self, null) { Silence = TimeSpan.FromSeconds(130) });
        Record(new HostFenced(new(2), Host, Boot, new(Proof.Device, [])), new VmAssigned(Mail, Self, Boot, new(3)));
        Assert.Equal("failover, applejack was proven off", StartReasons.Of(Mail, _readModel.NewestEntries()));
        Record(new VmActive(Mail, new(3), 7));
        Assert.StartsWith("mail is back after 130", Status().Situation!.Headline);
        Record(new VmFailed(Mail, new(3), "crashed"));
        Assert.StartsWith("restart", StartReasons.Of(Mail, _readModel.NewestEntries()));
    }

    [Theory]
    [InlineData(SelfTestRequest.Guest, "no-tolerance", 1, true)]
    [InlineData(SelfTestRequest.Guest, "no-tolerance", 21, false)]
    [InlineData(SelfTestRequest.Guest, "disk-full", 1, false)]
    [InlineData($"{SelfTestRequest.Guest} mail", "no-tolerance", 1, false)]
    public void A_self_test_explains_only_the_absence_of_its_host_and_not_for_ever(string guests, string alarm, int minutes, bool isQuiet)
    {
        foreach (var guest in guests.Split(' ')) Run(new(guest));
        Silence(Power.Unknown);
        Pass(TimeSpan.FromMinutes(minutes));
        Assert.Equal(isQuiet, IsExpected(alarm, Host));
        Assert.False(IsExpected(alarm, Witness));
    }

    [Theory]
    [InlineData(59, true)]
    [InlineData(61, false)]
    public void A_member_that_is_not_replaced_an_hour_after_a_recovery_is_notified(int minutes, bool isQuiet)
    {
        _state = _state with { Lost = [Witness], Restored = _state.Index };
        Pass(TimeSpan.FromMinutes(minutes));
        Assert.Equal(isQuiet, IsExpected("no-tolerance", Witness));
        Assert.Equal(isQuiet, IsExpected("heartbeat-key", new($"{Self} and {Witness}")));
    }

    /// <summary>Allocated bytes stand for time here, because they are the same on every machine.</summary>
    [Fact]
    public void Eight_times_the_guests_cost_about_eight_times_the_work()
    {
        var few = Work(100);
        Assert.InRange(Work(800), few, 11 * few);

        long Work(int guests)
        {
            while (_state.Config.Vms.Count < guests) Run(new($"vm{_state.Config.Vms.Count}"));
            Views();
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Equal(guests, Views().Guests.Count(guest => guest.Protection == GuestProtection.Protected));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private bool IsExpected(string alarm, MemberName member) =>
        new ExpectedAlarms(_state, _view, _readModel).Has(new(alarm, "") { Subject = member.Value });

    private void Silence(Power power) =>
        _view = _view with { Peers = _view.Peers.SetItem(Host, Alive with { Verdict = Verdict.Silent, Power = power }) };

    private void Pass(TimeSpan time) => _view = _view with { Now = _view.Now + time, Wall = _view.Wall + time };

    private void Run(VmName vm, int memory = 1)
    {
        var config = new VmConfig(0, memory, true, [], 3, TimeSpan.Zero, TimeSpan.Zero, "qemu", "");
        _state = _state with { Config = _state.Config with { Vms = _state.Config.Vms.Add(vm, config) } };
        var epoch = _state.LastEpoch.Next();
        Record(new VmWanted(vm, true, "root"), new VmAssigned(vm, Host, Boot, epoch), new VmActive(vm, epoch, 1));
    }

    private void Record(params Event[] events)
    {
        var index = _state.Index + 1;
        _state = _state.Evolve(events, index);
        _readModel.Keep(new JournalEntry(1, index, $"{index}", Host, _view.Wall, "rule", "because", [], "", "", [.. events]), _view.Wall);
    }

    private (StatusDto Status, ForecastDto Forecast, IReadOnlyList<ListedGuestDto> Guests) Views(SiteDto? site = null)
    {
        var status = Status();
        var forecast = ForecastMapper.Of(_state, _view, new([Self, Host, Witness]), new FailoverTimes(_state.Config, []));
        return (status, forecast, GuestListMapper.Of(_state, status.Vms, forecast, site).Guests);
    }

    private StatusDto Status(params Refusal[] refusals)
    {
        _readModel.Publish(new(_state, new(1, _state.Index, ""), _state.Index, _view, [.. refusals], null));
        var who = new MemberIdentity(Self, "pony", true, new BootId(""), _view.Run, [], "", "0");
        var beats = new HeartbeatCounters(0, 0, 0, 0, new Dictionary<BeatRefusal, long>());
        return new StatusBuilder(who, _readModel, () => beats, _ => []) { Uptime = () => _view.Wall - Then }.Build();
    }
}
