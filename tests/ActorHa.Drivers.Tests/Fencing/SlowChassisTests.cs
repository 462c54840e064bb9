using System.Net;
using ActorHa.Core;
using ActorHa.Drivers.Fencing;
using ActorHa.Drivers.Fencing.ModularServer;
using ActorHa.Lab.Chassis;
using ActorHa.Ports;
using ActorHa.Snmp.Security;

namespace ActorHa.Drivers.Tests.Fencing;

/// <summary>The driver against a simulated chassis that answers slowly, and one request at a time.</summary>
#pragma warning disable CA1001 // xunit's IAsyncLifetime disposes.
public sealed class SlowChassisTests : IAsyncLifetime
{
    private const string User = "fencer", Password = "switchThePower";

    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(300);
    private static readonly string[] MacsOfOne = ["02:00:00:00:01:01"];

    private readonly CancellationTokenSource _stop = new();
    private readonly ChassisFaults _faults = new();
    private readonly ChassisAgent _agent;
    private readonly ModularServerChassis _chassis;
    private Task _running = Task.CompletedTask;

    public SlowChassisTests()
    {
        RecordingBlade[] blades = [new(1, [2, 0, 0, 0, 1, 1]), new(2, [2, 0, 0, 0, 2, 1])];
        ChassisUser[] users = [new(User, AuthProtocol.Sha1, Password, MayWrite: true)];
        _agent = new ChassisAgent(new IPEndPoint(IPAddress.Loopback, 0), "LAB-0001", blades, users, _faults);
        _chassis = Open();
    }

    private ModularServerDevice Device => _chassis.Plug(1);

    public Task InitializeAsync()
    {
        _running = _agent.RunAsync(_stop.Token);
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        await _chassis.DisposeAsync();
        await _agent.DisposeAsync();
    }

    [Fact, Trait("Length", "Long")]
    public async Task A_chassis_that_needs_a_second_for_each_answer_is_ready_and_fences_with_the_default_timeout()
    {
        var timeout = new Timers().DevicePatience;
        _faults.Delay = TimeSpan.FromSeconds(1);
        var check = await Device.CheckAsync(MacsOfOne, timeout, default);
        Assert.True(check.Ready, check.Detail);

        // The failure detector's reading is under way when the command is given.
        var reading = Device.ReadAsync(timeout, default);
        Assert.Equal(SwitchResult.Answered, (await Device.ForceOffAsync(Device.Stamp(), timeout, default)).Result);
        await Task.WhenAll(reading, _agent.SwitchedAsync());
        Assert.Equal(Power.Off, (await Device.ReadAsync(timeout, default)).Power);
    }

    [Fact, Trait("Length", "Long")]
    public async Task Three_clients_that_first_contact_a_slow_chassis_together_all_get_an_answer()
    {
        _faults.Delay = TimeSpan.FromSeconds(1);
        var faultsFound = await Task.WhenAll(Enumerable.Range(0, 3).Select(async client =>
        {
            await Task.Delay(TimeSpan.FromSeconds(2 * client));
            await using var own = Open();
            return await FenceProbe.WhyNoAnswerAsync(own.Plug(1), TimeSpan.FromSeconds(5), default);
        }));
        Assert.All(faultsFound, fault => Assert.Null(fault));
    }

    /// <summary>After a host's reboot all members check at once, and the chassis then needs three seconds for each answer.</summary>
    [Fact, Trait("Length", "Long")]
    public async Task Three_members_that_check_a_slow_chassis_together_all_find_it_ready()
    {
        await using ModularServerChassis witness = Open(), rebooted = Open();
        _faults.Delay = TimeSpan.FromSeconds(1);
        foreach (var running in (ModularServerChassis[])[_chassis, witness]) await running.Plug(1).ReadAsync(Generous, default);

        var checks = await Task.WhenAll(new[] { witness, rebooted, _chassis }.Select(async (member, place) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(place));
            return await member.Plug(1).CheckAsync(MacsOfOne, new Timers().DevicePatience, default);
        }));
        Assert.All(checks, check => Assert.True(check.Ready, check.Detail));
    }

    /// <summary>After a power failure, the other members check the chassis and read a silent host's power without a pause.</summary>
    [Theory, Trait("Length", "Long")]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_slow_chassis_that_two_other_members_keep_busy_still_fences(int secondsForAnAnswer)
    {
        var timeout = new Timers().DevicePatience;
        await using ModularServerChassis witness = Open(), otherHost = Open();
        _faults.Delay = TimeSpan.FromSeconds(secondsForAnAnswer);
        foreach (var member in (ModularServerChassis[])[_chassis, witness, otherHost]) await member.Plug(1).ReadAsync(Generous, default);

        using var fenced = new CancellationTokenSource();
        Task[] others = [WatchAsync(witness), WatchAsync(otherHost), witness.Plug(2).CheckAsync(MacsOfOne, timeout, default)];
        var reading = Device.ReadAsync(timeout, default);
        var command = await Device.ForceOffAsync(Device.Stamp(), timeout, default);
        PowerReading[] proof = [await Device.ReadAsync(timeout, default), await Device.ReadAsync(timeout, default)];
        await fenced.CancelAsync();
        await Task.WhenAll([reading, .. others]);

        Assert.True(command.Result == SwitchResult.Answered, command.Detail);
        Assert.All(proof, one => Assert.True(one.Power == Power.Off, one.Detail));

        async Task WatchAsync(ModularServerChassis member)
        {
            while (!fenced.IsCancellationRequested) await member.Plug(1).ReadAsync(timeout, fenced.Token);
        }
    }

    [Fact]
    public async Task A_chassis_that_is_too_slow_for_a_fence_fails_the_check_which_names_the_key()
    {
        await Device.ReadAsync(Generous, default);
        _faults.Delay = Short * 6;
        var check = await Device.CheckAsync(MacsOfOne, Short, default);
        Assert.False(check.Ready);
        Assert.EndsWith("increase cluster.timers.device-patience", check.Detail, StringComparison.Ordinal);
    }

    private ModularServerChassis Open() => new(new ModularServerOptions(_agent.EndPoint, User, AuthProtocol.Sha1, null), Password);
}
