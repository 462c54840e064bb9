using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Operators: right orders at bad moments, wrong ones at any.</summary>
internal static class OperatorFaults
{
    private const string Name = "operator";
    private const string Drilled = "fence drill";
    private const string WatchdogDrilled = "watchdog drill";
    private const string Emptied = "standby";
    private const string Reconfigured = "another configuration";

    public static readonly ImmutableArray<FaultKind> All =
    [
        new("vm stop", "operator", 3, Whom.Member, (w, m, f) => { m.Command(new WantVm(VmFaults.Vm(w, f), false, Name)); return () => m.Command(new WantVm(VmFaults.Vm(w, f), true, Name)); }),
        new("vm move", "operator", 6, Whom.Member, (w, m, f) => { m.Command(new MoveVm(VmFaults.Vm(w, f), f.Salt % 3 == 0 ? null : AnyHost(w, f).Name, Name)); return null; }),
        new("two orders at once", "operator", 4, Whom.Member, (w, m, f) =>
        {
            m.Command(new MoveVm(VmFaults.Vm(w, f), null, Name));
            w.Members[(m.Number + 1) % w.Size].Command(new WantVm(VmFaults.Vm(w, f), f.Salt % 2 == 0, "another operator"));
            return null;
        }),
        new("maintenance", "operator", 3, Whom.Member, (_, m, f) =>
        {
            m.Command(new SetMaintenance(true, f.Salt % 2 == 0 ? TimeSpan.FromSeconds(f.Salt % 60) : null, Name));
            return () => m.Command(new SetMaintenance(false, null, Name));
        }),
        new("power off ordered", "operator", 4, Whom.Member, (w, m, f) => { m.Command(new PowerHost(Host(w, m, f), false, f.Salt % 3 != 0, Name)); return () => w.Admin.Command(new PowerHost(Host(w, m, f), true, false, Name)); }),
        new("power on ordered", "operator", 2, Whom.Member, (w, m, f) => { m.Command(new PowerHost(Host(w, m, f), true, false, Name)); return null; }),
        new("confirmation", "operator", 4, Whom.Member, Confirm),
        new("host released", "operator", 2, Whom.Member, (w, m, f) => { m.Command(new ReleaseHost(Host(w, m, f), Name)); return null; }),
        new("agent stop announced", "operator", 3, Whom.Host, (w, m, f) =>
        {
            m.Command(new AnnounceStop(TimeSpan.FromSeconds(5 + (f.Salt % 40)), Name));
            w.Time.After(TimeSpan.FromMilliseconds(500), () => { m.AgentHeldDown = true; m.KillAgent(); });
            return () => { m.AgentHeldDown = false; m.StartAgent(); };
        }),
        new("host shut down", "operator", 4, Whom.Host, (w, m, _) =>
        {
            m.Command(new LeaveHost(Name));
            var boot = m.Machine.Boot;
            w.Time.After(TimeSpan.FromSeconds(8), () => { if (m.Machine.Boot == boot && m.Machine.Runs) m.Machine.PowerOff(fence: false); });
            return m.Machine.PowerOn;
        }),
        new("configuration applied", "operator", 3, Whom.Member, (w, m, f) =>
        {
            var config = w.Journal.State.Config;
            m.Command(new ApplyConfig("text", $"sha{f.Salt}", f.Salt % 2 == 0 ? config : config with { Policies = config.Policies with { StartsAtOnce = 1 + (f.Salt % 5) } }, null, Name));
            return null;
        }),
        new(Reconfigured, Name, 0, Whom.Member, Reconfigure),
        new(Drilled, Name, 0, Whom.Member, Drill),
        new(WatchdogDrilled, Name, 0, Whom.Member, DrillItsWatchdog),
        new(Emptied, Name, 0, Whom.Member, Standby),
    ];

    /// <summary>A drill in one of eight plans, a standby in another eighth, and so another configuration.</summary>
    public static IEnumerable<Fault> Draw(Random own, double within)
    {
        if (own.Next(8) == 0) yield return new Fault(own.NextDouble() * within, Drilled, own.Next(3), 0, own.Next(1 << 20));
        if (own.Next(8) == 0) yield return new Fault(own.NextDouble() * within, Emptied, own.Next(3), own.NextDouble() * within, own.Next(1 << 20));
        if (own.Next(8) == 0) yield return new Fault(own.NextDouble() * within, Reconfigured, own.Next(3), 0, own.Next(1 << 20));
    }

