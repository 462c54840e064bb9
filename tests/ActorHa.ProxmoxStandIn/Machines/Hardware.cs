using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>The refusals of a start that depend on the node (qemu-server 9.2.6, <c>config_to_command</c>).</summary>
internal sealed partial class Hardware(StandInNode node, Configuration configuration)
{
    /// <summary>The highest <c>+pveN</c> that qemu-server has for any machine version.</summary>
    private const int HighestFeatureLevel = 2;

    /// <summary>One flag that each level of x86-64 adds. QEMU's emulation has all of them except AVX-512.</summary>
    private static readonly Dictionary<string, string> Levels =
        new() { ["x86-64-v2"] = "sse4.2", ["x86-64-v2-AES"] = "aes", ["x86-64-v3"] = "avx2", ["x86-64-v4"] = "avx512f" };

    private bool UsesKvm => configuration["kvm"] != "0";

    /// <summary>QEMU's <c>-cpu</c>. With KVM, Proxmox enforces every model except <c>host</c>, so QEMU itself refuses.</summary>
    internal string[] CpuArguments
    {
        get
        {
            if (configuration["cpu"]?.Split(',')[0] is not { } type || type == "host") return [];
            var model = Levels.TryGetValue(type, out var flag) ? $"qemu64,+{flag}" : type;
            return ["-cpu", UsesKvm ? $"{model},enforce" : model];
        }
    }

    /// <summary>The node's <c>kvm</c>: the real QEMU, which emulates where it is told to use KVM.</summary>
    internal static string KvmScript(StandInNode node) => $"""
        #!/bin/sh
        for word; do
          shift
          if [ "$word" = kvm ] && [ -e '{node.KvmMissing}' ]; then
            echo 'Could not access KVM kernel module: No such file or directory' >&2
            exit 1
          fi
          [ "$word" != kvm ] || word=tcg
          set -- "$@" "$word"
        done
        exec qemu-system-x86_64 "$@"

        """;

    /// <summary>Makes the checks in Proxmox's order, with its words.</summary>
    internal void Check()
    {
        CheckMachine();
        if (UsesKvm && File.Exists(node.KvmMissing))
            throw new PveException(
                "KVM virtualisation configured, but not available. Either disable in VM configuration or enable in BIOS.");
        var needed = Number(configuration["sockets"] ?? "1") * Number(configuration["cores"] ?? "1");
        if (needed == 1 || !File.Exists(node.OnlineProcessors)) return;
        var ranges = File.ReadAllText(node.OnlineProcessors).Trim().Split(',').Select(range => range.Split('-'));
        var processors = ranges.Sum(ends => Number(ends[^1]) - Number(ends[0]) + 1);
        if (processors < needed) throw new PveException($"MAX {processors} vcpus allowed per VM on this node");
    }

    private void CheckMachine()
    {
        if (PinnedMachine().Match(configuration["machine"] ?? "") is not { Success: true } machine) return;
        var (version, installed) = (Version.Parse(machine.Groups["version"].Value), QemuVersion());
        var tooOld = $"is too old to run machine type '{machine.Value}', please upgrade node '{node.Name}'";
        if (installed < version) throw new PveException($"Installed QEMU version '{installed}' {tooOld}");
        if (machine.Groups["level"].Success && Number(machine.Groups["level"].Value) > HighestFeatureLevel)
            throw new PveException($"Installed qemu-server (max feature level for {version} is pve{HighestFeatureLevel}) {tooOld}");
    }

    private static Version QemuVersion()
    {
        var start = new ProcessStartInfo(Programs.Find("qemu-system-x86_64"), "--version") { RedirectStandardOutput = true };
        using var qemu = Process.Start(start)!;
        return Version.Parse(qemu.StandardOutput.ReadToEnd().Split(' ', '\n')[3]);
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"pc-(q35|i440fx)-(?<version>[0-9]+\.[0-9]+)(\+pve(?<level>[0-9]+))?")]
    private static partial Regex PinnedMachine();
}
