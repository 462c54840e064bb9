using System.Collections.Immutable;
using System.Text.Json;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Fencing;
using ActorHa.Drivers.Tests.Fencing.Contract;
using ActorHa.Lab.Devices;
using ActorHa.Ports.Api;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Fencing.Recordings;

/// <summary>
/// Each file of <c>actorha fence probe --record</c> in this folder is replayed, and must give the results that it states. To report a
/// wrong result, correct it in the file.
/// </summary>
[Trait("Needs", "root")]
public sealed class ReplayTests
{
    private const string Programs = "python3 unshare timeout";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(25);

    [NeedsFact(Programs, root: true)]
    public async Task The_recordings_in_this_folder_give_their_results()
    {
        var files = Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Fencing", "Recordings"), "*.json");
        Assert.NotEmpty(files);
        foreach (var file in files) await ReplayAsync(await File.ReadAllTextAsync(file));
    }

    [NeedsFact(Programs, root: true)]
    public Task A_probe_switches_nothing_keeps_no_secret_and_replays_alike() => Task.WhenAll(DriverWorld.All.Select(async kind =>
    {
        await using var world = kind.Make(Timeout);
        var probe = new FenceProbeDto("applejack", ["02:00:00:00:01:01"], HttpWorld.Host.Uuid, HttpWorld.Host.Serial, []);
        var options = world.Options.ToImmutableSortedDictionary(o => o.Item1, o => o.Item2, StringComparer.Ordinal);
        var steps = await ProbeAsync(probe, new(kind.Driver, options), world.Plug, world.AgentFolder, FenceAgentPackage.IpmiTool);
        Assert.Equal((kind.Name, "ready on", true), (kind.Name, Results(steps), world.HasPower));
        var text = JsonSerializer.Serialize(probe with { Plugs = [new("dev", kind.Driver, options, world.Plug, steps)] }, ApiContract.Json);
        Assert.DoesNotContain(HttpDeviceSimulator.UsualPassword, text);
        if (world is HttpWorld { Device: RedfishSimulator bmc }) Assert.All(bmc.Tokens, token => Assert.DoesNotContain(token, text));
        await ReplayAsync(text);
    }));

    private static async Task ReplayAsync(string text)
    {
        var probe = JsonSerializer.Deserialize<FenceProbeDto>(text, ApiContract.Json)!;
        foreach (var plug in probe.Plugs)
        {
            await using var device = new ReplayedDevice(plug);
            var steps = await ProbeAsync(probe, new(plug.Driver, device.Options), plug.Plug, device.Folder, device.IpmiTool);
            Assert.True(Results(plug.Steps) == Results(steps), string.Join("; ", steps.Select(step => $"{step.Result}: {step.Detail}")));
        }
    }

    private static async Task<IReadOnlyList<ProbeStepDto>> ProbeAsync(
        FenceProbeDto host, DeviceConfig config, string plug, string agents, string ipmiTool)
    {
        var secrets = DeviceSecrets.Of("dev", config).ToDictionary(name => name, _ => new Secret(HttpDeviceSimulator.UsualPassword));
        await using var registry = new FenceDeviceRegistry(secrets) { AgentFolder = agents, IpmiProgram = ipmiTool };
        await using var device = registry.Make("dev", config, plug);
        device.Expect(new(host.Uuid, host.Serial, HasBattery: false), new(1));
        return await FenceProbe.StepsAsync(device, host.Macs, [HttpDeviceSimulator.UsualPassword], Timeout, default);
    }

    private static string Results(IEnumerable<ProbeStepDto> steps) => string.Join(' ', steps.Select(step => step.Result));
}
