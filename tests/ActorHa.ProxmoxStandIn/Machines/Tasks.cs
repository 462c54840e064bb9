using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>
/// Work that Proxmox does in a process of its own, with the title <c>task UPID:NODE:PID:PSTART:TIME:TYPE:ID:USER:</c> (pve-common,
/// <c>fork_worker</c>).
/// </summary>
/// <param name="node">Where.</param>
/// <param name="user">Who has asked.</param>
internal sealed class Tasks(StandInNode node, string user = "root@pam")
{
    /// <summary>Perl's title overwrites what <c>/proc</c> shows of a task's environment. Its children still get all of it.</summary>
    private const string Hidden = "STAND_IN_HIDES_";

    private const int Kill = 9;

    /// <summary>Runs one in a session of its own, waits for it, and kills what is left of its process group.</summary>
    internal int Run(string kind, string id, params string[] words)
    {
        // The shell gives a program another name than its own; the number of the process is its own, too.
        const string Rename = "exec -a \"$(printf \"$0\" $$)\" \"$@\"";
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var title = $"task UPID:{node.Name}:%08X:{Environment.TickCount64 / 10:X8}:{now:X8}:{kind}:{id}:{user}:";
        string[] program = [Programs.DotNet, .. Programs.Own("task", [kind, id, .. words])];
        var start = new ProcessStartInfo("setsid", ["bash", "-c", Rename, title, .. program]);
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("ACTORHA_", StringComparison.Ordinal)).ToList())
        {
            start.Environment[Hidden + name] = start.Environment[name];
            start.Environment.Remove(name);
        }
        using var task = Process.Start(start)!;
        task.WaitForExit();
        _ = Signal(-task.Id, Kill);
        return task.ExitCode;
    }

    /// <summary>The task's own process. Its log ends with <c>TASK OK</c> or <c>TASK ERROR: …</c>.</summary>
    internal int Work(string[] words)
    {
        var names = Environment.GetEnvironmentVariables().Keys.Cast<string>();
        foreach (var name in names.Where(n => n.StartsWith(Hidden, StringComparison.Ordinal)))
        {
            Environment.SetEnvironmentVariable(name[Hidden.Length..], Environment.GetEnvironmentVariable(name));
            Environment.SetEnvironmentVariable(name, null);
        }
        var upid = File.ReadAllText("/proc/self/cmdline").Split('\0')[0]["task ".Length..];
        var log = Path.Combine(Directory.CreateDirectory(Path.Combine(node.TaskLogs, upid.Split(':')[4][^1..])).FullName, upid);
        try
        {
            Work(words[0], words[1], words[2..], new Tasks(node, upid.Split(':')[7]));
            File.WriteAllText(log, "TASK OK\n");
            return 0;
        }
        catch (PveException e)
        {
            File.WriteAllText(log, $"\nTASK ERROR: {e.Message}\n");
            throw;
        }
    }

    private void Work(string kind, string id, string[] words, Tasks own)
    {
        // These take the VM's lock only for some of their steps.
        switch (kind)
        {
            case "vzdump":
                new Backups(node).Run(words);
                return;
            case "qmsnapshot":
                new Snapshots(node, id).Take(words[0], new Options(words[1..]));
                return;
            case "qmrollback":
                new Snapshots(node, id).RollBack(words[0], new Options(words[1..]), own);
                return;
            case "qmcreate":
                new Creating(node, own).Create(id, new Options(words));
                return;
            case "qmclone":
                new Creating(node, own).Clone(id, words[0], new Options(words[1..]));
                return;
            case "qmrestore":
                new Creating(node, own).Restore(id, words[0], new Options(words[1..]));
                return;
            case "qmdestroy":
                new Creating(node, own).Destroy(id, new Options(words));
                return;
            case "qmsuspend":
                new Snapshots(node, id).Hibernate();
                return;
            case "qmstop" when new Options(words)["--migratedfrom"] is { } from:
                new Stopping(node, id).StopIncoming(from);
                return;
        }
        using var held = Lock(id);
        switch (kind)
        {
            case "qmstart": new Starting(node, id).Start(new Options(words)); break;
            case "qmstop": new Stopping(node, id).Stop(new Options(words)); break;
            case "qmshutdown": new Stopping(node, id).ShutDown(new Options(words)); break;
            case "qmreboot": new Stopping(node, id).Reboot(new Options(words)); break;
            case "qmpause": new Pausing(node, id).Pause(new Options(words)); break;
            case "qmresume": new Pausing(node, id).Resume(new Options(words)); break;
            case "qmigrate": new Migrating(node, id, words[0]).Migrate(new Options(words[1..])); break;
            default: throw new PveException($"unknown task {kind}");
        }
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

    /// <summary>The lock on a VM, among the processes of its node. Who comes later waits for ten seconds.</summary>
    internal IDisposable Lock(string id, int seconds = 10) =>
        FileLock.Take(Path.Combine(node.Run, $"lock-{id}.conf"), seconds, $"/var/lock/qemu-server/lock-{id}.conf");

    /// <summary>Changes a VM's configuration under its lock.</summary>
    internal void Change(string id, Action<Configuration> change)
    {
        using var held = Lock(id);
        var configuration = Configuration.Read(node, id);
        change(configuration);
        configuration.Write();
    }

    /// <summary>kill(2).</summary>
    [DllImport("libc", EntryPoint = "kill")]
    internal static extern int Signal(int pid, int signal);
}
