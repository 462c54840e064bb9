using System.Collections.Immutable;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Sites with a file's defaults and with the devices that the manual recommends, and their faults.</summary>
internal static class NewSiteFaults
{
    public const string Class = "new-site";

    public static readonly ImmutableArray<FaultKind> All =
    [
        Lasting("cord pulled", (_, host, isOn) => host.Machine.Supply.SetCord(!isOn)),
        Lasting("first fence level dead", (_, host, isOn) => host.Machine.BmcIsDead = isOn),
        Lasting("interfaces come and go", (_, host, isOn) => host.Machine.Hardware.HasChangingInterfaces |= isOn),
        Lasting("QDevice dead", (world, _, isOn) => world.Corosync.IsQDeviceDead = isOn),
        Lasting("hypervisor answers late to a new agent", (_, host, isOn) =>
        {
            host.Hypervisor.AnswersLate = isOn;
            if (isOn && host.Machine.Runs) host.CrashAgent(TimeSpan.FromSeconds(1));
        }),
    ];

    private static readonly DeviceKind[] FirstLevels = [DeviceKind.Chassis, DeviceKind.Plug, DeviceKind.Bmc, DeviceKind.Bmc];

    /// <summary>A quarter of the sites with two hosts are such. Swapped outlets are left out, because only a drill finds them.</summary>
    public static Plan Add(Plan plan, Random own)
    {
        var site = plan.Variant;
        if (own.Next(4) > 0 || site.Size != SiteSize.Two || site.Protected == Protected.Swapped) return plan;
        var faults = Enumerable.Range(0, 2)
            .Select(_ => new Fault(own.NextDouble() * 120, All[own.Next(All.Length)].Name, own.Next(2), own.Next(2, 120), 0));
        var first = FirstLevels[own.Next(FirstLevels.Length)];
        return plan with
        {
            Variant = site with { IsNewSite = true, Timers = null, Device = first, HasPdu = first == DeviceKind.Bmc && own.Next(3) > 0 },
            Faults = [.. plan.Faults.Concat(faults).OrderBy(fault => fault.At)],
        };
    }

    private static FaultKind Lasting(string name, Action<WorldModel, SimMember, bool> set) => new(name, Class, 0, Whom.Host, (w, host, _) =>
    {
        set(w, host, true);
        return () => set(w, host, false);
    });
}
