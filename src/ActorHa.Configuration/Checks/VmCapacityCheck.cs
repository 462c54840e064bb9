using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Checks a VM's memory and host list for contradictions that would otherwise show only in a failover.</summary>
internal static class VmCapacityCheck
{
    /// <summary>Warns if QEMU's <c>-m</c> exceeds <c>memory</c>, or if only one host can run the VM.</summary>
    public static void Look(Section section, VmConfig vm, ImmutableSortedDictionary<MemberName, HostConfig> hosts, ConfigWarnings doubts)
    {
        // Invalid values were already reported.
        if (section.IsBad("memory") || section.IsBad("hosts") || hosts.Values.Any(h => h.MemoryMb == 0)) return;
        var arguments = QemuArgumentParser.ArgumentsOf(section);
        for (var i = 1; i < arguments.Length; i++)
            if (QemuArgumentParser.Option(arguments[i - 1].Text) == "-m"
                && QemuArgumentParser.Memory(arguments[i].Text) > vm.MemoryMb << 20)
                doubts.Warn(arguments[i].Origin, section.PathOf("definition"),
                    $"-m {arguments[i].Text}, memory = {Units.PrintMebibytes(vm.MemoryMb)}",
                    "memory that holds the whole guest", "a host that takes it over may run out of memory");
        if (!vm.Failover || hosts.Count < 2) return;
        var large = (vm.Hosts.IsEmpty ? hosts.Keys : vm.Hosts)
            .Where(h => hosts.TryGetValue(h, out var host) && host.MemoryMb >= vm.MemoryMb)
            .ToList();
        if (large.Count != 1) return;
        var (key, found) = vm.Hosts.Length == 1
            ? ("hosts", $"only {large[0]}")
            : ("memory", $"{Units.PrintMebibytes(vm.MemoryMb)}, which only {large[0]} has");
        doubts.Warn(section.OriginOf(key), section.PathOf(key), found, "a second host, or failover = no",
            $"if {large[0]} fails, no other host can run it");
    }
}
