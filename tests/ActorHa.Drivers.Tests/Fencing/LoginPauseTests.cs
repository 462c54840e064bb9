using ActorHa.Core;
using ActorHa.Drivers.Fencing.Redfish;
using ActorHa.Lab.Devices;
using ActorHa.Ports;

namespace ActorHa.Drivers.Tests.Fencing;

/// <summary>Power commands during the pause after refused logins. <see cref="IpmiSessionTests"/> has those of IPMI.</summary>
public sealed class LoginPauseTests
{
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(30);

    public static TheoryData<string> Drivers => ["redfish", "shelly"];

    [Theory, MemberData(nameof(Drivers))]
    public async Task A_device_that_accepts_the_password_again_gets_a_power_off_and_the_readings_for_its_proof(string driver)
    {
        await using var bench = await PausedAsync(driver);
        bench.Device.Password = HttpDeviceSimulator.UsualPassword;
        Assert.Equal(Power.Unknown, await bench.PowerAsync());
        Assert.False((await bench.CheckAsync()).Ready);

        Assert.Equal(SwitchResult.Answered, await bench.OffAsync());
        Assert.Equal(Power.Off, await bench.PowerAsync());
    }

    [Theory, MemberData(nameof(Drivers))]
    public async Task A_power_on_gets_its_login_after_that_of_a_power_off_was_refused(string driver)
    {
        await using var bench = await PausedAsync(driver);
        Assert.Equal(SwitchResult.Unanswered, await bench.OffAsync());
        bench.World.HasPower = false;
        bench.Device.Password = HttpDeviceSimulator.UsualPassword;

        Assert.Equal(SwitchResult.Answered, (await bench.Driver.PowerOnAsync(Generous, default)).Result);
        Assert.Equal(Power.On, await bench.PowerAsync());
    }

    [Theory, MemberData(nameof(Drivers))]
    public async Task An_order_whose_login_was_refused_waits_and_the_next_order_does_not(string driver)
    {
        await using var bench = await PausedAsync(driver);
        bench.Driver.NameOrder("drill");
        Assert.Equal(SwitchResult.Unanswered, await bench.OffAsync());
        bench.Device.Password = HttpDeviceSimulator.UsualPassword;
        Assert.Equal(SwitchResult.Unanswered, await bench.OffAsync());

        bench.Driver.NameOrder("fence");
        Assert.Equal(SwitchResult.Answered, await bench.OffAsync());
    }

    [Fact]
    public async Task A_fence_that_is_repeated_for_hours_logs_in_every_quarter_of_an_hour_until_the_password_is_accepted()
    {
        await using var bench = await PausedAsync("redfish");
        var before = bench.Bmc.Logins;
        for (var minutes = 0; minutes < 180; minutes += 5)
        {
            bench.Driver.NameOrder("fence");
            await bench.OffAsync();
            await bench.PowerAsync();
            bench.Advance(TimeSpan.FromMinutes(5));
        }
        Assert.Equal(180 / 15, bench.Bmc.Logins - before);

        bench.Device.Password = HttpDeviceSimulator.UsualPassword;
        Assert.Equal(SwitchResult.Answered, await bench.OffAsync());
    }

    /// <summary>A driver at the beginning of its long pause.</summary>
    private static async Task<HttpDeviceBench> PausedAsync(string driver)
    {
        var bench = new HttpDeviceBench(driver, (_, device) => device.Password = "another");
        await bench.PowerAsync();
        // Before that, Redfish doubts the Off of a host that it has never read as On.
        bench.Advance(RedfishDevice.StaleFor);
        await bench.PowerAsync();
        return bench;
    }
}
