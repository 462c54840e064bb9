using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>What stands in the way when a host has lost its guests' link.</summary>
internal enum IsolationObstacle
{
    /// <summary>All other hosts are in standby.</summary>
    Standby,

    /// <summary>A backup holds the most important VM for less than the limit.</summary>
    ShortBackup,

    /// <summary>A backup holds it for longer, so the host is fenced.</summary>
    LongBackup,

    /// <summary>The same where the hosts have watchdogs and no fence device.</summary>
    LongBackupWithWatchdogs,

    /// <summary>The fence device shares the cable, and both come back after the fence was requested.</summary>
    DeviceOnTheCable,

    /// <summary>No other host can start the VMs.</summary>
    NoHostCanStart,

    /// <summary>The first migration takes longer than the limit.</summary>
    SlowMigration,

    /// <summary>There is no room until an operator makes some, after the limit.</summary>
    RoomComesLate,

    /// <summary>The cable still receives.</summary>
    CableOnlyReceives,
}

/// <summary>A host with a second link loses its guests' link for minutes, and something keeps its VMs from simply leaving.</summary>
internal static class IsolationFaults
{
    /// <summary>The isolation limit of such a site, seconds.</summary>
    public const int Limit = 25;

    /// <summary>Seconds from the fault's beginning until the cable is pulled. Hosts in standby empty themselves meanwhile.</summary>
    public const int Preparation = 15;

    /// <summary>Seconds from the fault's beginning until all of its steps have had their effect.</summary>
    public const int Length = 130;

    /// <summary>
    /// Seconds from the pull until the limit is spent: the isolation is recorded after 10 s, and VMs that can move do so.
    /// </summary>
    private const int Spent = 10 + Limit + 15;

    private static readonly IsolationObstacle[] Obstacles = Enum.GetValues<IsolationObstacle>();

    public static readonly FaultKind Kind = Script.Kind("a host is isolated, with an obstacle", "isolation", Play);

    /// <summary>
    /// One plan in three that heals all hosts gets such a site, and the fault when it has recovered. Half of them also get it among the
    /// other faults.
    /// </summary>
    public static Plan Add(Plan plan, Random own)
    {
        if (plan.Fate != Fate.Healed || own.Next(3) > 0) return plan;
        var fault = new Fault(25 + own.Next(20), Kind.Name, 0, Length, own.Next(1 << 20));
        return plan with
        {
            Variant = Suit(plan.Variant, ObstacleOf(fault), own),
            Faults = own.Next(2) == 0 ? [.. plan.Faults.Append(fault).OrderBy(f => f.At)] : plan.Faults,
            Aftermath = Aftermath.Isolation,
            LastFault = fault,
        };
    }

    public static IsolationObstacle ObstacleOf(Fault fault) => Obstacles[fault.Salt % Obstacles.Length];

    private static Variant Suit(Variant site, IsolationObstacle obstacle, Random own)
    {
        site = site with
        {
            OnSecondLink = own.Next(3) == 0 ? site.Size.Members : site.Size.Count,
            Operations = site.Operations ?? "libvirt",
            Change = site.Change + (config => config.Policies = config.Policies with { IsolationLimit = TimeSpan.FromSeconds(Limit) }),
        };
        return obstacle switch
        {
            IsolationObstacle.ShortBackup or IsolationObstacle.RoomComesLate => site with { Roomy = false, Vms = 10 },
            IsolationObstacle.LongBackup => site with { PowerOn = PowerOnPolicy.On },
            IsolationObstacle.LongBackupWithWatchdogs when site.Watchdogs is null =>
                site with { Watchdogs = new(WatchdogLevel.Only), Clocks = Variant.Alike, Timers = null },
            _ => site,
        };
    }

    private static void Play(Script s)
    {
        var (world, host, obstacle) = (s.World, s.Host, ObstacleOf(s.Fault));
        var others = world.Hosts.Where(other => other != host && other.IsConfigured).ToList();
        if (obstacle == IsolationObstacle.Standby) others.ForEach(s.Standby);
        if (obstacle == IsolationObstacle.NoHostCanStart)
            foreach (var other in others)
                foreach (var vm in s.Config.Vms.Keys.Where(vm => other.Hypervisor.ProcessOf(vm) is null))
                    s.Meanwhile(other.Machine.CannotStart, vm);

        s.AtTheEnd(() => world.Network.Unplug(host, LinkConfig.Main, cut: false));
        s.After(Preparation, () =>
        {
            world.Say("fault", $"{host.Name} loses its guests' link: {obstacle}");
            if (obstacle == IsolationObstacle.CableOnlyReceives) world.Network.Mute(host);
            else world.Network.Unplug(host, LinkConfig.Main);
            Hinder(s, host, others, obstacle);
        });
    }

    private static void Hinder(Script s, SimMember host, List<SimMember> others, IsolationObstacle obstacle)
    {
        switch (obstacle)
        {
            case IsolationObstacle.ShortBackup: BackUp(s, host, 10 + (Limit / 2)); break;
            case IsolationObstacle.LongBackup: BackUp(s, host, Length + 60); break;
            // It outlasts the wait for a watchdog's proof, or the VM would leave by itself in the end.
            case IsolationObstacle.LongBackupWithWatchdogs: BackUp(s, host, Length + 180); break;
            case IsolationObstacle.DeviceOnTheCable:
                BackUp(s, host, Length);
                host.Machine.BmcIsDead = true;
                s.After(Spent + 10, () => s.World.Network.Unplug(host, LinkConfig.Main, cut: false));
                s.After(Spent + 20, () => host.Machine.BmcIsDead = false);
                s.AtTheEnd(() => host.Machine.BmcIsDead = false);
                break;
            case IsolationObstacle.SlowMigration:
                var usual = s.World.CopyTakes;
                s.World.CopyTakes = TimeSpan.FromSeconds(Limit * 2);
                s.After(Limit, () => s.World.CopyTakes = usual);
                s.AtTheEnd(() => s.World.CopyTakes = usual);
                break;
            case IsolationObstacle.RoomComesLate:
                s.After(Spent + 5, () => StopOneVm(s, s.Pick(others)));
                break;
        }
    }

    private static void BackUp(Script s, SimMember host, double seconds)
    {
        var running = s.Config.Vms.Where(vm => host.Hypervisor.ProcessOf(vm.Key) is not null).OrderByDescending(vm => vm.Value.Priority);
        foreach (var (vm, _) in running.Take(1)) HypervisorTasks.Begin(s.World, host, vm, TaskScript.Backup, TimeSpan.FromSeconds(seconds));
    }

    private static void StopOneVm(Script s, SimMember host)
    {
        if (host.Machine.Processes is [var process, ..]) host.Command(new WantVm(process.Vm, false, Script.Operator));
    }
}
