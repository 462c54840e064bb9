using ActorHa.Core;
using ActorHa.Lab.Devices;
using ActorHa.Ports;

namespace ActorHa.Drivers.Tests.Fencing;

public sealed class SmartPlugTests
{
    public static TheoryData<string> Drivers => ["shelly", "tasmota"];

    [Theory, MemberData(nameof(Drivers))]
    public async Task A_relay_that_says_off_while_power_flows_is_not_off(string driver)
    {
        await using var bench = new HttpDeviceBench(driver);
        bench.Device.Faults.IgnoresSet = true;
        Assert.Equal((SwitchResult.Answered, Power.Unknown), (await bench.OffAsync(), await bench.PowerAsync()));
    }

    [Theory, MemberData(nameof(Drivers))]
    public async Task No_load_behind_a_closed_relay_is_not_off_and_does_not_arm(string driver)
    {
        await using var bench = new HttpDeviceBench(driver);
        bench.Device.Blade.CutPower();
        Assert.Equal(Power.NoLoad, await bench.PowerAsync());
        Assert.True(await bench.CheckAsync() is { Ready: false, Shown: Power.NoLoad });
    }

    [Theory]
    [InlineData("shelly", "yes", Power.Unknown)]
    [InlineData("shelly", "no", Power.Off)]
    [InlineData("tasmota", "yes", Power.Unknown)]
    [InlineData("tasmota", "no", Power.Off)]
    public async Task The_relay_alone_counts_only_where_the_plug_is_configured_without_a_meter(string driver, string metering, Power power)
    {
        await using var bench = new HttpDeviceBench(driver, (options, _) => options["metering"] = metering);
        bench.Device.Distort = answer =>
        {
            answer["switch:0"]?.AsObject().Remove("apower");
            answer.AsObject().Remove("StatusSNS");
        };
        Assert.Equal(metering == "no", (await bench.CheckAsync()).Ready);
        await bench.OffAsync();
        Assert.Equal(power, await bench.PowerAsync());
    }

    [Theory]
    [InlineData("shelly", "Switch.GetConfig", """{ "initial_state": "on" }""", "initial_state")]
    [InlineData("shelly", "Switch.GetConfig", """{ "initial_state": "off", "auto_on": true }""", "auto_on")]
    [InlineData("shelly", "Schedule.List", """{ "jobs": [ { "enable": true, "calls": [ { "method": "switch.set" } ] } ] }""", "schedule")]
    [InlineData("shelly", "Script.List", """{ "scripts": [ { "enable": false, "running": true, "id": 4 } ] }""", "script 4")]
    [InlineData("shelly", "Script.List", """{ "scripts": [ { "enable": true, "name": "ble" } ] }""", "script \"ble\"")]
    [InlineData("tasmota", "PowerOnState", "1", "PowerOnState 3")]
    [InlineData("tasmota", "PowerOnState", "4", "PowerOnState 3")]
    [InlineData("tasmota", "PowerOnState", "5", "PowerOnState 3")]
    [InlineData("tasmota", "SetOption21", "\"OFF\"", "SetOption21 1")]
    [InlineData("tasmota", "PulseTime1", """{ "Set": 160 }""", "PulseTime1 0")]
    [InlineData("tasmota", "Rule1", """{ "State": "ON" }""", "Rule1 0")]
    [InlineData("tasmota", "Rule3", "\"ON\"", "Rule3 0")]
    [InlineData("tasmota", "Timers", "\"ON\"", "Timers 0")]
    [InlineData("tasmota", "PowerLock", "\"1\"", "PowerLock1 0")]
    [InlineData("tasmota", "PowerLock", "\"0001\"", "PowerLock1 0")]
    public async Task The_check_names_a_setting_that_would_block_or_undo_an_off(string driver, string setting, string value, string remedy)
    {
        await using var bench = new HttpDeviceBench(driver);
        (bench.Device is ShellySimulator shelly ? shelly.Settings : ((TasmotaSimulator)bench.Device).Settings)[setting] = value;
        var check = await bench.CheckAsync();
        Assert.Equal((false, 0), (check.Ready, bench.Device.Commands));
        Assert.Contains(remedy, check.Detail);
    }

    [Theory]
    [InlineData("0")]
    [InlineData("1110")]
    public async Task A_Tasmota_whose_own_relay_is_not_locked_is_ready(string locks)
    {
        await using var bench = new HttpDeviceBench("tasmota");
        ((TasmotaSimulator)bench.Device).Settings["PowerLock"] = $"\"{locks}\"";
        var check = await bench.CheckAsync();
        Assert.True(check.Ready, check.Detail);
        Assert.Equal((SwitchResult.Answered, Power.Off), (await bench.OffAsync(), await bench.PowerAsync()));
    }

    [Fact]
    public async Task A_Tasmota_from_before_the_locks_is_ready()
    {
        await using var bench = new HttpDeviceBench("tasmota");
        bench.Device.Distort = answer => answer["Status"]?.AsObject().Remove("PowerLock");
        Assert.True((await bench.CheckAsync()).Ready);
    }

