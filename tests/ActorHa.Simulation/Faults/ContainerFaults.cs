using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Sites with VMs and containers: reboots that ask nobody, migrations by a restart, and starts that wait in a mount.</summary>
internal static class ContainerFaults
{
    /// <summary>Seconds for which multi-mount protection holds a mount up.</summary>
    private const int MountWait = 42;

    private static readonly VmName First = new("vm0");

    public static readonly ImmutableArray<FaultKind> All =
    [
        Kind("a container reboots", (s, host) =>
        {
            if (s.OneIn(3)) s.Command(new MoveVm(First, null, Script.Operator) { Mode = MoveMode.Offline });
            s.After(s.UpTo(1), () => HypervisorTasks.RebootInside(s.World, host, First));
            if (s.OneIn(3)) s.After(s.UpTo(2), () => host.CrashAgent(TimeSpan.FromSeconds(s.UpTo(3))));
        }),
        Kind("a container is migrated by a restart", (s, host) =>
        {
            var script = s.OneIn(3) ? TaskScript.MigrationFails : TaskScript.Migrate;
            HypervisorTasks.Begin(s.World, host, First, script, TimeSpan.FromSeconds(s.UpTo(3)));
            if (s.OneIn(2)) s.After(s.UpTo(6), () => s.PowerOff(s.Pick(s.World.Hosts)));
        }),
        Kind("a container is started elsewhere while it shuts down for a migration", (s, host) =>
        {
            HypervisorTasks.Begin(s.World, host, First, TaskScript.Migrate, TimeSpan.FromSeconds(20));
            s.After(s.UpTo(20), () => HypervisorTasks.Begin(s.World, s.Pick(s.World.Hosts), First, TaskScript.Start, TimeSpan.Zero));
        }),
        Kind("a container's start is disturbed while it waits", (s, host) =>
        {
            s.PowerOff(host);
            s.After(2 + s.UpTo(10), host.Machine.PowerOn);
            s.After(s.UpTo(MountWait), () =>
            {
                if (s.OneIn(2)) s.Command(new MoveVm(First, null, Script.Operator));
                else s.Pick(s.World.Hosts).CrashAgent(TimeSpan.FromSeconds(s.UpTo(5)));
            });
        }),
    ];

    /// <summary>A third of the Proxmox VE sites without DRBD get containers, and some of these faults.</summary>
    public static Plan Add(Plan plan, Random own)
    {
        var site = plan.Variant;
        if (site is not { Operations: "proxmox", People: null, Storage: < StorageKind.Drbd or >= StorageKind.Zfs } || own.Next(3) > 0)
            return plan;
        var faults = Enumerable.Range(0, 1 + own.Next(3)).Select(_ => new Fault(
            own.NextDouble() * 110, All[own.Next(All.Length)].Name, own.Next(2), 10 + (own.NextDouble() * 50), own.Next(1 << 20)));
        return plan with
        {
            Variant = site with { HasContainers = true, Lease = site.Storage >= StorageKind.Zfs ? 0 : MountWait },
            Faults = [.. plan.Faults.Concat(faults).OrderBy(f => f.At)],
        };
    }

    private static FaultKind Kind(string name, Action<Script, SimMember> play) => Script.Kind(name, "containers", s =>
    {
        if (s.World.Hosts.FirstOrDefault(host => host.Hypervisor.ProcessOf(First) is not null) is { } running) play(s, running);
    });
}
