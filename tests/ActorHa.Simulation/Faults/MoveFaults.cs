using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>What gets in the way of a move or a failover.</summary>
internal static class MoveFaults
{
    private const string Class = "move";

    public static readonly FaultKind Redefined = Script.Kind("redefined as its move begins", Class, s =>
    {
        var target = s.OtherHost();
        s.Move(target);
        s.When(() => s.World.Journal.State.OperationOf(s.Vm) is { Migration.IsOurs: true }, () =>
        {
            // The target is slow to take its part.
            target.Machine.Freeze();
            s.World.Time.After(TimeSpan.FromSeconds(s.UpTo(0.3)), target.Machine.Thaw);
            if (s.Config.Vms.GetValueOrDefault(s.Vm) is not { } config) return;
            var redefined = config with { Definition = SimStorage.Definition([$"new{s.Fault.Salt}"]) };
            s.Apply(s.Config with { Vms = s.Config.Vms.SetItem(s.Vm, redefined) });
        });
    });

    public static readonly FaultKind TargetCannotStart = Script.Kind("moved to hosts that cannot start it", Class, s =>
    {
        var source = s.Host;
        foreach (var host in s.World.Hosts.Where(host => host != source)) s.Meanwhile(host.Machine.CannotStart, s.Vm);
        if (s.OneIn(2)) s.Meanwhile(s.World.HostDevices, s.Vm);
        if (s.OneIn(4)) s.Move(s.OtherHost());
        else s.Standby(source);
    });

    public static readonly FaultKind PassingObstacle = Script.Kind("moved past an obstacle that passes", Class, s =>
    {
        var (source, lasts) = (s.Host, 1 + s.UpTo(10));
        Action end = () => source.Hypervisor.IsRestarting = false;
        if (s.World.DriverOf(s.Vm) == "libvirt" && !s.OneIn(3))
        {
            var copy = $"copy{s.Fault.Salt}";
            s.World.Storage.BeginCopy(source, s.Vm, copy);
            end = () => DiskFaults.Pivot(s.World, source, s.Vm, copy);
        }
        else source.Hypervisor.IsRestarting = true;
        s.After(lasts, end);
        s.AtTheEnd(end);
        s.After(s.UpTo(1), () =>
        {
            if (s.OneIn(2)) s.Move(s.OtherHost());
            else s.Standby(source);
        });
    });

    public static readonly FaultKind TargetInStandby = Script.Kind("the target of a waiting move goes into standby", Class, s =>
    {
        var target = s.OtherHost();
        s.Task(TaskScript.Backup, 8 + s.UpTo(5));
        var move = new MoveVm(s.Vm, target.Name, Script.Operator) { Mode = s.Pick(MoveMode.PreferLive, MoveMode.Offline) };
        s.After(s.UpTo(6), () => s.Command(move));
        s.After(6 + s.UpTo(2), () => s.Standby(target));
    });

    public static readonly FaultKind BridgeDown = Script.Kind("guests' network is down on the preferred host", Class, s =>
        s.Meanwhile(s.World.Guests.BridgeDown, s.Host.Name));

    public static readonly FaultKind HostOfAPairLost = Script.Kind("a host of two VMs that run apart is lost", Class, s =>
        s.PowerOff(s.Pick(s.World.Hosts[0], s.World.Hosts[1])));

    public static readonly FaultKind StorageComesLast = Script.Kind("the storage comes back last", Class, s =>
    {
        foreach (var host in s.World.Hosts)
        {
            host.Machine.PowerOff(fence: false);
            host.Machine.StorageMissing = true;
            host.Machine.PowerOn();
            s.AtTheEnd(() => host.Machine.StorageMissing = false);
        }
    });

    public static readonly FaultKind ScansTimeOut = Script.Kind("scans time out after a blocked start", Class, s =>
    {
        s.PowerOff(s.Host);
        var (begins, others) = (8 + s.UpTo(10), s.World.Hosts.Where(host => host != s.Host).ToList());
        Action end = () => others.ForEach(host => host.Hypervisor.ScansTimeOut = false);
        s.After(begins, () => others.ForEach(host => host.Hypervisor.ScansTimeOut = true));
        s.After(begins + 3 + s.UpTo(4), end);
        s.AtTheEnd(end);
    });
}
