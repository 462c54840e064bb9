using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Stories for what only two faults that meet can show: devices that err about time or about who they are, and what is done alone.</summary>
public static class DirectedHidden
{
    private const string Op = "operator";
    private const int Past = 1000;
    private static readonly VmName Vm = new("vm0");

    /// <summary>No VM may move: a host that is lost is left alone.</summary>
    private static readonly Variant Stay = Variant.Plain with { Change = b => { foreach (var vm in b.Vms.Keys.ToList()) b.Vms[vm] = b.Vms[vm] with { Failover = false }; } };

    /// <summary>In the order in which they are played.</summary>
    public static readonly ImmutableArray<Base> All =
    [
        // Its fence is what is missing for a majority: the one act without an entry is to switch on, and not at once.
        Alone("alone with the host that was switched off", 5),
        new("alone, and the other host is off by itself", w =>
        {
            A(w).Machine.PowerOff(fence: false);
            Witness(w).Machine.PowerOff(fence: false);
            In(w, 78, () => B(w).Command(new PowerHost(A(w).Name, true, false, Op)));
        }, 90, Stay),
        new("power-off commands ignored, one false off, and another chassis answers once", w =>
        {
            w.Isolate("applejack");
            w.Chassis.Ignores = true;
            for (var s = 3; s < 40; s += 3) In(w, s, () => (w.Chassis.Stranger, w.Chassis.Glitch) = (true, true));
        }, 50),
        // Between its two false answers the host is heard: the first is void.
        new("power-off commands ignored, and it is heard between two false offs", w =>
        {
            w.Isolate("applejack");
            w.Chassis.Ignores = true;
            for (var s = 4.0; s < 30; s += 5.3) In(w, s, () =>
            {
                w.Chassis.Glitch = true;
                // The first false answer is given; the second one comes when its beats have been let through for a moment.
                When(w, (m, kind, before) => m == B(w) && kind == StepKind.Reading && !before && !w.Chassis.Glitch, () =>
                {
                    w.Network.Cut(A(w), B(w), cut: false);
                    In(w, 0.15, () => { w.Network.Cut(A(w), B(w)); w.Chassis.Glitch = true; });
                });
            });
        }, 40),
        new("fenced, moved back, and cut off again", w =>
        {
            A(w).Machine.Freeze(kernelLives: false);
            After(w, B(w), "prove", () => In(w, 3, A(w).Machine.PowerOn));
            In(w, 20, () => Witness(w).Command(new MoveVm(Vm, A(w).Name, Op)));
            In(w, 30, () => { w.Chassis.Ignores = true; w.Isolate("applejack"); });
        }, 45),
        // Its beats come from a boot that never joined: the life that owned the VMs is over, and nobody there can say so.
        new("rebooted, and nothing reaches it any more", w =>
        {
            Liveness.Deafen(w, A(w));
            // A beat's first number is the age of its boot: it must be above that of the life before, or it is no news.
            A(w).Machine.BootTime = TimeSpan.FromSeconds(1.2);
            A(w).Machine.PowerOff(fence: false);
            A(w).Machine.PowerOn();
        }, 30, Prepare: w => A(w).Machine.BootTime = TimeSpan.FromSeconds(0.3), Fate: Fate.Deafened),
        // What was read while the SET was out says nothing about the time after it.
        new("the device reads off for a second, and answers late", w =>
        {
            w.Isolate("applejack");
            (w.Chassis.Ignores, w.Chassis.Mute) = (true, true);
            In(w, 0.3, () => w.Chassis.Odd = Power.Off);
            var begun = false;
            w.OnStep += (m, kind, before, _) =>
            {
                if (begun || kind != StepKind.Set || !before) return;
                begun = true;
                w.Chassis.LateAnswers = TimeSpan.FromSeconds(1.95);
                In(w, 0.9, () => w.Chassis.Odd = null);
                In(w, 4, () => w.Chassis.LateAnswers = TimeSpan.Zero);
            };
        }, 30),
        // The promise may be in the journal though nobody said so: it binds from its sending.
        new("watchdog: a promise whose fate it never learns", w =>
        {
            (A(w).Watchdog.Refuses, A(w).WatchSilent) = (true, true);
            Before(w, A(w), "watchdog-arm", () =>
            {
                w.Journal.Faults[A(w).Name] = AppendFault.Unknown;
                In(w, 0.01, () => w.Isolate("applejack"));
            });
            In(w, 3, () => A(w).Watchdog.Refuses = false);
        }, 70, Variant.Plain with { Watchdogs = new(WatchdogLevel.Only) }),
        // An agent that has just started knows nothing of what its hypervisor does not tell.
        new("a copy by hand, and a new agent whose hypervisor does not answer", w =>
        {
            VmName other = new("vm1");
            Witness(w).Command(new WantVm(other, false, Op));
            In(w, 8, () => { A(w).Machine.Unkillable.Add(other); A(w).Machine.Spawn(other, null); });
            In(w, 16, () => { A(w).Machine.StorageStalls = true; A(w).CrashAgent(TimeSpan.FromMilliseconds(400)); });
            In(w, 22, () => Witness(w).Command(new WantVm(other, true, Op)));
        }, 40),
        // Each search began before the start that it is held against.
        new("searches that take long while a VM is started again", w =>
        {
            A(w).Machine.SearchLag = TimeSpan.FromSeconds(1.5);
            for (var s = 1.0; s < 60; s += 5.7)
            {
                In(w, s, () => Witness(w).Command(new WantVm(Vm, false, Op)));
                In(w, s + 3, () => Witness(w).Command(new WantVm(Vm, true, Op)));
            }
        }, 60, Variant.Plain with { Change = b => b.Vms[Vm] = b.Vms[Vm] with { MaxRestarts = 0 } }),
        // A copy by hand is in the way of its start: whoever calls it active counts its end as one failure more.
        new("a copy by hand where its VM is just started", w =>
        {
            Witness(w).Command(new WantVm(Vm, false, Op));
            In(w, 6, () => A(w).Machine.Spawn(Vm, null));
            In(w, 6.1, () => Witness(w).Command(new WantVm(Vm, true, Op)));
        }, 40, Variant.Plain with { Change = b => b.Vms[Vm] = b.Vms[Vm] with { MaxRestarts = 4 } }),
        // The search finds the copy before the failure of the start, which takes its time to be recorded.
        new("a copy by hand where its VM is just started, and the journal is slow", w =>
        {
            foreach (var m in w.Members) w.Journal.SlowDisk(m, TimeSpan.FromSeconds(0.5));
            for (var s = 0.0; s < 100; s += 14.3)
                foreach (var vm in new VmName[] { new("vm2"), Vm })
                {
                    In(w, s, () => Witness(w).Command(new WantVm(vm, false, Op)));
                    In(w, s + 7, () => A(w).Machine.Spawn(vm, null));
                    In(w, s + 7.1, () => Witness(w).Command(new WantVm(vm, true, Op)));
                }
        }, 110, Variant.Plain with { Change = b => { foreach (var vm in b.Vms.Keys.ToList()) b.Vms[vm] = b.Vms[vm] with { MaxRestarts = 50 }; } }),
        // Asked while it was dark, answered when the next life had joined, to a host that hears nobody and whose storage stalls meanwhile.
        new("an answer about the previous boot comes late, and one false off", w =>
        {
            B(w).Deaf = true;
            B(w).Machine.StorageStalls = true;
            w.Chassis.Ignores = true;
            A(w).Machine.BootTime = TimeSpan.FromSeconds(1.2);
            In(w, 7, () => { w.Chassis.LateAnswers = TimeSpan.FromSeconds(1.92); A(w).Machine.PowerOff(fence: false); });
            In(w, 7.4, A(w).Machine.PowerOn);
            In(w, 8.95, () => B(w).Command(new PowerHost(A(w).Name, false, true, Op)));
            In(w, 9.1, () => w.Isolate("applejack"));
            In(w, 9.22, () => (w.Chassis.LateAnswers, w.Chassis.Glitch) = (TimeSpan.Zero, true));
            In(w, 12, () => B(w).Machine.StorageStalls = false);
        }, 60),
        // What a majority took before it slept does not let it go on when it wakes alone.
        new("an executor sleeps over the answer to a quorum probe, and wakes cut off", w =>
        {
            w.Chassis.Ignores = true;
            A(w).Machine.Freeze(kernelLives: false);
            In(w, 2.2, () => { foreach (var m in w.Members) w.Journal.SlowDisk(m, TimeSpan.FromSeconds(1)); });
            In(w, 3.6, () => B(w).Machine.Freeze());
            In(w, 5, A(w).Machine.Thaw);
            In(w, 4.8, w.Journal.Heal);
            In(w, 12.5, () =>
            {
                foreach (var m in new[] { A(w), Witness(w) }) w.Cut(B(w).Name.Value, m.Name.Value);
                B(w).Machine.Thaw();
            });
        }, 50),
        // Its entry is repeated a minute later, on a reading of the past; what it sends then must be as old as the first sending.
        new("a power-off entry that is sent again a minute later", w =>
        {
            A(w).Machine.BootTime = TimeSpan.FromSeconds(5);
            A(w).Machine.Freeze(kernelLives: false);
            Before(w, B(w), "switch", () =>
            {
                w.Journal.Faults[B(w).Name] = AppendFault.Unknown;
                w.Journal.Behind(B(w), Past);
                B(w).WatchSilent = true;
                w.Chassis.Holds = true;
                In(w, 0.1, () => B(w).Machine.Freeze());
                In(w, 1, () => Reboot(A(w)));
                // Nothing of its target answers who has not read of its new life.
                In(w, 59, () => A(w).EtcdUp = false);
                In(w, 60, B(w).Machine.Thaw);
                In(w, 70, () => A(w).EtcdUp = true);
                In(w, 196, w.Chassis.ReleaseHeld);
            });
        }, 215),
        new("a host that hears nobody, and an off of the previous boot comes late", w =>
        {
            B(w).Deaf = true;
            (A(w).EtcdUp, B(w).Machine.StorageStalls) = (false, true);
            A(w).Machine.BootTime = TimeSpan.FromSeconds(1.2);
            In(w, 7, () => { w.Chassis.LateAnswers = TimeSpan.FromSeconds(1.85); A(w).Machine.PowerOff(fence: false); });
            In(w, 7.4, A(w).Machine.PowerOn);
        }, 40),
        // The answer to its newest append is lost with the majority.
        Alone("alone with the host that was switched off, and an append is on its way", 0),
        Starved("a starved witness is ordered to switch on", 120, 183, _ => { }),
        Starved("a starved witness is ordered to switch on, and is alone since", 150, 140, w =>
        {
            In(w, 137, () => A(w).Machine.PowerOff(fence: false));
            In(w, 145, () => Witness(w).Command(new PowerHost(B(w).Name, true, false, Op)));
        }),
        // The switching is found by reading, and is no permission: it is switched by another entry.
        new("a power-off entry is committed, and its answer is lost", w =>
        {
            A(w).Machine.Freeze(kernelLives: false);
            After(w, B(w), "request", () => w.Journal.Faults[B(w).Name] = AppendFault.Unknown);
        }, 20),
        // Its own writes are not answered yet, and it reads of a fence: the host is for those to switch on who have recorded that.
        new("a majority comes back, and who cannot write yet reads of a fence", w =>
        {
            w.Isolate("applejack");
            B(w).EtcdUp = false;
            w.Journal.LoseWrites(Witness(w));
            In(w, 80, () => B(w).EtcdUp = true);
        }, 100, Variant.Plain with { PowerOn = PowerOnPolicy.On }),
        // The order stands, and the next SET would strike the survivor.
        new("slots are swapped while a host is powered off, which is found out", w =>
        {
            (w.Chassis.Ignores, w.Chassis.Swapped) = (true, true);
            A(w).Machine.Freeze(kernelLives: false);
            foreach (var m in new[] { B(w), Witness(w) }) After(w, m, "disarm", () => w.Chassis.Ignores = false);
        }, 60),
        // The order comes again with the majority, and its old end is recorded at that moment: a SET that is sent then is known to nobody.
        new("ordered off and proven, the majority is away, and power-off commands are held as it comes back", w =>
        {
            B(w).Command(new PowerHost(A(w).Name, false, true, Op));
            When(w, (m, kind, before) => m == B(w) && kind == StepKind.Set && !before, () =>
            {
                Witness(w).Machine.Freeze(kernelLives: false);
                // Its answer is waited for, so the proof is not even sent.
                B(w).Command(new WantVm(Vm, false, Op));
            });
            In(w, 30, () =>
            {
                w.Chassis.Holds = true;
                foreach (var m in w.Members) w.Journal.SlowDisk(m, TimeSpan.FromSeconds(0.1));
                Witness(w).Machine.Thaw();
            });
            In(w, 40, A(w).Machine.PowerOn);
            In(w, 60, w.Chassis.ReleaseHeld);
        }, 70),
        // Nobody asks for a host that owns nothing: its life is not over, and yet it can take no VM.
        new("a host without VMs is lost, and then they are wanted", w =>
        {
            foreach (var vm in w.Journal.State.Config.Vms.Keys) Witness(w).Command(new WantVm(vm, false, Op));
            In(w, 10, () => A(w).Machine.PowerOff(fence: false));
            In(w, 20, () => { foreach (var vm in w.Journal.State.Config.Vms.Keys) Witness(w).Command(new WantVm(vm, true, Op)); });
        }, 40, Fate: Fate.Off),
        // Not marked for failover any more, it stays where it is: nobody waits for that host to be empty.
        new("moved, not marked for failover since, and then its host is in standby", w =>
        {
            Witness(w).Command(new MoveVm(new("vm1"), A(w).Name, Op));
            In(w, 8, () => Witness(w).Command(new ApplyConfig("text", "fewer", (Variant.Plain with { Vms = 2 }).Config(), null, Op)));
            In(w, 10, () => Witness(w).Command(new SetStandby(A(w).Name, true, Op)));
        }, 20),
        // The last one whose port is up again has lost its agent while it was out of reach.
        new("cut off from each other, and the last one in reach comes without its agent", w =>
        {
            foreach (var m in w.Members) w.Isolate(m.Name.Value);
            In(w, 5, () => { w.Network.Cut(B(w), Witness(w), cut: false); w.Network.Cut(Witness(w), B(w), cut: false); });
            In(w, 9, () => { A(w).AgentHeldDown = true; A(w).KillAgent(); });
            In(w, 9.5, w.Heal);
            In(w, 23, () => { A(w).AgentHeldDown = false; A(w).StartAgent(); });
        }, 40, Variant.Plain with { FenceWhenAgentLost = true }),
        // It cannot read who has taken over from it, nor that all of this is of a line that is lost.
        new("an executor meets an entry of a newer version, and the journal is restored", w =>
        {
            var seen = w.Journal.State.Index;
            w.Chassis.Ignores = true;
            B(w).Command(new PowerHost(A(w).Name, false, true, Op));
            In(w, 2, () => { w.Journal.Outdate(B(w)); Witness(w).Command(new WantVm(Vm, false, Op)); });
            In(w, 3, () => DirectedJournal.PutBack(w, seen));
            In(w, 40, () => { w.Chassis.Ignores = false; JournalFaults.Upgrade(w, B(w)); });
        }, 60),
        // It was moved there, may move no more, and that host never comes to the end of its shutdown.
        new("moved, not marked for failover since, and then its host freezes what it runs", w =>
        {
            Witness(w).Command(new MoveVm(new("vm1"), A(w).Name, Op));
            In(w, 8, () => Witness(w).Command(new ApplyConfig("text", "fewer", (Variant.Plain with { Vms = 2, Shutdown = ShutdownPolicy.Freeze }).Config(), null, Op)));
            In(w, 10, () => A(w).Command(new LeaveHost(Op)));
        }, 30, Fate: Fate.Isolated),
        // It cannot know that an agent alone is away, and the only one that could say so learns of the request at its next read.
        // The witness reads with each of its periodic writes. One of these two requests comes early enough in that period.
        .. new[] { 0, 500 }.Select(ms => new Base(
            $"a deaf host asks for one that is out of its reach and without its agent, and the witness learns of it late (+{ms} ms)",
            w => In(w, ms / 1000.0, () => AsksWhileDeaf(w)),
            60)),
        // The reader's clock is fast: as it wakes it decides before its next question to the silent device has failed.
        new("one false off, and its reader sleeps over it and wakes out of reach of the device", w =>
        {
            B(w).Machine.ClockRate = 1.04;
            A(w).Machine.Freeze(kernelLives: false);
            w.Chassis.LieOnce();
            When(w, (m, kind, before) => m == B(w) && kind == StepKind.Reading && !before, () => { B(w).Machine.Freeze(kernelLives: false); w.Chassis.Silent = true; });
            In(w, 10, B(w).Machine.Thaw);
            In(w, 20, () => w.Chassis.Silent = false);
        }, 60),
        // Its home is well, and yet the copy may still run on the host that is gone, which owns nothing that may move.
        new("a vm that may not move is copied by hand to a host without VMs, which dies with it, and then it ends at home", w =>
        {
            foreach (var vm in w.Journal.State.Config.Vms.Keys.Where(vm => w.Journal.State.Owns(A(w).Name, vm))) Witness(w).Command(new MoveVm(vm, B(w).Name, Op));
            In(w, 10, () => A(w).Machine.Spawn(new("vm3"), epoch: null, byHand: true));
            After(w, A(w), "stray", () => A(w).Machine.PowerOff(fence: false));
            In(w, 15, () => B(w).Machine.Processes.FindAll(p => p.Vm.Value == "vm3").ForEach(p => WorldModel.EndVm(B(w), p, byGuest: false)));
        }, 40, Fate: Fate.Off),
        // Its SET strikes just as the target has said that it lives; the last beats reach the mind after the next order.
        new("a starved executor goes by one false off, and hears its target when that is off", w =>
        {
            B(w).Lag = TimeSpan.FromMilliseconds(35);
            w.Chassis.LieOnce();
            A(w).Machine.Freeze(kernelLives: false);
            In(w, 0.65, A(w).Machine.Thaw);
        }, 40),
        // The one that it answers cannot read the request before the first level has failed: what was asked for goes on.
        new("out of reach of its requester and without its agent, and who could say so learns its words too late", w =>
        {
            (A(w).AgentHeldDown, w.Chassis.Silent) = (true, true);
            A(w).KillAgent();
            In(w, 5, () => { w.Journal.Outdate(Witness(w)); w.Cut(A(w).Name.Value, B(w).Name.Value, oneWay: true); });
            In(w, 20, () => JournalFaults.Upgrade(w, Witness(w)));
        }, 60),
        // With the journal goes the word that its life is over: it reports what it runs, and goes on.
        new("a host that lives is confirmed off, and the journal is restored to before that", w =>
        {
            var seen = w.Journal.State.Index;
            w.Isolate(A(w).Name.Value);
            w.Chassis.Silent = true;
            After(w, B(w), "fence confirm", () => In(w, 2, () => { w.Heal(); DirectedJournal.PutBack(w, seen); }));
            In(w, 70, () => B(w).Command(new ConfirmFence(A(w).Name, A(w).Name.Value, Op)));
        }, 100, Variant.Plain with { Roomy = false }),
        // Without a majority it is recorded neither that the first one is gone, nor that the next is another one.
        new("a copy by hand ends while the majority is away, and another copy comes", w =>
        {
            A(w).Machine.Spawn(new("vm1"), epoch: null, byHand: true);
            Outage(w, "stray", new("vm1"), 25);
            In(w, 20, () => A(w).Machine.Spawn(new("vm1"), epoch: null, byHand: true));
        }, 40),
        // The copy ends by itself before anybody could record it: that the stop is done must be seen once more.
        new("moved while the majority is away, and a copy by hand comes and ends", w =>
        {
            Witness(w).Command(new MoveVm(Vm, B(w).Name, Op) { Force = true });
            Outage(w, "stop", Vm, 45);
            In(w, 30, () => A(w).Machine.Spawn(Vm, epoch: null, byHand: true));
            // Long enough to be found by a search.
            In(w, 42, () => A(w).Machine.End(Vm));
        }, 60),
        // It bears the mark of the ownership that was ordered to end.
        new("moved while the majority is away, and somebody migrates it there by hand", w =>
        {
            Witness(w).Command(new MoveVm(Vm, B(w).Name, Op) { Force = true });
            Outage(w, "stop", Vm, 45);
            In(w, 30, () => A(w).Machine.Spawn(Vm, w.Journal.State.Vm(Vm).Epoch, byHand: true));
        }, 60),
        // What is left of it at its source ends just as somebody looks whether all has stayed well.
        new("migrated by hand to a host that is lost at once", w => In(w, 38, () =>
            HandMigration.Begin(w, B(w), A(w), new("vm1"), TimeSpan.FromSeconds(1), MigrationEnd.HalfSucceeds, marked: false)), Fate: Fate.Off),
        // Its silence began before its agent's end.
        new("hung for less than suspicion, and its agent is gone as it wakes", w =>
        {
            A(w).Machine.Freeze();
            In(w, 7.2, () => { A(w).AgentHeldDown = true; A(w).KillAgent(); });
            In(w, 7.3, A(w).Machine.Thaw);
        }, 40, Variant.Plain with { FenceWhenAgentLost = true, Timers = new Timers { SuspectAfter = TimeSpan.FromSeconds(8), Challenge = TimeSpan.FromSeconds(1) } }),
        // Who asks has not noticed yet that the other one is gone, too.
        new("one host boots slowly, and the other is reset as the witness asks", w =>
        {
            A(w).Machine.BootTime = TimeSpan.FromSeconds(50);
            Reboot(A(w));
            B(w).Deaf = true;
            In(w, 6.9, () => Reboot(B(w)));
        }, 60),
        // The life that its VMs belong to is over, and its agent lives no longer than until it could join.
        new("booted while the majority is away, and its decision loop stalls before it joins", w =>
        {
            (B(w).EtcdUp, Witness(w).EtcdUp, w.Chassis.Silent) = (false, false, true);
            A(w).Machine.PowerOff(fence: false);
            In(w, 25, A(w).Machine.PowerOn);
            In(w, 32, () => A(w).MindStuck = true);
            In(w, 32.2, () => (B(w).EtcdUp, Witness(w).EtcdUp, w.Chassis.Silent) = (true, true, false));
        }, 70, Variant.Plain with { FenceWhenAgentLost = true }),
    ];

