using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>
/// Faults that need a certain kind of site, and several steps in a row. Independent random choices would bring those together too rarely, so half
/// of the plans get one of them, and their site is changed to suit it. All other faults of the plan still happen.
/// </summary>
internal static class Themes
{
    private static readonly ImmutableArray<Theme> OfAnySite =
    [
        new(GuestFaults.MigratedOut, 25, (v, _) => Driver(v, "libvirt")),
        new(GuestFaults.Destroyed, 25, Shared),
        new(GuestFaults.StartedPastTheHook, 15, Shared),
        new(GuestFaults.OnManagedDisk, 25, (v, _) => v),
        new(GuestFaults.UnderPowerOff, 25, (v, _) => v with { Roomy = true }),
        new(GuestFaults.WorkInMaintenance, 50, (v, _) => Driver(v, "libvirt")) { Weight = 3 },
        new(GuestFaults.ProtectedInTask, 20, Shared) { NeedsAllHosts = true },
        new(GuestFaults.HangsInBackup, 40, (v, own) => Monitored(Shared(v, own))),
        new(MoveFaults.Redefined, 5, (v, _) => Driver(v, "qemu") with { Roomy = true }),
        new(MoveFaults.TargetCannotStart, 60, QuickToSettle) { Weight = 2 },
        new(MoveFaults.PassingObstacle, 12, (v, own) => Driver(v, own.Next(3) == 0 ? "proxmox" : "libvirt") with { Roomy = true }),
        new(MoveFaults.TargetInStandby, 20, (v, own) => Shared(v, own) with { Roomy = true }),
        new(MoveFaults.BridgeDown, 80, (v, own) => FailingBack(Monitored(Shared(v, own)))),
        new(MoveFaults.ScansTimeOut, 30, (v, _) => v with { Lease = 30 }),
        new(MoveFaults.HostOfAPairLost, 40, (v, _) => InOrder(v, apart: true)),
        new(MoveFaults.StorageComesLast, 30, (v, _) => Monitored(InOrder(v, apart: false))),
        new(MemberFaults.Suspended, 50, (v, own) => WithWatchdogs(v, own) with { Protected = Protected.CanSleep }),
        new(MemberFaults.SwitchInMaintenance, 50, WithWatchdogs),
        new(MemberFaults.GuestAddedInAReboot, 40, (v, _) => Driver(v, "libvirt") with { Roomy = true, Rules = null }),
        new(MemberFaults.SecondStop, 20, (v, _) => v),
    ];

    private static readonly Theme OfLargerSites = new(GuestFaults.MigratedThenLost, 15, Shared);

    /// <summary>Four hosts have a witness, at which commands can be given whichever host comes or goes.</summary>
    private static readonly ImmutableArray<Theme> OfFourHosts =
    [
        new(MemberFaults.Added, 30, (v, own) => v with { Spares = 2 - (own.Next(4) / 3) }) { Weight = 2 },
        new(MemberFaults.Removed, 25, (v, own) => Shared(v, own) with { Roomy = true }),
        new(MemberFaults.AddedAgain, 25, (v, _) => v with { Roomy = true }),
        new(MemberFaults.RemovedInMigration, 25, (v, own) => Driver(v, own.Next(2) == 0 ? "qemu" : "libvirt") with { Roomy = true }),
        new(MemberFaults.RemovedWhileObserving, 30, (v, own) => own.Next(2) == 0 ? Driver(v, "qemu") : v) { NeedsAllHosts = true },
    ];

    /// <summary>Their faults.</summary>
    public static IEnumerable<FaultKind> Kinds => OfAnySite.Concat(OfFourHosts).Append(OfLargerSites).Select(theme => theme.Kind);

    /// <summary>The plan, perhaps with one of them.</summary>
    public static Plan Add(Plan plan, Random own)
    {
        var size = plan.Variant.Size;
        // Two in three, because such sites are rare.
        if (size == SiteSize.Four && own.Next(3) > 0) return Add(plan with { Core = 0, Losses = 1 }, Draw(OfFourHosts, own), own);
        if (size != SiteSize.Two && own.Next(5) == 0) return Add(plan, OfLargerSites, own);
        return own.Next(2) == 0 ? Add(plan, Draw(OfAnySite, own), own) : plan;
    }

