using System.ComponentModel;
using System.Diagnostics;

namespace ActorHa.Hooks;

/// <summary>Access to the local machine's files and programs, which tests can replace.</summary>
/// <param name="Root">A prefix for all paths, which is empty except in tests.</param>
/// <param name="Run">Runs a program to its end. Returns null on success, and otherwise the reason.</param>
public sealed record LocalMachine(string Root, Func<string, IReadOnlyList<string>, string?> Run)
{
    /// <summary>The limit allows for a write to the cluster file system, which can block for seconds after a node has failed.</summary>
    private static readonly TimeSpan ProgramTimeout = TimeSpan.FromSeconds(30);

    /// <summary>This machine.</summary>
    public static LocalMachine This { get; } = new("", RunProgram);

    /// <summary>Prefixes an absolute path with <see cref="Root"/>.</summary>
    public string At(string path) => Root + path;

    private static string? RunProgram(string program, IReadOnlyList<string> arguments)
    {
        var runner = new ProcessRunner(ProgramTimeout) { KillsProcessTree = true, WaitsForOutput = false };
        try
        {
            var run = runner.Run(new ProcessStartInfo(program, arguments) { RedirectStandardError = true });
            if (run.ExitCode is null) return $"{program} did not exit within {ProgramTimeout.TotalSeconds:0} s";
            if (run.ExitCode == 0) return null;
            var isOutputClosed = Task.WaitAll([run.Errors, run.Output], TimeSpan.FromSeconds(1));
            var message = isOutputClosed ? $"{run.ReadErrors()} {run.ReadOutput()}".Trim() : "";
            return message.Length > 0 ? message : $"{program} exited with code {run.ExitCode}";
        }
        catch (Win32Exception e)
        {
            return $"{program}: {e.Message}";
        }
    }
}
