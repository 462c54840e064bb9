using System.Globalization;
using System.Runtime.InteropServices;
using ActorHa.ProxmoxStandIn.Replication;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>
/// A migration, live by QEMU's own copy (pve-guest-common, <c>AbstractMigrate</c>; qemu-server, <c>QemuMigrate</c>). The order is the one
/// measured on qemu-server 9.2.6: lock, the target's QEMU, the copy, the configuration moves, the target resumes, the source's QEMU ends,
/// unlock.
/// </summary>
internal sealed class Migrating(StandInNode node, string id, string target)
{
    private readonly Machine _vm = new(node, id);
    private volatile bool _isInterrupted;

    /// <summary>Where the target's QEMU waits. The real one has a socket on each node, and a tunnel between them.</summary>
    internal static string Address(StandInNode node, string id) => $"unix:{Path.Combine(node.Store, $"{id}.migrate")}";

    internal void Migrate(Options options)
    {
        using var held = Sending.Lock(node, id, seconds: 10);
        // SIGTERM aborts it until the copy is complete, and is ignored from then on.
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => signal.Cancel = _isInterrupted = true);
        var (isLive, wasPaused) = (_vm.Pid is not null, _vm.State is "paused" or "prelaunch");
        var configuration = Configuration.Read(node, id);
        if (isLive && configuration["ivshmem"] is not null) throw Aborted("can't migrate VM which uses local devices: ivshmem");
        if (new Ring(node).IsDown(target)) throw Aborted("Can't connect to destination address using public key");
        configuration.Lock("migrate");
        configuration.Write();
        var disks = new MigratingDisks(node, id, configuration);
        ReplicateOrUndo(configuration, disks, options);
        if (isLive) CopyOrUndo(configuration, disks, wasPaused);
        disks.HandOver(target, () => File.Move(PathOn(node.Name), PathOn(target), overwrite: true));
        var isWell = !isLive || wasPaused || There("resume", id, "--skiplock", "--nocheck");
        if (isLive)
        {
            // No hook phase is called on the source.
            _vm.Ask("quit");
            _vm.HasEndedWithin(TimeSpan.FromSeconds(60));
            _vm.CleanUp();
        }
        if (!(There("unlock", id) && isWell)) throw Problems();
        Log("migration finished successfully");
    }

    private void ReplicateOrUndo(Configuration configuration, MigratingDisks disks, Options options)
    {
        try
        {
            disks.Replicate(target, options);
        }
        catch (PveException e)
        {
            configuration.Set("lock", null);
            configuration.Write();
            throw Aborted(e.Message);
        }
    }

    /// <summary><c>phase2_cleanup</c>: after a failure the guest continues here, and the target's process is stopped.</summary>
    private void CopyOrUndo(Configuration configuration, MigratingDisks disks, bool wasPaused)
    {
        try
        {
            if (!There("start", id, "--skiplock", "--migratedfrom", node.Name, "--migration_type", "secure", "--stateuri", "unix"))
                throw new PveException("remote command failed with exit code 255");
            disks.Mirror();
            Copy();
            disks.EndMirror();
        }
        catch (PveException e)
        {
            Log($"ERROR: online migrate failure - {e.Message}");
            _vm.Ask("migrate_cancel");
            disks.EndMirror();
            while (_vm.State == "finish-migrate") Thread.Sleep(10);
            if (_vm.State == "postmigrate" && !wasPaused) _vm.Ask("cont");
            configuration.Set("lock", null);
            configuration.Write();
            There("stop", id, "--skiplock", "--migratedfrom", node.Name);
            throw Problems();
        }
    }

    private void Copy()
    {
        if (_isInterrupted) throw new PveException("interrupted by signal");
        Log($"starting online/live migration on {Address(node, id)}");
        _vm.Migrate(Address(node, id), BytesPerSecond());
        for (var polls = 0; ; polls++, Thread.Sleep(100))
        {
            if (_isInterrupted) throw new PveException("interrupted by signal");
            var state = _vm.Ask("query-migrate") ?? throw new PveException("too many query migrate failures - aborting");
            var status = state.GetProperty("status").GetString();
            if (status == "completed") return;
            if (status is "failed" or "cancelled")
            {
                Log($"migration status error: {status}");
                throw new PveException("aborting");
            }
            if (polls % 10 != 1 || !state.TryGetProperty("ram", out var ram)) continue;
            string Size(string key) =>
                string.Create(CultureInfo.InvariantCulture, $"{ram.GetProperty(key).GetInt64() / 1048576.0:0.0} MiB");
            Log($"migration active, transferred {Size("transferred")} of {Size("total")} VM-state");
        }
    }

    /// <summary><c>bwlimit: migration=KIB</c> in <c>datacenter.cfg</c>; otherwise 16 GiB/s.</summary>
    private long BytesPerSecond()
    {
        var file = Path.Combine(node.Tree, "datacenter.cfg");
        return File.Exists(file) && File.ReadAllText(file).Trim().Split("bwlimit: migration=") is [_, var limit]
            ? 1024 * long.Parse(limit, CultureInfo.InvariantCulture)
            : 16L << 30;
    }

    private string PathOn(string name) => Path.Combine(node.Mount, "nodes", name, "qemu-server", $"{id}.conf");

    private bool There(params string[] words)
    {
        var answer = Ssh.Run(node with { Name = target }, ["qm", .. words]);
        foreach (var line in answer.Said.Split('\n', StringSplitOptions.RemoveEmptyEntries)) Log($"[{target}] {line}");
        return answer.Code == 0;
    }

    private static PveException Aborted(string why)
    {
        Log($"ERROR: migration aborted (duration 00:00:00): {why}");
        return new PveException("migration aborted");
    }

    private static PveException Problems()
    {
        Log("ERROR: migration finished with problems");
        return new PveException("migration problems");
    }

    private static void Log(string line) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{DateTime.Now:yyyy-MM-dd HH:mm:ss} {line}"));
}