    [Fact]
    public async Task A_Tasmota_that_has_stopped_measuring_since_the_last_check_does_not_hide_a_welded_contact()
    {
        await using var bench = new HttpDeviceBench("tasmota");
        Assert.True((await bench.CheckAsync()).Ready);
        (((TasmotaSimulator)bench.Device).Settings["SetOption21"], bench.Device.Faults.IgnoresSet) = ("\"OFF\"", true);
        Assert.Equal((SwitchResult.Answered, Power.Unknown), (await bench.OffAsync(), await bench.PowerAsync()));
    }

    [Theory]
    [InlineData("shelly", "Switch.GetConfig", """{ "initial_state": "off" }""", "restore_last", true)]
    [InlineData("shelly", "Schedule.List", """{"jobs": [{"enable": true, "calls": [{"method": "Shelly.Update"}]}]}""", "updates", false)]
    [InlineData("tasmota", "PowerOnState", "0", "PowerOnState 3", true)]
    [InlineData("tasmota", "SetOption0", "\"OFF\"", "SetOption0 1", true)]
    [InlineData("tasmota", "SaveData", "0", "SaveData 1", true)]
    [InlineData("tasmota", "SetOption65", "\"OFF\"", "SetOption65 1", false)]
    public async Task A_setting_that_does_not_hinder_fencing_is_a_warning(
        string driver, string setting, string value, string remedy, bool preventsArming)
    {
        await using var bench = new HttpDeviceBench(driver);
        Assert.Null((await bench.CheckAsync()).Warning);
        (bench.Device is ShellySimulator shelly ? shelly.Settings : ((TasmotaSimulator)bench.Device).Settings)[setting] = value;
        var check = await bench.CheckAsync();
        Assert.Equal((true, preventsArming), (check.Ready, check.PreventsArming));
        Assert.Contains(remedy, check.Warning);
    }

    [Fact]
    public async Task The_manuals_line_for_Tasmota_has_every_remedy_of_the_check_and_a_time_server()
    {
        await using var bench = new HttpDeviceBench("tasmota");
        var settings = ((TasmotaSimulator)bench.Device).Settings;
        foreach (var name in new[] { "PowerOnState", "SaveData" }) settings[name] = "0";
        foreach (var name in new[] { "SetOption0", "SetOption21", "SetOption65" }) settings[name] = "\"OFF\"";
        foreach (var name in new[] { "Rule1", "Rule2", "Rule3", "Timers" }) settings[name] = "\"ON\"";
        settings["PowerLock"] = "\"1\"";
        settings["PulseTime1"] = "160";
        var remedies = (await bench.CheckAsync()).Detail.Split("; ").Select(harm => harm.Split(": run ")[1]).ToList();
        var manual = await File.ReadAllLinesAsync(Journal.Programs.InRepository("docs/fencing.md"));
        var commands = manual.Single(line => line.StartsWith("Backlog ", StringComparison.Ordinal))["Backlog ".Length..].Split("; ");
        Assert.Equal(settings.Count, remedies.Count);
        Assert.Empty(remedies.Except(commands));
        Assert.Contains(commands, command => command.StartsWith("NtpServer1 ", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("yes", Power.Unknown)]
    [InlineData("no", Power.Off)]
    public async Task The_load_of_a_strips_other_outlets_is_ignored_only_without_metering(string metering, Power power)
    {
        await using var bench = new HttpDeviceBench("tasmota", (options, _) => options["metering"] = metering);
        ((TasmotaSimulator)bench.Device).OtherWatts = 14;
        Assert.Equal((SwitchResult.Answered, power), (await bench.OffAsync(), await bench.PowerAsync()));
    }

    [Fact]
    public async Task A_Shelly_of_the_first_generation_is_named()
    {
        await using var bench = new HttpDeviceBench("shelly", (_, device) => ((ShellySimulator)device).IsFirstGeneration = true);
        Assert.Contains("first-generation Shelly", (await bench.CheckAsync()).Detail);
    }

    [Fact]
    public async Task A_Shelly_is_asked_for_one_nonce_and_for_another_when_it_has_dropped_that()
    {
        await using var bench = new HttpDeviceBench("shelly");
        var plug = (ShellySimulator)bench.Device;
        for (var i = 0; i < 3; i++) await bench.CheckAsync();
        Assert.Single(plug.Nonces);
        plug.Nonces.Clear();
        Assert.Equal((SwitchResult.Answered, 1, 1), (await bench.OffAsync(), plug.Commands, plug.Nonces.Count));
    }

    [Fact]
    public async Task A_Shelly_that_redirects_to_HTTPS_is_answered_with_the_key()
    {
        await using var bench = new HttpDeviceBench("shelly", (_, device) => device.Redirect = _ => "https://127.0.0.1/rpc");
        Assert.Contains("set https = yes", (await bench.CheckAsync()).Detail);
    }

    [Theory]
    [InlineData("ON", "OFF", Power.On)]
    [InlineData("OFF", "OFF", Power.Unknown)]
    public async Task Changed_state_texts_of_a_Tasmota_never_make_a_running_host_read_as_off(string off, string on, Power power)
    {
        await using var bench = new HttpDeviceBench("tasmota", (options, _) => options["metering"] = "no");
        Assert.True((await bench.CheckAsync()).Ready);
        ((TasmotaSimulator)bench.Device).Words = (off, on);
        Assert.Equal(power, await bench.PowerAsync());
    }
}
