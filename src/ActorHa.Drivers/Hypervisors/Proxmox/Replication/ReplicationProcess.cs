using System.Text;
using ActorHa.Configuration.Proxmox;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>A running call of <c>zfs</c>, <c>pvesm</c> or <c>pvesr</c> on this host. None of them is a Proxmox task.</summary>
/// <param name="Pid">The process.</param>
/// <param name="Call">The program's name, then its arguments.</param>
internal sealed record ReplicationProcess(int Pid, string[] Call)
{
    private static readonly string[] Names = ["zfs", "pvesm", "pvesr"];

    /// <summary>Whether it is the process that writes a stream to a volume.</summary>
    internal bool IsReceive => Call is ["zfs", "recv" or "receive", ..];

    /// <summary>Searches for all of them.</summary>
    internal static ProcessScanner<ReplicationProcess> Search(TimeSpan timeout) =>
        new(() => Now(_ => true), () => Now(path => Names.Contains(Text($"{path}/comm").Trim())), timeout);

    /// <summary>Whether it does the target's part of one of a VM's runs.</summary>
    internal bool ServesRunOf(string id) => Call switch
    {
        ["pvesm", "import", var volume, ..] => ProxmoxVolume.BelongsTo(id, volume),
        ["pvesr", "prepare-local-job" or "finalize-local-job", var job, ..] => job.Split('-')[0] == id,
        _ => IsReceive && ProxmoxVolume.BelongsTo(id, Call[^1]),
    };

    /// <summary>Whether it changes a VM's volumes or jobs as our steps do. It may have outlived the agent that called it.</summary>
    internal bool Changes(string id) => Call switch
    {
        ["zfs", "rollback" or "unmount" or "create" or "rename" or "destroy" or "set" or "snapshot" or "hold", .., var dataset] =>
            dataset.Contains($"vm-{id}-", StringComparison.Ordinal) || dataset.Contains($"subvol-{id}-", StringComparison.Ordinal),
        ["pvesr", "enable" or "disable", var job] => job.Split('-')[0] == id,
        _ => false,
    };

    public override string ToString() => string.Join(' ', Call.Take(2));

    private static List<ReplicationProcess> Now(Func<string, bool> isAsked)
    {
        var found = new List<ReplicationProcess>();
        foreach (var path in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(path.AsSpan()), out var pid) || !isAsked(path)) continue;
            var words = Text($"{path}/cmdline").TrimEnd('\0').Split('\0');
            // An interpreter may come first. What follows ssh runs on another node.
            var at = Array.FindIndex(words, word => Names.Contains(Path.GetFileName(word)));
            if (at >= 0 && Path.GetFileName(words[0]) != "ssh" && !HostProcesses.IsInContainer(pid))
                found.Add(new(pid, [Path.GetFileName(words[at]), .. words[(at + 1)..]]));
        }
        return found;
    }

    private static string Text(string file) => Encoding.UTF8.GetString(ProcessTable.ReadFile(file) ?? []);
}
