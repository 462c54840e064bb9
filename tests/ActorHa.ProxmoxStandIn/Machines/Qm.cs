namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>
/// <c>qm</c>: the commands, options, texts and exit codes that are known of the real one (qemu-server 8.4 and 9.2), and no others. That its
/// Perl takes 0.8 s to load is not played.
/// </summary>
internal sealed class Qm(StandInNode node)
{
    internal int Run(string[] words)
    {
        if (words is ["list"]) return List();
        if (words is not [var command, var id, .. var rest] || !id.All(char.IsAsciiDigit)) throw Unknown(words);
        if (command == "migrate" && rest is [var target, "--online"]) return new Tasks(node).Run("qmigrate", id, target);
        if (command == "cleanup" && rest is [_, _]) return CleanUp(id);
        var options = new Options(rest);
        switch (command)
        {
            case "start":
                options.MustBe(node, command, "--timeout", "--skiplock", "--migratedfrom", "--stateuri");
                // pve-ha-manager: the order is only passed on, and the answer is yes.
                if (Cluster.IsUnderHa(node, id)) return 0;
                Configuration.Read(node, id, options["--migratedfrom"]);
                if (!new Ring(node).IsQuorate) throw new PveException("cluster not ready - no quorum?");
                return new Tasks(node).Run("qmstart", id, rest);
            case "stop":
                options.MustBe(node, command, "--timeout", "--skiplock");
                Configuration.Read(node, id);
                return new Tasks(node).Run("qmstop", id, rest);
            case "shutdown":
                options.MustBe(node, command, "--timeout", "--forceStop");
                Configuration.Read(node, id);
                return new Tasks(node).Run("qmshutdown", id, rest);
            case "suspend":
                options.MustBe(node, command);
                return new Machine(node, id).Ask("stop") is null ? throw new PveException($"VM {id} not running") : 0;
            case "resume":
                options.MustBe(node, command, "--skiplock", "--nocheck");
                return new Machine(node, id).Ask("cont") is null ? throw new PveException($"VM {id} not running") : 0;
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
                options.MustBe(node, command, "--onboot");
                return Change(id, c => c.Set("onboot", options["--onboot"]), mayBeLocked: false);
            case "unlock":
                options.MustBe(node, command);
                return Change(id, c => c.Set("lock", null), mayBeLocked: true);
            default:
                throw Unknown(words);
        }
    }

    /// <summary>Nothing at all, not even the header, where the node has no VM.</summary>
    private int List()
    {
        var all = node.VmsOf(node.Name).Order(StringComparer.Ordinal).ToList();
        if (all.Count > 0) Console.WriteLine("      VMID NAME                 STATUS     MEM(MB)    BOOTDISK(GB) PID       ");
        foreach (var id in all)
        {
            var (c, pid) = (Configuration.Read(node, id), new Machine(node, id).Pid);
            var state = pid is null ? "stopped" : "running";
            Console.WriteLine($"{id,10} {c["name"],-20} {state,-10} {c["memory"],-10} {0.0,12:0.00} {pid ?? 0,-10}");
        }
        return 0;
    }

    private int Change(string id, Action<Configuration> change, bool mayBeLocked)
    {
        using var held = new Tasks(node).Lock(id);
        var configuration = Configuration.Read(node, id);
        if (!mayBeLocked && configuration["lock"] is { } other) throw new PveException($"VM is locked ({other})");
        change(configuration);
        configuration.Write();
        return 0;
    }

    /// <summary>qmeventd's call after a VM's end. The real one takes the best part of a second.</summary>
    private int CleanUp(string id)
    {
        Thread.Sleep(400);
        if (!File.Exists(node.ConfigurationOf(id, node.Name))) return 0;
        using var held = new Tasks(node).Lock(id);
        var vm = new Machine(node, id);
        // It cannot tell a new process from the one that is just ending.
        if (!vm.HasEndedWithin(TimeSpan.FromSeconds(30))) throw new PveException("aborting cleanup, VM is still running after 30 seconds");
        vm.CleanUp();
        return 0;
    }

    private PveException Unknown(string[] words)
    {
        node.Refuse($"qm {string.Join(' ', words)}");
        return new PveException($"ERROR: unknown command 'qm {string.Join(' ', words)}'");
    }
}
