using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Hosts are added and removed, sleep, or lose their network. The first two hosts always stay members.</summary>
internal static class MemberFaults
{
    private const string Class = "members";

    public static readonly FaultKind Added = Script.Kind("hosts are added, and join late", Class, s =>
    {
        var added = s.World.Hosts.Where(host => !host.IsConfigured).ToList();
        s.Apply(added.Aggregate(s.Config, (config, host) => With(config, host, s.World.SiteSize)));
        foreach (var host in added.Where(_ => s.OneIn(3))) s.After(s.UpTo(s.Fault.For), host.Join);
    });

    public static readonly FaultKind Removed = Script.Kind("an empty host is removed", Class, s =>
    {
        var host = Spare(s);
        s.Standby(host);
        s.After(s.UpTo(15), () => Remove(s, host));
        s.After(16, () => host.Command(new WantVm(s.Vm, false, Script.Operator)));
        s.After(18, () => HypervisorTasks.Begin(s.World, host, s.Vm, TaskScript.Start, TimeSpan.FromSeconds(1)));
        if (s.OneIn(3)) s.After(20, () => s.PowerOff(host));
    });

    public static readonly FaultKind RemovedInMigration = Script.Kind("a migration's target is removed", Class, s =>
    {
        var host = Spare(s);
        s.World.CopyTakes = TimeSpan.FromSeconds(1 + s.UpTo(2));
        s.Standby(host);
        s.After(12, () =>
        {
            s.Command(new SetStandby(host.Name, false, Script.Operator));
            s.Move(host);
            s.After(s.UpTo(2), () => Remove(s, host));
        });
        if (s.OneIn(2)) s.After(20, () => s.PowerOff(host));
    });

    public static readonly FaultKind RemovedWhileObserving = Script.Kind("a host is removed in observe mode", Class, s =>
    {
        var host = Spare(s);
        s.Command(new Unprotect(Script.Operator));
        if (s.OneIn(3)) s.After(9, () => host.CrashAgent(TimeSpan.FromSeconds(s.Fault.For)));
        s.After(12, () => Remove(s, host));
        s.After(20, () => s.Command(new Protect(s.World.Voters, Script.Operator)));
    });

    public static readonly FaultKind AddedAgain = Script.Kind("a host is removed and added again, and does not join", Class, s =>
    {
        var host = Spare(s);
        s.Standby(host);
        s.After(12, () => Remove(s, host));
        s.After(15, () =>
        {
            if (host.IsConfigured) return;
            // Its successor has no agent yet. The machine only keeps its vote.
            host.IsInstalled = false;
            host.KillAgent();
            s.Apply(With(s.Config, host, s.World.SiteSize));
        });
    });

    public static readonly FaultKind GuestAddedInAReboot = Script.Kind("a guest is added while a host reboots", Class, s =>
    {
        var (vm, runsOn, rebooting) = (s.Vm, s.Host, s.OtherHost());
        if (!s.Config.Vms.TryGetValue(vm, out var released) || rebooting == runsOn) return;
        var without = s.Config with { Vms = s.Config.Vms.Remove(vm) };
        s.Command(new ApplyConfig("text", $"without {vm} {s.Fault.Salt}", without, null, Script.Operator) { Release = [vm] });
        s.After(2, () => rebooting.Command(new LeaveHost(Script.Operator) { IsReboot = true }));
        s.After(12, () => RebootSlowly(s, rebooting));
        if (s.OneIn(2)) s.After(14, () => s.EndGuest());
        s.After(20, AddAgain);
        s.AtTheEnd(AddAgain);

        void AddAgain()
        {
            if (s.Config.Vms.ContainsKey(vm) || released.Hosts.Any(host => !s.Config.Hosts.ContainsKey(host))) return;
            var with = s.Config with { Vms = s.Config.Vms.Add(vm, released) };
            s.World.Admin.Command(new ApplyConfig("text", $"with {vm} {s.Fault.Salt}", with, null, Script.Operator));
        }
    });

    public static readonly FaultKind Suspended = Script.Kind("a host sleeps", "host", s =>
    {
        var host = s.Host;
        if (!s.World.CanSleep.Contains(host.Name)) return;
        host.Machine.Suspend();
        s.AtTheEnd(host.Machine.Thaw);
        // As soon as it is awake, somebody disables sleep.
        if (s.OneIn(2))
            s.AtTheEnd(() =>
            {
                s.World.CanSleep.Remove(host.Name);
                host.Tell(new SleepAbilityReported(""));
            });
    });

    public static readonly FaultKind SwitchInMaintenance = Script.Kind("the switch is away under maintenance", "network", s =>
    {
        s.Maintenance();
        s.After(s.UpTo(20), () =>
        {
            foreach (var host in s.World.Hosts) s.World.Network.Separate([host]);
        });
        s.After(45, Mend);
        s.AtTheEnd(Mend);

        void Mend()
        {
            foreach (var host in s.World.Hosts) s.World.Network.Separate([host], cut: false);
        }
    });

    public static readonly FaultKind SecondStop = Script.Kind("a cluster stop is prolonged", "operator", s =>
    {
        s.Command(new StopCluster(Script.Operator) { For = TimeSpan.FromSeconds(5 + s.UpTo(10)) });
        s.After(s.UpTo(5), () => s.Command(new StopCluster(Script.Operator) { For = TimeSpan.FromSeconds(5 + s.UpTo(40)) }));
    });

    /// <summary>As for an update of its firmware. Half of the hosts stay off instead, as for a repair.</summary>
    private static void RebootSlowly(Script s, SimMember host)
    {
        s.PowerOff(host);
        if (s.OneIn(2)) return;
        host.Machine.BootTime = TimeSpan.FromSeconds(30);
        host.Machine.PowerOn();
        host.Machine.BootTime = null;
    }

    private static SimMember Spare(Script s) => s.Pick([.. s.World.Hosts.Skip(2)]);

    private static void Remove(Script s, SimMember host)
    {
        var vms = s.Config.Vms.ToImmutableSortedDictionary(vm => vm.Key, vm => vm.Value with { Hosts = vm.Value.Hosts.Remove(host.Name) });
        var without = s.Config with { Hosts = s.Config.Hosts.Remove(host.Name), Vms = vms };
        s.World.Admin.Command(new ApplyConfig("text", $"without {host.Name} {s.Fault.Salt}", without, null, Script.Operator));
    }

    /// <summary>A new host is like the first one, in a slot of its own.</summary>
    private static ClusterConfig With(ClusterConfig config, SimMember host, SiteSize size)
    {
        var first = config.Hosts[size.Hosts[0]];
        var added = first.Fencing.IsEmpty ? first : first with { Fencing = Site.Config(size: size).Hosts[host.Name].Fencing };
        return config with { Hosts = config.Hosts.SetItem(host.Name, added) };
    }
}
