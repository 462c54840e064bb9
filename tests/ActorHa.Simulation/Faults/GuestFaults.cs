using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>What people do to guests behind the cluster's back.</summary>
internal static class GuestFaults
{
    private const string Class = "people";

    public static readonly FaultKind MigratedOut = Script.Kind("migrated out of the cluster", Class, s =>
    {
        var (source, takes) = (s.Host, s.UpTo(s.Pick(1, 12)));
        s.World.Outside.Take(source, s.Vm, TimeSpan.FromSeconds(takes));
        if (takes > 5 && s.OneIn(2))
        {
            // The journal has the migration, and never learns of its end.
            s.After(takes - 0.3, () => s.World.Network.Separate([source]));
            s.After(takes + 0.3, () => s.PowerOff(source));
            s.AtTheEnd(() => s.World.Network.Separate([source], cut: false));
        }
        else if (s.OneIn(3)) s.After(takes + s.UpTo(s.Pick(0.01, 15)), () => s.PowerOff(source));
        else if (s.OneIn(3)) source.CrashAgent(TimeSpan.FromSeconds(takes + s.UpTo(3)));
        if (s.OneIn(2)) s.After(takes + s.UpTo(s.Fault.For), () => s.World.Outside.GiveBack(s.Vm, s.Pick(s.Host, s.OtherHost())));
    });

    public static readonly FaultKind Destroyed = Script.Kind("destroyed, and its number reused", Class, s =>
    {
        if (s.OneIn(2)) s.Command(new WantVm(s.Vm, false, Script.Operator));
        s.After(6 + s.UpTo(4), () =>
        {
            if (!s.World.Audit.Knowledge.HaveAllHostsWatched || !s.World.Inventory.Destroy(s.Vm)) return;
            if (!s.OneIn(4)) s.After(s.UpTo(s.Pick(0.5, 10)), () => s.World.Inventory.Reuse(s.Vm, s.Pick(s.Host, s.OtherHost())));
            if (s.OneIn(2)) s.After(10 + s.UpTo(20), () => Restore(s));
        });
    });

    public static readonly FaultKind StartedPastTheHook = Script.Kind("stopped, and started without the hook", Class, s =>
    {
        if (s.OneIn(3))
        {
            var host = s.Host;
            s.Task(TaskScript.Shutdown, 0.5);
            s.When(() => !s.World.Journal.State.Vm(s.Vm).Wanted, () => People.StartPastTheHook(s.World, host, s.Vm));
            return;
        }
        s.Command(new WantVm(s.Vm, false, Script.Operator));
        s.After(s.UpTo(8), () => People.StartPastTheHook(s.World, s.Pick(s.Host, s.OtherHost()), s.Vm));
    });

    public static readonly FaultKind OnManagedDisk = Script.Kind("unmanaged guest on a managed VM's disk", Class, s =>
    {
        if (s.World.Inventory.Create(s.Pick(s.Host, s.OtherHost()), "clone", s.World.Storage.Configured(s.Vm)!) is not { } clone) return;
        s.After(s.UpTo(20), () => s.EndGuest(byGuest: false));
        s.AtTheEnd(() => s.World.Inventory.Stop(clone));
    });

    public static readonly FaultKind UnderPowerOff = Script.Kind("unmanaged guest on a host that is drilled", Class, s =>
    {
        var host = s.OtherHost();
        s.World.Inventory.Create(host, "printer", new(["printer"]), memoryMb: 64);
        s.Standby(host);
        var force = s.OneIn(4);
        var order = s.Pick<Command>(
            new DrillHost(host.Name, Script.Operator) { Force = force }, new PowerHost(host.Name, false, force, Script.Operator));
        if (s.Config.Hosts.GetValueOrDefault(host.Name)?.Watchdog is not null && !s.OneIn(3))
            order = new DrillWatchdog(host.Name, Script.Operator) { Force = force };
        s.After(10 + s.UpTo(10), () => s.World.OtherHost(host, 0).Command(order));
    });

