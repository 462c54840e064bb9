using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Simulation.Everyday;
using ActorHa.World;

namespace ActorHa.Simulation.Reference;

/// <summary>
/// Several faults or acts of people with a fixed order. Independent choices brought them together in none of 30,000 runs, so each is
/// drawn as one kind. Each leads to a rule, an exemption or a former fault that the search would otherwise hardly reach.
/// </summary>
internal static class Coincidences
{
    private static readonly (VmName Mail, VmName Blogs, VmName Voice) Guests =
        (EverydaySite.Guests[0].Name, EverydaySite.Guests[1].Name, EverydaySite.Guests[2].Name);

    private static readonly Coincidence[] Table =
    [
        new("a host and its fence device are cut off for ten minutes", 600, site => site.Definition.HasWatchdogs, s =>
        {
            var host = s.Host;
            Begin(s, "first fence level dead", host);
            Begin(s, "isolated", host);
            Begin(s, LinkFaults.All[1].Name, host);
        }),
        new("the switch restarts in maintenance", 70, site => site.Definition.HasWatchdogs, s =>
        {
            s.Command(new SetMaintenance(true, null, Script.Operator));
            s.AtTheEnd(() => s.Command(new SetMaintenance(false, null, Script.Operator)));
            s.After(s.UpTo(30), () => Begin(s, "switch restarts", s.Host, seconds: 30));
        }),
        new("a hung host wakes while its power-off is delayed", 70, site => !site.Definition.HasWatchdogs, s =>
            FailUnderADelayedCommand(s, "hung")),
        new("a host boots while its power-off is delayed", 70, site => !site.Definition.HasWatchdogs, s =>
            FailUnderADelayedCommand(s, "cord pulled")),
        new("a replicated guest loses its host, and must start after one that cannot", 260, site => site.Definition.HasReplicas,
            LoseTheHostOfAWaitingGuest),
        new("a host is cut off while its watchdog's times change", 190, site => site.Definition.HasWatchdogs, CutOffAtNewTimes),
        new("an operator confirms a host as off that is only cut off", 100, site => site.Name == "chassis", s =>
        {
            var (host, other) = (s.Host, s.OtherHost());
            Begin(s, "chassis silent", host);
            Begin(s, "isolated", host);
            s.After(75 + s.UpTo(10), () => other.Command(new ConfirmFence(host.Name, host.Name.Value, Script.Operator)));
        }),
        new("a host's clock is ahead at its last replication", 360, site => site.Definition.HasReplicas, s =>
        {
            var host = s.Host;
            host.Machine.WallError = TimeSpan.FromSeconds(20);
            s.After(300 + s.UpTo(20), () => Begin(s, "cord pulled", host));
        }),
        new("a stalled agent misses the start of observe mode", 15, site => site.Has(ReferenceSite.Libvirt), s =>
        {
            var host = s.Host;
            s.OtherHost().Command(new Unprotect(Script.Operator));
            Begin(s, "mind stuck", host, seconds: 5);
            s.After(1, () => FailADiskOnce(s, host));
        }, NeedsAllMembers: true),
        new("an isolated host gets its link back while its executor is stalled", 120, site => site.Definition.HasSecondLink, s =>
        {
            var (host, executor) = (s.Host, s.OtherHost());
            s.Apply(s.Config with { Policies = s.Config.Policies with { IsolationLimit = TimeSpan.FromSeconds(30) } });
            s.Task(TaskScript.Backup, seconds: 120);
            Begin(s, "SETs ignored", host);
            s.After(1, () => Begin(s, "main link unplugged", host));
            s.When(() => s.World.Journal.State.Host(host.Name).Request is not null, () => s.After(1, Reconnect), every: 0.1);

            void Reconnect()
            {
                Begin(s, "mind stuck", executor, seconds: 10);
                s.World.Network.Unplug(host, LinkConfig.Main, cut: false);
            }
        }),
        new("short tasks silence a guest between two scans", 35, site => site.Has(ReferenceSite.Health), SilenceBetweenScans),
        new("a guest's storage stalls, except while its host reads the disks", 20, site => site.Has(ReferenceSite.Health), StallUnseen),
        new("other guests take the memory of one that cannot start", 70, site => site.Definition.HasSharedStorage, TakeTheMemory),
        new("one guest of a group cannot follow, and the other cannot return", 60, site => site.Definition.HasSharedStorage, SplitAGroup),
        new("a host's firmware starts it before a slow power-off", 70, site => site.Name == "chassis", StartBeforeTheCut),
        .. ReplicaCoincidences.All,
    ];

