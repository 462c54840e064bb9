using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>What happens to disks of which each host has its own copy: DRBD resources, and local disks of one name.</summary>
internal static class CopyFaults
{
    private const string Class = "storage";

    private static readonly FaultKind DiskFails = Script.Kind("the disk below a DRBD copy fails", Class, s =>
    {
        var host = s.OneIn(3) ? s.OtherHost() : s.Host;
        Each(s, replica => replica.Detach(host));
        s.AtTheEnd(() => Each(s, replica => replica.Attach(host)));
        s.After(s.UpTo(20), s.Pick<Action>(
            () => s.EndGuest(byGuest: false),
            () => s.PowerOff(s.Host),
            () => s.Command(new DrillHost(s.OtherHost().Name, Script.Operator)),
            () => RebootWithItsDisk(s, host)));
    });

    private static readonly FaultKind NoHandler = Script.Kind("one host lacks DRBD's handler", Class, s =>
    {
        var host = s.OtherHost();
        Each(s, replica => s.Meanwhile(replica.WithoutHandler, host));
        s.After(s.UpTo(15), s.OneIn(2) ? () => s.Move(host) : () => s.PowerOff(s.Host));
    });

    private static readonly FaultKind MovedThenCut = Script.Kind("a move, then the replication link is cut", Class, s =>
    {
        Each(s, replica => replica.Promote(s.OtherHost(), _ => { }));
        s.After(1, () => s.Move(s.OtherHost()));
        s.After(1 + s.UpTo(10), () => StorageFaults.CutLink(s));
        if (s.OneIn(2)) s.After(12 + s.UpTo(20), s.OneIn(2) ? () => s.EndGuest(byGuest: false) : () => s.PowerOff(s.Host));
    });

    /// <summary>In observe mode, or under maintenance.</summary>
    public static readonly FaultKind ByHand = Script.Kind("people fail over to another copy by hand", Class, s =>
    {
        var (first, second) = (s.Host, s.OtherHost());
        var isObserving = s.OneIn(2);
        s.Command(isObserving ? new Unprotect(Script.Operator) : new SetMaintenance(true, null, Script.Operator));
        s.After(2, () => StorageFaults.CutLink(s));
        s.After(3 + s.UpTo(12), () => first.Machine.PowerOff(fence: false));
        s.After(16, () => StartByHand(s, second));
        s.After(32, first.Machine.PowerOn);
        s.After(42, Resume);
        s.After(48, () => s.EndGuest(byGuest: false));
        s.AtTheEnd(first.Machine.PowerOn);
        s.AtTheEnd(Resume);

        void Resume() =>
            s.Command(isObserving ? new Protect(s.World.Voters, Script.Operator) : new SetMaintenance(false, null, Script.Operator));
    });

    private static readonly FaultKind Blackout = Script.Kind("both hosts lose power, and one returns", Class, s =>
    {
        var (first, second) = (s.Host, s.OtherHost());
        if (s.OneIn(2)) s.Command(new StopCluster(Script.Operator));
        s.After(s.UpTo(12), () =>
        {
            s.PowerOff(first);
            s.PowerOff(second);
        });
        s.After(14, second.Machine.PowerOn);
    });

    private static readonly FaultKind LateMount = Script.Kind("a host is lost before the other has its disks", Class, s =>
    {
        var other = s.OtherHost().Machine;
        other.StorageMissing = true;
        s.After(s.UpTo(8), () => s.PowerOff(s.Host));
        s.After(10 + s.UpTo(10), () => other.StorageMissing = false);
        s.AtTheEnd(() => other.StorageMissing = false);
    });

    /// <summary>Those for DRBD.</summary>
    public static readonly ImmutableArray<FaultKind> OfReplicas = [DiskFails, NoHandler, MovedThenCut, ByHand, Blackout];

    /// <summary>Those for local disks.</summary>
    public static readonly ImmutableArray<FaultKind> OfNamesakes = [LateMount, ByHand, Blackout];

    private static void Each(Script s, Action<SimReplica> act) => s.World.Storage.Replicas.ForEach(act);

    private static void RebootWithItsDisk(Script s, SimMember host)
    {
        foreach (var each in s.World.Hosts) s.PowerOff(each);
        Each(s, replica => replica.Attach(host));
        host.Machine.PowerOn();
    }

    /// <summary>People first make sure that it runs nowhere.</summary>
    private static void StartByHand(Script s, SimMember host)
    {
        if (s.World.RunsOn(s.Vm.Value).Length > 0 || s.World.Storage.Configured(s.Vm) is not { } disks) return;
        foreach (var replica in s.World.Storage.Replicas.Where(replica => disks.Has(replica.Name))) replica.Force(host);
        People.StartPastTheHook(s.World, host, s.Vm);
    }
}
