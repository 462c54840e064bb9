using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Setup.Checks;

/// <summary>The checks of <c>actorha doctor</c> for guests that would not fail over.</summary>
internal static class GuestChecks
{
    /// <summary>The VMs that the forecast leaves down, and those that could never have another host.</summary>
    public static IEnumerable<FindingDto> Failover(CheckedCluster c)
    {
        var tied =
            from vm in c.Config.Vms
            where vm.Value is { Failover: true, Hosts.Length: 1 }
            select Finding(vm.Key.Value, $"it may only run on {vm.Value.Hosts[0]}", VmForecast.FixForOneHost);
        var stranded =
            from vm in c.Status.Vms
            where vm.IfHostFails?.Fix is not null
            select Finding(vm.Name, $"it would not run again if {vm.Host} failed: {vm.IfHostFails!.Reason}", vm.IfHostFails.Fix!);
        return tied.Concat(stranded).DistinctBy(finding => finding.Guest);

        static FindingDto Finding(string vm, string problem, string fix) =>
            new("failover", vm, IsSerious: true, problem, fix) { Guest = vm };
    }

    public static IEnumerable<FindingDto> Unprotected(CheckedCluster c) =>
        from host in c.Hosts
        let guests = UnprotectedGuests.Of([host])
        where guests.Count > 0
        select new FindingDto(
            "guests", host.Name, IsSerious: false, $"unmanaged guests: {UnprotectedGuests.List(guests)}", UnprotectedGuests.Advice);
}
