using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Sites whose first VMs are replicated: runs that fail, hosts that die in turn, and people who move files and jobs.</summary>
internal static class ReplicationFaults
{
    private const string Meeting = "a takeover meets", Unprotecting = "unprotect";
    private const string ByHandWhileObserving = "people fail over by hand in observe mode";

    public static readonly ImmutableArray<FaultKind> All =
    [
        Kind("the source of a replica is lost", (s, it) => s.PowerOff(it.Home)),
        Kind("the source is lost between two disks", (s, it) => s.When(() => it.IsBetweenDisks, () => s.PowerOff(it.Home), tries: 12_000)),
        Kind("runs fail, and then the source is lost", (s, it) =>
        {
            FailRuns(s, it);
            s.After(s.UpTo(45), () => s.PowerOff(it.Home));
        }),
        Kind("the hosts of a replicated VM die in turn", (s, it) =>
        {
            var first = it.Home;
            s.PowerOff(first);
            s.After(2 + s.UpTo(10), first.Machine.PowerOn);
            s.After(s.UpTo(s.OneIn(3) ? 5 : 50), () => s.PowerOff(it.Home == first ? s.Pick(it.Jobs).Target : it.Home));
        }),
        Kind("an agent dies during a takeover", (s, it) =>
        {
            var first = it.Home;
            s.PowerOff(first);
            if (s.OneIn(2)) s.When(() => it.Home != first, () => Crash(it.Home), tries: 12_000);
            else s.After(3 + s.UpTo(2), () => Crash(s.Pick(it.Home, it.Jobs[0].Target)));

            void Crash(SimMember host) => host.CrashAgent(TimeSpan.FromSeconds(s.UpTo(25)));
        }),
        Kind("people disable a replication job", (s, it) =>
        {
            var job = s.Pick(it.Jobs);
            job.Switch(on: false, isByPeople: true);
            s.AtTheEnd(() => job.Switch(on: true, isByPeople: true));
        }),
        Kind("people enable the jobs after a failover", (s, it) =>
        {
            s.PowerOff(it.Home);
            s.After(8 + s.UpTo(8), () => it.Jobs.ForEach(job => job.Switch(on: true, isByPeople: true)));
        }),
        Kind("a replicated VM is moved offline", (s, it) =>
        {
            if (s.OneIn(3)) FailRuns(s, it);
            s.Command(new MoveVm(it.Vm, null, Script.Operator) { Mode = MoveMode.Offline });
            if (s.OneIn(2)) s.After(1 + s.UpTo(1), () => s.PowerOff(s.Pick(s.World.Hosts)));
        }),
        Kind("the bound is taken out after a loss", (s, it) =>
        {
            if (s.Config.Vms.GetValueOrDefault(it.Vm) is not { MaxDataLoss: not null } vm) return;
            s.PowerOff(it.Home);
            s.After(s.UpTo(10), () => s.Apply(s.Config with { Vms = s.Config.Vms.SetItem(it.Vm, vm with { MaxDataLoss = null }) }));
            s.AtTheEnd(() => s.Apply(s.Config with { Vms = s.Config.Vms.SetItem(it.Vm, vm) }));
        }),
        Kind("the source is lost, and its pool is small", (s, it) =>
        {
            var first = it.Home;
            s.World.Storage.Zfs.Shrink(first);
            s.PowerOff(first);
            s.After(8 + s.UpTo(10), first.Machine.PowerOn);
        }),
        Kind("a replica cannot be rolled back", (s, it) =>
        {
            s.Meanwhile(s.World.Storage.Zfs.RefusingRollbacks, s.Pick(it.Jobs).Target);
            s.PowerOff(it.Home);
        }),
        Kind("the source is lost, and a replica's host cannot start the VM", (s, it) =>
        {
            s.Meanwhile(s.Pick(it.Jobs).Target.Machine.CannotStart, it.Vm);
            s.PowerOff(it.Home);
        }),
        Kind("the first start on a replica fails, and the old host returns", (s, it) =>
        {
            var first = it.Home;
            s.PowerOff(first);
            s.When(() => it.Home != first, () =>
            {
                s.Meanwhile(it.Home.Machine.CannotStart, it.Vm);
                s.After(s.UpTo(10), first.Machine.PowerOn);
            }, tries: 12_000);
        }),
        Kind("the source returns without its pool", (s, it) =>
        {
            var machine = it.Home.Machine;
            s.PowerOff(it.Home);
            machine.LacksPool = true;
            s.After(s.UpTo(4), machine.PowerOn);
            if (s.OneIn(2)) s.After(s.UpTo(90), () => machine.LacksPool = false);
            s.AtTheEnd(() => machine.LacksPool = false);
        }),
        Kind("a host returns alone with old cluster files", ReturnWithOldFiles),
        Kind("people fail over by hand under maintenance", (s, it) =>
        {
            s.Maintenance();
            s.After(3, () => FailOverByHand(s, it));
        }),
        Kind(ByHandWhileObserving, (s, it) =>
        {
            Observe(s);
            s.After(8, () => FailOverByHand(s, it));
        }),
        Kind("the cluster is stopped, and the source stays off", (s, it) =>
        {
            StopCluster(s);
            s.After(3 + s.UpTo(6), () => s.PowerOff(it.Home));
            s.After(10 + s.UpTo(40), () => s.World.Admin.Command(new StartCluster(Script.Operator)));
        }),
        Kind("a clock is wrong during a takeover", (s, it) =>
        {
            var (machine, error) = (s.Pick(it.Jobs).Target.Machine, TimeSpan.FromSeconds(s.Pick(-7200, -20, 20, 7200)));
            machine.WallError += error;
            s.AtTheEnd(() => machine.WallError -= error);
            s.After(s.UpTo(5), () => s.PowerOff(it.Home));
        }),
        Kind("a stopped replicated VM is rolled back, and its source is lost", (s, it) =>
        {
            var first = it.Home;
            s.Command(new WantVm(it.Vm, false, Script.Operator));
            s.After(s.UpTo(15), () => FailRuns(s, it));
            s.After(5 + s.UpTo(35), () =>
            {
                HypervisorTasks.Begin(s.World, first, it.Vm, TaskScript.Rollback, TimeSpan.FromSeconds(2));
                s.After(s.UpTo(5), () => s.PowerOff(first));
                s.After(s.UpTo(8), () => s.World.Admin.Command(new WantVm(it.Vm, true, Script.Operator)));
            });
            s.AtTheEnd(() => s.Command(new WantVm(it.Vm, true, Script.Operator)));
        }),
        Kind("an operator chooses copies while the old source returns", (s, it) =>
        {
            var first = it.Home;
            s.PowerOff(first);
            if (s.OneIn(2)) s.After(s.UpTo(12), () => s.World.Admin.Command(new WantVm(it.Vm, false, Script.Operator)));
            s.After(5 + s.UpTo(15), first.Machine.PowerOn);
            for (var i = 0; i < 3; i++)
                s.After(s.UpTo(40), () => s.World.Admin.Command(new UseCopy(it.Vm, s.Pick(s.World.Hosts).Name, Script.Operator)));
            s.AtTheEnd(() => s.Command(new WantVm(it.Vm, true, Script.Operator)));
        }),
        Meets("maintenance", (s, _) => s.Maintenance()),
        Meets("a cluster stop", (s, _) => StopCluster(s)),
        Meets(Unprotecting, (s, _) => Observe(s)),
        Meets("a release", (s, it) =>
        {
            if (s.Config.Vms.GetValueOrDefault(it.Vm) is not { } vm) return;
            var without = s.Config with { Vms = s.Config.Vms.Remove(it.Vm) };
            s.World.Admin.Command(new ApplyConfig("text", $"released{s.Fault.Salt}", without, null, Script.Operator) { Release = [it.Vm] });
            s.AtTheEnd(() => s.Apply(s.Config with { Vms = s.Config.Vms.SetItem(it.Vm, vm) }));
        }),
        Meets("a stop of the VM", (s, it) =>
        {
            s.Command(new WantVm(it.Vm, false, Script.Operator));
            s.AtTheEnd(() => s.Command(new WantVm(it.Vm, true, Script.Operator)));
        }),
        Meets("a task", (s, it) => BeginTask(s, it, s.UpTo(20))),
        Kind("the source is lost in a task", (s, it) =>
        {
            var first = it.Home;
            BeginTask(s, it, s.UpTo(8));
            s.After(s.UpTo(9), () => s.PowerOff(s.OneIn(3) ? it.Jobs[0].Target : first));
        }),
    ];

