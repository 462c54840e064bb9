using ActorHa.Core;
using ActorHa.Drivers.Fencing;
using ActorHa.Drivers.Fencing.Http;
using ActorHa.Lab.Devices;
using ActorHa.Ports;
using ActorHa.TestKit;

namespace ActorHa.Drivers.Tests.Fencing;

/// <summary>
/// BMCs and smart plugs that need seconds for each answer, with the default timeouts. The driver's clock moves only while the device
/// works on a request, so the tests need not wait.
/// </summary>
public sealed class SlowHttpDeviceTests
{
    private static readonly Timers Timers = new();
    private static readonly TimeSpan Patience = Timers.DevicePatience, RedfishTimeout = TimeSpan.FromSeconds(8);

    private readonly FakeTimeProvider _time = new();

    public static TheoryData<string, double> SlowDevices => new() { { "redfish", 5 }, { "shelly", 1 }, { "tasmota", 1 } };

    private Instant Now => default(Instant) + _time.GetElapsedTime(0);

    [Theory, MemberData(nameof(SlowDevices))]
    public async Task A_slow_device_passes_the_trial_of_init(string driver, double seconds)
    {
        await using var bench = Slow(driver, seconds);
        Assert.Null(await FenceProbe.WhyNoAnswerAsync(bench.Driver, Patience, default));
    }

    [Theory, MemberData(nameof(SlowDevices))]
    public async Task A_slow_device_passes_a_probe(string driver, double seconds)
    {
        await using var bench = Slow(driver, seconds);
        var steps = await FenceProbe.StepsAsync(bench.Driver, [], [HttpDeviceSimulator.UsualPassword], Patience, default);
        Assert.Equal(["ready", "on"], steps.Select(step => step.Result));
    }

    [Theory]
    [InlineData("redfish", 5, false)]
    [InlineData("redfish", 5, true)]
    [InlineData("shelly", 1, false)]
    [InlineData("tasmota", 1, false)]
    public async Task The_executor_switches_a_slow_device_off_and_on_and_keeps_its_turn(string driver, double seconds, bool losesSession)
    {
        await using var bench = Slow(driver, seconds);
        var check = await bench.Driver.CheckAsync([], Patience, default);
        Assert.True(check.Ready, check.Detail);
        if (losesSession) bench.Bmc.Tokens.Clear();
        var executor = new FenceExecutor(Timers, Now);
        executor.Receive(new DeviceMeasured(check.RoundTrip), Now);
        // With the policy of init, the executor reads the power before its first command.
        executor.Receive(new FenceTarget(new(1), Levels: 1, Timers, AgentLost: false) { Recorded = Power.Unknown }, Now);
        var order = new FenceOrder(Switch: 7, new(1), new(1), Level: 0, SwitchOn: false, StandDown: false, Listen: false);

        var off = await ExecuteAsync(executor, bench.Driver, order);
        Assert.Equal((FencerOutcome.Proven, 1, true, false), (off.Outcome, off.Sent, off.AllAnswered, bench.World.HasPower));
        var on = await ExecuteAsync(executor, bench.Driver, order with { Switch = 8, SwitchOn = true });
        Assert.Equal((FencerOutcome.Proven, true), (on.Outcome, bench.World.HasPower));
    }

    [Fact]
    public async Task A_slow_BMC_takes_a_command_before_its_first_check()
    {
        await using var bench = Slow("redfish", 5);
        Assert.Equal(SwitchResult.Answered, (await bench.Driver.ForceOffAsync(bench.Driver.Stamp(), Patience, default)).Result);
    }

    [Theory]
    [InlineData("redfish", 9, "no answer within 8 s; if it is only slow, increase the device's timeout")]
    [InlineData("shelly", 3, "no answer within 2 s; if it is only slow, increase cluster.timers.device-patience")]
    [InlineData("tasmota", 3, "no answer within 2 s; if it is only slow, increase cluster.timers.device-patience")]
    public async Task A_timeout_names_its_key_and_does_not_blame_the_password(string driver, double seconds, string why)
    {
        await using var bench = Slow(driver, seconds);
        var fault = await FenceProbe.WhyNoAnswerAsync(bench.Driver, Patience, default);
        Assert.Equal(new FenceDeviceFault($"{bench.Driver.Name}: {why}", MayBePassword: false), fault);
    }

    [Theory, MemberData(nameof(SlowDevices))]
    public async Task A_slow_device_that_refuses_the_password_blames_it(string driver, double seconds)
    {
        await using var bench = Slow(driver, seconds);
        bench.Device.Password = "another";
        Assert.True(await FenceProbe.WhyNoAnswerAsync(bench.Driver, Patience, default) is { MayBePassword: true });
    }

