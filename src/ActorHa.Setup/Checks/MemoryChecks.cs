using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;

namespace ActorHa.Setup.Checks;

/// <summary>Checks that placement counts the memory that the host and its guests really have.</summary>
public static class MemoryChecks
{
    private const string ZfsStatistics = "/proc/spl/kstat/zfs";

    /// <summary>The limit of ZFS's cache, MiB; 0 if no pool is imported. The cache shrinks too slowly for a guest that starts.</summary>
    public static long ZfsCacheMb(LocalMachine host)
    {
        var machine = new CheckedMachine(host, default, ClusterConfig.None);
        var hasPool = machine.List(ZfsStatistics, "*").Any(entry => Directory.Exists(host.At(entry)));
        var limit = machine.Rows($"{ZfsStatistics}/arcstats").FirstOrDefault(row => row is ["c_max", _, _])?[2];
        return hasPool && long.TryParse(limit, out var bytes) ? bytes >> 20 : 0;
    }

    /// <summary>The VMs that have grown beyond their <c>memory</c>, which versions before 0.5.0 wrote for every guest.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="described">The hypervisor's descriptions of the VMs.</param>
    public static IEnumerable<FindingDto> GrownVms(ClusterConfig config, IEnumerable<VmDescription> described) =>
        from real in described
        let vm = config.Vms.GetValueOrDefault(real.Vm)
        where vm is { MemoryIsTold: false } && real.MemoryMb > vm.MemoryMb
        where !DriverCapabilities.Of(vm.Driver).IsMemoryALimit
        select new FindingDto(
            "memory",
            real.Vm.Value,
            IsSerious: false,
            $"{real.Vm} is counted with {vm.MemoryMb} MiB, but takes {real.MemoryMb} MiB according to its hypervisor",
            $"actorha vm set {real.Vm} memory=");

    internal static IEnumerable<FindingDto> HostSize(CheckedMachine machine)
    {
        var row = machine.Rows("/proc/meminfo").FirstOrDefault(words => words is ["MemTotal:", _, "kB"]);
        if (!long.TryParse(row?[1], out var kibibytes)) yield break;
        var (total, configured, cache) = (kibibytes / 1024, machine.Config.Hosts[machine.Name].MemoryMb, ZfsCacheMb(machine.Host));
        var problem = $"the configuration gives VMs {configured} MiB, and the machine has {total} MiB";
        var lower = $"lower cluster.hosts.{machine.Name}.memory with actorha config edit";
        if (configured > total) yield return machine.Serious("memory", problem, lower);
        else if (configured + cache > total)
            yield return machine.Warning(
                "memory", $"{problem}, of which ZFS's cache may take {cache} MiB", $"lower zfs_arc_max in /etc/modprobe.d, or {lower}");
    }
}
