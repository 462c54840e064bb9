using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text.Json;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Finds guests that are paused while their processes live. A VM's monitor serves one client at a time and belongs to Proxmox, so it is
/// used as Proxmox's own status daemon uses it: connect, ask, disconnect.
/// </summary>
/// <param name="runtimeDirectory">Where the monitors' sockets are.</param>
/// <param name="processes">Receives each change of a guest's state.</param>
internal sealed class PausedGuestMonitor(string runtimeDirectory, IVmProcessMonitor processes)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private readonly ConcurrentDictionary<string, Task> _asking = new();
    private readonly ConcurrentDictionary<string, (int Pid, string Status)> _paused = new();

    /// <summary>Asks in the background, unless the last question is still open.</summary>
    internal void Look(VmProcess process, string id)
    {
        lock (_asking)
            if (_asking.GetValueOrDefault(id) is not { IsCompleted: false }) _asking[id] = Task.Run(() => LookAsync(process, id));
    }

    private async Task LookAsync(VmProcess process, string id)
    {
        if (await StatusAsync(id) is not { } status) return;
        if (status == "running" && _paused.TryRemove(id, out var before) && before.Pid == process.Pid)
            processes.Publish(process.Vm, GuestEvent.Resumed);
        if (NoticeOf(status, id) is not { } news || _paused.GetValueOrDefault(id) == (process.Pid, status)) return;
        _paused[id] = (process.Pid, status);
        processes.Publish(process.Vm, news);
    }

    private static GuestEvent? NoticeOf(string status, string id) => status switch
    {
        "paused" => new(VmNoticeKind.Paused, $"it was paused in Proxmox (qm resume {id} lets it continue)"),
        "io-error" => new(VmNoticeKind.Stopped, "QEMU has stopped the guest: I/O error on a disk", IsIoError: true),
        "internal-error" => new(VmNoticeKind.Stopped, "QEMU has stopped the guest: internal error"),
        "watchdog" => new(VmNoticeKind.Stopped, "QEMU has stopped the guest: its watchdog expired"),
        "guest-panicked" => new(VmNoticeKind.GuestPanicked, "the guest panicked"),
        _ => null,
    };

    /// <summary>The guest's run state. Null if the monitor is busy or gone; the last known state then still applies.</summary>
    internal async Task<string?> StatusAsync(string id) =>
        await AskAsync(id, "query-status") is { } state && state.TryGetProperty("status", out var status) ? status.GetString() : null;

    /// <summary>Gives one command; null where the monitor is busy or gone.</summary>
    internal async Task<JsonElement?> AskAsync(string id, string command)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            using var qmp = await QmpConnection.ConnectAsync(Path.Combine(runtimeDirectory, $"{id}.qmp"), timeout.Token);
            _ = qmp.ListenAsync((_, _) => { });
            await qmp.AskAsync("qmp_capabilities", timeout.Token);
            return await qmp.AskAsync(command, timeout.Token);
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            return null;
        }
    }
}