    /// <summary>All of them.</summary>
    public static readonly ImmutableArray<FaultKind> All = [.. Table.Select(one => Script.Kind(one.Name, "coincidence", one.Play))];

    /// <summary>The names of those that suit a site.</summary>
    public static string[] For(ReferenceSite site) => [.. Table.Where(one => one.Suits(site)).Select(one => one.Name)];

    /// <summary>The seconds that a kind needs for all its steps; zero if it is none of these.</summary>
    public static double SecondsFor(string kind) => Array.Find(Table, one => one.Name == kind)?.Seconds ?? 0;

    /// <summary>Whether the site recovers from this kind only if no host stays lost.</summary>
    public static bool NeedsAllMembers(string kind) => Array.Exists(Table, one => one.Name == kind && one.NeedsAllMembers);

    /// <summary>Begins a fault of the catalogue. It ends after so many seconds, and with the script at the latest.</summary>
    public static void Begin(Script s, string kind, SimMember member, double? seconds = null)
    {
        if (Catalogue.Of(kind).Start(s.World, s.Fault with { Member = member.Number }) is not { } end) return;
        if (seconds is { } length) s.After(length, end);
        s.AtTheEnd(end);
    }

    private static void FailUnderADelayedCommand(Script s, string failure)
    {
        var host = s.Host;
        Begin(s, "SETs late", host);
        Begin(s, failure, host, s.Config.Timers.SuspectAfter.TotalSeconds + 1 + s.UpTo(10));
    }

    private static void StartBeforeTheCut(Script s)
    {
        var (host, device) = (s.Host, s.World.Chassis);
        var latency = device.OffLatency;
        (device.OffLatency, host.Machine.BootTime) = (TimeSpan.FromSeconds(2 + s.UpTo(2)), TimeSpan.FromSeconds(SiteControls.HostBoot));
        Begin(s, "cord pulled", host, seconds: 0.5 + s.UpTo(1));
        s.AtTheEnd(() => (device.OffLatency, host.Machine.BootTime) = (latency, null));
    }

    private static void LoseTheHostOfAWaitingGuest(Script s)
    {
        var (lost, last) = (s.World.Hosts[0], s.World.Hosts[1]);
        if (!HasAllGuests(s) || !s.Config.Vms[Guests.Blogs].After.IsEmpty) return;
        var mail = s.Config.Vms[Guests.Mail] with { After = [Guests.Blogs], AfterTimeout = TimeSpan.FromMinutes(10) };
        s.Apply(s.Config with { Vms = s.Config.Vms.SetItem(Guests.Mail, mail) });
        s.Meanwhile(last.Machine.CannotStart, Guests.Blogs);
        s.After(1, () => Begin(s, "cord pulled", lost));
        s.After(60, () => last.Command(new WantVm(Guests.Blogs, false, Script.Operator)));
        s.After(70, () => last.Command(new WantVm(Guests.Blogs, true, Script.Operator)));
    }

    /// <summary>The times grow a minute after the second link has failed, and shrink when a new agent has seen that link work.</summary>
    private static void CutOffAtNewTimes(Script s)
    {
        var host = s.Host;
        var change = Timers.DamagedAfter.TotalSeconds;
        Begin(s, "first fence level dead", host);
        Begin(s, LinkFaults.All[1].Name, host, change + 2);
        s.After(change + s.UpTo(5), () => Begin(s, "agent crashes", host));
        s.After(change - 5 + s.UpTo(40), () => Begin(s, "isolated", host));
    }

    private static void FailADiskOnce(Script s, SimMember host)
    {
        if (host.Hypervisor.ProcessOf(s.Vm) is { } process) s.World.Guests.Set(host, process, Sickness.IoError);
    }

