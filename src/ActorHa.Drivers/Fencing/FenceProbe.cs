using System.Diagnostics;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.FenceAgent;
using ActorHa.Drivers.Fencing.Http;
using ActorHa.Drivers.Fencing.Ipmi;
using ActorHa.Drivers.Fencing.ModularServer;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Drivers.Fencing;

/// <summary>Tries devices without switching anything.</summary>
public static class FenceProbe
{
    /// <summary>Why the plug cannot be read; null if it can. The host behind it need not be known.</summary>
    public static async Task<FenceDeviceFault?> WhyNoAnswerAsync(IFenceDevice device, TimeSpan timeout, CancellationToken cancel)
    {
        if (device is HttpFenceDevice http) return await http.WhyNoAnswerAsync(timeout, cancel);
        if (device is IpmiBmc bmc) return await bmc.WhyNoAnswerAsync(timeout, cancel);
        var reading = device is ModularServerDevice blade
            ? (await blade.ReadForCheckAsync(timeout, cancel)).Reading
            : await device.ReadAsync(timeout, cancel);
        // A chassis may ignore a request with a wrong privacy password, and a fence agent does not say why it has failed.
        return reading.Power == Power.Unknown ? new(reading.Detail, MayBePassword: true) : null;
    }

    /// <summary>Asks the host's plugs what a check and a reading ask, over new connections, and keeps the answers.</summary>
    public static async Task<FenceProbeDto> RunAsync(
        ClusterState s, MemberName host, IReadOnlyDictionary<string, Secret> secrets, CancellationToken cancel)
    {
        var (macs, hardware) = (s.Host(host).Macs, HardwareRules.Distinguishing(s, host));
        List<PlugProbeDto> plugs = [];
        foreach (var plug in s.Config.Hosts[host].Fencing.SelectMany(level => level.Plugs))
        {
            // Each plug gets its own registry, so that no cached answer is missing from its recording.
            await using var registry = new FenceDeviceRegistry(secrets);
            var config = s.Config.Devices[plug.Device];
            await using var device = registry.Make(plug.Device, config, plug.Plug);
            device.Expect(hardware, s.Host(host).Joined);
            device.Exclude(HardwareRules.UuidsOfOthers(s, host));
            var passwords = DeviceSecrets.Of(plug.Device, config).Select(name => secrets.GetValueOrDefault(name)?.RevealText() ?? "");
            var steps = await StepsAsync(device, macs, passwords, s.Config.Timers.DevicePatience, cancel);
            plugs.Add(new(plug.Device, config.Driver, config.Options, plug.Plug, steps));
        }
        return new(host.Value, macs, hardware?.Uuid ?? "", hardware?.Serial ?? "", plugs);
    }

    internal static async Task<IReadOnlyList<ProbeStepDto>> StepsAsync(
        IFenceDevice device, IReadOnlyList<string> macs, IEnumerable<string> passwords, TimeSpan timeout, CancellationToken cancel)
    {
        var redactor = new SecretRedactor(passwords);
        return [await StepAsync("check", CheckAsync), await StepAsync("power", ReadAsync)];

        async Task<(string, string)> CheckAsync()
        {
            var check = await device.InspectAsync(macs, timeout, cancel);
            var warning = check.Warning is null ? "" : $"; warning: {check.Warning}";
            return (check.Ready ? ProbeStepDto.Ready : "not ready", check.Detail + warning);
        }

        async Task<(string, string)> ReadAsync()
        {
            var reading = await device.ReadAsync(timeout, cancel);
            return ($"{reading.Power}".ToLowerInvariant(), reading.Detail);
        }

        async Task<ProbeStepDto> StepAsync(string name, Func<Task<(string Result, string Detail)>> ask)
        {
            var began = Stopwatch.StartNew();
            var ((result, detail), exchanges) = await FenceDeviceTrace.OfAsync(ask);
            return new(name, [.. exchanges.Select(Clean)], result, redactor.Clean(detail), began.ElapsedMilliseconds);
        }

        DeviceExchangeDto Clean(DeviceExchangeDto exchange) => exchange with
        {
            Answer = redactor.Clean(exchange.Answer),
            Headers = exchange.Headers?.ToDictionary(header => header.Key, header => redactor.Clean(header.Value)),
        };
    }
}
