using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Fencing;
using ActorHa.Hooks;
using ActorHa.Ports;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Checks;

namespace ActorHa.Cli.Setup;

/// <summary>Reads the power state of the hosts' plugs, to try address, user and password. Nothing is switched.</summary>
internal static class FenceDeviceTrial
{
    private static readonly TimeSpan ShortestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A finding for each device that fails, with the device as its subject. Missing agents have a check of their own.</summary>
    /// <param name="host">This machine.</param>
    /// <param name="config">The cluster.</param>
    /// <param name="self">
    /// The member's own plugs are not tried: it never fences itself, and many BMCs cannot be reached from their own host.
    /// </param>
    /// <param name="secrets">The passwords.</param>
    /// <param name="cancel">Ends the trial.</param>
    public static async Task<IReadOnlyList<FindingDto>> RunAsync(
        LocalMachine host, ClusterConfig config, MemberName self, IReadOnlyDictionary<string, Secret> secrets, CancellationToken cancel)
    {
        await using var registry = Registry(host, secrets);
        var devices = config.Hosts.Where(other => other.Key != self && config.MayFence(self))
            .SelectMany(other => other.Value.Fencing.SelectMany(level => level.Plugs))
            .Where(plug => FenceChecks.MissingProgram(host, config.Devices[plug.Device]) is null)
            .ToLookup(plug => plug.Device, plug => registry.Make(plug.Device, config.Devices[plug.Device], plug.Plug));
        var findings = await Task.WhenAll(devices.Select(async device =>
            await WhyNoAnswerAsync(device, Timeout(config), cancel) is { } fault ? Finding(device.Key, fault) : null));
        return [.. findings.OfType<FindingDto>()];

        FindingDto Finding(string device, FenceDeviceFault fault)
        {
            var text = $"the fence device {device} cannot be read: {fault.Why}";
            if (!fault.MayBePassword)
                return new("fence-device", device, IsSerious: true, text, $"check the device, its network and cluster.devices.{device}");
            var names = DeviceSecrets.Of(device, config.Devices[device]).ToList();
            var oddity = names.Select(name => PasswordFileCheck.Oddity(secrets.GetValueOrDefault(name)?.RevealText())).OfType<string>();
            var hint = string.Concat(oddity.Take(1).Select(odd => $" (check the password: {odd})"));
            var files = string.Concat(names.Select(name => $", and {new SetupFiles(host).PasswordFile(name)}"));
            var fix = $"check cluster.devices.{device}{files} on each member; a corrected password needs no restart";
            return new("fence-device", device, IsSerious: true, text + hint, fix);
        }
    }

    /// <summary>The power of each other host. It is on if any of its plugs says so, and off only if all do.</summary>
    public static async Task<Dictionary<MemberName, Power>> ReadPowerAsync(
        LocalMachine host, ClusterConfig config, MemberName self, IReadOnlyDictionary<string, Secret> secrets, CancellationToken cancel)
    {
        await using var registry = Registry(host, secrets);
        Dictionary<MemberName, Power> power = [];
        foreach (var (other, settings) in config.Hosts.Remove(self))
        {
            var levels = await Task.WhenAll(settings.Fencing.Select(level => Task.WhenAll(level.Plugs.Select(async plug =>
            {
                await using var device = registry.Make(plug.Device, config.Devices[plug.Device], plug.Plug);
                return (await device.ReadAsync(Timeout(config), cancel)).Power;
            }))));
            power[other] = Combine([.. levels.SelectMany(plugs => plugs)]);
        }

        return power;
    }

    /// <summary>For each request. It is never shorter than the agent's.</summary>
    private static TimeSpan Timeout(ClusterConfig config) =>
        config.Timers.DevicePatience > ShortestTimeout ? config.Timers.DevicePatience : ShortestTimeout;

    private static Power Combine(Power[] plugs)
    {
        if (plugs.Contains(Power.On)) return Power.On;
        return plugs.Length > 0 && plugs.All(plug => plug == Power.Off) ? Power.Off : Power.Unknown;
    }

    private static FenceDeviceRegistry Registry(LocalMachine host, IReadOnlyDictionary<string, Secret> secrets) => new(secrets)
    {
        AgentFolder = host.At("/usr/sbin"),
        IpmiProgram = host.At(FenceAgentPackage.IpmiTool),
    };

    /// <summary>Tries one plug after the other, and only until one fails: a BMC may lock a user out after a few wrong passwords.</summary>
    private static async Task<FenceDeviceFault?> WhyNoAnswerAsync(
        IEnumerable<IFenceDevice> plugs, TimeSpan timeout, CancellationToken cancel)
    {
        FenceDeviceFault? why = null;
        foreach (var plug in plugs)
        {
            await using (plug) why ??= await FenceProbe.WhyNoAnswerAsync(plug, timeout, cancel);
        }

        return why;
    }
}
