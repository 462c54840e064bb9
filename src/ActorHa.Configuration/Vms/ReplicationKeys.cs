using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>The keys by which a VM may fail over to a replica.</summary>
internal static class ReplicationKeys
{
    private const string Bound = "max-data-loss";

    /// <summary>The VM with these keys.</summary>
    public static VmConfig Read(Section section, VmConfig vm)
    {
        vm = vm with
        {
            MaxDataLoss = section.OptionalDuration(Bound, TimeSpan.FromSeconds(1), TimeSpan.FromDays(366)),
            MixedDisks = section.Boolean("mixed-disks"),
            WaitForHost = section.OptionalDuration("wait-for-host", TimeSpan.Zero, TimeSpan.FromDays(1)) ?? default,
        };
        if (vm.MaxDataLoss is null) return vm;
        if (!DriverCapabilities.Of(vm.Driver).Replicates && !section.IsBad("driver"))
            section.Violate(Bound, $"{Bound} and driver = {vm.Driver}", "driver = proxmox", "only Proxmox VE's replication is supported");
        if (!vm.Failover && !section.IsBad("failover"))
            section.Violate(Bound, $"{Bound} and failover = no", "failover = yes", "it would never use a replica");
        return vm;
    }
}
