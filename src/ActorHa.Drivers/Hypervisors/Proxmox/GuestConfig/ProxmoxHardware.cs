using System.Globalization;
using System.Runtime.InteropServices;
using ActorHa.Configuration.Proxmox;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Finds whether this host has the processors, the machine type, the CPU model and the KVM that a VM's next start needs. The rules are
/// those of qemu-server's <c>config_to_command</c> and <c>get_cpu_options</c>. Containers have no such needs.
/// </summary>
internal sealed class ProxmoxHardware(ProxmoxClusterFiles files, ProxmoxOptions options)
{
    private const string CustomPrefix = "custom-", CustomModels = "virtual-guest/cpu-models.conf", DefaultModel = "kvm64";
    private const string Level2 = "+popcnt;+pni;+sse4.1;+sse4.2;+ssse3";
    private const string Level3 = $"{Level2};+aes;+avx;+avx2;+bmi1;+bmi2;+f16c;+fma;+abm;+movbe;+xsave";

    /// <summary>The flags that Proxmox VE's own models add to <c>qemu64</c>.</summary>
    private static readonly Dictionary<string, string> BuiltInModels = new(StringComparer.Ordinal)
    {
        ["x86-64-v2"] = Level2,
        ["x86-64-v2-AES"] = $"{Level2};+aes",
        ["x86-64-v3"] = Level3,
        ["x86-64-v4"] = $"{Level3};+avx512f;+avx512bw;+avx512cd;+avx512dq;+avx512vl",
    };

    /// <summary>The settings for which a host may refuse a VM.</summary>
    private static readonly string[] Settings = ["arch", "args", "cores", "cpu", "kvm", "machine", "ostype", "smp", "sockets"];

    private readonly QemuTrials _qemu = new(QemuOf(options), $"{options.HostRoot}/dev/kvm");

    /// <summary>Asks QEMU about the VM, unless its answer is known. This may take a second, so no start waits for it.</summary>
    internal void AskQemu(VmFile file)
    {
        if (HardwareOf(file) is { } hardware) _qemu.Ask(hardware);
    }

    /// <summary>What is missing, as far as that is known without running a program.</summary>
    internal IEnumerable<string?> Missing(VmFile file) =>
        [OfProcessors(file), HardwareOf(file) is { } hardware ? _qemu.Known(hardware) : null];

    /// <summary>See <see cref="IGuestDefinitions.StartConditions"/>.</summary>
    internal string StartConditions(string id)
    {
        var file = files.Find(id);
        var qemuServer = FileVersions.Of($"{options.HostRoot}/usr/share/perl5/PVE/QemuServer.pm");
        string?[] ofHost = [_qemu.Version, qemuServer, $"{new HostResources(options.HostRoot).OnlineProcessors}", files.Text(CustomModels)];
        return string.Join('\n', Settings.Select(key => file?.NextValue(key)).Concat(ofHost));
    }

    /// <summary>Whether the VM's machine type names a version. Otherwise a boot takes the newest that the host has.</summary>
    internal static bool IsMachinePinned(VmFile file) => MachineOf(file) is not ("pc" or "q35" or "virt");

    /// <summary>A <c>kvm</c> in the folder of <c>qm</c> is preferred to Proxmox VE's usual one.</summary>
    private static string QemuOf(ProxmoxOptions options)
    {
        var beside = ProgramLocator.OnPath(options.Qm) is { } qm ? Path.Combine(Path.GetDirectoryName(qm)!, "kvm") : null;
        return File.Exists(beside) ? beside : $"{options.HostRoot}/usr/bin/kvm";
    }

    private string? OfProcessors(VmFile file)
    {
        if (file.Kind != ProxmoxGuestKind.Vm || new HostResources(options.HostRoot).OnlineProcessors is not { } online) return null;
        var needed = (Number("sockets") ?? Number("smp") ?? 1) * (Number("cores") ?? 1);
        return needed > online ? $"{needed} processors (it has {online})" : null;

        long? Number(string key) => int.TryParse(file.NextValue(key), CultureInfo.InvariantCulture, out var n) && n > 0 ? n : null;
    }

    /// <summary>Null for a container, and for other architectures than x86-64.</summary>
    private VirtualHardware? HardwareOf(VmFile file)
    {
        if (file.Kind != ProxmoxGuestKind.Vm) return null;
        if (RuntimeInformation.OSArchitecture != Architecture.X64 || file.NextValue("arch") is not (null or "x86_64")) return null;
        var usesKvm = ProxmoxValue.IsTrue(file.NextValue("kvm") ?? "1");
        // A -cpu among the VM's own arguments replaces Proxmox VE's.
        var hasOwnCpu = file.NextValue("args")?.Split(' ').Contains("-cpu") == true;
        return new(MachineOf(file), usesKvm ? "kvm" : "tcg", hasOwnCpu ? null : CpuOf(file, usesKvm));
    }

    /// <summary>The type without Proxmox VE's suffixes, as in <c>pc-q35-10.0+pve1.pxe</c>.</summary>
    private static string MachineOf(VmFile file)
    {
        var type = new ProxmoxValue(file.NextValue("machine") ?? "").Main("type").Split('+')[0];
        return type.Length == 0 ? "pc" : type.Replace(".pxe", "", StringComparison.Ordinal);
    }

    /// <summary>Null where no host refuses the model: Proxmox VE does not enforce the flags of <c>host</c>.</summary>
    private string? CpuOf(VmFile file, bool usesKvm)
    {
        var setting = new ProxmoxValue(file.NextValue("cpu") ?? "");
        var (model, modelFlags) = ModelOf(setting.Main("cputype"));
        var flags = new Dictionary<string, bool>(StringComparer.Ordinal);
        if (model.StartsWith("Opteron", StringComparison.Ordinal)) flags["rdtscp"] = false;
        foreach (var flag in ProxmoxValue.List($"{modelFlags};{setting["flags"]}").Where(IsOfProcessor)) flags[flag[1..]] = flag[0] == '+';
        if (model == "host" || (model == DefaultModel && flags.Count == 0)) return null;
        string[] enforce = usesKvm ? ["enforce"] : [];
        return string.Join(',', [model, .. enforce, .. flags.Select(flag => $"{flag.Key}={(flag.Value ? "on" : "off")}")]);
    }

    /// <summary>QEMU's model for one of Proxmox VE's, and the flags that it adds.</summary>
    private (string Model, string Flags) ModelOf(string type)
    {
        if (BuiltInModels.TryGetValue(type, out var flags)) return ("qemu64", flags);
        if (!type.StartsWith(CustomPrefix, StringComparison.Ordinal)) return (QemuName(type), "");
        var custom = files.Sections(CustomModels).FirstOrDefault(section => section.Id == type[CustomPrefix.Length..]);
        return (QemuName(custom?["reported-model"] ?? ""), custom?["flags"] ?? "");

        static string QemuName(string model) =>
            model.Length == 0 ? DefaultModel : model.Replace("Icelake-Client", "Icelake-Server", StringComparison.Ordinal);
    }

    /// <summary>Hyper-V's flags depend on others that Proxmox VE adds, and it drops <c>nested-virt</c> where a host lacks that.</summary>
    private static bool IsOfProcessor(string flag) =>
        flag is ['+' or '-', _, ..] && !flag[1..].StartsWith("hv", StringComparison.Ordinal) && flag[1..] != "nested-virt";
}
