using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>This host's processors, huge pages and TCP ports. What cannot be read counts as present.</summary>
/// <param name="root">The root of this host's file system; empty except in tests.</param>
internal sealed class HostResources(string root)
{
    private const int MaxProcessors = 16384;
    private const long Kibibyte = 1024;

    /// <summary>Whether something listens on a port. Without an address, any listener counts.</summary>
    internal static bool IsPortInUse(int port, string? address)
    {
        var wanted = IPAddress.TryParse(address, out var parsed) ? parsed : IPAddress.Any;
        return IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()
            .Any(used => used.Port == port && (IsAny(wanted) || IsAny(used.Address) || used.Address.Equals(wanted)));

        static bool IsAny(IPAddress ip) => ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any);
    }

    /// <summary>How many processors are online; null if that cannot be read.</summary>
    internal int? OnlineProcessors => Processors("online") is { Count: > 0 } online ? online.Count : null;

    /// <summary>Whether one of these processors is online, which is all that <c>taskset</c> needs.</summary>
    internal bool HasAnyProcessor(string set) =>
        Processors("online") is not { Count: > 0 } online || Parse(set) is not { Count: > 0 } wanted || wanted.Overlaps(online);

    /// <summary>A control group also refuses a set with a processor that the machine cannot have.</summary>
    internal bool HasProcessors(string set) =>
        HasAnyProcessor(set) && (Processors("possible") is not { Count: > 0 } possible || Parse(set).IsSubsetOf(possible));

    /// <summary>Whether the kernel offers huge pages of a size in bytes.</summary>
    internal bool HasHugePageSize(long size) => !Directory.Exists($"{root}/sys/kernel/mm") || Directory.Exists(PoolOf(size));

    /// <summary>The bytes that a new process could get in huge pages of a size, 0 being the default one; null if that is unknown.</summary>
    internal long? FreeInHugePages(long size)
    {
        if (size == 0) size = DefaultHugePage();
        if (size == 0) return null;
        if (!HasHugePageSize(size)) return 0;
        long? Count(string file) => long.TryParse(Read($"{PoolOf(size)}/{file}"), CultureInfo.InvariantCulture, out var n) ? n : null;
        var surplus = Math.Max(0, Count("nr_overcommit_hugepages") - Count("surplus_hugepages") ?? 0);
        return (Count("free_hugepages") - (Count("resv_hugepages") ?? 0) + Math.Min(surplus, int.MaxValue)) * size;
    }

    /// <summary>Whether a process has one of these texts at the beginning of an argument.</summary>
    internal bool HasProcess(IReadOnlyList<string> arguments) => Directory.Exists($"{root}/proc") && Directory
        .EnumerateDirectories($"{root}/proc")
        .Where(folder => char.IsAsciiDigit(Path.GetFileName(folder)[0]))
        .Select(folder => Read($"{folder}/cmdline"))
        .Any(line => arguments.Any(argument => line.Contains($"\0{argument}", StringComparison.Ordinal)));

    /// <summary>Such as <c>0-3,^2,8</c>.</summary>
    private static HashSet<int> Parse(string set)
    {
        HashSet<int> processors = [];
        foreach (var part in set.Split(',', StringSplitOptions.TrimEntries))
        {
            var ends = part.TrimStart('^').Split('-');
            if (!int.TryParse(ends[0], out var first) || !int.TryParse(ends[^1], out var last) || last < first) continue;
            var range = Enumerable.Range(Math.Min(first, MaxProcessors), Math.Min(last - first, MaxProcessors) + 1);
            if (part.StartsWith('^')) processors.ExceptWith(range);
            else processors.UnionWith(range);
        }

        return processors;
    }

    private static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private HashSet<int> Processors(string kind) => Parse(Read($"{root}/sys/devices/system/cpu/{kind}"));

    private string PoolOf(long size) => $"{root}/sys/kernel/mm/hugepages/hugepages-{size / Kibibyte}kB";

    private long DefaultHugePage()
    {
        var rows = Read($"{root}/proc/meminfo").Split('\n').Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return long.TryParse(rows.FirstOrDefault(row => row is ["Hugepagesize:", _, "kB"])?[1], out var size) ? size * Kibibyte : 0;
    }
}
