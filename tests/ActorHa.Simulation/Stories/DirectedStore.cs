using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Stories of faults that pass: disks that are full, slow or late, starts that hang. No caretaker helps the VMs.</summary>
public static class DirectedStore
{
    private const string Op = "operator";
    private static readonly VmName Vm = new("vm0");

    /// <summary>In the order in which they are played.</summary>
    public static readonly ImmutableArray<Base> All =
    [
        new("the storage is there a minute later than the hosts", w =>
        {
            var end = StoreFaults.StorageLate(w, TimeSpan.FromSeconds(5));
            In(w, 65, end);
        }, 70) { Unattended = true },
        // Its disk is there all the time, so nothing is seen to come back: only the end of a pause tries it again.
        new("a VM hangs at its start on every host", HangsEverywhere, 100) { Unattended = true },
        new("a VM hangs at its start on every host, and a person fixes that and starts it", w =>
        {
            HangsEverywhere(w);
            WhenItWaits(w, within: 90, () =>
            {
                foreach (var m in w.Members) m.Machine.HangsAtStart.Clear();
                w.Members[2].Command(new WantVm(Vm, true, Op));
                MustRun(w, 3, "a person has started it");
            });
        }, 100) { Unattended = true },
        new("a host is lost while the journal is full", w =>
        {
            w.Journal.Room.Fill(w.Members[2], 1);
            In(w, 5, () => w.Members[0].Machine.PowerOff(fence: false));
            In(w, 40, () => w.Journal.Room.Fill(w.Members[2], 0.1));
        }, 45, Fate: Fate.Off) { Unattended = true },
        // What people order meanwhile would take the room that the recovery needs.
        new("a host is lost while the journal is nearly full, and people work", w =>
        {
            w.Journal.Room.Fill(w.Members[1], 0.9);
            for (var s = 3; s < 40; s += 5) In(w, s, () => w.Members[2].Command(new MoveVm(Vm, null, Op)));
            In(w, 20, () => w.Members[0].Machine.PowerOff(fence: false));
        }, 45, Fate: Fate.Off) { Unattended = true },
        new("a host is lost while the witness's disk takes a second for each write", w =>
        {
            w.Journal.SlowDisk(w.Members[2], TimeSpan.FromSeconds(1));
            In(w, 10, () => w.Members[0].Machine.PowerOff(fence: false));
        }, 45, Fate: Fate.Off) { Unattended = true },
        new("a host is lost while the answer to each write comes too late", w =>
        {
            w.Journal.WritesUnanswered = true;
            w.Members[0].Machine.PowerOff(fence: false);
            MustRun(w, 30, "its host was lost");
        }, 45, Fate: Fate.Off) { Unattended = true },
    ];

    /// <summary>Before anything is healed.</summary>
    private static void MustRun(WorldModel w, double within, string after) => In(w, within, () =>
    {
        if (w.Members.Any(m => m.Machine.Processes.Exists(p => p.Vm == Vm))) return;
        w.Audit.Breach("I6", FormattableString.Invariant($"{Vm} does not run {within} s after {after}"));
    });

    private static void HangsEverywhere(WorldModel w)
    {
        foreach (var m in w.Members) m.Machine.HangsAtStart.Add(Vm);
        var host = w.Members[0];
        WorldModel.EndVm(host, host.Machine.Processes.Single(p => p.Vm == Vm), byGuest: false);
    }

    /// <summary>Once, when it has failed on both hosts and that is recorded.</summary>
    private static void WhenItWaits(WorldModel w, int within, Action action) => In(w, 1, () =>
    {
        if (w.Journal.State.Vm(Vm) is { GaveUpOn.Count: 2, Waiting: not null }) action();
        else if (within > 1) WhenItWaits(w, within - 1, action);
        else w.Audit.Breach("I6", $"{Vm} hangs at each start, and is not said to wait");
    });

    private static void In(WorldModel w, double seconds, Action action) => w.Time.After(TimeSpan.FromSeconds(seconds), action);
}
