using ActorHa.ProxmoxStandIn.Replication;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>
/// Creates, clones, restores and destroys VMs, as qemu-server's API2::Qemu does with their configurations.
/// Only a disk that is imported is made and deleted.
/// </summary>
/// <param name="node">Where.</param>
/// <param name="tasks">Runs the tasks, for the user who has asked.</param>
internal sealed class Creating(StandInNode node, Tasks tasks)
{
    /// <summary>The settings that <c>qm create</c> takes here.</summary>
    private static readonly string[] Settings =
        ["name", "memory", "args", "onboot", "hookscript", "smbios1", "scsi0", "virtio0", "tags", "boot", "net0"];

    /// <summary><c>qm create</c>: the ID is taken by a configuration that has only a lock, and a task fills that in.</summary>
    internal int BeginCreate(string id, string[] words)
    {
        new Options(words).MustBe(node, "create", ["--start", .. Settings.Select(key => $"--{key}")]);
        Reserve(id, "create", $"unable to create VM {id} - ");
        return tasks.Run("qmcreate", id, words);
    }

    internal void Create(string id, Options options)
    {
        Replace(id, [], c =>
        {
            c.Set("meta", $"creation-qemu=10.0.2,ctime={DateTimeOffset.UtcNow.ToUnixTimeSeconds()}");
            c.Set("smbios1", NewUuid());
            foreach (var key in Settings.Where(key => options[$"--{key}"] is not null)) c.Set(key, options[$"--{key}"]);
            Import(id, c);
        });
        StartIfAsked(id, options);
    }

    /// <summary><c>qm clone</c>: all settings but the UUID and the identity are copied, also <c>onboot</c> and <c>hookscript</c>.</summary>
    internal void Clone(string id, string newId, Options options)
    {
        using var held = tasks.Lock(id);
        var source = Configuration.Read(node, id);
        source.MustBeUnlocked();
        Reserve(newId, "clone", $"unable to create VM {newId}: ");
        Replace(newId, source.Current, c =>
        {
            c.Set("smbios1", NewUuid());
            c.Set("name", options["--name"] ?? $"Copy-of-VM-{source["name"] ?? id}");
        });
    }

    /// <summary><c>qmrestore ARCHIVE ID</c>. With <c>--force</c> it replaces a stopped VM of this node.</summary>
    internal int BeginRestore(string[] words)
    {
        if (words is not [var archive, var id, .. var rest]) throw new PveException("400 not enough arguments");
        var options = new Options(rest);
        options.MustBe(node, "qmrestore", "--force", "--unique", "--start", "--allow-identity-mismatch");
        var uid = GuestIdentity.UidIn(File.ReadAllLines(archive));
        if (options["--force"] == "1" && File.Exists(node.ConfigurationOf(id, node.Name))) tasks.Change(id, Overwrite);
        else Reserve(id, "create", $"unable to restore VM {id} - ", options["--unique"] == "1" || IsInUse(uid) ? null : uid);
        return tasks.Run("qmrestore", id, [archive, .. rest]);

        // pve-guest-common, prepare_restore.
        void Overwrite(Configuration existing)
        {
            var isOfAnother = uid is not null && (GuestIdentity.UidIn(existing.Current) ?? uid) != uid;
            if (isOfAnother && options["--allow-identity-mismatch"] != "1") throw new PveException("backup belongs to another guest");
            existing.AdoptedUid = uid;
            existing.Lock("create");
        }
    }

    /// <summary>The backup's settings replace all others. Its UUID stays, unless the VM is to be unique.</summary>
    internal void Restore(string id, string archive, Options options)
    {
        if (new Machine(node, id).Pid is not null)
        {
            tasks.Change(id, c => c.Set("lock", null));
            throw new PveException($"unable to restore VM {id} - vm is running");
        }

        Replace(id, File.ReadAllLines(archive), c =>
        {
            c.Set("lock", null);
            if (options["--unique"] == "1" && c["smbios1"] is not null) c.Set("smbios1", NewUuid());
        });
        StartIfAsked(id, options);
    }

    /// <summary><c>qm destroy</c>: a configuration with only a lock keeps the ID until the end.</summary>
    internal void Destroy(string id, Options options)
    {
        using var held = tasks.Lock(id);
        var configuration = Configuration.Read(node, id);
        var (jobs, pool) = (new Jobs(node), new ZfsPool(node));
        var isReplicated = jobs.All().Exists(job => job.Vm == id);
        if (isReplicated && options["--purge"] != "1") throw new PveException($"There is a replication job for guest '{id}'");
        if (new Machine(node, id).Pid is not null) throw new PveException($"VM {id} is running - destroy failed");
        if (configuration["lock"] != "suspended") configuration.MustBeUnlocked();
        if (new FolderStorage(node).ImageOf(configuration) is { } image) File.Delete(image);
        // A disk that cannot be removed causes only a warning.
        foreach (var drive in pool.DrivesOf(configuration)) pool.Try("destroy", "-r", pool.DatasetOf(drive.Volume));
        if (isReplicated) jobs.RemoveAllOf(id);
        Configuration.New(node, id, ["lock: destroyed"]).Write();
        File.Delete(Path.Combine(node.Mount, "nodes", node.Name, "qemu-server", $"{id}.conf"));
    }

    /// <summary><c>STORAGE:0,import-from=FILE,format=raw</c> allocates a volume, and copies the file into it.</summary>
    private void Import(string id, Configuration configuration)
    {
        if (configuration["virtio0"]?.Split(':', ',', '=') is not [var storage, "0", "import-from", var source, "format", "raw"]) return;
        var volume = new ZfsPool(node).Import(storage, id, source) ?? new FolderStorage(node).Import(storage, id, source);
        configuration.Set("virtio0", $"{volume},size={new FileInfo(source).Length >> 20}M");
    }

    private static string NewUuid() => $"uuid={Guid.NewGuid()}";

    private bool IsInUse(string? uid) =>
        node.Nodes.Any(other => node.VmsOf(other).Any(id => GuestIdentity.UidIn(Configuration.Read(node, id, other).Current) == uid));

    private void Reserve(string id, string held, string failure, string? uid = null)
    {
        if (node.Nodes.FirstOrDefault(other => File.Exists(node.ConfigurationOf(id, other))) is { } owner)
            throw new PveException($"{failure}VM {id} already exists on node '{owner}'");
        UsedIds.Register(node, id);
        var reservation = Configuration.New(node, id, [$"lock: {held}"]);
        reservation.AdoptedUid = uid;
        reservation.Write();
    }

    private void Replace(string id, IEnumerable<string> lines, Action<Configuration> change)
    {
        using var held = tasks.Lock(id);
        var configuration = Configuration.New(node, id, [.. lines]);
        change(configuration);
        configuration.Write();
    }

    /// <summary>By a task of its own, whose failure is only a warning.</summary>
    private void StartIfAsked(string id, Options options)
    {
        if (options["--start"] == "1") tasks.Run("qmstart", id);
    }
}
