using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Stories of migrations, renames, snapshots and locks: each leads straight to one rule about searches or disks.</summary>
public static class DirectedDisks
{
    private const string Name = "people";
    private static readonly VmName Vm = new("vm0");
    private static readonly Variant Libvirt = Variant.Plain with { Change = WithLibvirt };

    /// <summary>In the order in which they are played.</summary>
    public static readonly ImmutableArray<Base> All =
    [
        new("started elsewhere under maintenance, where the agent is down", w =>
        {
            Witness(w).Command(new SetMaintenance(true, TimeSpan.FromSeconds(5), Name));
            In(w, 1, () => End(A(w)));
            In(w, 1, () => B(w).Machine.Spawn(Vm, null));
            In(w, 2, () => B(w).CrashAgent(TimeSpan.FromSeconds(10)));
        }, 20, Libvirt),
        new("migrated just after the target's last search", w =>
        {
            B(w).Machine.SearchLag = TimeSpan.FromSeconds(1.5);
            Migrate(w);
        }, 20, Libvirt),
        new("migrated while both agents are down", w =>
        {
            A(w).CrashAgent(TimeSpan.FromSeconds(2));
            B(w).CrashAgent(TimeSpan.FromSeconds(10));
            Migrate(w);
        }, 20, Libvirt),
        new("migrated to a host that owns nothing and then hangs", w =>
        {
            A(w).KillAgent();
            HandMigration.Begin(w, B(w), A(w), Vm, TimeSpan.FromSeconds(0.2), MigrationEnd.Succeeds, marked: false);
        }, 2, Variant.Plain with { Change = b => AllOn(b, "rainbowdash", "applejack") }, Fate: Fate.Hung) { Unattended = true },
        new("a rename is taken back while the guest is slow to end", w =>
        {
            var (before, renamed) = (w.Journal.State.Config, new VmName("renamed"));
            Apply(w, before with { Vms = before.Vms.Remove(Vm).Add(renamed, before.Vms[Vm] with { Hosts = [B(w).Name] }) });
            In(w, 5, () => B(w).Machine.Unkillable.Add(renamed));
            In(w, 5, () => Apply(w, before));
        }, 20),
        new("a snapshot, the same file again, and a restart", w => AfterASnapshot(w, "@disk0"), 10, Libvirt),
        new("a snapshot, an edited file of before, and a restart", w => AfterASnapshot(w, "@disk0@more"), 10, Libvirt),
        new("the power goes as a block copy pivots", w =>
        {
            w.Storage.BeginCopy(A(w), Vm, "copy");
            In(w, 2, () =>
            {
                // Too early for its agent to record it.
                A(w).KillAgent();
                w.Storage.Replace(A(w), Vm, "copy");
                A(w).Machine.PowerOff(fence: false);
            });
        }, 20, Libvirt),
        new("the most important VM fails on the last host", w =>
        {
            B(w).Machine.CannotStart.Add(Vm);
            A(w).Machine.PowerOff(fence: false);
        }, 20, Variant.Plain with { Roomy = false, Vms = 6, Change = b => AllOn(b, "applejack", "rainbowdash") }),
        new("failed on one host, and the other is lost", w =>
        {
            A(w).Machine.CannotStart.Add(Vm);
            End(A(w));
            In(w, 15, () => B(w).Machine.PowerOff(fence: false));
        }, 25),
        new("an unmanaged guest has a VM's disk under another name, and the VM ends", w =>
        {
            var clone = w.Inventory.Create(B(w), "clone", new(["disk0~2"]))!;
            In(w, 20, () => End(A(w)));
            In(w, 25, () => w.Inventory.Stop(clone));
        }, 30, Variant.Plain with { Storage = StorageKind.Nfs }),
        new("a released guest is added again while a new agent wants its disk under another name", AddAgainBesideANewAgent, 40,
            Libvirt with { Storage = StorageKind.Nfs }),
        new("a running VM's disk is given to another in observe mode, which restarts under protection", w =>
        {
            var (before, other) = (w.Journal.State.Config, new VmName("vm2"));
            var exchanged = before.Vms.SetItem(Vm, before.Vms[Vm] with { Definition = "@disk2" })
                .SetItem(other, before.Vms[other] with { Definition = "@disk0" });
            Witness(w).Command(new Unprotect(Name));
            In(w, 5, () => Apply(w, before with { Vms = exchanged }));
            In(w, 10, () => Witness(w).Command(new Protect(w.Voters, Name)));
            In(w, 15, () => End(A(w)));
            In(w, 20, () => Apply(w, before));
        }, 25),
        new("the storage keeps a dead host's locks", w => A(w).Machine.PowerOff(fence: false), 40, Variant.Plain with { Lease = 30 }),
    ];