    /// <summary>A watchdog drill in half of the plans whose hosts have watchdogs.</summary>
    public static IEnumerable<Fault> DrawWatchdogDrill(Random own, double within)
    {
        if (own.Next(2) == 0) yield return new Fault(own.NextDouble() * within, WatchdogDrilled, own.Next(3), 0, own.Next(1 << 20));
    }

    /// <summary>Other durations, policies and memory; more VMs, or fewer. Watchdogs ask for thought, and are left as they are.</summary>
    private static Action? Reconfigure(WorldModel w, SimMember m, Fault f)
    {
        if (w.Journal.State.Config.Hosts.Values.Any(h => h.Watchdog is not null)) return null;
        var own = new Random(f.Salt);
        var other = Variant.Draw(own) with { Timers = SiteTimers.Draw(own, watchdogs: false), PowerOn = own.Next(2) == 0 ? PowerOnPolicy.On : PowerOnPolicy.StayOff };
        // New rules meet VMs that run already.
        if (!VmRelations.Of(w.Journal.State.Config.Vms).Placed.IsEmpty) other = other with { Rules = f.Salt };
        if (w.Storage.Zfs.Guests.Count is > 0 and var guests)
            other = other with { Operations = "proxmox", Storage = guests > 1 ? StorageKind.ZfsOfTwo : StorageKind.Zfs };
        if (w.IsContainer(new("vm0"))) other = other with { Operations = "proxmox", HasContainers = true };
        other = other with { Device = w.Chassis.Kind, HasPdu = w.FenceLevels.Count > 1 };
        m.Command(new ApplyConfig("text", $"other{f.Salt}", (other with { Size = w.SiteSize }).Config(), null, Name));
        return null;
    }

    private static MemberName Host(WorldModel w, SimMember m, Fault f) =>
        (m.IsHost && f.Salt % 4 != 0 ? w.OtherHost(m, f.Salt) : AnyHost(w, f)).Name;

    private static SimMember AnyHost(WorldModel w, Fault f) => w.Hosts[f.Salt % w.Hosts.Length];

    /// <summary>As the README asks for it: its VMs are moved away, then it is drilled, as soon as that is taken.</summary>
    private static Action? Drill(WorldModel w, SimMember m, Fault f)
    {
        var host = Host(w, m, f);
        // Every third drill meets a device that cuts the power 5 to 17 s after its answer.
        if (f.Salt % 3 == 0) w.Chassis.DrillLatency ??= TimeSpan.FromMilliseconds(5000 + (f.Salt % 12000));
        foreach (var vm in w.Journal.State.Vms.Keys.Where(vm => w.Journal.State.Owns(host, vm))) m.Command(new MoveVm(vm, null, Name));
        for (var s = 1; s <= 6; s++) w.Time.After(TimeSpan.FromSeconds(s * 10), () => { if (w.Journal.State.Host(host).Drilled is null) m.Command(new DrillHost(host, Name)); });
        return null;
    }

    /// <summary>As the manual says: standby, the drill as soon as that is taken, and back.</summary>
    private static Action? DrillItsWatchdog(WorldModel w, SimMember m, Fault f)
    {
        var host = Host(w, m, f);
        // The usual 2 s are often over before the host counts as silent, which leaves the drill without a result.
        if (f.Salt % 4 != 1) w.Member(host).Machine.BootTime = TimeSpan.FromSeconds(5);
        m.Command(new SetStandby(host, true, Name));
        for (var s = 1; s <= 4; s++) w.Time.After(TimeSpan.FromSeconds(s * 5), Order);
        w.Time.After(TimeSpan.FromSeconds(25), () => m.Command(new SetStandby(host, false, Name)));
        return null;

        void Order()
        {
            if (w.Journal.State.Host(host).WatchdogDrilled is null) m.Command(new DrillWatchdog(host, Name));
        }
    }

    /// <summary>Of two orders one is taken back; the other host stays in standby to the end.</summary>
    private static Action? Standby(WorldModel w, SimMember m, Fault f)
    {
        var host = Host(w, m, f);
        m.Command(new SetStandby(host, true, Name));
        return f.Salt % 2 == 0 ? null : () => m.Command(new SetStandby(host, false, Name));
    }

    /// <summary>Tried again and again for a while: a person believes that the host is without power, rightly or not.</summary>
    private static Action? Confirm(WorldModel w, SimMember m, Fault f)
    {
        var host = Host(w, m, f);
        for (var s = 0; s < 8; s++) w.Time.After(TimeSpan.FromSeconds(s * 15), () => m.Command(new ConfirmFence(host, host.Value, Name)));
        return null;
    }
}
