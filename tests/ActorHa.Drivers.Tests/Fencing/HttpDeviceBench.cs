using ActorHa.Core;
using ActorHa.Drivers.Fencing.Plugs;
using ActorHa.Drivers.Fencing.Redfish;
using ActorHa.Drivers.Tests.Fencing.Contract;
using ActorHa.Lab.Devices;
using ActorHa.Ports;

namespace ActorHa.Drivers.Tests.Fencing;

/// <summary>A driver with its simulated device, and a clock that the test can advance.</summary>
internal sealed class HttpDeviceBench : TimeProvider, IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private long _ahead;

    /// <param name="driver">The driver's name.</param>
    /// <param name="change">Changes its options, once the device listens.</param>
    /// <param name="quirk">The name of the device's quirk.</param>
    /// <param name="time">The driver's clock in place of this one.</param>
    public HttpDeviceBench(
        string driver,
        Action<Dictionary<string, string>, HttpDeviceSimulator>? change = null,
        string? quirk = null,
        TimeProvider? time = null)
    {
        World = new(driver, Patience, quirk is null ? null : DeviceQuirk.Named(quirk));
        var (options, password) = (World.Options.ToDictionary(), HttpDeviceSimulator.UsualPassword);
        change?.Invoke(options, World.Device);
        Driver = driver switch
        {
            "redfish" => new RedfishDevice(options, password, options.GetValueOrDefault("plug", "-"), time ?? this),
            "shelly" => new ShellyPlug(options, password, World.Plug, time ?? this),
            _ => new TasmotaPlug(options, password, World.Plug, time ?? this),
        };
        Driver.Expect(HttpWorld.Host, new(1));
    }

    public HttpWorld World { get; }

    public IFenceDevice Driver { get; }

    public HttpDeviceSimulator Device => World.Device;

    public RedfishSimulator Bmc => (RedfishSimulator)Device;

    public async Task<Power> PowerAsync() => (await Driver.ReadAsync(Patience, default)).Power;

    public async Task<SwitchResult> OffAsync(SwitchStamp? stamp = null) =>
        (await Driver.ForceOffAsync(stamp ?? Driver.Stamp(), Patience, default)).Result;

    public Task<ProtectionCheck> CheckAsync() => Driver.CheckAsync([], Patience, default);

    public void Advance(TimeSpan time) => _ahead += (long)(time.TotalSeconds * TimestampFrequency);

    public override long GetTimestamp() => base.GetTimestamp() + _ahead;

    public async ValueTask DisposeAsync()
    {
        await Driver.DisposeAsync();
        await World.DisposeAsync();
    }
}
