using ActorHa.Lab.Demo;
using ActorHa.Ports.Api;

namespace ActorHa.Lab.Benches;

/// <summary>
/// Counts the methods that the surviving host's agent compiles between a power loss and the moment when the VMs run there. The runtime
/// lists them itself, in its map file for perf, so this works with any version of the agent.
/// </summary>
public static class FirstFailoverBench
{
    private const string Survivor = "rainbowdash";

    /// <summary>An agent's command that makes it write the map file.</summary>
    public static string Recording(string command) => $"env DOTNET_PerfMapEnabled=3 DOTNET_PerfMapJitDumpPath={{etc}} {command}";

    /// <summary>Measures one power loss.</summary>
    public static async Task<FirstFailoverResult> RunAsync(RunningSite site, LabPaths paths, TimeSpan settle)
    {
        await Task.Delay(settle);
        var agent = (await site.Lab.StatusAsync())[Survivor].Process("agent") ?? throw new LabException($"{Survivor} has no agent");
        var map = Path.Combine(paths.Etc(Survivor), $"perf-{agent.HostPid}.map");
        var before = Methods(map).Count;
        await site.Lab.PowerOffAsync("applejack");
        // Only the witness is asked: answering would make the survivor compile more.
        await site.AwaitAsync(
            $"the VMs to run on {Survivor}", async () => IsOver(await site.StatusAsync("witness")), TimeSpan.FromMinutes(1));
        return new FirstFailoverResult(before, [.. Methods(map).Skip(before)]);
    }

    private static bool IsOver(StatusDto? status) =>
        Recovery.Vms.All(name => status?.Vms.Any(vm => vm.Name == name && vm is { Host: Survivor, State: VmState.Active }) == true);

    /// <summary>A line is an address, a size and a name. The runtime's own stubs are listed too, and are not compiled.</summary>
    private static List<string> Methods(string map) =>
    [
        .. File.ReadLines(map)
            .Where(line => line.EndsWith(']') && !line.EndsWith("[PreJIT]", StringComparison.Ordinal))
            .Select(line => line.Split(' ', 3)[^1]),
    ];
}

/// <summary>An agent's first failover.</summary>
/// <param name="CompiledBefore">How many methods it had compiled since its start.</param>
/// <param name="Methods">Those that it compiled during the failover, in order.</param>
public sealed record FirstFailoverResult(int CompiledBefore, IReadOnlyList<string> Methods) : BenchResult
{
    /// <inheritdoc/>
    public override string ToText() =>
        $"methods compiled: {CompiledBefore} before the first failover, {Methods.Count} during it (--json lists them)\n";
}
