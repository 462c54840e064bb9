using System.Text.Json;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.Http;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing.Plugs;

/// <summary>A smart plug's status from one answer. A value is null if the plug does not report it.</summary>
internal sealed record PlugStatus(string? Mac, bool? IsOn, double? Watts)
{
    /// <summary>The whole answer, which may also hold settings.</summary>
    public JsonElement Answer { get; init; }
}

/// <summary>A setting of a plug that does harm, with its remedy.</summary>
internal sealed record HarmfulPlugSetting(string Text, PlugSettingHarm Harm = PlugSettingHarm.BlocksFencing);

/// <summary>The harm that a plug's setting can do.</summary>
internal enum PlugSettingHarm
{
    /// <summary>The setting would block or undo a power-off.</summary>
    BlocksFencing,

    /// <summary>The host stays off after a power failure. Fencing works, so a plug that is armed stays so.</summary>
    LeavesHostOff,

    /// <summary>The plug may restart or reset itself, and then does not answer. That is only a warning.</summary>
    RestartsPlug,
}

/// <summary>One relay of a smart plug. It is off when the relay is open and, on a metering plug, no power flows.</summary>
public abstract class SmartPlug : HttpFenceDevice
{
    /// <summary>Meters show a few tenths without a load.</summary>
    public const double MaxWattsWhenOff = 0.5;

    /// <summary>Less than any running computer draws.</summary>
    public const double MinWattsWhenOn = 2;

    private readonly string _mac;

    private protected SmartPlug(IReadOnlyDictionary<string, string> options, string? password, TimeProvider? time)
        : base(password, TimeSpan.Zero, time)
    {
        Address = JsonEndpoint.AddressOf(options.GetValueOrDefault("https") == "yes" ? "https" : "http", options);
        (_mac, IsMetering) = (JsonEndpoint.Option(options, "mac"), JsonEndpoint.Option(options, "metering") == "yes");
    }

    private protected Uri Address { get; }

    private protected bool IsMetering { get; }

    private protected override string TimeoutKey => "cluster.timers.device-patience";

    private protected abstract Task<PlugStatus> StatusAsync(DeviceCall call);

    private protected abstract Task<SwitchAnswer> SetAsync(bool on, DeviceCall call);

    private protected abstract IAsyncEnumerable<HarmfulPlugSetting> BadSettingsAsync(PlugStatus status, DeviceCall call);

    private protected override async Task<PowerReading> ReadAsync(DeviceCall call) => Judge(await OwnStatusAsync(call));

    private protected override async Task<Func<Task<SwitchAnswer>>> PrepareAsync(bool on, DeviceCall call)
    {
        await OwnStatusAsync(call);
        return () => SetAsync(on, call);
    }

    private protected override async Task<ProtectionCheck> CheckAsync(DeviceCall call)
    {
        var status = await StatusAsync(call);
        var roundTrip = call.LastRoundTrip;
        ProtectionCheck Not(string why) => new(false, $"{Name}: {why}", roundTrip);
        if (WhyNotOwn(status) is { } other) return Not(other) with { Wrong = status.Mac is not null };
        var settings = await BadSettingsAsync(status, call).ToListAsync(call.Cancel);
        var remedies = string.Join("; ", settings.Select(setting => setting.Text));
        if (settings.Exists(setting => setting.Harm == PlugSettingHarm.BlocksFencing)) return Not(remedies);
        return Check(status, roundTrip) with
        {
            Warning = settings.Count > 0 ? $"{Name}: {remedies}" : null,
            PreventsArming = settings.Exists(setting => setting.Harm == PlugSettingHarm.LeavesHostOff),
        };
    }

    private ProtectionCheck Check(PlugStatus status, TimeSpan roundTrip)
    {
        var reading = Judge(status);
        if (reading.Power == Power.Unknown) return new(false, reading.Detail, roundTrip);
        if (reading.Power == Power.Off) return new(false, reading.Detail, roundTrip) { Shown = Power.Off };
        if (IsMetering && status.Watts is null)
            return new(false, $"{Name}: it reports no power: if it has no meter, set metering = no", roundTrip);
        // A meter that always says 0 proves nothing. This is also how a host looks that was shut down.
        if (IsMetering && Math.Abs(status.Watts ?? 0) < MinWattsWhenOn)
            return new(false, $"{reading.Detail}, too little for a running host", roundTrip) { Shown = Power.NoLoad };
        return new(true, reading.Detail, roundTrip) { Shown = Power.On };
    }

    private PowerReading Judge(PlugStatus status)
    {
        if (status.IsOn is not { } isOn) return PowerReading.Unknown($"{Name}: it does not report this relay");
        var detail = $"{Name}: the relay is {(isOn ? "on" : "off")}" + (status.Watts is { } watts ? $", {watts:0.#} W" : "");
        // Some meters count the other way round.
        var flows = IsMetering && Math.Abs(status.Watts ?? 0) > MaxWattsWhenOff;
        if (isOn) return new(IsMetering && status.Watts is not null && !flows ? Power.NoLoad : Power.On, _mac, detail);
        if (IsMetering && status.Watts is null) return PowerReading.Unknown($"{detail}, but it reports no power");
        return flows ? PowerReading.Unknown($"{detail}: power still flows") : new(Power.Off, _mac, detail);
    }

    /// <summary>DHCP may have given this address to the other host's plug since the last check.</summary>
    private async Task<PlugStatus> OwnStatusAsync(DeviceCall call)
    {
        var status = await StatusAsync(call);
        return WhyNotOwn(status) is { } why ? throw new FenceDeviceException(why) : status;
    }

    private string? WhyNotOwn(PlugStatus status)
    {
        if (status.Mac is null) return "it does not report its MAC address";
        var isOwn = status.Mac.Replace(":", "").Equals(_mac, StringComparison.OrdinalIgnoreCase);
        return isOwn ? null : $"another plug has this address: its MAC address is {PlainText.Short(status.Mac, 20)}, not {_mac}";
    }
}
