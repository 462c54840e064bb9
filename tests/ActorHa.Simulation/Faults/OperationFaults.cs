using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Tasks of people and tools in the hypervisor, and live moves.</summary>
internal static class OperationFaults
{
    private const string Class = "operation";
    private const string Name = "operator";
    private const string Task = "a task of the hypervisor";
    private const string LiveMove = "live move";

    public static readonly ImmutableArray<FaultKind> All =
    [
        new(Task, Class, 0, Whom.Host, BeginTask),
        new(LiveMove, Class, 0, Whom.Member, (w, m, f) =>
        {
            w.CopyTakes = TimeSpan.FromSeconds(f.Salt % 31 / 10.0);
            m.Command(
                new MoveVm(Vm(w, f), null, Name) { Mode = f.Salt % 5 == 0 ? MoveMode.Live : MoveMode.PreferLive, Force = f.Salt % 7 == 0 });
            return null;
        }),
        new("move cancelled", Class, 0, Whom.Member, (w, m, f) =>
        {
            m.Command(new CancelMove(Vm(w, f), Name));
            return null;
        }),
        new("forced stop", Class, 0, Whom.Member, (w, m, f) =>
        {
            m.Command(new WantVm(Vm(w, f), false, Name) { Force = true });
            return null;
        }),
        new("guest writes fast", Class, 0, Whom.Nobody, (w, _, f) =>
        {
            w.BusyGuests.Add(Vm(w, f));
            return w.BusyGuests.Clear;
        }),
        new("host device", Class, 0, Whom.Nobody, (w, _, f) =>
        {
            w.HostDevices.Add(Vm(w, f));
            return w.HostDevices.Clear;
        }),
    ];

    /// <summary>Gives a site one of the three drivers, and sometimes <c>shutdown = migrate</c>.</summary>
    public static Variant Vary(Variant variant, Random own) => variant with
    {
        Operations = own.Next(4) switch { 0 => "qemu", 1 => "libvirt", _ => "proxmox" },
        Shutdown = own.Next(4) == 0 ? ShutdownPolicy.Migrate : variant.Shutdown,
    };

    /// <summary>Two to seven of them. Most begin shortly before another fault or just after it, where they meet.</summary>
    public static IEnumerable<Fault> Draw(Random own, double within, IReadOnlyList<Fault> others)
    {
        for (var count = 2 + own.Next(6); count > 0; count--)
        {
            var kind = own.Next(5) switch { 0 => All[own.Next(All.Length)].Name, 1 or 2 => LiveMove, _ => Task };
            var at = own.Next(4) == 0 ? own.NextDouble() * within : others[own.Next(others.Count)].At + 0.5 - (own.NextDouble() * 3);
            yield return new Fault(Math.Max(0, at), kind, own.Next(2), own.NextDouble() * (own.Next(4) == 0 ? 40 : 3), own.Next(1 << 20));
        }
    }

    /// <summary>Mostly the first VM, so that operations meet each other.</summary>
    private static VmName Vm(WorldModel w, Fault f) => f.Salt / 64 % 4 == 0 ? VmFaults.Vm(w, f) : VmFaults.Vm(w, f with { Salt = 0 });

    private static Action? BeginTask(WorldModel w, SimMember m, Fault f)
    {
        var (vm, scripts) = (Vm(w, f), Enum.GetValues<TaskScript>());
        if (vm.Value is null) return null;
        var script = scripts[f.Salt % scripts.Length];
        var owner = w.Members.FirstOrDefault(host => host.Hypervisor.ProcessOf(vm) is not null);
        var host = f.Salt / 16 % 4 == 0 ? m : owner ?? m;
        w.Say("people", $"{script} of {vm} on {host.Name}");
        HypervisorTasks.Begin(w, host, vm, script, TimeSpan.FromSeconds(f.For));
        // A person comes back to a VM that stays stopped.
        if (script is TaskScript.Shutdown or TaskScript.Hibernate && f.Salt / 256 % 3 > 0)
            w.Time.After(TimeSpan.FromSeconds(f.For + (f.Salt % 50 / 10.0)), () =>
                HypervisorTasks.Begin(w, m, vm, f.Salt / 1024 % 3 == 0 ? TaskScript.Backup : TaskScript.Start, TimeSpan.FromSeconds(2)));
        return null;
    }
}
