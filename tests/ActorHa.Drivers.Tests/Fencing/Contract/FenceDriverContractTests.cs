using System.Collections.Immutable;
using System.Diagnostics;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Fencing;
using ActorHa.Drivers.Fencing.Http;
using ActorHa.Drivers.Fencing.Ipmi;
using ActorHa.Drivers.Fencing.ModularServer;
using ActorHa.Drivers.Fencing.Redfish;
using ActorHa.Ports;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Fencing.Contract;

/// <summary>What <see cref="IFenceDevice"/> promises, asked of every driver in the registry, with every quirk.</summary>
public sealed class FenceDriverContractTests
{
    private const string Programs = "python3 " + IpmiWorld.Programs;

    /// <summary>With a device that answers: reached only when a test fails.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(25);

    /// <summary>With a device that does not.</summary>
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(2);

    /// <summary>Generous beside <see cref="Short"/>: a crowded machine, a check of several questions.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private static readonly string[] Macs = ["02:00:00:00:01:01"];

    [Fact]
    public void Every_fence_driver_has_a_contract_fixture() => Assert.Equal(FenceDeviceRegistry.Drivers.Order(), DriverWorld.Of.Keys.Order());

    [NeedsFact(Programs, root: true), Trait("Needs", "root")]
    public Task A_device_reads_the_power_and_switches_it_off_and_on() => Each(async (world, device) =>
    {
        Assert.Equal(Power.On, (await Read(device)).Power);
        Assert.Equal(SwitchResult.Answered, (await Off(device)).Result);
        await Comes(device, Power.Off);
        Assert.False(world.HasPower);
        var (first, second) = (await Read(device), await Read(device));
        Assert.Equal(first.Source, second.Source);
        Assert.NotEqual("", first.Source);
        Assert.Equal(SwitchResult.Answered, (await device.PowerOnAsync(Patience, default)).Result);
        await Comes(device, Power.On);
        Assert.True(world.HasPower);
    });

    [NeedsFact(Programs, root: true), Trait("Needs", "root")]
    public Task A_check_switches_nothing_and_is_ready_on_a_sound_device() => Each(async (world, device) =>
    {
        var check = await Check(device);
        Assert.True(check is { Ready: true, Wrong: false }, check.Detail);
        Assert.True(world.HasPower);
        Assert.InRange(check.RoundTrip, TimeSpan.FromTicks(1), Patience);
        Assert.Equal(device is ModularServerDevice or RedfishDevice or IpmiBmc, check.IdentifiesHost);
    });

    [NeedsFact(Programs, root: true), Trait("Needs", "root")]
    public Task A_silent_device_reports_unknown_power_within_the_timeout() => Each(Short, async (world, device) =>
    {
        await Comes(device, Power.On);
        var stamp = device.Stamp();
        world.HasPower = false;
        world.Darken();
        var reading = await InTime(() => device.ReadAsync(Short, default));
        Assert.Equal(Power.Unknown, reading.Power);
        Assert.NotEqual("", reading.Detail);
        Assert.Equal(SwitchResult.Unanswered, (await InTime(() => device.ForceOffAsync(stamp, Short, default))).Result);
        Assert.Equal(SwitchResult.Unanswered, (await InTime(() => device.PowerOnAsync(Short, default))).Result);
        Assert.False((await InTime(() => device.CheckAsync(Macs, Short, default))).Ready);
    });

    [NeedsFact(Programs, root: true), Trait("Needs", "root")]
    public Task An_unclear_power_state_is_never_reported_as_off() => Each(async (world, device) =>
    {
        var ways = 0;
        while (world.Blur())
        {
            ways++;
            Assert.DoesNotContain((await Read(device)).Power, new[] { Power.Off, Power.On });
        }
        Assert.InRange(ways, 3, 100);
    });

    [NeedsFact(Programs, root: true), Trait("Needs", "root")]
    public Task A_late_answer_is_never_used_for_the_next_request() => Each(Short, async (world, device) =>
    {
        await Comes(device, Power.On);
        world.HasPower = false;
        await Comes(device, Power.Off);
        world.Delay(Short + TimeSpan.FromSeconds(1));
        Assert.Equal(Power.Unknown, (await device.ReadAsync(Short, default)).Power);
        world.HasPower = true;
        world.Delay(TimeSpan.Zero);
        // Whatever comes from now on was asked after the power was on.
        Assert.NotEqual(Power.Off, (await Read(device)).Power);
        await Comes(device, Power.On);
    });

