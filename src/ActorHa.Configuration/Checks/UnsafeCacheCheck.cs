using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Finds disks whose flushes QEMU ignores. A host that dies takes their newest writes with it, in any order, and a failover would start the
/// guest on a damaged disk.
/// </summary>
internal static class UnsafeCacheCheck
{
    /// <summary>Refuses each such disk of a VM that may fail over.</summary>
    public static void Look(Section section, VmConfig vm, ConfigWarnings doubts)
    {
        if (!vm.Failover) return;
        foreach (var (disk, at) in Disks(section))
            doubts.Fault(at, section.PathOf("definition"), $"cache=unsafe for {disk}", "cache=none, or failover = no",
                "a host that fails would leave this disk damaged");
    }

    private static IEnumerable<(string Disk, Origin At)> Disks(Section section)
    {
        if (section.Value("definition") is HoconScalar text)
            return LibvirtDomain.Read(text.Text, out _)?.UnflushedDisks().Select(disk => (disk, text.Origin)) ?? [];
        var arguments = QemuArgumentParser.ArgumentsOf(section);
        return QemuDisks.Unflushed([.. arguments.Select(argument => argument.Text)])
            .Select(disk => (disk.File, arguments[disk.Argument].Origin));
    }
}
