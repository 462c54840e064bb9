using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>The checks that read the guests' definitions. They find faults and warnings, but never make a configuration invalid.</summary>
internal static class DefinitionChecks
{
    public static void Look(
        List<(string Name, Section Section)> entries,
        ImmutableSortedDictionary<VmName, VmConfig> vms,
        ImmutableSortedDictionary<MemberName, HostConfig> hosts,
        ConfigWarnings doubts)
    {
        DiskConflictCheck.Look(entries, doubts);
        PortConflictCheck.Look(entries, doubts);
        DefaultMacCheck.Look(entries, doubts);
        foreach (var (vm, section) in entries)
        {
            VmCapacityCheck.Look(section, vms[new(vm)], hosts, doubts);
            QemuArgumentCheck.Look(section, doubts);
            LibvirtNameCheck.Look(vm, section, doubts);
            UnsafeCacheCheck.Look(section, vms[new(vm)], doubts);
        }
    }
}
