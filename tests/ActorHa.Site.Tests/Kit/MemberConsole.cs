using System.Diagnostics;
using System.Text.RegularExpressions;
using ActorHa.Lab;
using ActorHa.Lab.Demo;

namespace ActorHa.Site.Tests;

/// <summary>Runs <c>actorha</c> as root on a member under systemd, for as long as it takes.</summary>
internal sealed class MemberConsole(LabClient lab, Action<string> say, string program = "dotnet /opt/actorha/actorha.dll")
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(15);

    /// <summary>A command that must succeed; returns what it printed.</summary>
    public Task<string> RunAsync(string member, string command) => ExpectAsync(0, member, command);

    /// <summary>A command that must be refused; returns what it printed.</summary>
    public Task<string> RefusedAsync(string member, string command) => ExpectAsync(1, member, command);

    /// <summary>Runs a command, and presses Ctrl-C when it prints a line that contains <paramref name="interruptAt"/>.</summary>
    public Task<(int Code, string Text)> TryAsync(string member, string command, string? interruptAt = null) =>
        ExecuteAsync(member, $"{program} {command}", interruptAt);

    /// <summary>Runs another program, and presses Ctrl-C when it prints a line that contains <paramref name="interruptAt"/>.</summary>
    public Task<(int Code, string Text)> ExecuteAsync(string member, string command, string? interruptAt = null) =>
        ExecuteAsync(member, command, interruptAt, () => ShellAsync(member, "kill -INT $(cat /run/console.pid)"));

    /// <summary>Runs a command, and shows each of its lines to a person who may act on it.</summary>
    public Task<(int Code, string Text)> AttendAsync(string member, string command, Func<string, Task> person) =>
        FollowAsync(member, $"{program} {command}", person);

    /// <summary>
    /// Runs a command at a terminal, and types each word as an answer. It does <paramref name="then"/> when a line contains a text.
    /// </summary>
    public Task<(int Code, string Text)> AnswerAsync(
        string member, string command, string answer, string? at = null, Func<Task>? then = null) =>
        ExecuteAsync(member, $"sh -c \"printf '%s\\n' {answer} | script -qec '{program} {command}' /dev/null\"", at, then);

    private Task<(int Code, string Text)> ExecuteAsync(string member, string command, string? at, Func<Task>? then) =>
        FollowAsync(member, command, line => at is not null && line.Contains(at, StringComparison.Ordinal) ? then!() : Task.CompletedTask);

    private async Task<(int Code, string Text)> FollowAsync(string member, string command, Func<string, Task> onLine)
    {
        if ((await lab.StatusAsync())[member].Process("init")?.Pid is not { } init) return (-1, $"{member} does not run");
        var script = $"echo $$ >/run/console.pid; exec env --default-signal=INT {command} </dev/null 2>&1";
        using var process = Process.Start(new ProcessStartInfo("nsenter", [$"--target={init}", "--all", "sh", "-c", script])
        {
            RedirectStandardOutput = true,
        })!;
        using var limit = new CancellationTokenSource(Timeout);
        List<string> lines = [];
        say($"{member}# {command}");
        while (await process.StandardOutput.ReadLineAsync(limit.Token) is { } line)
        {
            lines.Add(line);
            say($"    {line}");
            await onLine(line);
        }

        await process.WaitForExitAsync(limit.Token);
        return (process.ExitCode, string.Join('\n', lines));
    }

    /// <summary>The tokens that a command has printed.</summary>
    public static string[] Tokens(string printed) => [.. Regex.Matches(printed, @"actorha join (\S+)").Select(m => m.Groups[1].Value)];

    /// <summary>Runs a short script.</summary>
    public async Task<string> ShellAsync(string member, string script) =>
        (await lab.AskAsync("inside", member, "sh", "-ec", script)).Text.Trim();

    /// <summary>Waits until a member's systemd takes commands.</summary>
    public Task BootedAsync(string member) => RunningSite.AwaitConditionAsync($"{member} to boot", async () =>
        (await lab.StatusAsync())[member].Process("init") is { } init
        && File.Exists($"/proc/{init.Pid}/root/run/systemd/private"), Timeout);

    private async Task<string> ExpectAsync(int expected, string member, string command)
    {
        var (code, text) = await TryAsync(member, command);
        Assert.True(code == expected, $"actorha {command} on {member} exited with {code}: {text}");
        return text;
    }
}
