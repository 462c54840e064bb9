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

    public static IReadOnlyList<string> Hosts { get; } = ["applejack", "rainbowdash"];

    public IReadOnlyList<string> Vms => kinds;

    public StorageReferee Referee { get; } = new();

    public static string Other(string host) => host == "applejack" ? "rainbowdash" : "applejack";

    public static void Expect(bool isSo, string otherwise)
    {
        if (!isSo) throw new LabException(otherwise);
    }

    public void Say(string what) => output.WriteLine($"{Stopwatch.GetElapsedTime(_began).TotalSeconds,6:0} s  {what}");

    /// <summary>Runs a command of the script, and returns its output.</summary>
    public async Task<string> RunAsync(params string[] words) => await TryAsync(words) is var (code, text) && code == 0
        ? text
        : throw new LabException($"{string.Join(' ', words)} exited with code {code}: {text}");

    public Task<string> OnAsync(string machine, string command) => RunAsync("sh", machine, command);

    public async Task<bool> SucceedsAsync(string machine, string command) => (await TryAsync("sh", machine, command)).Code == 0;

    public Task<string> ActorHaAsync(string words) => OnAsync("witness", $"actorha {words}");

    /// <summary>The same for a command whose exit code says how the cluster is.</summary>
    public async Task<T> AskAsync<T>(string words) =>
        JsonSerializer.Deserialize<T>(await OnAsync("witness", $"actorha {words} --json || [ $? = 4 ]"), ApiContract.Json)!;

    public async Task<List<HistoryEntryDto>> HistoryAsync() => [.. (await ActorHaAsync("history --limit 300 --json"))
        .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonSerializer.Deserialize<HistoryEntryDto>(line, ApiContract.Json)!)];

    public async Task<VmDto> VmAsync(string vm) => (await AskAsync<StatusDto>("status")).Vms.Single(one => one.Name == vm);

    public async Task<string> HostOfAsync(string vm) => (await VmAsync(vm)).Host ?? throw new LabException($"{vm} has no host");

    /// <summary>The text of an alarm that has all these phrases; null = there is none.</summary>
    public async Task<string?> FindAlarmAsync(params string[] phrases) => (await AskAsync<StatusDto>("status")).Alarms
        .Select(alarm => alarm.Because).FirstOrDefault(text => phrases.All(phrase => text.Contains(phrase, StringComparison.Ordinal)));

    public async Task<string> AwaitAlarmAsync(params string[] phrases)
    {
        string? alarm = null;
        await AwaitAsync($"an alarm with {string.Join(" and ", phrases)}", async () => (alarm = await FindAlarmAsync(phrases)) is not null);
        return alarm!;
    }

    public async Task AwaitAsync(string what, Func<Task<bool>> condition, double everySeconds = 2)
    {
        for (var began = Stopwatch.GetTimestamp(); !await condition(); await Task.Delay(TimeSpan.FromSeconds(everySeconds)))
            if (Stopwatch.GetElapsedTime(began) > Timeout) throw new LabException($"timed out while waiting for {what}");
    }

    /// <summary>Waits until each guest has completed a write that it began after this call.</summary>
    /// <param name="only">The one guest that is meant; null = all.</param>
    public async Task AwaitWritesAsync(string? only = null)
    {
        var (since, vms) = (DateTimeOffset.UtcNow, only is null ? kinds : [only]);
        await AwaitAsync("the guests to write", () => Task.FromResult(vms.All(vm => Referee.HasWrittenSince(vm, since))), 0.2);
    }

    /// <summary>Waits until both hosts are admitted, nothing is wrong, and the owners have recorded their storage clients.</summary>
    public async Task AwaitProtectionAsync()
    {
        await AwaitWritesAsync();
        await AwaitAsync("a healthy cluster", () => SucceedsAsync("witness", "actorha status && actorha forecast"));
        await Task.Delay(TimeSpan.FromSeconds(12));
    }

    /// <summary>
    /// A migration is aborted if its target needs more than three seconds for the last bytes, as an emulated host can on a busy machine.
    /// The guest must then go on without a lost write, and the move is ordered again.
    /// </summary>
    public async Task MoveAsync(string vm, string to, string option)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await ActorHaAsync($"vm move --wait {option} {vm} {to}");
                return;
            }
            catch (LabException e) when (attempt < 3 && e.Message.Contains("has not received all of it", StringComparison.Ordinal))
            {
                Say($"{to} was too slow for the migration of {vm}");
                await AwaitWritesAsync();
                await JudgeAsync();
            }
        }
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
                "lvm" => ("storage", "head -qc 8M /srv/lun*"),
                "mapped" => ("storage", "cat /srv/mapped"),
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
