using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ActorHa.FaultyAgent;

/// <summary>
/// Kills, freezes or blocks the agent at the step named in a file in its state directory. A kill uses SIGKILL, so nothing is flushed or
/// closed. The file is deleted first, so the fault happens only once.
/// </summary>
/// <param name="stateDirectory">The agent's own directory.</param>
public sealed class CrashInjector(string stateDirectory)
{
    /// <summary>Name of the file.</summary>
    public const string FileName = "die-at";

    private readonly string _file = Path.Combine(stateDirectory, FileName);
    private readonly Lock _gate = new();
    private volatile string? _hung;

    /// <summary>Dies here if this is the step.</summary>
    public void At(string step)
    {
        lock (_gate)
        {
            if (!Granted(step)) return;
            using var self = Process.GetCurrentProcess();
            self.Kill();
            // The step must not continue while the signal is being delivered.
            Thread.Sleep(Timeout.Infinite);
        }
    }

    /// <summary>Hangs here for ever if this is the step: only the thread that came here.</summary>
    public void HangAt(string step)
    {
        lock (_gate)
            if (Granted(step)) _hung = step;
            else return;
        HangBehind(step);
    }

    /// <summary>Hangs here for ever if another thread hangs at that step.</summary>
    public void HangBehind(string step)
    {
        if (_hung == step) Thread.Sleep(Timeout.Infinite);
    }

    /// <summary>Stops the whole process with SIGSTOP if this is the step, until it gets SIGCONT.</summary>
    public void FreezeAt(string step)
    {
        lock (_gate)
        {
            if (!Granted(step)) return;
            const int stop = 19;
            if (Raise(stop) != 0) throw new InvalidOperationException("the process cannot stand still");
        }
    }

    /// <summary>
    /// Signals the calling thread. A signal to the process could go to another thread, and this one would run on meanwhile.
    /// </summary>
    [DllImport("libc", EntryPoint = "raise")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Raise(int signal);

    private bool Granted(string step)
    {
        if (!File.Exists(_file) || File.ReadAllText(_file).Trim() != step) return false;
        File.Delete(_file);
        return true;
    }
}
