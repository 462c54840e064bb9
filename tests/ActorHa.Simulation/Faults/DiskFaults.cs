using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>What people and backup tools do to VMs and their disks: in the configuration, and at the hypervisor.</summary>
internal static class DiskFaults
{
    private const string Name = "people";

    /// <summary>Drawn from dice of their own: the other faults of a seed stay what they were.</summary>
    public static readonly ImmutableArray<FaultKind> All =
    [
        new("renamed and renamed back", "disks", 0, Whom.Member, Rename),
        new("a disk handed to another VM", "disks", 0, Whom.Member, HandOver),
        new("external snapshot", "disks", 0, Whom.Host, Snapshot),
        new("block copy", "disks", 0, Whom.Host, BlockCopy),
        new("backup by an overlay", "disks", 0, Whom.Host, OverlayBackup),
        new("backup by a stop", "disks", 0, Whom.Host, (w, m, f) => Perhaps(w, m, f, () => StopBackup(w, m, f))),
        new("migrated under maintenance", "disks", 0, Whom.Host, (w, m, f) => UnderMaintenance(w, m, () => Migrate(w, m, f))),
        new("migrated while the agents are down", "disks", 0, Whom.Host, MigrateUnwatched),
        new("started elsewhere under maintenance", "disks", 0, Whom.Host, (w, m, f) => UnderMaintenance(w, m, () => StartElsewhere(w, m, f))),
    ];

    /// <summary>One to three of them, in half of the plans.</summary>
    public static IEnumerable<Fault> Draw(Random own, double within)
    {
        for (var left = own.Next(2) * (1 + own.Next(3)); left > 0; left--)
        {
            var kind = All[own.Next(All.Length)];
            var length = own.NextDouble() * (own.Next(2) == 0 ? 6 : 40);
            yield return new Fault(own.NextDouble() * within, kind.Name, own.Next(kind.Whom == Whom.Host ? 2 : 3), length, own.Next(1 << 20));
        }
    }

    private static Action? Rename(WorldModel w, SimMember m, Fault f)
    {
        var vm = VmFaults.Vm(w, f);
        if (vm.Value is null) return null;
        var (before, renamed) = (w.Journal.State.Config, new VmName($"{vm}r"));
        // The other host is preferred: on one host QEMU's own locks would refuse the second writer.
        var moved = before.Vms[vm] with { Hosts = [.. before.Vms[vm].Hosts.Reverse()] };
        Apply(m, f, before with { Vms = before.Vms.Remove(vm).SetItem(renamed, moved) }, "renamed");
        return () => Apply(m, f, before, "restored");
    }

    private static Action? HandOver(WorldModel w, SimMember m, Fault f)
    {
        var before = w.Journal.State.Config;
        var (from, to) = (VmFaults.Vm(w, f), VmFaults.Vm(w, f with { Salt = f.Salt + 1 }));
        if (from == to) return null;
        var vms = before.Vms
            .SetItem(to, before.Vms[to] with { Definition = before.Vms[from].Definition })
            .SetItem(from, before.Vms[from] with { Definition = SimStorage.Definition([$"new{f.Salt}"]) });
        Apply(m, f, before with { Vms = vms }, "handed over");
        // So that it gets its new disk.
        w.Time.After(TimeSpan.FromSeconds(1), () => End(w, to));
        return f.Salt % 2 == 0 ? null : () => Apply(m, f, before, "handed back");
    }

    /// <summary>Afterwards the VM is moved, its guest is restarted, or somebody applies the file of before, as it was or edited.</summary>
    private static Action? Snapshot(WorldModel w, SimMember m, Fault f)
    {
        var before = w.Journal.State.Config;
        if (One(m, f) is not { } vm || w.Storage.Replace(m, vm, $"overlay{f.Salt}") is null) return null;
        var edited = before.Vms[vm] with { Definition = $"{before.Vms[vm].Definition}@more{f.Salt}" };
        if (f.Salt / 8 % 3 == 0) w.Time.After(TimeSpan.FromSeconds(f.For / 2), () => Apply(m, f, before, "unchanged"));
        if (f.Salt / 8 % 3 == 1)
            w.Time.After(TimeSpan.FromSeconds(f.For / 2), () => Apply(m, f, before with { Vms = before.Vms.SetItem(vm, edited) }, "edited"));
        return f.Salt / 4 % 2 == 0 ? () => End(w, vm) : () => m.Command(new MoveVm(vm, null, Name));
    }

