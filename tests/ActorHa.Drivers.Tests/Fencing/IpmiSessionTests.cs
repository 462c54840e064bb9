using ActorHa.Agent.Fencing;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.Ipmi;
using ActorHa.Drivers.Tests.Fencing.Contract;
using ActorHa.Ports;
using ActorHa.Testing;
using ActorHa.TestKit;

namespace ActorHa.Drivers.Tests.Fencing;

/// <summary>How often the real ipmitool logs in, and what the driver makes of a session that has partly failed.</summary>
[Trait("Needs", "root")]
public sealed class IpmiSessionTests
{
    private static readonly MemberName Host = new("applejack");
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(30), Step = TimeSpan.FromMilliseconds(100);

    private readonly FakeTimeProvider _time = new();

    private Instant Now => new(_time.GetTimestamp());

    [NeedsFact("ipmitool", root: true)]
    public async Task A_fenced_hosts_bmc_sees_at_most_four_logins_in_any_minute()
    {
        using var bmc = new ScriptedBmc();
        var driver = Driver(bmc);
        await driver.ForceOffAsync(driver.Stamp(), Generous, default);
        var (logins, verdict) = await WatchAsync(bmc, driver, isProven: true, minutes: 4);
        var inOneMinute = logins.Zip(logins.Skip((int)(TimeSpan.FromMinutes(1) / Step)), (before, after) => after - before);
        Assert.InRange(inOneMinute.Max(), 2, 4);
        Assert.Equal(Verdict.PoweredOff, verdict);
    }

    [NeedsFact("ipmitool", root: true)]
    public async Task A_refused_password_is_tried_again_after_twenty_seconds_and_then_every_quarter_of_an_hour()
    {
        using var bmc = new ScriptedBmc();
        var driver = Driver(bmc, "last-years");
        await WatchAsync(bmc, driver, isProven: false, minutes: 16);
        Assert.Equal(3, bmc.Logins);
    }

