using System.ComponentModel;
using System.Diagnostics;

namespace ActorHa.Hooks;

/// <summary>The host whose hypervisors are to ask.</summary>
/// <param name="Root">Its file system; empty = the whole. Another one is for tests.</param>
/// <param name="Run">Runs a program and waits for its end: null, or why it failed.</param>
public sealed record Host(string Root, Func<string, IReadOnlyList<string>, string?> Run)
{
    /// <summary>A write to a cluster's file system may stand still for seconds after a death; nothing of ours waits longer.</summary>
    private static readonly TimeSpan ProgramTimeout = TimeSpan.FromSeconds(30);

    /// <summary>This machine.</summary>
    public static Host This { get; } = new("", RunProgram);

    /// <summary>A path on it.</summary>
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
