using System.ComponentModel;
using System.Diagnostics;

namespace ActorHa.Hooks;

/// <summary>The host whose hypervisors are to ask.</summary>
/// <param name="Root">Its file system; empty = the whole. Another one is for tests.</param>
/// <param name="Run">Runs a program and waits for its end: null, or why it failed.</param>
public sealed record Host(string Root, Func<string, IReadOnlyList<string>, string?> Run)
{
    /// <summary>A write to a cluster's file system may stand still for seconds after a death; nothing of ours waits longer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>This machine.</summary>
    public static Host This { get; } = new("", RunProgram);

    /// <summary>A path on it.</summary>
    public string At(string path) => Root + path;

    private static string? RunProgram(string program, IReadOnlyList<string> arguments)
    {
        var how = new ProcessStartInfo(program, arguments) { RedirectStandardError = true, RedirectStandardOutput = true };
        try
        {
            using var process = Process.Start(how)!;
            var said = Task.WhenAll(process.StandardError.ReadToEndAsync(), process.StandardOutput.ReadToEndAsync());
            if (!process.WaitForExit(Patience))
            {
                process.Kill(entireProcessTree: true);
                return $"{program} did not exit within {Patience.TotalSeconds:0} s";
            }

            if (process.ExitCode == 0) return null;
            var words = said.Wait(TimeSpan.FromSeconds(1)) ? string.Join(' ', said.Result).Trim() : "";
            return words.Length > 0 ? words : $"{program} exited with code {process.ExitCode}";
        }
        catch (Win32Exception e)
        {
            return $"{program}: {e.Message}";
        }
    }
}
