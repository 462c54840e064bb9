using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Reference;

/// <summary>The faults that only the search of the reference sites draws. They allow for those sites' longer timers.</summary>
internal static class ReferenceFaults
{
    /// <summary>The seconds within which a reference site starts a guest after a pulled cord, with some to spare.</summary>
    private const double FailoverWithin = 45;

    /// <summary>An operator stops, starts or moves a guest, or decides about its copies.</summary>
    public static readonly FaultKind GuestCommand = Kind("an operator deals with a guest", DealWithGuest);

    /// <summary>Whenever a guest is down, an operator soon tries something on it, with a command or in the configuration.</summary>
    public static readonly FaultKind Impatience = Kind("an operator tries things on guests that are down", s => TryThings(s, left: 8));

    /// <summary>A member fails just after one of its next steps.</summary>
    public static readonly FaultKind Interruption = Kind("a member is interrupted at a step", s => Interrupt(s, s.Member));

    /// <summary>A host stays dead until its guest has failed over, or should have. People react, and then it returns.</summary>
    public static readonly FaultKind LongLoss = Kind("a host is dead for longer than its guest waits", s =>
    {
        var (host, began) = (s.Host, s.World.Time.Now);
        s.AtTheEnd(() => host.Machine.Supply.SetCord(isIn: true));
        host.Machine.Supply.SetCord(isIn: false);
        if (s.OneIn(4)) Interrupt(s, s.OtherHost());
        var patience = TimeSpan.FromSeconds(s.OneIn(4) ? s.UpTo(FailoverWithin) : FailoverWithin);
        s.When(() => !s.World.RunsOn(s.Vm.Value).IsEmpty || s.World.Time.Now - began > patience, React, every: 0.5);

        void React()
        {
            var at = 0.0;
            for (var left = s.Dice.Next(3); left > 0; left--) s.After(at += s.UpTo(6), () => DealWithGuest(s));
            s.After(at + s.UpTo(10), () =>
            {
                host.Machine.Supply.SetCord(isIn: true);
                if (!s.OneIn(4)) Interrupt(s, host);
            });
        }
    });

    /// <summary>
    /// The other members are lost, and an operator recovers the cluster on the last host, once in a run. As the manual demands, they stay
    /// off until they are replaced.
    /// </summary>
    public static readonly FaultKind Recovery = Kind("the cluster is recovered on its last host", s =>
    {
        var last = s.Pick(s.World.Hosts);
        var lost = s.World.Members.Remove(last);
        var missesAFailover = s.OneIn(2);
        if (missesAFailover) last.Machine.Supply.SetCord(isIn: false);
        s.AtTheEnd(() => last.Machine.Supply.SetCord(isIn: true));
        s.After(missesAFailover ? s.UpTo(FailoverWithin) : 0, () =>
        {
            if (s.World.Recovery.HasHappened || s.World.Members.Any(member => member.Machine.IsGone)) return;
            RecoverOn(s, last, lost);
        });
    });

    /// <summary>All links of a host fail, and in half of the cases its fence device does too.</summary>
    public static readonly FaultKind CutOff = Kind("a host loses all its links", s =>
    {
        var host = s.Pick(s.World.Hosts);
        string[] kinds = ["isolated", LinkFaults.All[1].Name, .. s.OneIn(2) ? ["first fence level dead"] : (string[])[]];
        foreach (var kind in kinds)
            if (Catalogue.Of(kind).Start(s.World, s.Fault with { Member = host.Number }) is { } end) s.AtTheEnd(end);
    });

    /// <summary>As the manual says: the host is emptied, and its fence device or its watchdog is drilled.</summary>
    public static readonly FaultKind Drill = Kind("a host is emptied and drilled", s =>
    {
        var host = s.Pick(s.World.Hosts);
        s.Standby(host);
        foreach (var (vm, _) in s.Config.Vms.Where(vm => !vm.Value.Failover)) s.Command(new WantVm(vm, false, Script.Operator));
        var isOfWatchdog = s.Config.Hosts[host.Name].Watchdog is not null && s.OneIn(2);
        Command drill = isOfWatchdog ? new DrillWatchdog(host.Name, Script.Operator) : new DrillHost(host.Name, Script.Operator);
        s.After(5 + s.UpTo(10), () => s.World.OtherHost(host, salt: 0).Command(drill));
    });

