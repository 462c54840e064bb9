using System.Text;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// A Proxmox task on this host, recognised by its process title: <c>task UPID:NODE:…:qmstart:101:root@pam:</c>.
/// <c>qm</c> and <c>pct</c> count too, before they have created their task and while <c>qm</c> cleans up after a VM.
/// </summary>
/// <param name="Pid">The process.</param>
/// <param name="Words">The process's arguments, or its title.</param>
internal sealed record ProxmoxTaskProcess(int Pid, IReadOnlyList<string> Words)
{
    /// <summary>Tasks that only show a console. They last as long as somebody watches.</summary>
    private static readonly string[] Consoles = ["vncproxy", "termproxy", "spiceproxy"];

    /// <summary>Commands that neither start nor lock a guest. Any other may, also one that a later version adds.</summary>
    private static readonly string[] Passive =
    [
        "status", "config", "pending", "showcmd", "listsnapshot", "terminal", "vncproxy", "monitor", "wait", "agent", "sendkey",
        "exec", "enter", "console",
    ];

    /// <summary>Lists all running tasks.</summary>
    /// <exception cref="IOException">The process table could not be read: nothing is known.</exception>
    internal static List<ProxmoxTaskProcess> Now() => Now(_ => true, ProcessTable.ReadFile);

    /// <summary>
    /// Lists the tasks without reading the arguments of other processes than Perl's. All of Proxmox's programs are in Perl.
    /// </summary>
    /// <exception cref="IOException">The process table could not be read: nothing is known.</exception>
    internal static List<ProxmoxTaskProcess> OfPerl(Func<string, byte[]?> read) =>
        Now(pid => new FileInfo($"/proc/{pid}/exe").LinkTarget?.Contains("perl", StringComparison.Ordinal) != false, read);

    private static List<ProxmoxTaskProcess> Now(Func<int, bool> isAsked, Func<string, byte[]?> read) =>
        [.. HostProcesses.List().Where(isAsked).Select(pid => Of(pid, read)).OfType<ProxmoxTaskProcess>()];

    /// <summary>Reads one process; null if it is gone, or is neither a task nor <c>qm</c>.</summary>
    internal static ProxmoxTaskProcess? Of(int pid) => Of(pid, ProcessTable.ReadFile);

    private static ProxmoxTaskProcess? Of(int pid, Func<string, byte[]?> read) =>
        read($"/proc/{pid}/cmdline") is { Length: > 0 } line && MayBe(line) && !HostProcesses.IsInContainer(pid)
            ? new ProxmoxTaskProcess(pid, Encoding.UTF8.GetString(line).TrimEnd('\0').Split('\0'))
            : null;

    private static bool MayBe(ReadOnlySpan<byte> line) =>
        line.StartsWith("task UPID:"u8) || line.IndexOf("qm\0"u8) >= 0 || line.IndexOf("pct\0"u8) >= 0;

    /// <summary>Whether it may start, stop, lock or move this VM.</summary>
    /// <param name="id">The VM's number.</param>
    /// <param name="held">The lock in the VM's configuration; null where there is none.</param>
    internal bool IsAbout(string id, string? held)
    {
        if (Upid is not var (_, kind, vm, _)) return CallOn(id) is [var command, ..] && !Passive.Contains(command);
        if (kind == "vzdump" && vm.Length == 0) return held == "backup" || IsBackingUp(id);
        return vm == id && !Consoles.Contains(kind);
    }

    /// <summary>Whether it is the call that cleans up after this VM's process.</summary>
    internal bool IsCleanup(string id) => CallOn(id) is ["cleanup", ..];

    /// <summary>Whether it migrates this VM, to another node or to another cluster.</summary>
    internal bool IsMigrationOf(string id) =>
        (Upid?.Kind, Upid?.Vm) == (OperationKind.Migration, id) || CallOn(id) is ["migrate" or "remote-migrate", ..];

    /// <summary>Whether the guest shut itself down, according to <c>qm cleanup</c>; null if this is another task.</summary>
    internal bool? GuestShutDown(string id) => CallOn(id) is ["cleanup", _, _, var guest, ..] ? guest == "1" : null;

    /// <summary>The task's id; null for a call of <c>qm</c>.</summary>
    internal ProxmoxTaskId? Upid { get; } = ProxmoxTaskId.OfTitle(Words[0]);

    /// <summary>
    /// A backup job of several guests names none of them, and may run for hours. It has the log of the current guest open, until after it
    /// has removed the lock and started that guest again.
    /// </summary>
    private bool IsBackingUp(string id)
    {
        try
        {
            var open = Directory.EnumerateFileSystemEntries($"/proc/{Pid}/fd").Select(fd => new FileInfo(fd).LinkTarget);
            return open.Any(file => ProxmoxGuestKind.All.Any(kind => Path.GetFileName(file) == $"{kind.Type}-{id}.log"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Directory.Exists($"/proc/{Pid}");
        }
    }

    /// <summary>The arguments of <c>qm|pct COMMAND ID …</c>; null where it is another program, or about another VM.</summary>
    internal string[]? CallOn(string id)
    {
        for (var i = 0; i + 2 < Words.Count; i++)
            if (Path.GetFileName(Words[i]) is "qm" or "pct" && Words[i + 2] == id) return [.. Words.Skip(i + 1)];
        return null;
    }

    /// <summary>Describes the task for messages.</summary>
    public override string ToString() => $"{PlainText.Short(string.Join(' ', Words), 120)} (pid {Pid})";
}
