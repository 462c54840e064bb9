using System.Diagnostics;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>
/// <c>vzdump ID… --mode snapshot|suspend|stop</c>: what it does to each VM, in the order of pve-manager's <c>exec_backup_task</c> and
/// qemu-server's <c>VZDump::QemuServer</c>. It saves the configuration, and copies no data.
/// </summary>
internal sealed class Backups(StandInNode node)
{
    private readonly Tasks _tasks = new(node);

    /// <summary>The task's title names the VM only if there is just one (pve-manager, API2::VZDump).</summary>
    internal int Begin(string[] words, Tasks tasks)
    {
        var (ids, options) = Split(words);
        options.MustBe(node, "vzdump", "--mode");
        return tasks.Run("vzdump", ids is [var only] ? only : "", words);
    }

    internal void Run(string[] words)
    {
        var (ids, options) = Split(words);
        foreach (var id in ids) BackUp(id, options["--mode"] ?? "snapshot");
    }

    private static (string[] Ids, Options Options) Split(string[] words)
    {
        string[] ids = [.. words.TakeWhile(word => word.All(char.IsAsciiDigit))];
        return (ids, new Options(words[ids.Length..]));
    }

    private void BackUp(string id, string mode)
    {
        var vm = new Machine(node, id);
        // Open from before the lock until after the restart.
        using var log = File.Create(Path.Combine(node.Run, $"qemu-{id}.log"));
        var (wasRunning, wasPaused) = (vm.Pid is not null, vm.State == "paused");
        _tasks.Change(id, c => c.Lock("backup"));
        try
        {
            if (wasRunning && mode == "stop") Qm("shutdown", id, "--skiplock", "--keepActive", "--timeout", "600");
            if (wasRunning && !wasPaused && mode == "suspend") Qm("suspend", id, "--skiplock");
            // QEMU itself reads the disks, so a stopped VM gets a process whose guest does not start.
            if (vm.Pid is null)
                using (_tasks.Lock(id)) new Starting(node, id) { IsPaused = true }.Start(new Options(["--skiplock"]));
            if (wasRunning && !wasPaused) vm.Ask("cont");
            Copy(vm);
            File.WriteAllLines(node.BackupOf(id), Configuration.Read(node, id).Current);
            if (!wasRunning && vm.State == "prelaunch")
                using (_tasks.Lock(id)) new Stopping(node, id).Stop(new Options(["--skiplock"]));
        }
        finally
        {
            _tasks.Change(id, c => c.Set("lock", null));
            if (wasRunning && mode == "suspend" && !wasPaused && vm.Pid is not null) Qm("resume", id, "--skiplock");
            if (wasRunning && mode == "stop" && vm.Pid is null) Qm("start", id, "--skiplock");
        }
    }

    private void Copy(Machine vm)
    {
        do
        {
            Thread.Sleep(300);
            if (vm.Pid is null) throw new PveException("VM not running");
        }
        while (File.Exists(node.BackupsLast));
    }

    private static void Qm(params string[] words)
    {
        using var call = Process.Start(Programs.DotNet, Programs.Own("qm", words));
        call.WaitForExit();
        if (call.ExitCode != 0) throw new PveException($"command 'qm {string.Join(' ', words)}' failed: exit code {call.ExitCode}");
    }
}
