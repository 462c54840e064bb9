using System.Collections.Concurrent;
using System.ComponentModel;
using ActorHa.Configuration.Proxmox;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Calls <c>pvecm</c>, and <c>qm</c> or <c>pct</c>. The calls that block return null, or why they have failed.</summary>
internal sealed class ProxmoxCommands(ProxmoxOptions options, ProxmoxGuestKind kind, ProxmoxProgramRunner programs)
{
    /// <summary>The last short call for each guest's ID, and for each command of <c>pvecm</c>.</summary>
    private readonly ConcurrentDictionary<string, Task<ProxmoxProgramResult>> _calls = new();

    private string Program => options.ProgramOf(kind);

    /// <summary>Runs a start to its end, without a timeout.</summary>
    internal string? Start(string id, string[] words, string[] environment) =>
        Wait(programs.RunAsync(Program, $"{id}.start", words, environment));

    /// <summary>Starts that lack quorum ask at the same time, and share one call.</summary>
    internal string? Pvecm(string[] words) => Bounded(() =>
    {
        lock (_calls)
        {
            if (_calls.TryGetValue(words[0], out var last) && !last.IsCompleted) return last;
            return _calls[words[0]] = programs.RunAsync(options.Pvecm, words[0], words, []);
        }
    });

    /// <summary>Runs a short command for one VM. Fails at once while an earlier one hangs, so that other VMs are not delayed.</summary>
    internal string? Call(string command, string id, params string[] words)
    {
        if (_calls.TryGetValue(id, out var last) && !last.IsCompleted)
            return $"an earlier {kind.Program} command for it is still running";
        return Bounded(() => _calls[id] = CallAsync(command, id, words));
    }

    /// <summary>The variable tells the hook and the next agent that this call is ours.</summary>
    internal Task<ProxmoxProgramResult> CallAsync(string command, string id, params string[] words) =>
        programs.RunAsync(Program, $"{id}.{command}", [command, id, .. words], [$"{ProxmoxProcessIdentifier.VmVariable}={id}"]);

    /// <summary>
    /// The <c>--timeout</c> of a shutdown. Its task holds the guest's lock, so it must end soon after a stop that leaves the guest running.
    /// </summary>
    internal static string ShutdownTimeoutOf(WatchedVm vm) => vm.ShutdownTimeout is { } time ? $"{(int)time.TotalSeconds + 2}" : "7200";

    internal MigrationLog MigrationLogOf(string id) => MigrationLog.Read(programs.LogOf($"{id}.migrate"));

    private string? Bounded(Func<Task<ProxmoxProgramResult>> call)
    {
        try
        {
            return Wait(call().WaitAsync(options.CallTimeout));
        }
        catch (Exception e) when (e is IOException or Win32Exception or TimeoutException)
        {
            return e.Message;
        }
    }

    private static string? Wait(Task<ProxmoxProgramResult> call) =>
        call.GetAwaiter().GetResult() is { Succeeded: false } end ? end.LastOutput : null;
}