    /// <summary>A host's disks give errors, and it can neither end nor flush the guest that has used them.</summary>
    public static readonly FaultKind LostStorage = Kind("a host loses its storage, and cannot end a guest", s =>
    {
        s.Meanwhile(s.Host.Machine.Unkillable, s.Vm);
        if (Catalogue.Of("disks give I/O errors").Start(s.World, s.Fault with { Member = s.Host.Number }) is { } end) s.AtTheEnd(end);
    });

    /// <summary>A host loses its guests' link, and their migrations over the direct cable take minutes.</summary>
    public static readonly FaultKind SlowEvacuation = Kind("a host is isolated, and its migrations are slow", s =>
    {
        s.World.CopyTakes = TimeSpan.FromSeconds(30 + s.UpTo(120));
        s.AtTheEnd(() => s.World.CopyTakes = TimeSpan.FromSeconds(1));
        if (LinkFaults.All[0].Start(s.World, s.Fault with { Member = s.Host.Number }) is { } end) s.AtTheEnd(end);
    });

    /// <summary>After an update, a host boots with another driver for its watchdog.</summary>
    public static readonly FaultKind OtherWatchdog = Kind("a host boots with another watchdog driver", s =>
    {
        s.Host.Watchdog.Identity = "another chip";
        Catalogue.Of("quick reboot").Start(s.World, s.Fault with { Member = s.Host.Number });
    });

    /// <summary>People destroy a guest, and restore it with its hook.</summary>
    public static readonly FaultKind Destroyed = Kind("a guest is destroyed and restored", s =>
    {
        if (s.World.Audit.Knowledge.HaveAllHostsWatched && s.World.Inventory.Destroy(s.Vm))
            s.AtTheEnd(() => s.World.Inventory.Restore(s.Vm));
    });

    /// <summary>A container's guest reboots.</summary>
    public static readonly FaultKind RebootInside =
        Kind("a container reboots from inside", s => HypervisorTasks.RebootInside(s.World, s.Host, s.Vm));

    /// <summary>What can be wrong with a guest's replication for a long time.</summary>
    public static readonly ImmutableArray<FaultKind> OfReplication =
    [
        Replicated("replication runs fail", (s, it) =>
        {
            it.FailsAfter = s.Dice.Next(2);
            s.AtTheEnd(it.Mend);
        }),
        Replicated("rollbacks fail on a host", (s, _) => s.Meanwhile(s.World.Storage.Zfs.RefusingRollbacks, s.Pick(s.World.Hosts))),
        Replicated("a replicated guest gets a new disk", (s, it) => it.AddDisk()),
    ];

    /// <summary>All of them.</summary>
    public static ImmutableArray<FaultKind> All =>
    [
        GuestCommand, Impatience, Interruption, LongLoss, Recovery, CutOff, Drill, LostStorage, SlowEvacuation, OtherWatchdog, Destroyed,
        RebootInside, .. OfReplication, .. Coincidences.All,
    ];

    /// <summary>The names of the faults that suit a site with replicas.</summary>
    public static IEnumerable<string> OfReplicas => OfReplication.Concat([LongLoss, LongLoss, LongLoss, Recovery, Recovery])
        .Select(kind => kind.Name)
        .Concat(["people disable a replication job", "a replicated VM is moved offline", "the source is lost in a task"]);

