using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;
using static ActorHa.Simulation.StorySteps;

namespace ActorHa.Simulation;

/// <summary>Stories that need an <see cref="Exemption"/> because the journal is restored from a backup.</summary>
public static class DirectedLimitsOfRestores
{
    /// <summary>In the order in which they are played.</summary>
    public static readonly ImmutableArray<Base> All =
    [
        new("a restore loses the fence that has used up a host's limit", w =>
        {
            RestoreIn(w, 10);
            A(w).Machine.PowerOff(fence: false);
        }, 25, Variant.Plain with { MaxFences = 1 }),
        new("a restore loses an exchange of disks, and one of the guests crashes", w =>
        {
            RestoreIn(w, 20);
            Configure(w, Vm0, ConfigOf(w, Vm0) with { Definition = "@new" });
            In(w, 1, () => Kill(A(w), Vm0));
            In(w, 6, () => Configure(w, Vm1, ConfigOf(w, Vm1) with { Definition = "@disk0" }));
            In(w, 7, () => Kill(B(w), Vm1));
            In(w, 30, () => Kill(A(w), Vm0));
        }, 40),
        new("a stalled executor repeats a power-off command after a restore", w =>
        {
            RestoreIn(w, 3);
            StallAnExecutor(w);
        }, 30),
        new("a stalled executor repeats a power-off command after a restore to observe mode", w =>
        {
            w.Admin.Command(new Unprotect(Person));
            In(w, 10, () => RestoreIn(w, 13));
            In(w, 11, () => w.Admin.Command(new Protect(w.Voters, Person)));
            In(w, 20, () => StallAnExecutor(w));
        }, 50, Libvirt),
        new("a restore loses a failed migration, whose target still has the paused guest", w =>
        {
            RestoreIn(w, 10);
            w.Admin.Command(new MoveVm(Vm0, B(w).Name, Person) { Mode = MoveMode.Live });
            When(w, () => B(w).Hypervisor.ProcessOf(Vm0)?.Guest.State == GuestState.Paused, () => HoldAgentDown(B(w)));
            In(w, 10, () => A(w).Machine.PowerOff(fence: false));
            In(w, 20, () => StartAgent(B(w)));
        }, 30, Libvirt),
        new("a restore loses a takeover, and the record of the replicas", w =>
        {
            var firstConfiguration = w.Journal.Entries.First(entry => entry.Events.Any(e => e is ConfigurationApplied)).Index;
            In(w, 15, () => A(w).Machine.PowerOff(fence: false));
            When(w, () => w.Storage.Zfs.Guests[0].Home == B(w), () =>
            {
                HoldAgentDown(B(w));
                DirectedJournal.PutBack(w, firstConfiguration);
                In(w, 10, () => StartAgent(B(w)));
            });
        }, 45, Zfs, Fate: Fate.Off),
        new("a restore loses the removal of a VM that people have since started elsewhere", w =>
        {
            RestoreIn(w, 10);
            Configure(w, Vm0, null);
            In(w, 8, () => People.Start(w, B(w), Vm0));
        }, 30, Libvirt.With(Vm0, vm => vm with { Hosts = [vm.Hosts[0]] })),
    ];

    /// <summary>A backup is taken now. It is restored after this time, and accepted 8 s later.</summary>
    private static void RestoreIn(WorldModel w, double seconds)
    {
        var backup = w.Journal.State.Index;
        In(w, seconds, () => DirectedJournal.PutBack(w, backup));
    }

    /// <summary>Rainbowdash is to power applejack off. The device ignores that, and the decision loop of rainbowdash stalls.</summary>
    private static void StallAnExecutor(WorldModel w)
    {
        w.Chassis.Ignores = true;
        B(w).Command(new PowerHost(A(w).Name, false, true, Person));
        In(w, 2.5, () => B(w).MindStuck = true);
    }
}