    /// <summary>In one of four the host loses its power just as the VM changes to the copy, before its agent has seen that.</summary>
    private static Action? BlockCopy(WorldModel w, SimMember m, Fault f)
    {
        if (One(m, f) is not { } vm) return null;
        w.Storage.BeginCopy(m, vm, $"copy{f.Salt}");
        return () =>
        {
            var isLost = f.Salt / 4 % 4 == 0 && m.Machine.Runs;
            if (isLost) m.KillAgent();
            Pivot(w, m, vm, $"copy{f.Salt}");
            if (isLost) Reboot(m);
        };
    }

    private static Action? OverlayBackup(WorldModel w, SimMember m, Fault f)
    {
        if (One(m, f) is not { } vm || w.Storage.Replace(m, vm, $"backup{f.Salt}") is not { } image) return null;
        w.Time.After(TimeSpan.FromSeconds(f.For / 2), () =>
        {
            // The overlay is committed into its image only by the process that still has it.
            if (m.Machine.Processes.Exists(p => p.Vm == vm && w.Storage.DisksOf(p).Has($"backup{f.Salt}"))) w.Storage.BeginCopy(m, vm, image);
        });
        return () => Pivot(w, m, vm, image);
    }

    /// <summary>The block job ends, if the process that began it still runs.</summary>
    public static void Pivot(WorldModel w, SimMember m, VmName vm, string to)
    {
        var isReady = m.Machine.Processes.Exists(p => p.Vm == vm && p.Guest.BlockJob.Contains($" {to} ", StringComparison.Ordinal));
        if (isReady) w.Storage.Replace(m, vm, to);
    }

    /// <summary>As vzdump does it: the guest is shut down, and started again by the tool.</summary>
    private static void StopBackup(WorldModel w, SimMember m, Fault f)
    {
        if (One(m, f) is not { } vm) return;
        End(w, vm);
        w.Time.After(TimeSpan.FromSeconds(0.5), () => People.StartPastTheHook(w, m, vm));
    }

    private static void Migrate(WorldModel w, SimMember m, Fault f)
    {
        if (One(m, f) is not { } vm) return;
        HandMigration.Begin(w, m, w.OtherHost(m, f.Salt), vm, TimeSpan.FromSeconds(1), MigrationEnd.Succeeds, marked: f.Salt / 4 % 2 == 0);
    }

    /// <summary>As during an upgrade of both hosts. The source's agent is back first.</summary>
    private static Action? MigrateUnwatched(WorldModel w, SimMember m, Fault f)
    {
        m.CrashAgent(TimeSpan.FromSeconds(2));
        w.OtherHost(m, f.Salt).CrashAgent(TimeSpan.FromSeconds(2 + f.For));
        Migrate(w, m, f);
        return null;
    }

    private static void StartElsewhere(WorldModel w, SimMember m, Fault f)
    {
        if (One(m, f) is not { } vm) return;
        End(w, vm);
        People.StartPastTheHook(w, w.OtherHost(m, f.Salt), vm);
    }

    private static Action? Perhaps(WorldModel w, SimMember m, Fault f, Action work)
    {
        if (f.Salt / 16 % 2 == 0) return UnderMaintenance(w, m, work);
        work();
        return null;
    }

    private static Action UnderMaintenance(WorldModel w, SimMember m, Action work)
    {
        m.Command(new SetMaintenance(true, null, Name));
        w.Time.After(TimeSpan.FromSeconds(0.5), work);
        return () => m.Command(new SetMaintenance(false, null, Name));
    }

    private static void Apply(SimMember m, Fault f, ClusterConfig config, string what) =>
        m.Command(new ApplyConfig("text", $"{what} {f.Salt}", config, null, Name));

    private static VmName? One(SimMember m, Fault f) => VmFaults.One(m, f)?.Vm;

    private static void End(WorldModel w, VmName vm)
    {
        foreach (var m in w.Members.Where(m => m.Machine.Runs))
            if (m.Machine.Processes.Find(p => p.Vm == vm) is { } process) WorldModel.EndVm(m, process, byGuest: true);
    }

    private static void Reboot(SimMember m)
    {
        m.Machine.PowerOff(fence: false);
        m.Machine.PowerOn();
    }
}
