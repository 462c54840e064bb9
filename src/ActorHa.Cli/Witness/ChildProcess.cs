using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ActorHa.Cli.Witness;

/// <summary>Runs one program of the container, and passes its lines to the log.</summary>
/// <param name="name">Stands before each of its lines.</param>
/// <param name="log">The container's log.</param>
/// <param name="clock">Times its stop.</param>
internal sealed class ChildProcess(string name, ContainerLog log, TimeProvider clock)
{
    private const int Sigterm = 15;

    /// <summary>The agent and etcd stop one after the other, and Docker kills the container after 10 s.</summary>
    private static readonly TimeSpan StopsWithin = TimeSpan.FromSeconds(4.5);

    private volatile bool _isRunning;

    /// <summary>Whether it runs, and has not been told to stop.</summary>
    public bool IsRunning => _isRunning;

    /// <summary>Returns the exit code once the program has ended, by itself or because of <paramref name="stop"/>.</summary>
    /// <exception cref="Win32Exception">The program cannot be started.</exception>
    public async Task<int> RunAsync(ProcessStartInfo start, string input, CancellationToken stop, ServiceWatchdog? watchdog = null)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        _isRunning = true;
        var output = Task.WhenAll(CopyAsync(process.StandardOutput), CopyAsync(process.StandardError));
        await using (var writer = process.StandardInput) await writer.WriteAsync(input);
        using var ended = new CancellationTokenSource();
        var watching = watchdog is null ? Task.CompletedTask : KillIfSilentAsync(process, watchdog, ended.Token);
        await process.WaitForExitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isRunning = false;
        if (!process.HasExited) await EndAsync(process);
        await ended.CancelAsync();
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // A program that it has started may keep the pipes open.
        await EndsInTimeAsync(output);
        return process.ExitCode;
    }

    private async Task KillIfSilentAsync(Process process, ServiceWatchdog watchdog, CancellationToken ended)
    {
        await watchdog.AwaitSilenceAsync(clock, ended);
        log.Write(name, "it no longer responds, and is killed");
        process.Kill();
    }

    private async Task EndAsync(Process process)
    {
        var exit = process.WaitForExitAsync();
        _ = Signal(process.Id, Sigterm);
        if (await EndsInTimeAsync(exit)) return;
        log.Write(name, "it has not stopped in time, and is killed");
        process.Kill();
        await exit;
    }

    private async Task<bool> EndsInTimeAsync(Task task)
    {
        await task.WaitAsync(StopsWithin, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }

    private async Task CopyAsync(StreamReader lines)
    {
        using (lines)
            while (await lines.ReadLineAsync() is { } line) log.Write(name, line);
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Signal(int process, int signal);
}
