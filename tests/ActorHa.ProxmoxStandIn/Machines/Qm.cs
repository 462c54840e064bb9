namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>
/// <c>qm</c>: the commands, options, texts and exit codes that are known of the real one (qemu-server 8.4 and 9.2), and no others.
/// </summary>
/// <param name="node">Where.</param>
/// <param name="tasks">Runs its tasks, for the user who has asked.</param>
internal sealed class Qm(StandInNode node, Tasks tasks)
{
    internal int Run(string[] words)
    {
        if (words is ["list"]) return List();
        if (words is not [var command, var id, .. var rest] || !id.All(char.IsAsciiDigit)) throw Unknown(words);
        if (command == "cleanup" && rest is [var clean, _]) return CleanUp(id, clean == "1");
        var options = new Options(command is "migrate" or "snapshot" or "rollback" or "clone" ? [.. rest.Skip(1)] : rest);
        var vm = new Machine(node, id);
        switch (command)
        {
            case "start":
                options.MustBe(node, command, "--timeout", "--skiplock", "--migratedfrom", "--migration_type", "--stateuri");
                // pve-ha-manager: the order is only passed on, and the answer is yes.
                if (Cluster.IsUnderHa(node, id)) return 0;
                Configuration.Read(node, id, options["--migratedfrom"]);
                if (!new Ring(node).IsQuorate) throw new PveException("cluster not ready - no quorum?");
                return tasks.Run("qmstart", id, rest);
            case "stop":
                options.MustBe(node, command, "--timeout", "--skiplock", "--migratedfrom");
                Configuration.Read(node, id, options["--migratedfrom"]);
                return tasks.Run("qmstop", id, rest);
            case "shutdown" or "reboot":
                string[] more = command == "reboot" ? [] : ["--forceStop", "--skiplock", "--keepActive"];
                options.MustBe(node, command, ["--timeout", .. more]);
                Configuration.Read(node, id);
                if (vm.State is "paused" or "prelaunch") throw new PveException("VM is paused - cannot shutdown");
                if (command == "reboot" && vm.Pid is null) throw new PveException($"VM {id} not running");
                return tasks.Run($"qm{command}", id, rest);
            case "suspend":
                options.MustBe(node, command, "--skiplock", "--todisk");
                if (vm.Pid is null) throw new PveException($"VM {id} not running");
                return tasks.Run(options["--todisk"] == "1" ? "qmsuspend" : "qmpause", id, rest);
            case "resume":
                options.MustBe(node, command, "--skiplock", "--nocheck");
                return tasks.Run("qmresume", id, rest);
            case "snapshot" or "rollback":
                options.MustBe(node, command, command == "snapshot" ? "--vmstate" : "--start");
                return tasks.Run($"qm{command}", id, rest);
            case "migrate":
                options.MustBe(node, command, "--online", "--migration_type", "--with-conntrack-state", "--with-local-disks");
                if (!new Ring(node).IsQuorate) throw new PveException("cluster not ready - no quorum?");
                Configuration.Read(node, id).MustBeUnlocked();
                if (vm.Pid is not null && options["--online"] is null) throw new PveException("can't migrate running VM without --online");
                return tasks.Run("qmigrate", id, rest);
            case "nbdstop":
                vm.Ask("nbd-server-stop");
                return 0;
            case "create":
                return new Creating(node, tasks).BeginCreate(id, rest);
            case "clone":
                options.MustBe(node, command, "--name");
                return tasks.Run("qmclone", id, rest);
            case "destroy":
                options.MustBe(node, command, "--purge");
                return tasks.Run("qmdestroy", id, rest);
            case "status":
                options.MustBe(node, command);
                Configuration.Read(node, id, code: 2);
                Console.WriteLine($"status: {new Machine(node, id).State}");
                return 0;
            case "config":
                options.MustBe(node, command, "--current");
                foreach (var line in Configuration.Read(node, id, code: 2).Current) Console.WriteLine(line);
                return 0;
            case "set":
                options.MustBe(node, command, "--name", "--onboot", "--startup", "--tags", "--hookscript", "--delete");
                if (options["--delete"] is not (null or "vmstate" or "tags" or "hookscript")) throw Unknown(words);
                if (options["--hookscript"] is { } script && HookScript.WhyNot(node, script) is { } why)
                    throw new PveException($"hookscript: {why}");
                tasks.Change(id, c => Set(c, options));
                return 0;
            case "unlock":
                options.MustBe(node, command);
                tasks.Change(id, c => c.Set("lock", null));
                return 0;
            default:
                throw Unknown(words);
        }
    }

    /// <summary>Nothing at all, not even the header, where the node has no VM.</summary>
    private int List()
    {
        var all = node.VmsOf(node.Name).Order(StringComparer.Ordinal).ToList();
        if (all.Count > 0) Console.WriteLine("      VMID NAME                 STATUS     MEM(MiB)   BOOTDISK(GiB) PID       ");
        foreach (var id in all)
        {
            var (c, pid) = (Configuration.Read(node, id), new Machine(node, id).Pid);
            var state = pid is null ? "stopped" : "running";
            Console.WriteLine($"{id,10} {c["name"],-20} {state,-10} {c["memory"],-10} {0.0,12:0.00} {pid ?? 0,-10}");
        }
        return 0;
    }

    /// <summary>qemu-server, <c>update_vm</c>: deleting <c>vmstate</c> is allowed for a hibernated VM, and removes its lock.</summary>
    private static void Set(Configuration configuration, Options options)
    {
        if (options["--delete"] == "vmstate" && configuration["lock"] == "suspended") configuration.Set("lock", null);
        configuration.MustBeUnlocked();
        if (options["--delete"] == "vmstate") configuration.DeleteSavedMemory();
        if (options["--delete"] == "tags" || options["--tags"] is not null) configuration.Set("tags", options["--tags"]);
        if (options["--name"] is { } name) configuration.Set("name", name);
        if (options["--onboot"] is { } onboot) configuration.Set("onboot", onboot);
        if (options["--startup"] is { } startup) configuration.Set("startup", startup);
        if (options["--delete"] == "hookscript") configuration.Set("hookscript", null);
        if (options["--hookscript"] is { } script) configuration.Set("hookscript", script);
    }

    /// <summary>qmeventd's call after a VM's end (qemu-server, CLI::qm). The real one takes the best part of a second.</summary>
    private int CleanUp(string id, bool isClean)
    {
        Thread.Sleep(Math.Max(0, 400 - node.LoadMs));
        if (!File.Exists(node.ConfigurationOf(id, node.Name))) return 0;
        var vm = new Machine(node, id);
        using (tasks.Lock(id, seconds: 60))
        {
            var configuration = Configuration.Read(node, id);
            if (vm.Pid is not null && isClean && configuration["lock"] == "backup")
                throw new PveException("skipping cleanup - 'backup' lock is present and vm is running again");
            // It cannot tell a new process from the one that is just ending.
            if (!vm.HasEndedWithin(TimeSpan.FromSeconds(30)))
                throw new PveException("aborting cleanup, VM is still running after 30 seconds");
            if (configuration["lock"] == "rollback") throw new PveException("skipping cleanup - 'rollback' lock is present");
            new Stopping(node, id).CleanUp(configuration);
            if (!File.Exists(vm.RebootRequest)) return 0;
            File.Delete(vm.RebootRequest);
        }
        return Run(["start", id]);
    }

    private PveException Unknown(string[] words)
    {
        node.Refuse($"qm {string.Join(' ', words)}");
        return new PveException($"ERROR: unknown command 'qm {string.Join(' ', words)}'");
    }
}
