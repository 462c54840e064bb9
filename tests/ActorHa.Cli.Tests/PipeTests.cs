using System.Diagnostics;
using ActorHa.Testing;

namespace ActorHa.Cli.Tests;

/// <summary>The program itself in a shell's pipes, where a reader or writer at the other end may be gone.</summary>
public sealed class PipeTests
{
    private static readonly string Example = Path.Combine(AppContext.BaseDirectory, "hocon", "two-hosts-and-a-witness.conf");

    [NeedsFact("dotnet")]
    public async Task A_file_out_of_a_pipe_is_checked_as_a_whole()
    {
        var (code, _, error) = await ShellAsync($"sed 's/cluster = ppnrw/cluster = other/' '{Example}' | actorha config check -");
        Assert.Equal(ExitCodes.Bad, code);
        Assert.Contains("members.applejack.cluster: found other, expected ppnrw", error, StringComparison.Ordinal);
    }

    [NeedsFact("dotnet")]
    public async Task A_full_disk_is_said_in_one_line()
    {
        var (code, _, error) = await ShellAsync($"actorha config check '{Example}' > /dev/full");
        Assert.Equal((ExitCodes.NoAnswer, 1), (code, error.Count(c => c == '\n')));
        Assert.StartsWith("actorha: the output cannot be written: No space left on device", error, StringComparison.Ordinal);
    }

    [NeedsFact("dotnet")]
    public async Task A_following_command_ends_when_its_pipe_is_closed()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well;
        var (_, text, error) = await ShellAsync($"actorha status --watch --socket '{agent.Socket}' | head -1");
        Assert.Equal(("ppnrw, seen by applejack (host): configuration 7\n", ""), (text, error));
    }

    [NeedsFact("dotnet")]
    public async Task One_interrupt_ends_a_following_command()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well;
        var program = Path.Combine(AppContext.BaseDirectory, "actorha.dll");
        string[] watches = [program, "status", "--watch", "--socket", agent.Socket];
        // What runs in the background of a script ignores interrupts, and so does all that it starts.
        var start = IgnoresInterrupts
            ? new ProcessStartInfo("env", ["--default-signal=INT", "dotnet", .. watches])
            : new("dotnet", watches);
        start.RedirectStandardOutput = true;
        using var follower = Process.Start(start)!;
        using var bound = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        try
        {
            var first = await follower.StandardOutput.ReadLineAsync(bound.Token);
            Assert.StartsWith("ppnrw, seen by applejack", first, StringComparison.Ordinal);
            using var interrupt = Process.Start("/bin/sh", ["-c", $"kill -INT {follower.Id}"]);
            await follower.WaitForExitAsync(bound.Token);
        }
        finally
        {
            if (!follower.HasExited) follower.Kill();
        }
    }

    private static bool IgnoresInterrupts
    {
        get
        {
            const string Ignored = "SigIgn:";
            if (!File.Exists("/proc/self/status")) return false;
            var line = File.ReadLines("/proc/self/status").FirstOrDefault(l => l.StartsWith(Ignored, StringComparison.Ordinal));
            return line is not null && (Convert.ToUInt64(line[Ignored.Length..].Trim(), 16) & 2) != 0;
        }
    }

    private static async Task<(int Code, string Out, string Error)> ShellAsync(string line)
    {
        var start = new ProcessStartInfo("/bin/sh") { RedirectStandardOutput = true, RedirectStandardError = true };
        start.ArgumentList.Add("-c");
        start.ArgumentList.Add($"actorha() {{ dotnet '{Path.Combine(AppContext.BaseDirectory, "actorha.dll")}' \"$@\"; }}; {line}");
        using var shell = Process.Start(start)!;
        using var bound = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        try
        {
            var (text, error) = (shell.StandardOutput.ReadToEndAsync(bound.Token), shell.StandardError.ReadToEndAsync(bound.Token));
            await shell.WaitForExitAsync(bound.Token);
            return (shell.ExitCode, await text, await error);
        }
        finally
        {
            if (!shell.HasExited) shell.Kill(entireProcessTree: true);
        }
    }
}
