using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorHa.ProxmoxStandIn.Replication;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>Starts a VM: a real QEMU, with the arguments and the surroundings that Proxmox gives it.</summary>
internal sealed class Starting(StandInNode node, string id)
{
    /// <summary>The guest does not start (<c>-S</c>), as for a backup.</summary>
    internal bool IsPaused { get; init; }

    /// <summary>The volume with a snapshot's memory, from which the guest continues.</summary>
    internal string? Memory { get; init; }

    private string LastBoot => node.LastBootOf(id);

    /// <summary>qemu-server, <c>vm_start</c>: these checks and steps, in this order. The caller holds the VM's lock.</summary>
    internal void Start(Options options)
    {
        var from = options["--migratedfrom"];
        var configuration = Configuration.Read(node, id, from);
        var vm = new Machine(node, id);
        if (configuration["template"] == "1") throw new PveException("you can't start a vm if it's a template");
        if (configuration["lock"] == "backup" && vm.Pid is not null)
        {
            vm.Ask("cont");
            return;
        }
        if (options["--skiplock"] is null && configuration["lock"] != "suspended") configuration.MustBeUnlocked();
        if (vm.Pid is not null) throw new PveException($"VM {id} already running");
        File.Delete(vm.RebootRequest);
        var (isIncoming, hibernated) = (options["--stateuri"] is not null, configuration["vmstate"]);
        var memory = Memory ?? hibernated;
        if (!isIncoming && memory is null && configuration.HasPending)
        {
            configuration.Apply();
            configuration.Write();
        }
        Environment.SetEnvironmentVariable("PVE_MIGRATED_FROM", from);
        HookScript.Call(node, configuration, id, "pre-start");
        new Hardware(node, configuration).Check();
        vm.CleanUp();
        if (!isIncoming && memory is null) NoteBoot();
        // Proxmox's QEMU loads memory with -loadstate. The second dash keeps this process from looking like a migration's target.
        string[] more = IsPaused ? ["-S"] : [];
        if (memory is not null) more = ["--incoming", "defer", "-S"];
        Execute(configuration, vm, isIncoming ? ["-incoming", Migrating.Address(node, id), "-S"] : more);
        if (isIncoming) new MigratingDisks(node, id, configuration).Export();
        if (isIncoming) vm.DropEmptyDisk();
        else if (memory is not null) vm.Restore(Snapshots.FileOf(node, memory));
        // Only now, when the guest is running, does its saved memory go.
        if (hibernated is not null || configuration["lock"] == "suspended")
        {
            configuration.DeleteSavedMemory();
            configuration.Set("lock", null);
            configuration.Write();
        }
        HookScript.Call(node, configuration, id, "post-start");
    }

    /// <summary>Each boot gets a higher number than the last: ActorHa's epoch, if that is higher.</summary>
    private void NoteBoot()
    {
        var last = File.Exists(LastBoot) ? long.Parse(File.ReadAllLines(LastBoot)[1], CultureInfo.InvariantCulture) : -1;
        var epoch = long.Parse(Environment.GetEnvironmentVariable("ACTORHA_EPOCH") ?? "0", CultureInfo.InvariantCulture);
        File.WriteAllLines(LastBoot, [node.Name, Math.Max(epoch, last + 1).ToString(CultureInfo.InvariantCulture)]);
    }

    private void Execute(Configuration configuration, Machine vm, string[] more)
    {
        // In a folder of its own, see below.
        var place = Directory.CreateTempSubdirectory("pve-").FullName;
        File.Create(Path.Combine(place, id)).Dispose();
        // As Proxmox calls it; the process is then called so, too.
        var program = Path.Combine(place, "kvm");
        File.CreateSymbolicLink(program, Programs.Find("qemu-system-x86_64"));
        var start = new ProcessStartInfo(program, [.. Arguments(configuration, vm), .. more])
        {
            WorkingDirectory = place,
            RedirectStandardError = true,
        };
        using var kvm = Process.Start(start)!;
        var said = kvm.StandardError.ReadToEnd();
        // It has made itself a daemon, and the machine runs.
        kvm.WaitForExit();
        Directory.Delete(place, recursive: true);
        if (kvm.ExitCode != 0) throw new PveException($"{said.Trim()}\nstart failed: QEMU exited with code {kvm.ExitCode}");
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
        .. new Hardware(node, configuration).CpuArguments,
        "-nodefaults", "-display", "none",
        "-m", configuration["memory"] ?? "512",
        .. configuration["smbios1"] is { } smbios ? ["-smbios", $"type=1,{smbios}"] : (string[])[],
        .. new ZfsPool(node).DrivesOf(configuration).SelectMany(Arguments),
        .. new FolderStorage(node).ImageOf(configuration) is { } image ? Arguments(image) : [],
        .. Split(configuration["args"] ?? ""),
        .. File.Exists(node.ArgumentsOf(id)) ? File.ReadAllLines(node.ArgumentsOf(id)) : [],
    ];

    private static string[] Arguments(string image) =>
    [
        "-drive", $"file={image},id=drive-virtio0,format=raw,if=none,cache=none",
        "-device", "virtio-blk-pci,drive=drive-virtio0,bootindex=100",
    ];

    /// <summary>Without a boot order, the BIOS takes the empty disk that stands for <c>-id</c> as the first.</summary>
    private string[] Arguments(ZfsDrive drive, int index) =>
    [
        "-drive", $"file={node.ZfsVolumes}/{drive.Volume.Split(':')[1]},id=drive-{drive.Key},format=raw,if=none,cache=directsync",
        "-device", $"virtio-blk-pci,drive=drive-{drive.Key},bootindex={100 + index}",
    ];

    /// <summary>
    /// <c>args:</c> holds further arguments as a shell would split them. <c>{node}</c> and <c>{epoch}</c> are the stand-in's own: who
    /// judges a test from outside must know which boot of the guest this is. A guest that continues from its memory keeps both.
    /// </summary>
    private IEnumerable<string> Split(string text)
    {
        var boot = File.Exists(LastBoot) ? File.ReadAllLines(LastBoot) : [node.Name, "0"];
        var word = new StringBuilder();
        var quoted = false;
        foreach (var c in text + " ")
        {
            if (c == '\'') quoted = !quoted;
            else if (c != ' ' || quoted) word.Append(c);
            else if (word.Length > 0)
            {
                yield return word.ToString().Replace("{node}", boot[0], StringComparison.Ordinal)
                    .Replace("{epoch}", boot[1], StringComparison.Ordinal);
                word.Clear();
            }
        }
    }
}