    /// <summary>The seconds that a fault needs for all its steps.</summary>
    public static double SecondsFor(FaultKind kind) => kind.Name switch
    {
        "host shut down" or "member rebooted in order" => 8,
        "agent stop announced" or "agent restarted in order" => 1,
        _ when kind == LongLoss => FailoverWithin + 25,
        _ when kind == Recovery => FailoverWithin + 45,
        _ when kind == DisputeFault.Kind => 40,
        _ when kind == LostStorage || kind == SlowEvacuation => 90,
        _ when kind == Drill => 25,
        _ => 0,
    };

    private static FaultKind Kind(string name, Action<Script> play) => Script.Kind(name, "reference", play);

    private static FaultKind Replicated(string name, Action<Script, SimReplication> play) => Kind(name, s =>
    {
        if (SimReplication.Of(s.World, s.Vm) is { } replication) play(s, replication);
    });

    private static void DealWithGuest(Script s)
    {
        var choice = new UseCopy(s.Vm, s.Pick(s.World.Hosts).Name, Script.Operator);
        var stop = new WantVm(s.Vm, false, Script.Operator);
        var start = new WantVm(s.Vm, true, Script.Operator);
        var move = new MoveVm(s.Vm, null, Script.Operator) { Mode = s.Pick(MoveMode.PreferLive, MoveMode.Offline) };
        var discard = ReplicationFaults.Discard(s.World, s.Vm, Script.Operator);
        // The refusal of a choice asks for a stop first.
        var commands = s.Pick<Command[]>([stop], [start], [move], [discard], [choice], [stop, choice], [stop, choice]);
        foreach (var (i, command) in commands.Index()) s.After(3 * i, () => s.World.Admin.Command(command));
    }

    private static void RecoverOn(Script s, SimMember last, ImmutableArray<SimMember> lost)
    {
        foreach (var member in lost)
        {
            member.Machine.Supply.SetCord(isIn: false);
            member.Machine.IsGone = true;
        }

        last.Machine.PowerOn();
        s.After(3 + s.UpTo(10), () =>
        {
            var seen = (int)last.SeenIn(s.World.Journal.Line);
            if (seen > 0) s.World.Recovery.Recover(last, copyEndsAt: seen);
        });
        if (s.OneIn(2)) s.After(15, () => TryThings(s, left: 4));
        s.AtTheEnd(() =>
        {
            foreach (var member in lost)
            {
                member.Machine.IsGone = false;
                if (s.World.Recovery.HasHappened) s.World.Recovery.Replace(member);
                else member.Machine.PowerOn();
            }
        });
    }

    private static void TryThings(Script s, int left) => s.After(2 + s.UpTo(15), () =>
    {
        var down = s.Config.Vms.Keys.Where(vm => s.World.RunsOn(vm.Value).IsEmpty).ToList();
        if (down.Count > 0)
        {
            s.Vm = s.Pick(down);
            if (s.OneIn(3)) ConfigEdits.TakeOutAndBringBack(s, after: s.UpTo(3));
            else DealWithGuest(s);
        }

        if (down.Count == 0 || left > 1) TryThings(s, down.Count == 0 ? left : left - 1);
    });

    private static void Interrupt(Script s, SimMember member)
    {
        var kind = s.Pick(StepKind.Append, StepKind.Append, StepKind.Task, StepKind.Task, s.Pick(Enum.GetValues<StepKind>()));
        var stepsLeft = 1 + s.Dice.Next(kind == StepKind.Append ? 12 : 2);
        var failure = s.Pick("agent crashes", "agent down", "quick reboot", "quick reboot", "hung", "isolated");
        var seconds = s.UpTo(s.Pick(3, 40));
        s.World.OnStep += Count;
        s.AtTheEnd(() => s.World.OnStep -= Count);

        void Count(SimMember by, StepKind step, bool isBefore, string what)
        {
            if (by == member && step == kind && !isBefore && --stepsLeft == 0) s.After(0, Fail);
        }

        void Fail()
        {
            if (Catalogue.Of(failure).Start(s.World, s.Fault with { Member = member.Number }) is not { } end) return;
            s.After(seconds, end);
            s.AtTheEnd(end);
        }
    }
}
