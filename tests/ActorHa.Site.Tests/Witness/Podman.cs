using System.Globalization;

namespace ActorHa.Site.Tests;

/// <summary>Debian's podman with a store of its own, and the witness's container in it.</summary>
internal sealed class Podman(NetworkShell shell, string folder)
{
    public const string Container = "actorha-witness";

    /// <summary>A test machine may not allow podman's default limits.</summary>
    private const string Restrictions = "--cap-drop all --security-opt no-new-privileges --ulimit nofile=4096 --ulimit nproc=4096";

    public static string? Image => Environment.GetEnvironmentVariable("ACTORHA_IMAGE");

    private string Program => $"podman --root {folder}/store --runroot {folder}/run --storage-driver vfs";

    public Task<string> RunAsync(string words) => shell.RunAsync($"{Program} {words}");

    public Task<(int Code, string Text)> TryAsync(string words) => shell.TryAsync($"{Program} {words}");

    public Task<string> ExecAsync(string command) => RunAsync($"exec {Container} {command}");

    public Task<string> LogAsync() => RunAsync($"logs {Container}");

    /// <summary>Runs the command that <c>actorha init</c> has printed.</summary>
    public Task<string> StartAsync(string printed) => RunAsync(printed.Replace("docker run", $"run {Restrictions}"));

    /// <summary>Runs a container that must refuse to start, and returns why.</summary>
    public async Task<string> RefusedAsync(string options)
    {
        var (code, text) = await TryAsync($"run --rm {Restrictions} {options} localhost/{Container}:{Core.Readers.Today}");
        Assert.Equal(1, code);
        return text;
    }

    public async Task<bool> IsHealthyAsync() => (await TryAsync($"healthcheck run {Container}")).Code == 0;

    /// <summary>Each process's resident memory, in MiB.</summary>
    public async Task<string> MemoryAsync()
    {
        var processes = (await RunAsync($"top {Container} hpid comm")).Split('\n').Skip(1).Select(Words);
        return string.Join(", ", processes.Select(process => $"{process[1]} {Mebibytes(process[0])}"));

        long Mebibytes(string pid) => long.Parse(
            File.ReadLines($"/proc/{pid}/smaps_rollup").Select(Words).First(words => words[0] == "Rss:")[1],
            CultureInfo.InvariantCulture) / 1024;

        static string[] Words(string line) => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
    }
}
