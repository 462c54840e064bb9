using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.FenceAgent;
using ActorHa.Drivers.Fencing.Ipmi;
using ActorHa.Drivers.Fencing.ModularServer;
using ActorHa.Drivers.Fencing.Plugs;
using ActorHa.Drivers.Fencing.Redfish;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing;

/// <summary>Creates fence devices by driver name. A new kind of device needs a folder and a line here.</summary>
/// <param name="secrets">The secrets by their names in <c>member.secrets</c>. A device keeps the values that it was created with.</param>
/// <param name="warn">Receives a device's name and a warning about its settings.</param>
public sealed class FenceDeviceRegistry(IReadOnlyDictionary<string, Secret> secrets, Action<string, string>? warn = null) : IAsyncDisposable
{
    private static readonly Dictionary<string, Func<FenceDeviceRegistry, string, DeviceConfig, string, IFenceDevice>> Factories = new()
    {
        ["modular-server"] = (r, name, device, plug) => r.ModularServer(name, device, plug),
        ["fence-agent"] = (r, name, device, plug) => r.FenceAgent(name, device, plug),
        ["ipmi"] = (r, name, device, plug) => r.WithPassword(name, device, password => r.Ipmi(device, plug, password!)),
        ["redfish"] = (r, name, device, plug) =>
            r.WithPassword(name, device, password => new RedfishDevice(device.Options, password!, plug)),
        ["shelly"] = (r, name, device, plug) => r.WithPassword(name, device, password => new ShellyPlug(device.Options, password, plug)),
        ["tasmota"] = (r, name, device, plug) => r.WithPassword(name, device, password => new TasmotaPlug(device.Options, password, plug)),
    };

    private readonly Dictionary<(string Name, DeviceConfig Config, Secret Passwords), IAsyncDisposable> _shared = [];

    /// <summary>Names of all drivers; contract tests run over them.</summary>
    public static IReadOnlyCollection<string> Drivers => Factories.Keys;

    /// <summary>Where the programs of fence agents are.</summary>
    public string AgentFolder { get; init; } = FenceAgentRunner.Folder;

    /// <summary>The path of ipmitool.</summary>
    public string IpmiProgram { get; init; } = FenceAgentPackage.IpmiTool;

    /// <summary>Creates a plug's device. If that fails, the result answers every call with the reason.</summary>
    public IFenceDevice Make(string name, DeviceConfig device, string plug)
    {
        if (!Factories.TryGetValue(device.Driver, out var make))
            return new UnavailableFenceDevice($"{name}: there is no fence driver \"{device.Driver}\"");
        try
        {
            return make(this, name, device, plug);
        }
        catch (Exception e) when (e is FormatException or ArgumentException)
        {
            return new UnavailableFenceDevice($"{name}: {e.Message}");
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var shared in _shared.Values) await shared.DisposeAsync();
    }

    private IFenceDevice ModularServer(string name, DeviceConfig device, string plug)
    {
        if (Lacks(name, device) is { } lacks) return lacks;
        if (!int.TryParse(plug, out var slot)) return new UnavailableFenceDevice($"{name}: plug \"{plug}\" is not a slot number");
        return Shared(name, device, () => Chassis(name, device)).Plug(slot);
    }

    private ModularServerChassis Chassis(string name, DeviceConfig device)
    {
        var options = ModularServerOptions.Parse(device.Options);
        foreach (var weak in options.Warnings) warn?.Invoke(name, weak);
        var privacy = secrets.GetValueOrDefault($"{name}-privacy-password");
        return new ModularServerChassis(options, PasswordOf(name), privacyPassword: privacy?.RevealText());
    }

    private IFenceDevice FenceAgent(string name, DeviceConfig device, string plug)
    {
        var options = FenceAgentOptions.Parse(device.Options);
        if (NonPowerFenceAgents.WhyNot(options.Agent) is { } why)
            return new UnavailableFenceDevice($"{name}: {options.Agent} cannot be used for fencing: {why}");
        if (Lacks(name, device) is { } lacks) return lacks;
        var secretValues = options.Secrets.ToDictionary(o => o, o => secrets[MemberSettings.SecretName(name, o)].RevealText());
        return Shared(name, device, () => new FenceAgentRunner(options, secretValues, AgentFolder)).Plug(plug);
    }

    private IpmiBmc Ipmi(DeviceConfig device, string address, string password) =>
        new(IpmiOptions.Parse(device.Options) with { Program = IpmiProgram }, address, password, BootClock.Instance);

    /// <summary>The password is null for a device that needs none.</summary>
    private IFenceDevice WithPassword(string name, DeviceConfig device, Func<string?, IFenceDevice> make) =>
        Lacks(name, device) ?? make(DeviceSecrets.Of(name, device).Any() ? PasswordOf(name) : null);

    private string PasswordOf(string name) => secrets[$"{name}-password"].RevealText();

    /// <summary>A placeholder that names the device's passwords that this member lacks; null if it has them all.</summary>
    private UnavailableFenceDevice? Lacks(string name, DeviceConfig device)
    {
        var missing = DeviceSecrets.Of(name, device).Where(s => !secrets.ContainsKey(s)).Select(s => $"{s}-file").ToArray();
        return missing.Length > 0 ? new UnavailableFenceDevice($"{name}: this member has no {string.Join(", ", missing)}") : null;
    }

    /// <summary>Returns the one instance that all plugs of a device share, so that the device gets one request at a time.</summary>
    private T Shared<T>(string name, DeviceConfig device, Func<T> make) where T : IAsyncDisposable
    {
        var key = (name, device, new Secret(string.Join('\n', DeviceSecrets.Of(name, device).Select(s => secrets[s].RevealText()))));
        if (!_shared.TryGetValue(key, out var shared)) _shared[key] = shared = make();
        return (T)shared;
    }
}

/// <summary>The placeholder for a fence device that cannot be created. It gives the reason, and never reports power off.</summary>
public sealed class UnavailableFenceDevice(string why) : IFenceDevice
{
    /// <inheritdoc/>
    public string Name => why;

    /// <inheritdoc/>
    public Task<PowerReading> ReadAsync(TimeSpan patience, CancellationToken cancel) => Task.FromResult(PowerReading.Unknown(why));

    /// <inheritdoc/>
    public SwitchStamp? Stamp() => null;

    /// <inheritdoc/>
    public Task<SwitchAnswer> ForceOffAsync(SwitchStamp? stamp, TimeSpan patience, CancellationToken cancel) =>
        Task.FromResult(new SwitchAnswer(SwitchResult.NotSent, why));

    /// <inheritdoc/>
    public Task<SwitchAnswer> PowerOnAsync(TimeSpan patience, CancellationToken cancel) =>
        Task.FromResult(new SwitchAnswer(SwitchResult.NotSent, why));

    /// <inheritdoc/>
    public Task<ProtectionCheck> CheckAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel) =>
        Task.FromResult(new ProtectionCheck(false, why, TimeSpan.Zero));

    /// <inheritdoc/>
    public Task<ProtectionCheck> InspectAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel) =>
        CheckAsync(hostMacs, patience, cancel);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