    [NeedsTheory("ipmitool", root: true)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_bmc_that_has_refused_two_logins_and_works_again_gets_a_command_and_its_readings(bool isPowerOn)
    {
        using var bmc = new ScriptedBmc { AcceptedPassword = "not-yet", IsOn = !isPowerOn };
        var driver = Driver(bmc);
        await driver.ReadAsync(Generous, default);
        _time.Advance(TimeSpan.FromSeconds(30));
        await driver.ReadAsync(Generous, default);
        bmc.AcceptedPassword = ScriptedBmc.Password;
        _time.Advance(TimeSpan.FromSeconds(25));
        Assert.Equal((Power.Unknown, 2), ((await driver.ReadAsync(Generous, default)).Power, bmc.Logins));

        var command = isPowerOn ? driver.PowerOnAsync(Generous, default) : driver.ForceOffAsync(driver.Stamp(), Generous, default);
        Assert.Equal(SwitchResult.Answered, (await command).Result);
        Assert.Equal(isPowerOn ? Power.On : Power.Off, (await driver.ReadAsync(Generous, default)).Power);
    }

    [NeedsFact("ipmitool", root: true)]
    public async Task Each_order_gets_one_login_however_often_its_command_is_repeated()
    {
        using var bmc = new ScriptedBmc { AcceptedPassword = "another" };
        var driver = Driver(bmc);
        string[] orders = ["drill", "fence", "another fence"];
        foreach (var order in orders)
        {
            driver.NameOrder(order);
            for (var command = 0; command < 5; command++)
                Assert.Equal(SwitchResult.Unanswered, (await driver.ForceOffAsync(driver.Stamp(), Generous, default)).Result);
        }
        Assert.Equal(orders.Length, bmc.Logins);
    }

    [NeedsFact("ipmitool", root: true)]
    public async Task A_slow_step_of_the_login_is_waited_for()
    {
        using var bmc = new ScriptedBmc { ProofDelay = TimeSpan.FromSeconds(2.5) };
        var check = await Driver(bmc).CheckAsync([], Generous, default);
        Assert.True(check.Ready, check.Detail);
        Assert.Equal(1, bmc.Logins);
    }

    [NeedsFact("ipmitool", root: true)]
    public async Task A_proof_that_comes_too_late_is_no_wrong_password_and_begins_no_pause()
    {
        using var bmc = new ScriptedBmc { IsFirstProofLate = true };
        var options = IpmiOptions.Parse(bmc.Config.Options) with { Timeout = TimeSpan.FromSeconds(4) };
        var driver = new IpmiBmc(options, "127.0.0.1", ScriptedBmc.Password, _time);
        var fault = await driver.WhyNoAnswerAsync(TimeSpan.Zero, default);
        Assert.NotNull(fault);
        Assert.False(fault.MayBePassword, fault.Why);
        Assert.Contains("increase the device's timeout", fault.Why);
        bmc.IsFirstProofLate = false;
        Assert.Equal(Power.On, (await driver.ReadAsync(Generous, default)).Power);
    }

    /// <summary>Some builds of OpenBMC refuse the command (openbmc issue 3854).</summary>
    [NeedsFact("ipmitool", root: true)]
    public async Task A_bmc_that_refuses_the_guid_command_counts_like_one_without_a_guid()
    {
        using var refusing = new ScriptedBmc { GuidAnswer = [ScriptedBmc.InvalidCommand] };
        using var without = new ScriptedBmc();
        var check = await Driver(refusing).CheckAsync([], Generous, default);
        Assert.True(check.Ready, check.Detail);
        Assert.Equal(await Driver(without).CheckAsync([], Generous, default) with { RoundTrip = check.RoundTrip }, check);
    }

    [NeedsTheory("ipmitool", root: true)]
    [InlineData(0)]
    [InlineData(ScriptedBmc.InvalidCommand)]
    public async Task The_answer_to_another_command_is_not_taken_for_a_missing_status(byte code)
    {
        using var bmc = new ScriptedBmc { GuidAnswer = [0, 0, 0, 0], StatusAnswer = [code] };
        Assert.True(await Driver(bmc).CheckAsync([], Generous, default) is { Ready: false, Shown: null });
    }

    [NeedsFact("ipmitool", root: true)]
    public async Task An_answer_counts_although_the_logout_gets_none()
    {
        using var bmc = new ScriptedBmc { AnswersLogout = false };
        var driver = Driver(bmc);
        Assert.Equal(SwitchResult.Answered, (await driver.ForceOffAsync(driver.Stamp(), Generous, default)).Result);
        Assert.Equal(Power.Off, (await driver.ReadAsync(Generous, default)).Power);
    }

    [NeedsTheory("ipmitool", root: true)]
    [InlineData("nobody")]
    [InlineData("host")]
    [InlineData("witness")]
    public async Task The_rules_learn_whose_guid_a_bmc_has(string owner)
    {
        var (guid, other) = (new Guid("another machine."u8), new MemberName("rainbowdash"));
        using var bmc = new ScriptedBmc { GuidAnswer = [0, .. guid.ToByteArray()] };
        var s = Site(bmc, isProven: false).With(other, h => h with { Hardware = MachineOf("host") });
        await using var plugs = new FencePlugs((_, _, _) => Driver(bmc)) { Hardware = MachineOf("witness") };
        plugs.UpdateState(s with { Config = s.Config with { Hosts = s.Config.Hosts.Add(other, new(1024, [])) } });
        var check = await plugs.CheckAsync(Host, plugs.Fingerprint(Host)!, alive: true, Generous, Now, default);
        Assert.Equal((owner != "nobody", owner == "nobody"), (check.Wrong, check.ForeignGuids.ContainsKey(0)));

        HostHardware MachineOf(string member) => new(member == owner ? $"{guid}" : "", "", false);
    }

    private static ClusterState Site(ScriptedBmc bmc, bool isProven)
    {
        var config = ClusterConfig.None with
        {
            Hosts = ClusterConfig.None.Hosts.Add(Host, new(1024, [new([new("ipmi", "127.0.0.1")])])),
            Devices = ClusterConfig.None.Devices.Add("ipmi", bmc.Config),
        };
        var s = (ClusterState.Empty with { ConfigNumber = 1, Config = config })
            .With(Host, h => h with { Macs = ["02:00:00:00:00:01"], Hardware = HttpWorld.Host, Joined = new(1) });
        return s.With(Host, h => h with { Armed = Arming.Fingerprint(s, Host), Over = new(isProven ? 1 : 0) });
    }

    private IpmiBmc Driver(ScriptedBmc bmc, string password = ScriptedBmc.Password)
    {
        var driver = new IpmiBmc(IpmiOptions.Parse(bmc.Config.Options), "127.0.0.1", password, _time);
        driver.Expect(HttpWorld.Host, new(1));
        return driver;
    }

    /// <summary>
    /// Runs the failure detector and the fencer of a silent host as their actors do, on a clock that stands still during each session.
    /// Returns the number of logins before each step, and the last verdict.
    /// </summary>
    private async Task<(List<int> Logins, Verdict Verdict)> WatchAsync(ScriptedBmc bmc, IpmiBmc driver, bool isProven, int minutes)
    {
        var s = Site(bmc, isProven);
        await using var plugs = new FencePlugs((_, _, _) => driver);
        plugs.UpdateState(s);
        var detector = new PeerFailureDetector(Host, isHost: true, s.Config.Timers, Now);
        var fencer = new HostFencer(Now, () => plugs.Fingerprint(Host));
        var (logins, nextCheck) = (new List<int>(), Now);
        await TellDetectorAsync(BootKnown.Of(s, Host));
        for (var end = Now + TimeSpan.FromMinutes(minutes); Now < end; _time.Advance(Step))
        {
            logins.Add(bmc.Logins);
            await TellDetectorAsync(new DetectorTick());
            if (Now >= nextCheck) await TellFencerAsync(new ProtectionCheckDue());
        }
        return (logins, detector.View.Verdict);

        async Task TellDetectorAsync(DetectorMessage message)
        {
            var queries = detector.Receive(message, Now).Ask;
            if (queries.HasFlag(DetectorQueries.Probe)) await TellDetectorAsync(new ProbeAnswered(Now, false));
            if (queries.HasFlag(DetectorQueries.Power)) await TellFencerAsync(new PowerWanted());
        }

        async Task TellFencerAsync(FenceMessage message)
        {
            foreach (var effect in fencer.Receive(message, Now))
                switch (effect)
                {
                    case ScheduleProtectionCheck next:
                        nextCheck = Now + next.After;
                        break;
                    case CheckProtection check:
                        var protection = await plugs.CheckAsync(Host, check.Fingerprint, check.IsHostHeard, Generous, Now, default);
                        await TellFencerAsync(new ProtectionChecked(protection));
                        break;
                    default:
                        Assert.IsType<ReadPowerForWatcher>(effect);
                        var reading = await plugs.ReadAsync(Host, HostFencer.FirstLevel, Generous, default);
                        await TellFencerAsync(new WatchedPowerRead(new(Now, reading, HostFencer.FirstLevel)));
                        await TellDetectorAsync(new PowerAnswered(Now, reading));
                        break;
                }
        }
    }
}
