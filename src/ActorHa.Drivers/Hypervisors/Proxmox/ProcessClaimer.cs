using System.Globalization;
using System.Text;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Knows the processes that Proxmox makes: <c>kvm -id 101 -name mail,debug-threads=on … -daemonize</c>.</summary>
internal sealed class ProcessClaimer(VmNumbers numbers)
{
    /// <summary>
    /// Stands in the environment of a start of ours, and so in that of the VM's process. A start by anybody else has none.
    /// </summary>
    internal const string EpochVariable = "ACTORHA_EPOCH";

    /// <summary>Marks each of our calls of <c>qm</c>. Beside the epoch, it is the VM's name.</summary>
    internal const string VmVariable = "ACTORHA_VM";

    /// <summary>Whose it is; null where it is none of Proxmox's.</summary>
    internal VmProcess? Claim(VmProcess process, IReadOnlyList<string> arguments)
    {
        if (NumberOf(arguments) is not { } id) return null;
        var smbios = Arguments.ValuesOf(arguments, "-smbios").FirstOrDefault(t => t.StartsWith("type=1,", StringComparison.Ordinal));
        process = process with { Id = id, Driver = ProxmoxKind.Vm.Driver, Identity = ProxmoxIdentity.Of(smbios, null) };
        var nobodys = process with { IsNobodys = true };
        if (arguments.Contains("-daemonize") && IsOnItsWay(process.Pid)) return nobodys with { IsLauncher = true };
        var ours = OurOwn(process.Pid);
        // The number says which disks those are, whatever the VM is called now. One that an agent before us started, and that was taken
        // out since, tells its name itself.
        if ((numbers.VmOf(id, process.Pid) ?? ours?.Vm) is not { } vm) return nobodys;
        numbers.Learn(id, vm, process.Pid);
        return process with { Vm = vm, Epoch = ours?.Epoch, QmpSocket = null };
    }

    /// <summary>Whether ActorHa has started a process.</summary>
    internal static bool IsOurs(int pid) => OurOwn(pid) is not null;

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
    /// QEMU makes the VM in a child of its child, and waits until that runs; both look the same meanwhile. The VM's own process is the one
    /// whose session has lost its first process: it never comes back to a terminal.
    /// </summary>
    private static bool IsOnItsWay(int pid)
    {
        if (Stat(pid) is not { } own) return false;
        var session = int.Parse(own[3], CultureInfo.InvariantCulture);
        if (session == pid) return true;
        return session > 0 && Stat(session) is [not ("Z" or "X"), ..];
    }

    /// <summary>State, parent, group, session, …: what stands behind a process's name, which may hold anything.</summary>
    internal static string[]? Stat(int pid)
    {
        if (ProcessTable.ReadFile($"/proc/{pid}/stat") is not { Length: > 0 } line) return null;
        var stat = Encoding.UTF8.GetString(line);
        return stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
    }

    private static (VmName? Vm, Epoch Epoch)? OurOwn(int pid)
    {
        // Not ours to look into, or gone: then it is not ours.
        if (ProcessTable.ReadFile($"/proc/{pid}/environ") is not { } bytes) return null;
        var surroundings = Encoding.UTF8.GetString(bytes).Split('\0');
        if (!long.TryParse(Value(EpochVariable), NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)) return null;
        var vm = new VmName(Value(VmVariable) ?? "");
        return (HostHypervisor.IsUsable(vm) ? vm : null, new Epoch(epoch));

        string? Value(string name) =>
            Array.Find(surroundings, s => s.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..];
    }
}