    /// <summary>The majority is away from that entry of the first host on, and the VM cannot be killed before nothing can be decided.</summary>
    private static void Outage(WorldModel w, string rule, VmName vm, double until)
    {
        A(w).Machine.Unkillable.Add(vm);
        After(w, A(w), rule, () => (B(w).EtcdUp, Witness(w).EtcdUp) = (false, false));
        In(w, 15, () => A(w).Machine.Unkillable.Clear());
        In(w, until, () => (B(w).EtcdUp, Witness(w).EtcdUp) = (true, true));
    }

    /// <summary>Its letters come late by minutes: it believes itself alone, and then reads that there was a majority.</summary>
    private static Base Starved(string name, double ordered, double until, Action<WorldModel> also) => new(name, w =>
    {
        A(w).Command(new PowerHost(B(w).Name, false, true, Op));
        In(w, 2, () => (Witness(w).Lag, Witness(w).BeatLag) = (TimeSpan.FromMilliseconds(140), TimeSpan.FromMilliseconds(8)));
        In(w, ordered, () => Witness(w).Command(new PowerHost(B(w).Name, true, false, Op)));
        In(w, until, () => Witness(w).Lag = TimeSpan.Zero);
        also(w);
    }, 195, Stay);

    private static Base Alone(string name, double after) => new(name, w =>
    {
        A(w).Machine.Freeze(kernelLives: false);
        After(w, B(w), "prove", () => In(w, after, () => Witness(w).Machine.PowerOff(fence: false)));
        // Once too early, once when it is allowed.
        for (var s = 17; s < 100; s += 66) In(w, s, () => B(w).Command(new PowerHost(A(w).Name, true, false, Op)));
        In(w, 90, () => { if (!A(w).Machine.Powered) w.Audit.Breach("I6", "the host that is missing for a majority is not switched on, though that was ordered a minute after its loss"); });
    }, 100);

