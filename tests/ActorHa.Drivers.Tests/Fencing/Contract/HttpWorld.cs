using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using ActorHa.Core;
using ActorHa.Lab.Chassis;
using ActorHa.Lab.Devices;

namespace ActorHa.Drivers.Tests.Fencing.Contract;

/// <summary>A simulated BMC or smart plug on a loopback port, with the host in slot 1.</summary>
internal sealed class HttpWorld : DriverWorld
{
    private readonly Queue<string> _odd = new(["null", "\"\"", "0", "\"PoweringOff\"", "\"Paused\"", "\"off\"", "[]"]);
    private readonly TimeSpan _timeout;
    private readonly string? _key;

    public HttpWorld(string driver, TimeSpan timeout, DeviceQuirk? quirk = null)
    {
        var (blade, faults) = (new WorldBlade(1), new ChassisFaults());
        (_timeout, Plug) = (timeout, driver == "shelly" ? "0" : "1");
        Device = driver switch
        {
            "redfish" => new RedfishSimulator(blade, faults),
            "shelly" => new ShellySimulator(blade, faults),
            _ => new TasmotaSimulator(blade, faults),
        };
        quirk?.Apply(Device);
        _key = quirk?.Key;
        Device.Start(new(IPAddress.Loopback, 0));
    }

    public static HostHardware Host { get; } = new(RedfishSimulator.UuidOf(1), "SN-1", HasBattery: false);

    public HttpDeviceSimulator Device { get; }

    public override string Plug { get; }

    public override IEnumerable<(string, string)> Options =>
    [
        ("address", "127.0.0.1"), ("port", $"{Device.Port}"),
        .. Device is RedfishSimulator
            ? new[] { ("user", RedfishSimulator.User), ("timeout-ms", $"{_timeout.TotalMilliseconds}") }
            : [("mac", PlugSimulator.MacOf(1).Replace(":", "")), ("metering", "yes")],
        .. Device.Certificate?.GetCertHashString(HashAlgorithmName.SHA256) is { } hash
            ? new[] { ("fingerprint", hash.ToLowerInvariant()) }
            : [],
        .. _key is null ? [] : new[] { (_key, "yes") },
    ];

    public override bool HasPower
    {
        get => Device.Blade.HasPower;
        set
        {
            if (value) Device.Blade.RestorePower();
            else Device.Blade.CutPower();
            if (Device is PlugSimulator plug) plug.IsOn = value;
        }
    }

    public override void Darken() => Device.Faults.Silent = true;

    public override void Delay(TimeSpan by) => Device.Faults.Delay = by;

    public override bool Blur()
    {
        if (!_odd.TryDequeue(out var state)) return false;
        Device.Distort = answer =>
        {
            if (answer["PowerState"] is not null) answer["PowerState"] = JsonNode.Parse(state);
            if (answer["switch:0"] is { } relay) relay["output"] = JsonNode.Parse(state);
            if (answer["StatusSTS"] is { } relays) relays["POWER"] = JsonNode.Parse(state);
        };
        return true;
    }

    public override ValueTask DisposeAsync() => Device.DisposeAsync();
}
