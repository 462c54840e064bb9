using System.Globalization;
using System.Text;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Recognises Proxmox's VM processes: <c>kvm -id 101 -name mail,debug-threads=on … -daemonize</c>.</summary>
internal sealed class ProxmoxProcessIdentifier(ProxmoxVmIdMap numbers)
{
    /// <summary>The environment variable with the epoch. Only ActorHa's own starts set it, and the VM's process inherits it.</summary>
    internal const string EpochVariable = "ACTORHA_EPOCH";

    /// <summary>The environment variable that marks ActorHa's calls of <c>qm</c>. For a start, its value is the VM's name.</summary>
    internal const string VmVariable = "ACTORHA_VM";

    /// <summary>Assigns a process to its VM; null if Proxmox did not create it.</summary>
    internal VmProcess? Claim(VmProcess process, IReadOnlyList<string> arguments)
    {
        if (NumberOf(arguments) is not { } id) return null;
        var smbios =
            QemuProcessArguments.ValuesOf(arguments, "-smbios").FirstOrDefault(t => t.StartsWith("type=1,", StringComparison.Ordinal));
        process = process with { Id = id, Driver = ProxmoxGuestKind.Vm.Driver, Identity = ProxmoxGuestIdentity.Of(smbios, null) };
        var unmanaged = process with { IsUnmanaged = true };
        if (arguments.Contains("-daemonize") && IsDaemonizing(process.Pid)) return unmanaged with { IsLauncher = true };
        var ours = StartMarksOf(process.Pid);
        // The ID comes first, because it determines the disks, whatever the VM is called now. The name in the environment serves for a VM
        // that an earlier agent started, and that has left the cluster since.
        if ((numbers.VmOf(id, process.Pid) ?? ours?.Vm) is not { } vm) return unmanaged;
        numbers.Learn(id, vm, process.Pid);
        return process with { Vm = vm, Epoch = ours?.Epoch, QmpSocket = null };
    }

    /// <summary>Whether ActorHa has started a process.</summary>
    internal static bool IsOurs(int pid) => StartMarksOf(pid) is not null;

    /// <summary>Whether a process is that number's VM, whoever started it.</summary>
    internal static bool IsVm(int pid, string id) =>
        ProcessTable.ReadFile($"/proc/{pid}/cmdline") is { Length: > 0 } line && NumberOf(Encoding.UTF8.GetString(line).Split('\0')) == id;

    private static string? NumberOf(IReadOnlyList<string> arguments)
    {
        for (var i = 1; i + 1 < arguments.Count; i++)
            if (arguments[i] == "-id") return arguments[i + 1].All(char.IsAsciiDigit) ? arguments[i + 1] : null;
        return null;
    }

    /// <summary>
    /// Whether a process only launches the VM. With <c>-daemonize</c>, QEMU runs the VM in a grandchild and waits for it, and all have the
    /// same arguments meanwhile. The VM's own process is the one whose session leader has exited.
    /// </summary>
    private static bool IsDaemonizing(int pid)
    {
        if (ProcessTable.Stat(pid) is not { } own) return false;
        var session = int.Parse(own[3], CultureInfo.InvariantCulture);
        if (session == pid) return true;
        return session > 0 && ProcessTable.Stat(session) is [not ("Z" or "X"), ..];
    }

    private static (VmName? Vm, Epoch Epoch)? StartMarksOf(int pid)
    {
        // A process that is gone, or whose environment may not be read, does not count as ActorHa's.
        if (ProcessTable.ReadFile($"/proc/{pid}/environ") is not { } bytes) return null;
        var environment = Encoding.UTF8.GetString(bytes).Split('\0');
        if (!long.TryParse(Value(EpochVariable), NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)) return null;
        var vm = new VmName(Value(VmVariable) ?? "");
        return (VmStarter.IsValidVmName(vm) ? vm : null, new Epoch(epoch));

        string? Value(string name) =>
            Array.Find(environment, s => s.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..];
    }
}
