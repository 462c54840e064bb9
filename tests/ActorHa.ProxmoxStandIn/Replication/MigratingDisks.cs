using ActorHa.ProxmoxStandIn.Machines;

namespace ActorHa.ProxmoxStandIn.Replication;

/// <summary>
/// A migration's steps for replicated disks (qemu-server, <c>QemuMigrate</c>). They do nothing for other VMs. Only Proxmox's QEMU can
/// mirror just the blocks that have changed since the run, so whole disks are mirrored here.
/// </summary>
internal sealed class MigratingDisks(StandInNode node, string id, Configuration configuration)
{
    private readonly Machine _vm = new(node, id);
    private readonly List<ZfsDrive> _drives = new ZfsPool(node).DrivesOf(configuration);

    private string Socket => Path.Combine(node.Store, $"{id}.nbd");

    /// <summary>All steps for a container, which is stopped by then (pve-container, <c>LXC::Migrate</c>).</summary>
    internal static int HandOverContainer(StandInNode node, string id, string target)
    {
        using var held = Sending.Lock(node, id, seconds: 10);
        var disks = new MigratingDisks(node, id, Configuration.OfGuest(node, id));
        disks.Replicate(target, new Options([]));
        disks.HandOver(target, () => File.Move(PathOn(node.Name), PathOn(target)));
        return 0;

        string PathOn(string name) => Path.Combine(node.Mount, "nodes", name, "lxc", $"{id}.conf");
    }

    /// <summary>Runs the job that leads to the target, also if it is disabled.</summary>
    internal void Replicate(string target, Options options)
    {
        if (_drives.Count == 0) return;
        if (_vm.Pid is not null && options["--with-local-disks"] != "1") throw new PveException("can't migrate VM - check log");
        var job = new Jobs(node).All().Find(job => job.Vm == id && job.Target == target);
        if (job is null || !_drives.TrueForAll(d => d.IsReplicated)) throw Pvesr.Unknown(node, "qm", ["migrate", id, "without a replica"]);
        new Sending(node, job).Run();
    }

    /// <summary>On the target: lets the source write to the disks.</summary>
    internal void Export()
    {
        if (_drives.Count == 0) return;
        Ask("nbd-server-start", $$"""{"addr": {"type": "unix", "data": {"path": "{{Socket}}"} } }""");
        foreach (var drive in _drives) Ask("nbd-server-add", $$"""{"device": "drive-{{drive.Key}}", "writable": true}""");
    }

    /// <summary>Returns when each write goes to both nodes.</summary>
    internal void Mirror()
    {
        foreach (var name in _drives.Select(drive => $"drive-{drive.Key}"))
            Ask("drive-mirror", $$"""
                {"device": "{{name}}", "target": "nbd:unix:{{Socket}}:exportname={{name}}", "format": "raw",
                 "mode": "existing", "sync": "full", "copy-mode": "write-blocking"}
                """);
        AwaitMirrors(ready => !ready.Contains(false));
        if (Mirrors().Count != _drives.Count) throw new PveException("mirroring error");
    }

    internal void EndMirror()
    {
        foreach (var drive in _drives) _vm.Ask("block-job-cancel", $$"""{"device": "drive-{{drive.Key}}"}""");
        AwaitMirrors(ready => ready.Count == 0);
    }

    private void AwaitMirrors(Func<List<bool>, bool> condition)
    {
        for (var polls = 0; !condition(Mirrors()); polls++)
        {
            if (polls == 12_000) throw new PveException("the mirror jobs have not ended in ten minutes");
            Thread.Sleep(50);
        }
    }

    /// <summary>The job's state goes to the target before the configuration, and the job is reversed after it.</summary>
    internal void HandOver(string target, Action moveConfiguration)
    {
        var there = node with { Name = target };
        if (_drives.Count > 0) Ssh.Run(there, "pvesr", "set-state", id, new JobStates(node).Export(id, target));
        moveConfiguration();
        if (_drives.Count == 0) return;
        new Jobs(node).Reverse(id, node.Name, target);
        if (_vm.Pid is not null) Ssh.Run(there, "qm", "nbdstop", id);
    }

    /// <summary>For each mirror, whether it has caught up.</summary>
    private List<bool> Mirrors() => _drives.Count > 0 && _vm.Ask("query-block-jobs") is { } jobs
        ? [.. jobs.EnumerateArray().Select(job => job.GetProperty("ready").GetBoolean())]
        : [];

    private void Ask(string command, string arguments) => _ = _vm.Ask(command, arguments) ?? throw new PveException($"{command} failed");
}
