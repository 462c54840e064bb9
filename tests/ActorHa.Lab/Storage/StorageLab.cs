using System.Diagnostics;
using System.Text.Json;
using ActorHa.Ports.Api;

namespace ActorHa.Lab;

/// <summary>A site that ops/storage-lab has built, seen from inside its network.</summary>
/// <param name="script">That script.</param>
/// <param name="kinds">The kinds of storage, which are also the names of the VMs.</param>
/// <param name="output">Where the steps are told.</param>
internal sealed class StorageLab(string script, IReadOnlyList<string> kinds, TextWriter output) : IDisposable
{
    /// <summary>Generous, because a host boots on an emulated kernel.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(8);

    private readonly long _began = Stopwatch.GetTimestamp();

    public IReadOnlyList<string> Vms => kinds;

    public StorageReferee Referee { get; } = new();

    public static string Other(string host) => host == "applejack" ? "rainbowdash" : "applejack";

    public void Say(string what) => output.WriteLine($"{Stopwatch.GetElapsedTime(_began).TotalSeconds,6:0} s  {what}");

    /// <summary>Runs a command of the script, and returns its output.</summary>
    public async Task<string> RunAsync(params string[] words) => await TryAsync(words) is var (code, text) && code == 0
        ? text
        : throw new LabException($"{string.Join(' ', words)} exited with code {code}: {text}");

    public Task<string> OnAsync(string machine, string command) => RunAsync("sh", machine, command);

    public Task<string> ActorHaAsync(string words) => OnAsync("witness", $"actorha {words}");

    /// <summary>The same for a command whose exit code says how the cluster is.</summary>
    public async Task<T> AskAsync<T>(string words) =>
        JsonSerializer.Deserialize<T>(await OnAsync("witness", $"actorha {words} --json || [ $? = 4 ]"), ApiContract.Json)!;

    public async Task<List<HistoryEntryDto>> HistoryAsync() => [.. (await ActorHaAsync("history --limit 300 --json"))
        .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonSerializer.Deserialize<HistoryEntryDto>(line, ApiContract.Json)!)];

    public async Task<string> HostOfAsync(string vm) => (await AskAsync<StatusDto>("status")).Vms.Single(one => one.Name == vm).Host
        ?? throw new LabException($"{vm} has no host");

    public async Task AwaitAsync(string what, Func<Task<bool>> condition, double everySeconds = 2)
    {
        for (var began = Stopwatch.GetTimestamp(); !await condition(); await Task.Delay(TimeSpan.FromSeconds(everySeconds)))
            if (Stopwatch.GetElapsedTime(began) > Timeout) throw new LabException($"timed out while waiting for {what}");
    }

    /// <summary>Waits until each guest has completed a write that it began after this call.</summary>
    public async Task AwaitWritesAsync()
    {
        var since = DateTimeOffset.UtcNow;
        await AwaitAsync("all guests to write", () => Task.FromResult(kinds.All(vm => Referee.HasWrittenSince(vm, since))), 0.2);
    }

    /// <summary>Waits until both hosts are admitted, nothing is wrong, and the owners have recorded their storage clients.</summary>
    public async Task AwaitProtectionAsync()
    {
        await AwaitWritesAsync();
        await AwaitAsync(
            "a healthy cluster", async () => (await TryAsync("sh", "witness", "actorha status && actorha forecast")).Code == 0);
        await Task.Delay(TimeSpan.FromSeconds(12));
    }

    /// <summary>Pulls a host's power, and waits until the guests write on the other.</summary>
    public async Task PullAsync(string host)
    {
        await RunAsync("off", host);
        await AwaitWritesAsync();
    }

    public async Task BringBackAsync(string host)
    {
        await RunAsync("on", host);
        await AwaitProtectionAsync();
    }

    /// <summary>Reads each disk where its data is kept, and compares it with what the guests have said.</summary>
    public async Task JudgeAsync()
    {
        foreach (var vm in kinds)
        {
            var (machine, read) = vm switch
            {
                "nfs" => ("storage", "cat /srv/vms/nfs.img"),
                "lvm" => ("storage", "head -c 8M /srv/lun"),
                "ceph" => ("storage", "rbd export --no-progress ceph -"),
                _ => (await HostOfAsync(vm), "dd if=/dev/drbd0 iflag=direct bs=1M status=none"),
            };
            var completed = Referee.Completed(vm);
            if (Referee.Judge(vm, completed, await OnAsync(machine, $"{read} | tr -s '\\000' '\\n' | grep -a '^{vm} '")) is { } fault)
                throw new LabException(fault);
        }
    }

    public void Dispose() => Referee.Dispose();

    private async Task<(int Code, string Text)> TryAsync(params string[] words)
    {
        var start = new ProcessStartInfo(script, words) { RedirectStandardInput = true, RedirectStandardOutput = true };
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        var text = await process.StandardOutput.ReadToEndAsync().WaitAsync(Timeout);
        await process.WaitForExitAsync();
        return (process.ExitCode, text);
    }
}