    /// <summary>Two thirds of the Proxmox VE sites without other storage drivers get replicated VMs, and some of these faults.</summary>
    public static Plan Add(Plan plan, Random own)
    {
        if (plan.Variant is not { Operations: "proxmox", Storage: StorageKind.None, People: null } || own.Next(3) == 0) return plan;
        var faults = Enumerable.Range(0, 1 + own.Next(3)).Select(_ => Draw(own)).ToList();
        StorageKind[] kinds = [StorageKind.Zfs, StorageKind.ZfsAfterAWait, StorageKind.ZfsOfTwo, StorageKind.ZfsOfTwo];
        // Observe mode ends only with all members there.
        var observes = faults.Exists(fault => fault.Kind is ByHandWhileObserving or $"{Meeting} {Unprotecting}");
        return plan with
        {
            Variant = plan.Variant with { Storage = kinds[own.Next(kinds.Length)], Lease = 0 },
            Faults = [.. plan.Faults.Concat(faults).OrderBy(f => f.At)],
            Fate = observes ? Fate.Healed : plan.Fate,
        };
    }

    /// <summary>How many VMs of a site are replicated.</summary>
    public static int GuestsOf(StorageKind kind) => kind switch
    {
        StorageKind.ZfsOfTwo => 2,
        >= StorageKind.Zfs => 1,
        _ => 0,
    };