    /// <summary>The device refuses the first command, because it has lost the session or the nonce. The stamp expires meanwhile.</summary>
    [Theory]
    [InlineData("redfish", 5, "Reset")]
    [InlineData("shelly", 1, "Switch.Set")]
    public async Task A_power_off_is_not_sent_again_after_its_stamp_has_expired(string driver, double seconds, string command)
    {
        await using var bench = Slow(driver, seconds);
        Assert.Equal(Power.On, await bench.PowerAsync());
        var stamp = bench.Driver.Stamp();
        _time.Advance(HttpFenceDevice.LatestCommand - TimeSpan.FromSeconds(seconds * 1.5));
        var commands = 0;
        bench.Device.OnRequest += request =>
        {
            if (!request.Path.Value!.Contains(command) || ++commands > 1) return;
            (bench.Device as RedfishSimulator)?.Tokens.Clear();
            (bench.Device as ShellySimulator)?.Nonces.Clear();
        };
        var answer = await bench.Driver.ForceOffAsync(stamp, Patience, default);
        Assert.Equal((SwitchResult.Unanswered, 1, true), (answer.Result, commands, bench.World.HasPower));
    }

    [Theory, MemberData(nameof(SlowDevices))]
    public async Task A_power_off_waits_for_one_request_of_a_check_and_not_for_all(string driver, double seconds)
    {
        await using var bench = Slow(driver, seconds);
        Assert.True((await bench.CheckAsync()).Ready);
        Task<SwitchAnswer>? off = null;
        var requestsWithPower = 0;
        bench.Device.OnRequest += _ =>
        {
            off ??= bench.Driver.ForceOffAsync(bench.Driver.Stamp(), Patience, default);
            if (bench.World.HasPower) requestsWithPower++;
        };
        Assert.True((await bench.Driver.CheckAsync([], Patience, default)).Ready);
        // The check's request, the one that identifies the device, and the command.
        Assert.Equal((SwitchResult.Answered, 3), ((await off!).Result, requestsWithPower));
    }

    [Fact]
    public async Task A_command_that_waits_behind_a_reading_of_a_silent_device_ends_after_one_timeout()
    {
        await using var bench = Slow("redfish", 0);
        bench.Device.Faults.Silent = true;
        var reading = bench.Driver.ReadAsync(Patience, default);
        var off = bench.Driver.ForceOffAsync(bench.Driver.Stamp(), Patience, default);
        _time.Advance(RedfishTimeout);
        await Task.WhenAll(reading, off).WaitAsync(TimeSpan.FromMinutes(2));
        Assert.Equal((Power.Unknown, SwitchResult.Unanswered), ((await reading).Power, (await off).Result));
    }

    /// <summary>This test does wait, because a limit of HttpClient's own would run on the real clock.</summary>
    [Fact]
    public async Task A_slow_TLS_handshake_has_the_whole_timeout()
    {
        await using var bench = Slow("redfish", 0);
        bench.Device.HandshakeDelay = TimeSpan.FromSeconds(6);
        var check = await bench.Driver.CheckAsync([], Patience, default);
        Assert.True(check.Ready, check.Detail);
    }

    [Fact]
    public async Task A_check_ends_although_the_device_answers_each_request_in_time()
    {
        await using var bench = Slow("redfish", 29);
        bench.Bmc.SessionsEndAfter = 2;
        var check = await bench.Driver.CheckAsync([], HttpFenceDevice.MaxTimeout, default);
        Assert.False(check.Ready);
        Assert.EndsWith("in all", check.Detail);
    }

    private HttpDeviceBench Slow(string driver, double seconds) => new(
        driver,
        (options, device) =>
        {
            options["timeout-ms"] = $"{RedfishTimeout.TotalMilliseconds}";
            device.OnRequest = _ => _time.Advance(TimeSpan.FromSeconds(seconds));
        },
        time: _time);

    /// <summary>Carries out the executor's effects until its last report. No step of a power-off may allow a takeover.</summary>
    private async Task<FencerReport> ExecuteAsync(FenceExecutor executor, IFenceDevice device, FenceOrder order)
    {
        var stamp = device.Stamp();
        var turnEnds = Now + Timers.TakeoverAfter;
        ExecutorMessage message = new FenceOrdered(order);
        for (var steps = 0; steps < 20; steps++)
        {
            var effects = executor.Receive(message, Now);
            foreach (var report in effects.OfType<ReportFence>().Select(effect => effect.Report))
            {
                if (report.Outcome != FencerOutcome.Working) return report;
                // Progress is recorded until that moment, at intervals of half of takeover-after.
                if (report.NextStepBy is { } due) turnEnds = due + (Timers.TakeoverAfter / 2);
            }
            message = await CarryOutAsync(effects.Single(effect => effect is not ReportFence), device, stamp);
            Assert.True(order.SwitchOn || Now <= turnEnds, $"another member would take over before {message}");
        }
        throw new InvalidOperationException("the executor does not finish");
    }

    private async Task<ExecutorMessage> CarryOutAsync(FenceEffect effect, IFenceDevice device, SwitchStamp? stamp)
    {
        if (effect is ReadPower) return new PowerRead(Now, await device.ReadAsync(Patience, default));
        if (effect is WakeFencer wake)
        {
            _time.Advance(wake.After);
            return new FenceTick();
        }
        var answer = effect is SendPowerOn
            ? await device.PowerOnAsync(Patience, default)
            : await device.ForceOffAsync(stamp, Patience, default);
        return new PowerCommandEnded(answer.Result == SwitchResult.Answered, Refused: false, answer.Detail);
    }
}