    /// <summary>Once, when an append of that rule is about to be sent.</summary>
    private static void Before(WorldModel w, SimMember by, string rule, Action action) => DirectedWatchdog.Once(w, by, rule, before: true, action);

    /// <summary>Once, when the member knows that an append of that rule is committed.</summary>
    private static void After(WorldModel w, SimMember by, string rule, Action action) => DirectedWatchdog.Once(w, by, rule, before: false, action);

    private static void AsksWhileDeaf(WorldModel w)
    {
        w.Network.Cut(A(w), B(w));
        (B(w).Deaf, Witness(w).Deaf, Witness(w).WatchSilent) = (true, true, true);
        In(w, 3, () => { A(w).AgentHeldDown = true; A(w).KillAgent(); });
        In(w, 50, () => { A(w).AgentHeldDown = false; A(w).StartAgent(); });
    }

    /// <summary>Once, at a step.</summary>
    private static void When(WorldModel w, Func<SimMember, StepKind, bool, bool> at, Action action)
    {
        var done = false;
        w.OnStep += (m, kind, before, _) =>
        {
            if (done || !at(m, kind, before)) return;
            done = true;
            action();
        };
    }

    private static void Reboot(SimMember m)
    {
        m.Machine.PowerOff(fence: false);
        m.Machine.PowerOn();
    }

    private static SimMember A(WorldModel w) => w.Members[0];

    private static SimMember B(WorldModel w) => w.Members[1];

    private static SimMember Witness(WorldModel w) => w.Members[2];

    private static void In(WorldModel w, double seconds, Action action) => w.Time.After(TimeSpan.FromSeconds(seconds), action);
}