    [NeedsFact(Programs, root: true), Trait("Needs", "root")]
    public Task Without_a_stamp_nothing_is_sent() => Each(async (world, device) =>
    {
        Assert.Equal(SwitchResult.NotSent, (await device.ForceOffAsync(null, Patience, default)).Result);
        Assert.True(world.HasPower);
    });

    [NeedsFact(Programs, root: true), Trait("Needs", "root")]
    public async Task A_stamp_of_another_driver_is_rejected_as_a_programming_error() =>
        await Each(async (world, device) =>
        {
            await Assert.ThrowsAsync<ArgumentException>(() => device.ForceOffAsync(new Foreign(), Patience, default));
            Assert.True(world.HasPower);
        });

    /// <summary>A chassis or a fence agent's device may answer a wrong password with silence. The others refuse it.</summary>
    [NeedsFact(Programs, root: true), Trait("Needs", "root")]
    public Task Silence_points_to_an_odd_password_only_where_that_can_cause_it() => Each(Short, async (world, device) =>
    {
        world.Darken();
        var check = await device.CheckAsync(Macs, Short, default);
        var hasHint = check.Detail.EndsWith("(check the password: it ends with a space)", StringComparison.Ordinal);
        Assert.Equal(device is not (HttpFenceDevice or IpmiBmc), hasHint);
    }, new Secret("switchThePower "));

    [Fact]
    public async Task A_device_that_cannot_be_made_answers_with_the_reason()
    {
        foreach (var driver in FenceDeviceRegistry.Drivers.Append("pdu"))
        {
            await using var registry = new FenceDeviceRegistry(Secrets(new Secret("switchThePower")));
            var device =
                registry.Make("dev", new DeviceConfig(driver, ImmutableSortedDictionary<string, string>.Empty.Add("nonsense", "x")), "1");
            var reading = await Read(device);
            Assert.Equal(Power.Unknown, reading.Power);
            Assert.StartsWith("dev: ", reading.Detail, StringComparison.Ordinal);
            Assert.Equal(SwitchResult.NotSent, (await Off(device)).Result);
            Assert.False((await Check(device)).Ready);
        }
    }

    [NeedsFact(Programs, root: true), Trait("Needs", "root")]
    public async Task A_device_can_be_tried_before_its_host_is_known()
    {
        await Each(async (_, device) =>
        {
            device.Expect(null, Incarnation.None);
            Assert.Null(await FenceProbe.WhyNoAnswerAsync(device, Patience, default));
        });
        await Each(Short, async (world, device) =>
        {
            world.Darken();
            Assert.NotNull(await FenceProbe.WhyNoAnswerAsync(device, Short, default));
        });
    }

    private static Task Each(Func<DriverWorld, IFenceDevice, Task> act) => Each(Patience, act);

    private static Task Each(TimeSpan granted, Func<DriverWorld, IFenceDevice, Task> act, Secret? password = null) =>
        Task.WhenAll(DriverWorld.All.Select(async kind =>
        {
            await using var world = kind.Make(granted);
            await using var registry = new FenceDeviceRegistry(Secrets(password ?? world.Password)) { AgentFolder = world.AgentFolder };
            var options = world.Options.ToImmutableSortedDictionary(o => o.Item1, o => o.Item2, StringComparer.Ordinal);
            await using var device = registry.Make("dev", new DeviceConfig(kind.Driver, options), world.Plug);
            Assert.True(device is not UnavailableFenceDevice, device.Name);
            device.Expect(HttpWorld.Host, new(1));
            if (await Record.ExceptionAsync(() => act(world, device)) is { } failure) Assert.Fail($"{kind.Name}: {failure}");
        }));

    private static Task<PowerReading> Read(IFenceDevice device) => device.ReadAsync(Patience, default);

    private static Task<SwitchAnswer> Off(IFenceDevice device) => device.ForceOffAsync(device.Stamp(), Patience, default);

    private static Task<ProtectionCheck> Check(IFenceDevice device) => device.CheckAsync(Macs, Patience, default);

    private static async Task Comes(IFenceDevice device, Power power)
    {
        var began = Stopwatch.GetTimestamp();
        while ((await Read(device)).Power != power) Assert.True(Stopwatch.GetElapsedTime(began) < Bound, $"never {power}");
    }

    private static async Task<T> InTime<T>(Func<Task<T>> ask)
    {
        var began = Stopwatch.GetTimestamp();
        var answer = await ask();
        Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.Zero, Bound);
        return answer;
    }

    private static Dictionary<string, Secret> Secrets(Secret password) => new() { ["dev-password"] = password };

    private sealed record Foreign : SwitchStamp;
}
