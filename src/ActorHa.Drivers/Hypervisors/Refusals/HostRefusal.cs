using System.Text.RegularExpressions;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>What a host lacks, if it refuses a guest for its own hardware or version.</summary>
internal enum HostLack
{
    MachineType,
    CpuModel,
    Processors,
    Kvm,
}

/// <summary>
/// A host's refusal of a guest for the host's own hardware or version. It would be repeated at each start, unlike a timeout, a lock or a
/// fault of the storage. The patterns are the messages of QEMU, libvirt and qemu-server.
/// </summary>
/// <param name="Lack">What the host lacks.</param>
/// <param name="Words">The hypervisor's own words.</param>
internal sealed partial record HostRefusal(HostLack Lack, string Words)
{
    private const int MaxWords = 200;

    /// <summary>What the host lacks, as it follows "lacks" in a message.</summary>
    internal string Noun => Lack switch
    {
        HostLack.MachineType => "the machine type",
        HostLack.CpuModel => "the CPU model or its flags",
        HostLack.Processors => "enough processors",
        _ => "KVM",
    };

    /// <summary>Finds a refusal in a hypervisor's output. Its lines may be joined by " | ". Null if it has none.</summary>
    internal static HostRefusal? In(string output)
    {
        var found = Refusal().Match(output);
        if (!found.Success) return null;
        var lack = Enum.GetValues<HostLack>().First(kind => found.Groups[$"{kind}"].Success);
        var flags = MissingFlag().Matches(output).Select(flag => flag.Groups[1].Value).Distinct().ToList();
        var hasFlags = lack == HostLack.CpuModel && flags.Count > 0;
        var words = hasFlags ? $"{found.Value.Trim()}: {string.Join(", ", flags)}" : found.Value.Trim();
        return new(lack, PlainText.Short(words, MaxWords));
    }

    [GeneratedRegex("""
        ( (?<MachineType> unsupported\ machine\ type | does\ not\ support\ machine\ type | Detected\ old\ QEMU\ binary
            | Installed\ [^|\n]{1,80}\ is\ too\ old\ to\ run\ machine\ type )
        | (?<CpuModel> (Host|TCG)\ doesn't\ support\ requested\ features | unable\ to\ find\ CPU\ model | [Uu]nknown\ CPU\ model
            | Property\ '[^'\n]{1,80}-cpu\.[^'\n]{1,80}'\ not\ found | the\ CPU\ is\ incompatible\ with\ host\ CPU
            | guest\ CPU\ doesn't\ match\ specification | CPU\ model\ \S{1,80}\ (does\ not\ exist|(is\ )?not\ supported\ by\ hypervisor) )
        | (?<Processors> MAX\ [0-9]+\ vcpus\ allowed | Invalid\ SMP\ CPUs | Maximum\ CPUs\ greater\ than )
        | (?<Kvm> KVM\ virtualisation\ configured | Could\ not\ access\ KVM\ kernel\ module
            | failed\ to\ initialize\ (kvm|KVM) (?!:\ Cannot\ allocate\ memory)
            | Domain\ requires\ KVM | does\ not\ support\ virt\ type )
        ) [^|\n]*
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Refusal();

    /// <summary>QEMU warns of each flag before it refuses, as in <c>CPUID.07H:EBX.avx512f [bit 16]</c>.</summary>
    [GeneratedRegex(@"support requested feature: \S{1,80}\.([a-z][a-z0-9_.-]{0,40}) \[bit")]
    private static partial Regex MissingFlag();
}
