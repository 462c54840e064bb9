using System.Collections.Concurrent;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Qemu;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>How a program of Proxmox's has ended.</summary>
/// <param name="Succeeded">
/// Whether it exited with code 0. Check the VM anyway: some commands succeed after only forwarding the request.
/// </param>
/// <param name="LastOutput">The program's last lines.</param>
internal sealed record ProxmoxProgramResult(bool Succeeded, string LastOutput);

/// <summary>
/// Runs Proxmox's programs. They outlive the agent, because an interrupted command is worse than one that nobody waits for.
/// </summary>
/// <param name="folder">The folder for their output, with one file for each kind of call.</param>
internal sealed class ProxmoxProgramRunner(string folder) : IDisposable
{
    private readonly Lazy<ProcessExitMonitor> _exitMonitor = new(() => new ProcessExitMonitor());
    private readonly ConcurrentDictionary<TaskCompletionSource<ProcessExitStatus?>, byte> _running = new();

    /// <summary>Runs a program until it exits, without a timeout.</summary>
    /// <param name="program">The program's name, or its path.</param>
    /// <param name="call">A name for the call, which becomes the name of its output file.</param>
    /// <param name="arguments">The program's arguments.</param>
    /// <param name="environment">Further variables of its environment.</param>
    /// <exception cref="IOException">The program is not installed, or could not be watched.</exception>
    /// <exception cref="System.ComponentModel.Win32Exception">The program could not be executed.</exception>
    internal async Task<ProxmoxProgramResult> RunAsync(
        string program, string call, IReadOnlyList<string> arguments, IReadOnlyList<string> environment)
    {
        var path = ProgramLocator.OnPath(program) ?? throw new IOException($"{program} is not installed: this is not a Proxmox VE host");
        Directory.CreateDirectory(folder);
        var log = LogOf(call);
        VmLog.Begin(log);
        var end = new TaskCompletionSource<ProcessExitStatus?>(TaskCreationOptions.RunContinuationsAsynchronously);
        // Our own child cannot vanish before we reap it.
        var pid = DetachedProcess.Start(path, arguments, log, environment);
        var fd = PidFd.Open(pid) ?? throw new IOException($"{program} cannot be monitored: out of file descriptors");
        _running[end] = 0;
        _exitMonitor.Value.Add(fd, reap: true, how => end.TrySetResult(how));
        var how = await end.Task;
        _running.TryRemove(end, out _);
        var done = how is { IsSuccess: true };
        var output = VmLog.LastLines(log);
        return new ProxmoxProgramResult(done, done || output.Length > 0 ? output : $"{Path.GetFileName(program)} exited with {how}");
    }

    /// <summary>The file with the output of the latest call of this name.</summary>
    internal string LogOf(string call) => Path.Combine(folder, call);

    /// <summary>Cancels the waiting. The programs keep running.</summary>
    public void Dispose()
    {
        if (_exitMonitor.IsValueCreated) _exitMonitor.Value.Dispose();
        foreach (var end in _running.Keys) end.TrySetCanceled();
    }
}
