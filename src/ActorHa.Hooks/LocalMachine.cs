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

    private static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(30);

    /// <summary>This machine.</summary>
    public static LocalMachine This { get; } = new("", (program, arguments) => RunProgram(program, arguments, ProgramTimeout))
    {
        RunLong = (program, arguments) => RunProgram(program, arguments, LongTimeout),
        OutputOf = ReadProgram,
    };

    /// <summary>Like <see cref="Run"/>, for a program that may take minutes.</summary>
    public Func<string, IReadOnlyList<string>, string?> RunLong { get => field ?? Run; init; }

    /// <summary>Runs a program to its end, and returns its output; null if it has failed.</summary>
    public Func<string, IReadOnlyList<string>, string?> OutputOf { get; init; } = (_, _) => null;

    /// <summary>Prefixes an absolute path with <see cref="Root"/>.</summary>
    public string At(string path) => Root + path;

    private static string? ReadProgram(string program, IReadOnlyList<string> arguments)
    {
        try
        {
            var run = new ProcessRunner(ProgramTimeout).Run(new ProcessStartInfo(program, arguments) { RedirectStandardError = true });
            return run.ExitCode == 0 ? run.ReadOutput() : null;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    private static string? RunProgram(string program, IReadOnlyList<string> arguments, TimeSpan timeout)
    {
        var runner = new ProcessRunner(timeout) { KillsProcessTree = true, WaitsForOutput = false };
        try
        {
            var run = runner.Run(new ProcessStartInfo(program, arguments) { RedirectStandardError = true });
            if (run.ExitCode is null) return $"{program} did not exit within {timeout.TotalSeconds:0} s";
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
