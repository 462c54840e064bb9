using System.Diagnostics;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>
/// Work that Proxmox does in a process of its own, which says what it is: <c>task UPID:NODE:PID:…:KIND:ID:USER:</c>. It holds the VM's
/// lock; who comes later waits for ten seconds.
/// </summary>
internal sealed class Tasks(StandInNode node)
{
    private static readonly TimeSpan LockPatience = TimeSpan.FromSeconds(10);

    /// <summary>Runs one and waits for it; its output is ours.</summary>
    internal int Run(string kind, string id, params string[] words)
    {
        // The shell gives a program another name than its own; the number of the process is its own, too.
        const string Rename = "exec -a \"$(printf \"$0\" $$)\" \"$@\"";
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var title = $"task UPID:{node.Name}:%08X:{Environment.TickCount64:X8}:{now:X8}:{kind}:{id}:root@pam:";
        string[] program = [Programs.DotNet, Programs.Self, Environment.GetCommandLineArgs()[1]];
        using var task = Process.Start("bash", ["-c", Rename, title, .. program, "task", kind, id, .. words]);
        task.WaitForExit();
        return task.ExitCode;
    }

    /// <summary>The work itself.</summary>
    internal int Work(string[] words)
    {
        var (kind, id) = (words[0], words[1]);
        using var held = Lock(id);
        switch (kind)
        {
            case "qmstart": new Starting(node, id).Start(words[2..]); break;
            case "qmstop": new Stopping(node, id).Stop(new Options(words[2..])); break;
            case "qmshutdown": new Stopping(node, id).ShutDown(new Options(words[2..])); break;
            case "qmigrate": new Migrating(node, id).Migrate(words[2]); break;
            default: throw new PveException($"unknown task {kind}");
        }
        return 0;
    }

    /// <summary>
    /// pve-guests (of pve-manager): after a boot, and once there is quorum, the node starts what its folder holds with <c>onboot: 1</c>. It
    /// waits without limit.
    /// </summary>
    internal void StartAll(Ring ring)
    {
        while (!ring.IsQuorate) Thread.Sleep(100);
        foreach (var id in node.VmsOf(node.Name).Where(StartsAtBoot).ToList()) Run("qmstart", id);
    }

    /// <summary>Other nodes may take a configuration out of the folder while it is read: that VM is left out.</summary>
    private bool StartsAtBoot(string id)
    {
        try
        {
            return Configuration.Read(node, id)["onboot"] == "1";
        }
        catch (PveException)
        {
            return false;
        }
    }

    /// <summary>The lock on a VM, among the processes of its node.</summary>
    internal IDisposable Lock(string id)
    {
        var file = Path.Combine(node.Run, $"lock-{id}.conf");
        Directory.CreateDirectory(node.Run);
        for (var began = Stopwatch.GetTimestamp(); ; Thread.Sleep(50))
        {
            try
            {
                return new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (Stopwatch.GetElapsedTime(began) < LockPatience)
            {
                // Another is at work on it.
            }
            catch (IOException)
            {
                throw new PveException($"can't lock file '/var/lock/qemu-server/lock-{id}.conf' - got timeout");
            }
        }
    }
}