    public static readonly FaultKind WorkInMaintenance = Script.Kind("work under maintenance", Class, s =>
    {
        var before = s.Dice.Next(3);
        if (before == 0) s.Task(TaskScript.Hibernate, 0.5);
        if (before == 1) s.Command(new WantVm(s.Vm, false, Script.Operator));
        s.After(3, s.Maintenance);
        s.After(4, () => Relocate(s));
        var at = 5.0;
        for (var steps = 1 + s.Dice.Next(3); steps > 0; steps--) s.After(at += s.Pick(s.UpTo(3), 10, 10), () => Work(s));
        s.After(at + s.Pick(s.UpTo(3), 10, 10), () =>
        {
            if (!s.OneIn(3)) s.EndGuest();
            s.Command(new SetMaintenance(false, null, Script.Operator));
            s.After(2, () => s.Command(new WantVm(s.Vm, true, Script.Operator)));
        });
    });

    public static readonly FaultKind MigratedThenLost = Script.Kind("migrated by hand, then its source is lost", Class, s =>
    {
        var source = s.Host;
        HandMigration.Begin(s.World, source, s.OtherHost(), s.Vm, TimeSpan.FromSeconds(0.2), MigrationEnd.HalfSucceeds, s.OneIn(2));
        s.After(0.2 + s.UpTo(1), () => s.PowerOff(source));
    });

    public static readonly FaultKind ProtectedInTask = Script.Kind("protected during a task", Class, s =>
    {
        s.Command(new Unprotect(Script.Operator));
        s.After(12, () => s.Task(s.Pick(TaskScript.Reboot, TaskScript.Reboot, TaskScript.StopBackup, TaskScript.Rollback), 1));
        s.After(12.7 + s.UpTo(1.2), () => s.Command(new Protect(s.World.Voters, Script.Operator)));
        s.AtTheEnd(() => s.Command(new Protect(s.World.Voters, Script.Operator)));
    });

    public static readonly FaultKind HangsInBackup = Script.Kind("guest hangs during a backup", Class, s =>
    {
        var host = s.Host;
        s.Task(TaskScript.Backup, s.Fault.For);
        if (host.Hypervisor.ProcessOf(s.Vm) is not { Guest.Sickness: Sickness.None } process) return;
        s.After(s.UpTo(5), () => s.World.Guests.Set(host, process, Sickness.Hang));
        s.AtTheEnd(() => s.World.Guests.Set(host, process, Sickness.None));
    });

    private static void Restore(Script s)
    {
        s.World.Inventory.Restore(s.Vm);
        // A backup from before the protection has no hook.
        if (s.OneIn(2)) People.StartPastTheHook(s.World, s.Host, s.Vm);
    }

    /// <summary>A VM that runs is migrated; one that does not is started, perhaps on another host.</summary>
    private static void Relocate(Script s)
    {
        if (s.World.RunsOn(s.Vm.Value).IsEmpty) People.StartPastTheHook(s.World, s.Pick(s.Host, s.OtherHost(), s.OtherHost()), s.Vm);
        else HandMigration.Begin(s.World, s.Host, s.OtherHost(), s.Vm, TimeSpan.FromSeconds(0.5), MigrationEnd.Succeeds, s.OneIn(2));
    }

    private static void Work(Script s)
    {
        switch (s.Dice.Next(7))
        {
            case 0 or 1: s.World.Storage.Replace(s.Host, s.Vm, $"overlay{s.Dice.Next(1 << 20)}"); break;
            case 2 or 3 when s.Config.Vms.TryGetValue(s.Vm, out var config):
                s.Apply(s.Config with { Vms = s.Config.Vms.Remove(s.Vm).SetItem(new($"{s.Vm}r"), config) });
                break;
            case 4: s.Task(TaskScript.Hibernate, 0.5); break;
            case 5: s.World.Outside.Take(s.Host, s.Vm, TimeSpan.FromSeconds(0.5)); break;
            default: Relocate(s); break;
        }
    }
}
