using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>Starts a VM: a real QEMU, with the arguments and the surroundings that Proxmox gives it.</summary>
internal sealed class Starting(StandInNode node, string id)
{
    internal void Start(string[] words)
    {
        var options = new Options(words);
        var from = options["--migratedfrom"];
        var configuration = Configuration.Read(node, id, from);
        // qemu-server, vm_start: these checks, in this order.
        if (configuration["template"] == "1") throw new PveException("you can't start a vm if it's a template");
        if (options["--skiplock"] is null && configuration["lock"] is not (null or "suspended") and var held)
            throw new PveException($"VM is locked ({held})");
        var vm = new Machine(node, id);
        if (vm.Pid is not null) throw new PveException($"VM {id} already running");
        // qemu-server, vm_start: these write the configuration first, wherever it stands.
        var isIncoming = options["--stateuri"] is not null;
        if (!isIncoming && (configuration.HasPending || configuration["vmstate"] is not null || configuration["lock"] is not null))
        {
            configuration.Apply();
            configuration.Set("vmstate", null);
            configuration.Set("lock", null);
            configuration.Write();
        }
        AskHook(configuration, from);
        vm.CleanUp();
        Execute(configuration, vm, from, isIncoming ? ["-incoming", Migrating.Address(node, id), "-S"] : []);
        if (isIncoming) vm.DropEmptyDisk();
    }

    /// <summary>
    /// <c>hookscript: STORAGE:snippets/FILE</c> gets <c>ID pre-start</c> and what the starter gave; another code than 0 refuses.
    /// </summary>
    private void AskHook(Configuration configuration, string? from)
    {
        if (configuration["hookscript"]?.Split("snippets/") is not [_, var file]) return;
        using var hook = Process.Start(Surrounded(new ProcessStartInfo(Path.Combine(node.Snippets, file), [id, "pre-start"]), from))!;
        hook.WaitForExit();
        if (hook.ExitCode != 0)
            throw new PveException($"hookscript error for {id} on pre-start: '{file} {id} pre-start' failed: exit code {hook.ExitCode}");
    }

    private void Execute(Configuration configuration, Machine vm, string? from, string[] incoming)
    {
        // In a folder of its own, see below.
        var place = Directory.CreateTempSubdirectory("pve-").FullName;
        File.Create(Path.Combine(place, id)).Dispose();
        // As Proxmox calls it; the process is then called so, too.
        var program = Path.Combine(place, "kvm");
        File.CreateSymbolicLink(program, Programs.Find("qemu-system-x86_64"));
        var start = new ProcessStartInfo(program, [.. Arguments(configuration, vm), .. incoming])
        {
            WorkingDirectory = place,
            RedirectStandardError = true,
        };
        using var kvm = Process.Start(Surrounded(start, from))!;
        var said = kvm.StandardError.ReadToEnd();
        // It has made itself a daemon, and the machine runs.
        kvm.WaitForExit();
        Directory.Delete(place, recursive: true);
        if (kvm.ExitCode != 0) throw new PveException($"start failed: QEMU exited with code {kvm.ExitCode}\n{said.Trim()}");
    }

    private static ProcessStartInfo Surrounded(ProcessStartInfo start, string? from)
    {
        if (from is not null) start.Environment["PVE_MIGRATED_FROM"] = from;
        return start;
    }

    private string[] Arguments(Configuration configuration, Machine vm) =>
    [
        // Only Proxmox's QEMU knows -id. As the value of another option it stands in the process table as with theirs; the number behind it
        // is then one more disk, an empty one.
        "-L", "-id", id,
        "-name", $"{configuration["name"] ?? $"VM{id}"},debug-threads=on",
        "-no-shutdown",
        "-chardev", $"socket,id=qmp,path={vm.Line},server=on,wait=off",
        "-mon", "chardev=qmp,mode=control",
        "-chardev", $"socket,id=qmp-event,path={Events.Socket(node)},reconnect=5",
        "-mon", "chardev=qmp-event,mode=control",
        "-pidfile", vm.PidFile,
        "-daemonize",
        "-machine", "q35,accel=tcg",
        "-nodefaults", "-display", "none",
        "-m", configuration["memory"] ?? "512",
        .. Split(configuration["args"] ?? ""),
    ];

    /// <summary>
    /// <c>args:</c> holds further arguments as a shell would split them. <c>{node}</c> and <c>{epoch}</c> are the stand-in's own: who
    /// judges a test from outside must know which start this is.
    /// </summary>
    private IEnumerable<string> Split(string text)
    {
        var epoch = Environment.GetEnvironmentVariable("ACTORHA_EPOCH") ?? "0";
        var word = new StringBuilder();
        var quoted = false;
        foreach (var c in text + " ")
        {
            if (c == '\'') quoted = !quoted;
            else if (c != ' ' || quoted) word.Append(c);
            else if (word.Length > 0)
            {
                yield return word.ToString().Replace("{node}", node.Name, StringComparison.Ordinal)
                    .Replace("{epoch}", epoch.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
                word.Clear();
            }
        }
    }
}
