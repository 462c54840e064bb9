using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Live moves with each driver, and each operation of people and tools.</summary>
public static class DirectedOperations
{
    private static readonly VmName Vm = new("vm0");

    /// <summary>The stories in which every fault meets every step.</summary>
    public static readonly ImmutableArray<Base> Bases =
    [
        .. new[] { "qemu", "libvirt", "proxmox" }.Select(driver => new Base($"live move with {driver}", Move, 30, With(driver))),
        .. Enum.GetValues<TaskScript>().Except([TaskScript.Start, TaskScript.Hibernate, TaskScript.ShutdownTimesOut])
            .Select(script => Story($"task {script}", w => Task(w, script))),
        Story("task Hibernate, then Start", w =>
        {
            Task(w, TaskScript.Hibernate);
            In(w, 5, () => Task(w, TaskScript.Start));
        }),
        Story("task Backup of a stopped VM", w =>
        {
            w["witness"].Command(new WantVm(Vm, false, "operator"));
            In(w, 4, () => Task(w, TaskScript.Backup));
        }),
    ];

    /// <summary>These, and stories that lead to where one rule holds.</summary>
    public static readonly ImmutableArray<Base> All =
    [
        .. Bases,
        new("the target's agent is paused after a complete copy", w =>
        {
            Once(w, StepKind.Append, "migration-sent", before: true, () => w["rainbowdash"].Machine.Freeze());
            In(w, 2.2, w["rainbowdash"].Machine.Thaw);
            Once(w, StepKind.Append, "migration-sent", before: false, () => w["applejack"].CrashAgent(TimeSpan.FromMilliseconds(100)));
            Move(w);
        }, 20, With("qemu")),
        new("the target's confirmation of a complete copy is lost", w =>
        {
            Once(w, StepKind.Task, "confirm", before: true, () => w.Cut("applejack", "rainbowdash"));
            Once(w, StepKind.Task, "confirm", before: false, w.Heal);
            Move(w);
        }, 20, With("qemu")),
        new("libvirt loses the target's answer, and the source its power", w =>
        {
            Once(w, StepKind.Task, "confirm", before: true, () => w.Isolate("applejack"));
            Once(w, StepKind.Task, "confirm", before: false, () => w["applejack"].Machine.PowerOff(fence: false));
            Move(w);
        }, 20, With("libvirt")),
        new("hibernated, run on the other host, and started from the old memory", w =>
        {
            Task(w, TaskScript.Hibernate);
            In(w, 5, () => HypervisorTasks.Begin(w, w["rainbowdash"], Vm, TaskScript.Start, TimeSpan.Zero));
            In(w, 10, () => HypervisorTasks.Begin(w, w["rainbowdash"], Vm, TaskScript.Shutdown, TimeSpan.Zero));
            In(w, 15, () => Task(w, TaskScript.Start));
        }, 25, With("libvirt")),
        Story("started on the other host while it runs", w =>
            HypervisorTasks.Begin(w, w["rainbowdash"], Vm, TaskScript.Start, TimeSpan.Zero)),
    ];

    private static Variant With(string driver) => Variant.Plain with { Operations = driver };

    private static Base Story(string name, Action<WorldModel> begin) => new(name, begin, 30, With("proxmox"));

    private static void Move(WorldModel w) => w["witness"].Command(new MoveVm(Vm, new("rainbowdash"), "operator") { Mode = MoveMode.Live });

    private static void Task(WorldModel w, TaskScript script) =>
        HypervisorTasks.Begin(
            w, w["applejack"], Vm, script, TimeSpan.FromSeconds(script is TaskScript.Backup or TaskScript.Snapshot ? 7 : 2));

    private static void In(WorldModel w, double seconds, Action action) => w.Time.After(TimeSpan.FromSeconds(seconds), action);

    private static void Once(WorldModel w, StepKind kind, string what, bool before, Action action)
    {
        var isDone = false;
        w.OnStep += (_, stepKind, isBefore, name) =>
        {
            if (isDone || (stepKind, isBefore, name) != (kind, before, what)) return;
            isDone = true;
            action();
        };
    }
}
