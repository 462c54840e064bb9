using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Sites whose first VM is replicated at intervals: runs that fail, hosts that die in turn, and people who change jobs.</summary>
internal static class ReplicationFaults
{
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
            it.PoolOf(it.Home).IsSmall = true;
            s.PowerOff(it.Home);
        }),
    ];

    /// <summary>Two thirds of the Proxmox VE sites without other storage drivers get a replicated VM, and some of these faults.</summary>
    public static Plan Add(Plan plan, Random own)
    {
        if (plan.Variant is not { Operations: "proxmox", Storage: StorageKind.None, People: null, Spares: 0 } || own.Next(3) == 0)
            return plan;
        var faults = Enumerable.Range(0, 1 + own.Next(3)).Select(_ => new Fault(
            20 + (own.NextDouble() * 90), All[own.Next(All.Length)].Name, own.Next(2), 10 + (own.NextDouble() * 60), own.Next(1 << 20)));
        // Those take every disk for shared, and a stated loss is only as good as the hosts' clocks.
        var others = plan.Faults.Where(f =>
            Catalogue.Of(f.Kind).Class is not ("disks" or "people" or "members") && f.Kind != "wall clock jumps");
        return plan with
        {
            Variant = plan.Variant with { Storage = own.Next(4) == 0 ? StorageKind.ZfsAfterAWait : StorageKind.Zfs, Lease = 0 },
            Faults = [.. others.Concat(faults).OrderBy(f => f.At)],
        };
    }

    /// <summary>The command for a kept copy, or for one that does not exist.</summary>
    public static DiscardCopy Discard(WorldModel world, VmName vm, string person) => new(
        vm, world.Journal.State.Vm(vm).Replication?.Hosts.Values.SelectMany(host => host.Kept).FirstOrDefault()?.Name ?? "none", person);

    private static FaultKind Kind(string name, Action<Script, SimReplication> play) => Script.Kind(name, "replication", s =>
    {
        if (s.World.Storage.Replication is { } replication) play(s, replication);
    });

    private static void FailRuns(Script s, SimReplication it)
    {
        it.FailsAfter = s.Dice.Next(2);
        s.AtTheEnd(() => it.FailsAfter = null);
    }
}