    private static Theme Draw(ImmutableArray<Theme> themes, Random own)
    {
        var tickets = themes.SelectMany(theme => Enumerable.Repeat(theme, theme.Weight)).ToList();
        return tickets[own.Next(tickets.Count)];
    }

    /// <summary>In half of the plans the other faults come after it, and meet what it has left. Otherwise they meet its steps.</summary>
    private static Plan Add(Plan plan, Theme theme, Random own)
    {
        var isFirst = own.Next(2) == 0;
        var at = isFirst ? 5 : Math.Max(0, plan.Faults[own.Next(plan.Faults.Length)].At - (own.NextDouble() * theme.Takes));
        var length = theme.Takes * (1 + own.NextDouble());
        var fault = new Fault(at, theme.Kind.Name, own.Next(plan.Variant.Size.Members), length, own.Next(1 << 20));
        var others = plan.Faults.Select(f => isFirst && f.At < theme.Takes ? f with { At = f.At + theme.Takes } : f);
        return plan with
        {
            Variant = theme.Site(plan.Variant, own),
            Fate = theme.NeedsAllHosts ? Fate.Healed : plan.Fate,
            Faults = [.. others.Append(fault).OrderBy(f => f.At)],
        };
    }

    private static Variant Driver(Variant v, string driver) =>
        v with { Operations = driver, People = driver == "libvirt" ? v.People : null };

    private static Variant Shared(Variant v, Random own) => Driver(v, own.Next(2) == 0 ? "libvirt" : "proxmox");

    /// <summary>Watchdogs need clocks that are alike, and the durations that ship leave room for their timeout.</summary>
    private static Variant WithWatchdogs(Variant v, Random own) => v.Watchdogs is not null
        ? v
        : v with { Watchdogs = new(own.Next(2) == 0 ? WatchdogLevel.Only : WatchdogLevel.Beside), Clocks = Variant.Alike, Timers = null };

    /// <summary>A VM's failures are forgotten within the run.</summary>
    private static Variant QuickToSettle(Variant v, Random own) => ForFirstVm(
        own.Next(2) == 0 ? v with { Operations = null } : Driver(v, "qemu"), vm => vm with { SteadyAfter = TimeSpan.FromSeconds(10) });

    private static Variant Monitored(Variant v) =>
        ForFirstVm(v, vm => vm with { Health = HealthStories.Health(ProbeKind.Tcp) with { Restarts = 0 } });

    private static Variant FailingBack(Variant v) =>
        ForFirstVm(v, vm => vm with { Failback = !vm.Hosts.IsEmpty, FailbackAfter = TimeSpan.FromSeconds(5) });

    /// <summary>The third VM starts after the first two.</summary>
    private static Variant InOrder(Variant v, bool apart) => v with
    {
        Vms = Math.Max(v.Vms, 6),
        Roomy = true,
        Rules = null,
        Change = v.Change + (site =>
        {
            var (first, second, third) = (new VmName("vm0"), new VmName("vm1"), new VmName("vm2"));
            if (apart) site.Vms[first] = site.Vms[first] with { ApartFrom = [second] };
            site.Vms[third] = site.Vms[third] with { After = [first, second], AfterTimeout = TimeSpan.FromSeconds(10) };
        }),
    };

    private static Variant ForFirstVm(Variant v, Func<VmConfig, VmConfig> change) =>
        v with { Roomy = true, Change = v.Change + (site => site.Vms[new("vm0")] = change(site.Vms[new("vm0")])) };

    /// <param name="Kind">The fault.</param>
    /// <param name="Takes">Seconds that its steps need.</param>
    /// <param name="Site">Makes the site suit it.</param>
    private sealed record Theme(FaultKind Kind, double Takes, Func<Variant, Random, Variant> Site)
    {
        public int Weight { get; init; } = 1;

        /// <summary>It enters observe mode, which ends only with all members there.</summary>
        public bool NeedsAllHosts { get; init; }
    }
}
