using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using ActorHa.Lab.Demo;
using ActorHa.Ports.Api;

namespace ActorHa.Lab.Benches;

/// <summary>The cost of a growing journal with a large configuration that changes often, and of a checkpoint to a failover.</summary>
internal sealed class JournalBench(RunningSite site, LabPaths paths, BenchOptions options)
{
    private const int Domains = 70, DefinitionBytes = 6000, ChangesPerRow = 100;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);
    private readonly string _configuration = File.ReadAllText(paths.ClusterConf);
    private int _changes;

    public async Task<BenchResult> RunAsync()
    {
        var agents = await HostAgentsAsync();
        List<JournalRow> rows = [];
        // The emulated guests would take a processor away from the filling.
        await CommandGuestsAsync(VmAction.Stop);
        foreach (var entries in (int[])[options.Entries / 10, options.Entries])
        {
            // The filler hashes the state for each entry, so the definitions are short meanwhile.
            await ApplyAsync(definitionBytes: 8);
            Bench.Progress($"{_changes} changes; filling the journal to {entries} entries");
            using var filler = await StartOnWitnessAsync($"{entries}");
            await filler.WaitForExitAsync();
            if (filler.ExitCode != 0) throw new LabException("the journal could not be filled");
            for (var i = 0; i < ChangesPerRow; i++) await ApplyAsync(DefinitionBytes);
            rows.Add(await MeasureAsync());
            Bench.Progress($"{rows[^1]}");
        }

        if (await HostAgentsAsync() != agents) throw new LabException("the agent of a host has restarted");
        await CommandGuestsAsync(VmAction.Start);
        var usual = await FailoverBench.RunAsync(site, options);
        var beside = await FailoverBench.RunAsync(site, options, MakeCheckpointDueAsync);
        return new JournalResult(rows, usual, beside);
    }

    private async Task CommandGuestsAsync(VmAction action)
    {
        foreach (var vm in SiteFiles.Vms) await site.PostAsync("applejack", ApiContract.Vm, new VmCommand(vm, action, null, "bench"));
    }

    /// <summary>Each configuration gives the first guest another priority.</summary>
    private async Task ApplyAsync(int definitionBytes)
    {
        var names = Enumerable.Range(0, Domains).Select(number => $"big{number}").ToList();
        var guests = names.Select((name, number) =>
            $"cluster.vms.{name} {{\n  priority = {(number == 0 ? 1 + _changes : 1)}\n  memory = 64M\n"
            + $"  definition = [\"-smbios\", \"type=11,value={new Random(number).GetHexString(definitionBytes)}\"]\n}}\n");
        var command = new ApplyConfigCommand(_configuration + string.Concat(guests), ++_changes, "bench") { KeepStopped = names };
        var answer = await site.PostAsync("rainbowdash", ApiContract.ConfigApply, command);
        if (!answer.Accepted) throw new LabException(answer.Because);
    }

    private async Task<JournalRow> MeasureAsync()
    {
        var index = (await site.StatusAsync("witness"))!.Index;
        var lab = await site.Lab.StatusAsync();
        double MemoryOf(string member) => RestBench.OwnMemory(lab[member].Process("agent")!.Pid);
        var (host, witness) = (MemoryOf("rainbowdash"), MemoryOf("witness"));
        return new(index, _changes, await LiveDataAsync(), host, witness, await StartWitnessAsync(index));
    }

    /// <summary>In MiB. etcd compacts itself only every five minutes, and never shrinks its file.</summary>
    private async Task<double> LiveDataAsync()
    {
        await EtcdctlAsync("compact", "--physical", $"{(await StatusAsync())["header"]!["revision"]}");
        await EtcdctlAsync("defrag");
        return (double)(await StatusAsync())["dbSize"]! / (1 << 20);

        async Task<JsonNode> StatusAsync() => JsonNode.Parse(await EtcdctlAsync("endpoint", "status", "-w", "json"))![0]!["Status"]!;
    }

    private async Task<string> EtcdctlAsync(params string[] words) =>
        (await site.Lab.AskAsync("inside", ["witness", "etcdctl", "--endpoints=https://127.0.0.1:2379", .. words])).Text;

    /// <summary>Seconds until its first entry. It has no history database, and so reads what a new witness reads.</summary>
    private async Task<double> StartWitnessAsync(long index)
    {
        await site.Lab.StopAsync("witness", "agent");
        await site.AwaitAsync("the witness to stop", async () => await site.StatusAsync("witness") is null, Timeout);
        var began = Stopwatch.GetTimestamp();
        await site.Lab.StartAsync("witness", "agent");
        await site.AwaitAsync("the witness to start", HasStartedAsync, Timeout);
        return Stopwatch.GetElapsedTime(began).TotalSeconds;

        async Task<bool> HasStartedAsync() =>
            (await site.HistoryAsync("rainbowdash", index)).Any(entry => entry is { Who: "witness", Command: "agent" });
    }

    private async Task MakeCheckpointDueAsync()
    {
        using var filler = await StartOnWitnessAsync();
        if (await filler.StandardOutput.ReadLineAsync() is null) throw new LabException("the journal could not be filled");
    }

    private async Task<Process> StartOnWitnessAsync(params string[] until)
    {
        var init = (await site.Lab.StatusAsync())["witness"].Process("init")!.Pid;
        var (program, file) = (typeof(JournalBench).Assembly.Location, Path.Combine(paths.Etc("witness"), "actorha.conf"));
        string[] words =
            [$"--target={init}", "--net", "--mount", "--pid", "dotnet", program, "bench", "fill-journal", file, .. until];
        return Process.Start(new ProcessStartInfo("nsenter", words) { RedirectStandardOutput = true })!;
    }

    private async Task<(int?, int?)> HostAgentsAsync()
    {
        var lab = await site.Lab.StatusAsync();
        return (lab["applejack"].Process("agent")?.Pid, lab["rainbowdash"].Process("agent")?.Pid);
    }
}

/// <summary>The site at one length of its journal. Sizes are in MiB.</summary>
public sealed record JournalRow(long Entries, int Changes, double EtcdMb, double HostMb, double WitnessMb, double WitnessStartSeconds);

/// <summary>What <see cref="JournalBench"/> has found.</summary>
public sealed record JournalResult(IReadOnlyList<JournalRow> Rows, FailoverResult Usual, FailoverResult BesideACheckpoint) : BenchResult
{
    /// <inheritdoc/>
    public override string ToText()
    {
        const string head = "entries  changes  etcd MiB  host's agent MiB  witness's agent MiB  witness's start s\n";
        var rows = Rows.Select(r => string.Create(
            CultureInfo.InvariantCulture,
            $"{r.Entries,7} {r.Changes,8} {r.EtcdMb,9:0.0} {r.HostMb,17:0} {r.WitnessMb,20:0} {r.WitnessStartSeconds,18:0.0}\n"));
        return $"{head}{string.Concat(rows)}\n{Usual.ToText()}\nwith a checkpoint 0.2 s after the fault:\n{BesideACheckpoint.ToText()}";
    }
}