    /// <summary>The other host's agent starts when the guest has left the inventory, and its process is not reported yet.</summary>
    private static void AddAgainBesideANewAgent(WorldModel w)
    {
        var (before, other) = (w.Journal.State.Config, StorySteps.Vm3);
        var released = before with { Vms = before.Vms.Remove(Vm) };
        Witness(w).Command(new ApplyConfig("text", "released", released, null, Name) { Release = [Vm] });
        In(w, 1, () => StorySteps.Stop(w, other));
        In(w, 5, () => StorySteps.Configure(w, other, before.Vms[other] with { Definition = "@disk0~2" }));
        In(w, 12, () => StorySteps.Start(w, other));
        In(w, 15, () =>
        {
            A(w).Machine.SearchLag = TimeSpan.FromSeconds(1.5);
            StorySteps.HoldAgentDown(B(w));
            StorySteps.Configure(w, Vm, before.Vms[Vm]);
            StorySteps.When(w, () => !HostInventory.Unmanaged(w.Journal.State, A(w).Name).Any(), () => StorySteps.StartAgent(B(w)));
        });
        In(w, 35, () => StorySteps.Configure(w, other, before.Vms[other]));
    }

    private static void AfterASnapshot(WorldModel w, string definition)
    {
        var before = w.Journal.State.Config;
        w.Storage.Replace(A(w), Vm, "overlay");
        In(w, 1, () => Apply(w, before with { Vms = before.Vms.SetItem(Vm, before.Vms[Vm] with { Definition = definition }) }));
        In(w, 2, () => End(A(w)));
    }

    private static void WithLibvirt(Site.Builder b)
    {
        foreach (var (vm, config) in b.Vms.ToList()) b.Vms[vm] = config with { Driver = "libvirt" };
    }

    /// <summary>All VMs prefer the first host, which has room for them.</summary>
    private static void AllOn(Site.Builder b, string first, string second)
    {
        foreach (var (vm, config) in b.Vms.ToList()) b.Vms[vm] = config with { Hosts = [new(first), new(second)] };
        b.Hosts[new(first)] = b.Hosts[new(first)] with { MemoryMb = 1024 };
    }

    private static void Migrate(WorldModel w) =>
        HandMigration.Begin(w, A(w), B(w), Vm, TimeSpan.FromSeconds(0.2), MigrationEnd.Succeeds, marked: false);

    private static void Apply(WorldModel w, ClusterConfig config) =>
        Witness(w).Command(new ApplyConfig("text", $"at {w.Time.Now.Ticks}", config, null, Name));

    private static void End(SimMember host)
    {
        if (host.Machine.Processes.Find(p => p.Vm == Vm) is { } process) WorldModel.EndVm(host, process, byGuest: true);
    }

    private static SimMember A(WorldModel w) => w.Members[0];

    private static SimMember B(WorldModel w) => w.Members[1];

    private static SimMember Witness(WorldModel w) => w.Members[2];

    private static void In(WorldModel w, double seconds, Action action) => w.Time.After(TimeSpan.FromSeconds(seconds), action);
}
