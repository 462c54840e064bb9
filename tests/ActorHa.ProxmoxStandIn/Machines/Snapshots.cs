using ActorHa.ProxmoxStandIn.Replication;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>
/// Snapshots and hibernation. Memory is really saved and restored, by a migration to a file, since only Proxmox's QEMU has
/// <c>savevm-start</c>. Disks on ZFS get a snapshot, but no disk is rolled back.
/// </summary>
internal sealed class Snapshots(StandInNode node, string id)
{
    private readonly Machine _vm = new(node, id);
    private readonly Tasks _tasks = new(node);

    /// <summary>The file of a <c>vmstate</c> volume, on shared storage.</summary>
    internal static string FileOf(StandInNode node, string volume) => Path.Combine(node.Store, volume.Split(':')[^1]);

    /// <summary>pve-guest-common, <c>snapshot_create</c>: the lock <c>snapshot</c>, and a section in the configuration.</summary>
    internal void Take(string name, Options options)
    {
        _tasks.Change(id, c => c.Lock("snapshot"));
        var volume = options["--vmstate"] == "1" && _vm.Pid is not null ? $"shared:vm-{id}-state-{name}" : null;
        if (volume is not null)
        {
            _vm.Save(FileOf(node, volume));
            _vm.Ask("cont");
        }
        var pool = new ZfsPool(node);
        foreach (var drive in pool.DrivesOf(Configuration.Read(node, id))) pool.Snapshot(drive.Volume, name);
        _tasks.Change(id, c =>
        {
            c.Set("lock", null);
            c.AddSnapshot(name, volume);
        });
    }

    /// <summary>
    /// pve-guest-common, <c>snapshot_rollback</c>: a hard stop, the lock <c>rollback</c>, and a start if the snapshot has memory. Otherwise
    /// <c>--start</c> starts the VM by a task of its own (qemu-server, API2).
    /// </summary>
    internal void RollBack(string name, Options options, Tasks own)
    {
        var snapshot = Configuration.Read(node, id).Snapshot(name) ?? throw new PveException($"snapshot '{name}' does not exist");
        _tasks.Change(id, c =>
        {
            c.MustBeUnlocked();
            new Stopping(node, id).Stop(new Options(["--timeout", "5"]));
            c.Set("lock", "rollback");
        });
        // The disks' rollback, during which qm cleanup comes and finds the lock. Otherwise it would hold the VM's lock for 30 s.
        Thread.Sleep(1000 + node.LoadMs);
        using (_tasks.Lock(id))
        {
            var configuration = Configuration.Read(node, id);
            configuration.Set("lock", null);
            configuration.Write();
            if (snapshot.TryGetValue("vmstate", out var volume)) new Starting(node, id) { Memory = volume }.Start(new Options([]));
        }
        if (options["--start"] == "1" && _vm.Pid is null && own.Run("qmstart", id) != 0) throw new PveException("start failed");
    }

    /// <summary>
    /// qemu-server, <c>vm_suspend</c> to disk: the lock is <c>suspending</c>, and becomes <c>suspended</c> after QEMU was told to quit. No
    /// hook is called before that.
    /// </summary>
    internal void Hibernate()
    {
        var volume = $"shared:vm-{id}-state-suspend";
        _tasks.Change(id, c =>
        {
            c.Lock("suspending");
            c.Set("vmstate", volume);
        });
        _vm.Save(FileOf(node, volume));
        _tasks.Change(id, c =>
        {
            _vm.Ask("quit");
            c.Set("lock", "suspended");
        });
    }
}
