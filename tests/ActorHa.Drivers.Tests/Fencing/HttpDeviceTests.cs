using System.Text.Json.Nodes;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.Http;
using ActorHa.Drivers.Fencing.Plugs;
using ActorHa.Ports;

namespace ActorHa.Drivers.Tests.Fencing;

/// <summary>What Redfish and both smart plugs promise beyond the contract.</summary>
public sealed class HttpDeviceTests
{
    public static TheoryData<string> Drivers => ["redfish", "shelly", "tasmota"];

    [Theory, MemberData(nameof(Drivers))]
    public async Task The_other_hosts_device_at_this_address_is_neither_believed_nor_switched(string driver)
    {
        await using var bench = new HttpDeviceBench(driver);
        Assert.True((await bench.CheckAsync()).Ready);
        bench.Device.Blade = new WorldBlade(2);
        Assert.NotEqual(SwitchResult.Answered, await bench.OffAsync());
        Assert.Equal((0, true), (bench.Device.Commands, bench.World.HasPower));
        bench.World.HasPower = false;
        Assert.Equal(Power.Unknown, await bench.PowerAsync());
        Assert.True(await bench.CheckAsync() is { Ready: false, Wrong: true });
    }

    [Theory, MemberData(nameof(Drivers))]
    public async Task No_command_is_sent_under_an_old_stamp_also_if_it_grew_old_during_the_last_reading(string driver)
    {
        await using var bench = new HttpDeviceBench(driver);
        var stamp = bench.Driver.Stamp();
        bench.Device.Distort = _ => bench.Advance(HttpFenceDevice.LatestCommand);
        Assert.Equal((SwitchResult.NotSent, 0), (await bench.OffAsync(stamp), bench.Device.Commands));
    }

    [Theory, MemberData(nameof(Drivers))]
    public async Task A_wrong_password_is_named_and_not_shown(string driver)
    {
        await using var bench = new HttpDeviceBench(driver, (_, device) => device.Password = "another");
        var check = await bench.CheckAsync();
        Assert.Equal((false, false), (check.Ready, check.Wrong));
        Assert.Contains("the password", check.Detail);
        Assert.DoesNotContain(Lab.Devices.HttpDeviceSimulator.UsualPassword, check.Detail);
    }

    [Fact]
    public async Task A_refused_password_comes_with_what_is_odd_about_it()
    {
        await using var world = new Contract.HttpWorld("tasmota", TimeSpan.Zero);
        await using var plug = new TasmotaPlug(world.Options.ToDictionary(), "switchThePower ", world.Plug);
        var check = await plug.CheckAsync([], HttpFenceDevice.MaxTimeout, default);
        Assert.EndsWith("(check the password: it ends with a space)", check.Detail);
    }

    [Fact]
    public async Task A_wrong_password_does_not_use_up_the_nonces_of_a_shelly()
    {
        await using var bench = new HttpDeviceBench("shelly", (_, device) => device.Password = "another");
        for (var i = 0; i < 20; i++) await bench.PowerAsync();
        Assert.InRange(((Lab.Devices.ShellySimulator)bench.Device).Nonces.Count, 1, 4);
        bench.Device.Password = Lab.Devices.HttpDeviceSimulator.UsualPassword;
        bench.Advance(TimeSpan.FromMinutes(15));
        Assert.Equal(Core.Power.On, await bench.PowerAsync());
    }

    [Theory, MemberData(nameof(Drivers))]
    public async Task Answers_with_a_random_field_replaced_never_throw_and_never_call_a_running_host_off(string driver)
    {
        await using var bench = new HttpDeviceBench(driver);
        var random = new Random(53);
        string[] values = ["null", "0", "-1e400", "true", "false", "\"\"", "\"Off\"", "\"OFF\"", "\"//192.0.2.9/\"", "[]", "[0]", "{}"];
        await bench.CheckAsync();
        var isFirst = true;
        bench.Device.Distort = answer =>
        {
            if (!isFirst || random.Next(2) == 0) return;
            isFirst = false;
            var fields = Fields(answer).ToList();
            var (owner, name) = fields[random.Next(fields.Count)];
            owner[name] = JsonNode.Parse(values[random.Next(values.Length)]);
        };
        for (var i = 0; i < 150; i++)
        {
            isFirst = true;
            Assert.NotEqual(Power.Off, await bench.PowerAsync());
            isFirst = true;
            Assert.NotEqual("", (await bench.CheckAsync()).Detail);
            // A chassis whose state was not reported at a check is no second opinion until the next one.
            isFirst = false;
            await bench.CheckAsync();
        }

        static IEnumerable<(JsonObject, string)> Fields(JsonNode? node) => node is JsonObject owner
            ? owner.SelectMany(field => Fields(field.Value).Append((owner, field.Key)))
            : [];
    }
}
