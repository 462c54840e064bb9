using System.Diagnostics;
using System.Text.RegularExpressions;
using ActorHa.Lab;

namespace ActorHa.Site.Tests;

/// <summary>A terminal on which root is logged in to a member. Unlike <see cref="MemberConsole"/>, it answers a whole dialog.</summary>
internal sealed partial class RootTerminal(LabClient lab, Action<string> say)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(60);

    private static readonly string[] Login =
    [
        "env", "-i", "-C", "/root", "HOME=/root", "USER=root", "TERM=dumb", "LANG=C.UTF-8", "PATH=/usr/local/sbin:/usr/sbin:/usr/bin",
    ];

    /// <summary>Types a command, and returns its exit code and what the screen shows.</summary>
    public async Task<(int Code, string Screen)> TypeAsync(string member, string command, Func<string, string>? answer)
    {
        var init = (await lab.StatusAsync())[member].Process("init")!.Pid;
        string[] arguments = [$"--target={init}", "--all", .. Login, "script", "-qec", $"stty cols 120 rows 50; {command}", "/dev/null"];
        var start = new ProcessStartInfo("nsenter", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true };
        using var process = Process.Start(start)!;
        using var limit = new CancellationTokenSource(Timeout);
        say($"{member}# {command}");

        List<string> lines = [];
        var unfinished = "";
        var buffer = new char[1 << 16];
        while (await process.StandardOutput.ReadAsync(buffer, limit.Token) is > 0 and var count)
        {
            var parts = ProgressLines().Replace(unfinished + new string(buffer, 0, count), "").Split('\n');
            foreach (var line in parts[..^1])
            {
                lines.Add(line.TrimEnd().TrimStart('\r'));
                say($"    {lines[^1]}");
            }

            // ssh begins its question with a carriage return.
            unfinished = parts[^1].TrimStart('\r');
            if (answer is null || !IsQuestion(unfinished)) continue;
            await process.StandardInput.WriteLineAsync(answer(unfinished.TrimEnd()));
        }

        await process.WaitForExitAsync(limit.Token);
        return (process.ExitCode, string.Join('\n', lines));
    }

    private static bool IsQuestion(string line) => line is [.., ':' or ']', ' '] or [.., ')', '?', ' '] && !line.Contains('\r');

    /// <summary>A progress line that the command has erased again.</summary>
    [GeneratedRegex(@"(  still working \(\d+ s\)\r)+ +\r")]
    private static partial Regex ProgressLines();
}