    /// <summary>Gives a world its replicated VMs.</summary>
    public static void Prepare(WorldModel world, StorageKind kind)
    {
        for (var i = 0; i < GuestsOf(kind); i++) world.Storage.Zfs.Replicate(new($"vm{i}"));
    }

    /// <summary>The command for a kept copy, for writes that could not be kept, or else for a copy that does not exist.</summary>
    public static DiscardCopy Discard(WorldModel world, VmName vm, string person)
    {
        var hosts = world.Journal.State.Vm(vm).Replication?.Hosts.Values ?? [];
        var kept = hosts.SelectMany(host => host.Kept).FirstOrDefault()?.Name;
        return new(vm, kept ?? hosts.Select(host => host.Outdated).FirstOrDefault(name => name is not null) ?? "none", person);
    }

    private static Fault Draw(Random own) => new(
        20 + (own.NextDouble() * 90), All[own.Next(All.Length)].Name, own.Next(2), 10 + (own.NextDouble() * 60), own.Next(1 << 20));

    private static FaultKind Kind(string name, Action<Script, SimReplication> play) => Script.Kind(name, "replication", s =>
    {
        if (s.World.Storage.Zfs.Guests is [_, ..] guests) play(s, s.Pick(guests));
    });

    private static FaultKind Meets(string what, Action<Script, SimReplication> then) => Kind($"{Meeting} {what}", (s, it) =>
    {
        s.PowerOff(it.Home);
        s.After(s.UpTo(6), () => then(s, it));
    });

    private static void FailRuns(Script s, SimReplication it)
    {
        it.FailsAfter = s.Dice.Next(2);
        s.AtTheEnd(it.Mend);
    }

    private static void BeginTask(Script s, SimReplication it, double seconds) =>
        HypervisorTasks.Begin(s.World, it.Home, it.Vm, s.Pick(Enum.GetValues<TaskScript>()), TimeSpan.FromSeconds(seconds));

    private static void StopCluster(Script s)
    {
        s.Command(new StopCluster(Script.Operator) { Hold = true });
        s.AtTheEnd(() => s.Command(new StartCluster(Script.Operator)));
    }

    private static void Observe(Script s)
    {
        s.Command(new Unprotect(Script.Operator));
        s.AtTheEnd(() => s.Command(new Protect(s.World.Voters, Script.Operator)));
    }

    /// <summary>The fault lasts until the first host has been alone for a while. Its files win in half of the cases.</summary>
    private static void ReturnWithOldFiles(Script s, SimReplication it)
    {
        var first = it.Home;
        s.PowerOff(first);
        s.When(() => it.Home != first, () => s.After(1 + s.UpTo(5), Swap), tries: 12_000);

        void Swap()
        {
            s.PowerOff(it.Home);
            if (s.OneIn(2)) s.World.Storage.Zfs.Files.Outweigh(first);
            first.Machine.PowerOn();
        }
    }

    /// <summary>The person makes sure that the old host is off, and mostly remembers to disable the jobs.</summary>
    private static void FailOverByHand(Script s, SimReplication it)
    {
        var (first, next) = (it.Home, s.Pick(it.Jobs).Target);
        s.PowerOff(first);
        s.After(2 + s.UpTo(5), () =>
        {
            if (s.World.Journal.State is { IsObserving: false, Maintenance: null } || first.Machine.Powered || it.Home != first) return;
            if (next is not { IsConfigured: true, Machine: { Runs: true, Booted: true } } || it.PoolOf(next).Disks.Contains(null)) return;
            foreach (var job in it.Jobs.Where(job => job.IsEnabled && !s.OneIn(4)))
            {
                job.Switch(on: false, isByPeople: true);
                s.AtTheEnd(() => job.Switch(on: true, isByPeople: true));
            }

            it.MoveByHand(next);
            if (!s.OneIn(4)) People.StartPastTheHook(s.World, next, it.Vm);
            s.After(s.UpTo(10), first.Machine.PowerOn);
        });
    }
}