    private static void SilenceBetweenScans(Script s)
    {
        if (!s.Config.Vms.TryGetValue(s.Vm, out var guest)) return;
        var health = HealthStories.Health(ProbeKind.Tcp);
        var (name, probe) = health.Probes.Single();
        var quick = probe with { Interval = TimeSpan.FromSeconds(0.25), Timeout = TimeSpan.FromSeconds(0.2) };
        health = health with { Probes = health.Probes.SetItem(name, quick) };
        s.Apply(s.Config with { Vms = s.Config.Vms.SetItem(s.Vm, guest with { Health = health }) });
        s.After(22 + s.UpTo(5), () => Silence(tasks: 1500));

        void Silence(int tasks)
        {
            s.Task(TaskScript.Snapshot, seconds: 0.001);
            if (tasks > 0) s.After(0.001, () => Silence(tasks - 1));
        }
    }

    /// <summary>An agent reads a guest's disks just after the first probe has failed.</summary>
    private static void StallUnseen(Script s)
    {
        var machine = s.Host.Machine;
        machine.StorageStalls = true;
        s.World.OnMessage += PauseAtFirstMiss;
        s.After(6, () => machine.StorageStalls = false);
        s.AtTheEnd(() => s.World.OnMessage -= PauseAtFirstMiss);
        s.AtTheEnd(() => machine.StorageStalls = false);

        void PauseAtFirstMiss(object message)
        {
            if (message is not (long, ProbeAnswer { Outcome: ProbeOutcome.Fails }) || !machine.StorageStalls) return;
            s.World.OnMessage -= PauseAtFirstMiss;
            machine.StorageStalls = false;
            s.After(0.5, () => machine.StorageStalls = true);
        }
    }

    /// <summary>A rule keeps the most important guest from the last host, so no memory is kept for it there.</summary>
    private static void TakeTheMemory(Script s)
    {
        var (lost, last, guests) = (s.World.Hosts[0], s.World.Hosts[1], s.Config.Vms);
        if (!HasAllGuests(s)) return;
        guests = guests
            .SetItem(Guests.Mail, guests[Guests.Mail] with { Priority = 100, ApartFrom = [Guests.Blogs] })
            .SetItem(Guests.Voice, guests[Guests.Voice] with { Failover = true });
        var hosts = s.Config.Hosts.SetItem(last.Name, s.Config.Hosts[last.Name] with { MemoryMb = 128 });
        s.Apply(s.Config with { Vms = guests, Hosts = hosts });
        s.After(1, () => WantTheOthers(running: false));
        s.Meanwhile(last.Machine.CannotStart, Guests.Mail);
        s.After(6, () => Begin(s, "power lost", lost));
        s.When(() => s.World.Journal.State.Vm(Guests.Mail).GaveUpOn.Contains(last.Name), () => WantTheOthers(running: true), every: 0.1);

        void WantTheOthers(bool running)
        {
            last.Command(new WantVm(Guests.Blogs, running, Script.Operator));
            s.After(1, () => last.Command(new WantVm(Guests.Voice, running, Script.Operator)));
        }
    }

    private static void SplitAGroup(Script s)
    {
        var target = s.World.Hosts[1];
        if (!HasAllGuests(s)) return;
        var follower = s.Config.Vms[Guests.Voice] with { Failover = true, With = [Guests.Mail] };
        var policies = s.Config.Policies with { MigrationTimeout = TimeSpan.FromSeconds(20) };
        s.Apply(s.Config with { Vms = s.Config.Vms.SetItem(Guests.Voice, follower), Policies = policies });
        s.Meanwhile(s.World.BusyGuests, Guests.Voice);
        s.After(3, () => s.Command(new MoveVm(Guests.Mail, target.Name, Script.Operator) { Mode = MoveMode.Live }));
        s.When(() => s.World.Journal.State.Owns(target.Name, Guests.Mail), TieBoth, every: 0.1);

        // The devices stay, so that the group is still split at the end of the run.
        void TieBoth() => s.World.HostDevices.UnionWith([Guests.Mail, Guests.Voice]);
    }

    /// <summary>Whether the guests still have their names, and no rules that a new one could contradict.</summary>
    private static bool HasAllGuests(Script s) => EverydaySite.Guests.All(guest =>
        s.Config.Vms.ContainsKey(guest.Name) && !VmRelations.Of(s.Config.Vms).HasPlacementRules(guest.Name));
}

/// <summary>One of the <see cref="Coincidences"/>.</summary>
internal sealed record Coincidence(
    string Name, double Seconds, Func<ReferenceSite, bool> Suits, Action<Script> Play, bool NeedsAllMembers = false);
