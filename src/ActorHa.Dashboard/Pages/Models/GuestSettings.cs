using ActorHa.Core;

namespace ActorHa.Dashboard.Pages;

/// <summary>A VM's settings under their keys. Its definition and its probes' targets are left out, for they may hold passwords.</summary>
internal static class GuestSettings
{
    public static IEnumerable<(string Key, string Value)> Of(VmConfig vm, IEnumerable<string> disks)
    {
        (string Key, string Value)[] all =
        [
            ("driver", vm.Driver),
            ("memory", $"{PageText.Memory(vm.MemoryMb)} reserved on its host, including the hypervisor's overhead"),
            ("priority", $"{vm.Priority}"),
            ("hosts", vm.Hosts.IsEmpty ? "all" : List(vm.Hosts)),
            ("failover", YesOrNo(vm.Failover)),
            ("failback", YesOrNo(vm.Failback)),
            ("preemptible", YesOrNo(vm.Preemptible)),
            ("after", List(vm.After)),
            ("with", List(vm.With)),
            ("apart-from", List(vm.ApartFrom)),
            ("prefer-with", List(vm.PreferWith)),
            ("prefer-apart-from", List(vm.PreferApartFrom)),
            ("max-restarts", $"{vm.MaxRestarts}"),
            ("stop-grace", vm.StopGraceIsTold ? "as its hypervisor says" : Spans.Of(vm.StopGrace)),
            ("max-data-loss", vm.MaxDataLoss is { } loss ? Spans.Of(loss) : ""),
            ("health", vm.Health is { } health ? List(health.Probes.Keys.DefaultIfEmpty("no probes")) : "not checked"),
            ("disks", List(disks)),
        ];
        return all.Where(setting => setting.Value.Length > 0);
    }

    private static string List<T>(IEnumerable<T> items) => string.Join(", ", items);

    private static string YesOrNo(bool value) => value ? "yes" : "no";
}
