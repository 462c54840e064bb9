using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;
using static ActorHa.Simulation.StorySteps;

namespace ActorHa.Simulation;

/// <summary>Stories that need an <see cref="Exemption"/> for what people do to guests, or for what no agent has seen.</summary>
public static class DirectedLimitsOfGuests
{
    private static readonly Variant Monitored = Libvirt.With(Vm0, vm => vm with { Health = HealthStories.Health(ProbeKind.Tcp) });

    /// <summary>In the order in which they are played.</summary>
    public static readonly ImmutableArray<Base> All =
    [
        new("a running guest is added as a plain QEMU VM", w =>
        {
            People.Start(w, B(w), Vm4);
            AddVm4(w);
        }, 15, Variant.Plain with { Change = site => site.Vms.Remove(Vm2) }),
        new("a person starts a VM on a second name of another VM's disk", w =>
        {
            Stop(w, Vm0);
            In(w, 5, () => Configure(w, Vm0, ConfigOf(w, Vm0) with { Definition = "@disk1~2" }));
            In(w, 6, () => BeginTask(w, A(w), Vm0, TaskScript.Start, 1));
        }, 15, Libvirt),
        new("under maintenance people run a guest on the disk that it had left", w =>
        {
            var old = w.Storage.Configured(Vm0);
            w.Storage.Replace(A(w), Vm0, "overlay");
            In(w, 6, () => w.Admin.Command(new SetMaintenance(true, TimeSpan.FromSeconds(8), Person)));
            In(w, 7, () => Kill(A(w), Vm0));
            In(w, 8, () => B(w).Machine.Spawn(Vm0, epoch: null, disks: old));
            In(w, 22, () => Kill(B(w), Vm0));
        }, 30, Libvirt),
        new("a host is powered off by force under an unmanaged guest", w =>
        {
            w.Inventory.Create(A(w), "test", new(["own"]));
            In(w, 10, () => B(w).Command(new PowerHost(A(w).Name, false, true, Person)));
        }, 15, Libvirt),
        new("a VM restarts just after a clone has been started on its disk", w =>
        {
            var clone = w.Inventory.Create(B(w), "clone", w.Storage.Configured(Vm0)!)!;
            Kill(A(w), Vm0);
            In(w, 8, () => w.Inventory.Stop(clone));
        }, 15),
        new("a VM leaves the cluster, and its host reboots before that is recorded", w =>
        {
            HoldAgentDown(A(w));
            w.Outside.Take(A(w), Vm0, TimeSpan.FromSeconds(0.1));
            In(w, 1, () => A(w).Machine.PowerOff(fence: false));
        }, 15, Libvirt),
        new("a VM is added that runs on a fenced host whose power cannot be read", w =>
        {
            A(w).Machine.PowerOff(fence: false);
            In(w, 5, () => (A(w).Machine.BmcIsDead, A(w).AgentHeldDown) = (true, true));
            In(w, 6, A(w).Machine.PowerOn);
            In(w, 10, () => People.Start(w, A(w), Vm4));
            In(w, 40, () => AddVm4(w));
            In(w, 50, () => A(w).Machine.BmcIsDead = false);
        }, 55, Libvirt with { Vms = 3, Change = site => site.Vms.Remove(Vm1) }),
        new("a plain QEMU VM is migrated by hand, and its source is lost", w =>
        {
            HandMigration.Begin(w, A(w), B(w), Vm0, TimeSpan.FromSeconds(0.1), MigrationEnd.HalfSucceeds, marked: false);
            In(w, 0.2, () => A(w).Machine.PowerOff(fence: false));
        }, 15),
        new("maintenance ends with a search, though the witness has never started", w =>
        {
            A(w).Command(new SetMaintenance(true, null, Person));
            In(w, 1, () => Kill(A(w), Vm0));
            In(w, 5, () => People.StartPastTheHook(w, B(w), Vm0));
            In(w, 5, () => A(w).Command(new SetMaintenance(false, null, Person)));
            In(w, 15, w.Admin.Join);
        }, 20, Prepare: w =>
        {
            w.Admin.IsInstalled = false;
            In(w, 5, () => A(w).Command(new ApplyConfig("text", "sha", Variant.Plain.Config(), 0, Person)));
        }),
        new("a VM changes to another disk just as its host is lost", w =>
        {
            A(w).KillAgent();
            w.Storage.Replace(A(w), Vm0, "overlay");
            A(w).Machine.PowerOff(fence: false);
        }, 10, Libvirt),
        new("people run a guest on another local disk while that host's agent is down", w =>
        {
            Stop(w, Vm0);
            In(w, 5, () => B(w).CrashAgent(TimeSpan.FromSeconds(3)));
            In(w, 5, () => People.StartPastTheHook(w, B(w), Vm0));
            In(w, 7, () => B(w).Machine.End(Vm0));
            In(w, 10, () => Start(w, Vm0));
        }, 15, Libvirt with { Storage = StorageKind.LocalFile }),
        new("a replica's sender has a clock that is ahead", w =>
        {
            A(w).Machine.WallError = TimeSpan.FromSeconds(4);
            In(w, 15, () => w.Storage.Zfs.Guests[0].FailsAfter = 0);
            In(w, 35, () => A(w).Machine.PowerOff(fence: false));
        }, 60, Zfs),
        new("a stalled agent resumes a guest after observe mode has begun", w =>
        {
            w.Admin.Command(new Unprotect(Person));
            A(w).MindStuck = true;
            In(w, 1, () => w.Guests.Set(A(w), A(w).Hypervisor.ProcessOf(Vm0)!, Sickness.IoError));
        }, 15, Libvirt),
        new("a new VM is stopped, and started by hand before its host has reported", w =>
        {
            HoldAgentDown(A(w));
            AddVm4(w);
            In(w, 2, () => Stop(w, Vm4));
            In(w, 3, () => People.StartPastTheHook(w, A(w), Vm4));
            In(w, 4, () => StartAgent(A(w)));
        }, 15, Libvirt),
        new("a stopped VM is started by hand on the disk of an unmanaged guest", w =>
        {
            Stop(w, Vm0);
            In(w, 3, () => w.Inventory.Create(A(w), "clone", w.Storage.Configured(Vm0)!));
            In(w, 12, () => People.StartPastTheHook(w, B(w), Vm0));
            In(w, 20, () => w.Inventory.Stop(w.Inventory.Unmanaged[^1]));
        }, 25, Libvirt),
        new("a VM that may have left the cluster is started by hand", w =>
        {
            w.Outside.Take(A(w), Vm0, TimeSpan.FromSeconds(30));
            In(w, 8, () => A(w).Machine.PowerOff(fence: false));
            In(w, 15, () => Stop(w, Vm0));
            In(w, 20, () => People.StartPastTheHook(w, B(w), Vm0));
        }, 30, Libvirt),
        new("a failed guest is replaced by hand while its restart is pending", w =>
        {
            In(w, 5, () => w.Guests.Set(A(w), A(w).Hypervisor.ProcessOf(Vm0)!, Sickness.Hang));
            DirectedWatchdog.Once(w, A(w), "guest-restart", before: true, () =>
            {
                A(w).Machine.End(Vm0);
                People.StartPastTheHook(w, A(w), Vm0);
            });
        }, 40, Monitored with { Operations = "qemu" }),
        new("a second copy with a dead service answers the probes of a healthy guest", w => In(w, 5, () =>
        {
            HoldAgentDown(A(w));
            w.Guests.Set(A(w), A(w).Machine.Spawn(Vm1, null), Sickness.DeadService);
        }), 15, Variant.Plain.With(Vm1, vm => vm with { Health = HealthStories.Health(ProbeKind.Tcp) })),
        new("short tasks silence a guest between two scans", w =>
        {
            var isRestarted = false;
            DirectedWatchdog.Once(w, A(w), "guest-restart", before: true, () => isRestarted = true);

            // Scans are 5 s apart, so one of these rounds falls between two.
            foreach (var begin in new[] { 5, 16.7, 28.3 }) In(w, begin, () => Silence(tasks: 3000));

            void Silence(int tasks)
            {
                if (isRestarted || tasks == 0) return;
                BeginTask(w, A(w), Vm0, TaskScript.Snapshot, 0.001);
                In(w, 0.001, () => Silence(tasks - 1));
            }
        }, 35, Libvirt.With(Vm0, vm => vm with { Health = QuickProbe() })),
        new("nobody reaches the only monitored guest of a host", w =>
        {
            In(w, 5, () => w.Guests.BridgeDown.Add(A(w).Name));
            In(w, 35, w.Guests.BridgeDown.Clear);
        }, 40, Monitored),
        new("a guest's storage stalls, except while its host reads the disks", w => In(w, 5, () =>
        {
            A(w).Machine.StorageStalls = true;
            DirectedWatchdog.Once(w, A(w), "guest-restart", before: true, () => A(w).Machine.StorageStalls = false);

            // The disks are read just after the first miss.
            var misses = 0;
            w.OnMessage += message =>
            {
                if (message is not (long, ProbeAnswer { Outcome: ProbeOutcome.Fails }) || ++misses > 1) return;
                A(w).Machine.StorageStalls = false;
                In(w, 0.5, () => A(w).Machine.StorageStalls = true);
            };
        }), 20, Monitored),
    ];

    /// <summary>A probe that finds a failure within a second.</summary>
    private static HealthConfig QuickProbe()
    {
        var health = HealthStories.Health(ProbeKind.Tcp);
        var (name, probe) = health.Probes.Single();
        var quick = probe with { Interval = TimeSpan.FromSeconds(0.25), Timeout = TimeSpan.FromSeconds(0.2) };
        return health with { Probes = health.Probes.SetItem(name, quick) };
    }
}
