using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;
using static ActorHa.Simulation.StorySteps;

namespace ActorHa.Simulation;

/// <summary>Stories that need an <see cref="Exemption"/> of fencing, placement or recovery.</summary>
public static class DirectedLimitsOfRecovery
{
    private static readonly Variant WithWatchdogs = Variant.Plain with { Watchdogs = new(WatchdogLevel.Beside, Nowayout: false) };

    private static readonly Variant TwoLinks = Libvirt with
    {
        OnSecondLink = 3,
        Change = site => site.Policies = site.Policies with { IsolationLimit = TimeSpan.FromSeconds(IsolationFaults.Limit) },
    };

    /// <summary>In the order in which they are played.</summary>
    public static readonly ImmutableArray<Base> All =
    [
        new("a container reboots itself under maintenance", w =>
        {
            w.Admin.Command(new SetMaintenance(true, null, Person));
            HypervisorTasks.RebootInside(w, A(w), Vm0);
            for (var second = 1; second < 12; second += 2) In(w, second, () => HypervisorTasks.RebootInside(w, A(w), Vm0));
        }, 20, WithWatchdogs with { Operations = "proxmox", HasContainers = true }),
        new("a container reboots itself in observe mode", w =>
        {
            w.Admin.Command(new Unprotect(Person));
            In(w, 2, () => HypervisorTasks.RebootInside(w, A(w), Vm0));
        }, 20, WithWatchdogs with { Operations = "proxmox", HasContainers = true }),
        new("a host hangs just before maintenance, with its watchdog armed", w =>
        {
            A(w).Machine.Freeze(kernelLives: false);
            w.Admin.Command(new SetMaintenance(true, null, Person));
        }, 40, WithWatchdogs),
        new("a hung host wakes without its agent while power-off commands are ignored", w =>
        {
            w.Chassis.Ignores = true;
            A(w).Machine.Freeze(kernelLives: false);
            In(w, 4, () => HoldAgentDown(A(w)));
            In(w, 4, A(w).Machine.Thaw);
        }, 40),
        new("a stalled agent repeats for minutes that it has lost its guests' link", w =>
        {
            w.Network.Unplug(A(w), LinkConfig.Main);
            In(w, 4, () => A(w).MindStuck = true);
            In(w, 5, () => w.Network.Unplug(A(w), LinkConfig.Main, cut: false));
            In(w, 130, () => A(w).MindStuck = false);
        }, 140, TwoLinks),
        new("a fence for isolation is committed after the other host has lost its storage", w =>
        {
            IsolateDuringABackup(w);
            DirectedWatchdog.Once(w, B(w), "isolation-fence", before: true, () =>
            {
                LoseTheMajority(w, seconds: 15);
                B(w).Machine.StorageMissing = true;
            });
        }, 100, TwoLinks),
        new("an isolated host gets its link back while the executor of its fence is stalled", w =>
        {
            IsolateDuringABackup(w);
            w.Chassis.Ignores = true;
            DirectedWatchdog.Once(w, B(w), "isolation-fence", before: false, () => In(w, 1, () =>
            {
                B(w).MindStuck = true;
                w.Network.Unplug(A(w), LinkConfig.Main, cut: false);
            }));
        }, 100, TwoLinks),
        new("a strict rule is added that running VMs break", w =>
            Configure(w, Vm0, ConfigOf(w, Vm0) with { ApartFrom = [Vm2] }), 5),
        new("a VM that is being retried loses its memory, because a rule keeps it from its host", w =>
        {
            foreach (var vm in new[] { Vm1, Vm2, Vm3 }) Stop(w, vm);
            B(w).Machine.CannotStart.Add(Vm0);
            In(w, 5, () => A(w).Machine.PowerOff(fence: false));
            In(w, 12, () => Start(w, Vm1));
            In(w, 13, () => Start(w, Vm2));
        }, 20, (Variant.Plain with { Roomy = false }).With(Vm0, vm => vm with { ApartFrom = [Vm1] })),
        new("a VM loses its host, has failed on the second, and a rule keeps it from the third", w =>
        {
            FailOn(B(w), Vm1);
            In(w, 8, () => w.Inventory.Create(B(w), "large", new(["own"]), memoryMb: w.Journal.State.Config.Hosts[B(w).Name].MemoryMb));
            In(w, 20, () => w.Network.CutChassis(B(w)));
            In(w, 20, () => w.Hosts[2].Machine.PowerOff(fence: false));
        }, 35, (Variant.Plain with { Size = SiteSize.Three })
            .With(Vm0, vm => vm with { Hosts = [SiteSize.Three.Hosts[0]], ApartFrom = [Vm1] })),
        new("a host hangs that alone has the data of its VMs", _ => { }, 5, Variant.Plain with { Operations = "proxmox" },
            w => w.Storage.Local[Vm0] = w.Storage.Local[Vm2] = A(w).Name, Fate.Hung),
        new("a VM without failover is started elsewhere under maintenance, and its own host is lost", w =>
        {
            Stop(w, Vm3);
            In(w, 3, () => w.Admin.Command(new SetMaintenance(true, null, Person)));
            In(w, 4, () => People.StartPastTheHook(w, A(w), Vm3));
        }, 15, Libvirt with { Change = site => site.Vms.Remove(Vm1) }, Fate: Fate.Isolated) { Core = 0 },
        new("a replicated VM fails over beside a host that has never joined", w =>
        {
            var withThird = (Zfs with { Size = SiteSize.Four, Spares = 1 }).Config();
            w.Admin.Command(new ApplyConfig("text", "third host", withThird, null, Person));
            In(w, 15, () => A(w).Machine.PowerOff(fence: false));
        }, 40, Zfs with { Size = SiteSize.Four, Spares = 2 }),
        new("the replica that the forecast has named cannot be rolled back", w => w.Storage.Zfs.RefusingRollbacks.Add(B(w)), 5,
            (Zfs with { Size = SiteSize.Three }).With(Vm0, vm => vm with { Hosts = [.. SiteSize.Three.Hosts] }))
        {
            Aftermath = Aftermath.Forecast,
        },
        new("a VM stays on an isolated host, because it has failed on the other", w => FailOn(B(w), Vm1), 30,
            TwoLinks.With(Vm1, vm => vm with { SteadyAfter = TimeSpan.FromHours(1) }))
        {
            Aftermath = Aftermath.Isolation,
            LastFault = new(0, IsolationFaults.Kind.Name, 0, IsolationFaults.Length, (int)IsolationObstacle.CableOnlyReceives),
        },
        // The faults end after 5 s, and a site that is healthy then must still be so 3 s later.
        new("a person's task begins just after the recovery", w => In(w, 7.99, () => BeginTask(w, A(w), Vm0, TaskScript.Backup, 5)), 5,
            Libvirt),
        new("the agents fail after the recovery", w => In(w, 20, () => w.Members.ToList().ForEach(HoldAgentDown)), 5)
        {
            Aftermath = Aftermath.FalseOff,
        },
        // The device is checked every two minutes. The damage comes just after a check.
        new("a fence device becomes unreachable just after its check", _ => { }, 85, Variant.Plain with { WitnessFences = false })
        {
            Aftermath = Aftermath.ForecastWithDamage,
            LastFault = new(0, "chassis unreachable", Member: 1, 0, 0),
        },
        new("an operator changes a dashboard user again and again", w =>
        {
            foreach (var i in Enumerable.Range(0, 25))
                In(w, i * 0.05, () => A(w).Command(new SetDashboardUser("ann", new("ann", DashboardRole.Operator, $"hash {i}"), Person)));
        }, 5),
        new("one VM of a group cannot follow, and the other cannot return", w =>
        {
            w.BusyGuests.Add(Vm2);
            w.Admin.Command(new MoveVm(Vm0, B(w).Name, Person) { Mode = MoveMode.Live });
            When(w, () => w.Journal.State.Owns(B(w).Name, Vm0), () => w.HostDevices.UnionWith([Vm0, Vm2]));
        }, 50, (Libvirt with { Change = site => site.Policies = site.Policies with { MigrationTimeout = TimeSpan.FromSeconds(20) } })
            .With(Vm2, vm => vm with { With = [Vm0] })),
        new("a VM fails back to a host on which it could not be started", w =>
        {
            FailOn(A(w), Vm0);
            When(w, () => w.Journal.State.Owns(B(w).Name, Vm0), A(w).Machine.CannotStart.Clear);
        }, 80, Libvirt.With(Vm0, vm => vm with
        {
            Failback = true,
            FailbackAfter = TimeSpan.FromSeconds(10),
            SteadyAfter = TimeSpan.FromSeconds(20),
        })),
    ];

    /// <summary>The VM crashes, and cannot be started on that host again.</summary>
    private static void FailOn(SimMember host, VmName vm)
    {
        host.Machine.CannotStart.Add(vm);
        Kill(host, vm);
    }

    /// <summary>Applejack loses its guests' link, and vm0 cannot leave it.</summary>
    private static void IsolateDuringABackup(WorldModel w)
    {
        BeginTask(w, A(w), Vm0, TaskScript.Backup, 120);
        w.Network.Unplug(A(w), LinkConfig.Main);
    }

    private static void LoseTheMajority(WorldModel w, double seconds)
    {
        A(w).EtcdUp = w.Admin.EtcdUp = false;
        In(w, seconds, () => A(w).EtcdUp = w.Admin.EtcdUp = true);
    }
}
