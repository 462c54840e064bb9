using System.Collections.Immutable;
using ActorHa.Simulation.Everyday;
using static ActorHa.Simulation.Reference.ReferenceSite;

namespace ActorHa.Simulation.Reference;

/// <summary>
/// Draws the runs on the reference sites. Each run enables a few kinds of fault and repeats them, so that a kind also meets itself and
/// what it has left behind. Starts past the hook, restored journals and devices that lie are left to the other search.
/// </summary>
public static class ReferencePlans
{
    /// <summary>The length of a fault that does not end by itself.</summary>
    private const double ForGood = 100_000;

    private static readonly string[] HostFailures =
    [
        "power lost", "hung", "processes stopped, kernel alive", "quick reboot", "slow reboot", "cord pulled", "cord pulled",
        "host shut down", "member rebooted in order", "isolated", "main link unplugged", "storage late", "dark together",
        ReferenceFaults.LongLoss.Name, ReferenceFaults.LongLoss.Name, ReferenceFaults.Interruption.Name, ReferenceFaults.Interruption.Name,
        ReferenceFaults.CutOff.Name, ReferenceFaults.CutOff.Name,
    ];

    private static readonly string[] Agents =
    [
        "agent crashes", "agent down", "agent starved", "mind stuck", "wall clock jumps", "agent stop announced",
        "agent restarted in order", "hypervisor answers late to a new agent", "interfaces come and go", ReferenceFaults.Interruption.Name,
    ];

    private static readonly string[] Links =
    [
        "link cut", "link cut one way", "isolated, reaches the chassis", "deaf", "links bad", "links jitter", "chassis unreachable",
        "switch restarts", "main link unplugged", "QDevice dead",
    ];

    private static readonly string[] Journal =
    [
        "etcd member down", "leader lost", "disk slow", "all disks slow", "appends unknown", "reads stale", "watch confused",
        "watch silent", "no majority", "etcd full", "etcd nearly full", ReferenceFaults.Recovery.Name,
    ];

    private static readonly string[] Devices =
    [
        "chassis silent", "chassis slow", "SETs ignored", "SETs not answered", "SETs late", "power off takes long", "odd readings",
        "blade switches itself on", "chassis restarts", "first fence level dead",
    ];

    private static readonly string[] Guests =
    [
        "a task of the hypervisor", "a task of the hypervisor", "a task of the hypervisor", "VM killed", "starts fail", "starts hang",
        "processes cannot be killed", "storage stalls", "guest writes fast", "host device", ReferenceFaults.Destroyed.Name,
        GuestFaults.UnderPowerOff.Name,
    ];

    private static readonly string[] Procedures =
    [
        "vm stop", "vm move", "live move", "two orders at once", "maintenance", "standby", "unprotect", "cluster stop",
        "cluster stopped and held", "power off ordered", ReferenceFaults.Drill.Name, ReferenceFaults.GuestCommand.Name,
    ];

    private static readonly string[] Edits =
        [.. ConfigEdits.All.Concat(ConfigEdits.All.Except(ConfigEdits.OfSettings)).Select(kind => kind.Name)];

    /// <summary>Faults that nobody repairs before the end of a run.</summary>
    private static readonly string[] Damages =
    [
        "first fence level dead", "first fence level dead", "etcd member down", "QDevice dead", "link cut", "link cut one way",
        "etcd nearly full", .. JournalFaults.Lasting.Select(kind => kind.Name),
    ];

    private static readonly Fate[] Fates =
        [Fate.Healed, Fate.Healed, Fate.Healed, Fate.Healed, Fate.Off, Fate.Isolated, Fate.Hung, Fate.Unplugged];

    /// <summary>The plan of a seed, on the named site. Without a name, the seeds take the three sites in turn.</summary>
    /// <exception cref="ArgumentException">There is no such reference site.</exception>
    public static Plan Of(int seed, string? siteName = null)
    {
        var sites = EverydaySite.All.Where(site => site.IsReference).ToList();
        var definition = siteName is null ? sites[seed % sites.Count] : sites.Find(site => site.Name == siteName)
            ?? throw new ArgumentException($"--reference needs one of {string.Join(", ", sites.Select(site => site.Name))}");
        var dice = Plan.Dice(seed, 100);
        if (Plan.Dice(seed, 101).Next(4) == 0) return OfEvents(seed, definition, dice);

        var isLong = dice.Next(50) == 0;
        var site = new ReferenceSite(definition.Name, [.. DrawOptions(definition, isLong, dice)]);
        var kinds = DrawKinds(site, count: isLong ? 8 : 1 + dice.Next(4), dice);
        var past = DrawPast(site, dice);
        var (faults, end) = DrawFaults(site, kinds, count: isLong ? 40 : 4 + dice.Next(9), past.Seconds, dice);
        // Some rules wait for minutes, or for a whole fence-window.
        if (isLong && dice.Next(5) == 0) end += TimeSpan.FromMinutes(65).TotalSeconds;
        var needsAllMembers = kinds.Concat(past.Faults.Select(fault => fault.Kind)).Any(NeedsAllMembers);
        var fate = needsAllMembers ? Fate.Healed : Fates[dice.Next(Fates.Length)];
        return new(seed, Variant.Plain, end, dice.Next(2), fate, [.. past.Faults, .. faults]) { Reference = site };
    }

    /// <summary>Whether a fault is a part that has failed for good, which stays so while nobody attends.</summary>
    internal static bool IsDamage(Fault fault) => fault.For >= ForGood && Damages.Append(LinkFaults.All[1].Name).Contains(fault.Kind);

    private static Plan OfEvents(int seed, EverydaySite definition, Random dice)
    {
        string[] hasNoPlainSite = [Container, Health, SlowBoots, LeftAlone];
        var options = DrawOptions(definition, isLong: false, dice).Except(hasNoPlainSite).Union([RealTimes]);
        return new(seed, Variant.Plain, Safety: 0, Core: 0, Fate.Healed, DrawnEvents.Draw(definition, dice))
        {
            Reference = new(definition.Name, [.. options]),
            IsComparison = true,
        };
    }

    /// <summary>A site's past: changed settings, an impatient operator, a part that has failed for good, and a coincidence.</summary>
    private static (List<Fault> Faults, double Seconds) DrawPast(ReferenceSite site, Random dice)
    {
        var faults = new List<Fault>();
        if (dice.Next(3) == 0)
            foreach (var edit in ConfigEdits.OfSettings) Add(edit.Name);
        if (dice.Next(3) == 0) Add(ReferenceFaults.Impatience.Name);
        var hasLostCable = site.Definition.HasSecondLink && dice.Next(3) == 0;
        if (hasLostCable) Add(LinkFaults.All[1].Name);
        if (dice.Next(6) == 0) Add(Damages[dice.Next(Damages.Length)]);
        if (site.Definition.HasReplicas && dice.Next(3) == 0)
            Add(ReferenceFaults.OfReplication[dice.Next(ReferenceFaults.OfReplication.Length)].Name);
        // A watchdog's terms change a minute after the cable has failed.
        double seconds = faults.Count + (hasLostCable && dice.Next(2) == 0 ? 65 : 0);
        if (dice.Next(20) > 0) return (faults, seconds);

        var coincidences = Coincidences.For(site);
        var coincidence = coincidences[dice.Next(coincidences.Length)];
        var length = Coincidences.SecondsFor(coincidence);
        faults.Add(new(seconds, coincidence, dice.Next(2), length, dice.Next(1 << 20)));
        return (faults, seconds + length);

        void Add(string kind) => faults.Add(new(At: faults.Count, kind, dice.Next(2), ForGood, dice.Next(1 << 20)));
    }

    /// <summary>Observe mode ends, and lost members are replaced, only with all members there.</summary>
    private static bool NeedsAllMembers(string kind) =>
        kind is "unprotect" or "command Unprotect" || kind == ReferenceFaults.Recovery.Name || Coincidences.NeedsAllMembers(kind);

    private static IEnumerable<string> DrawOptions(EverydaySite site, bool isLong, Random dice)
    {
        var hasLibvirt = site.HasWatchdogs && dice.Next(2) == 0;
        if (hasLibvirt) yield return Libvirt;
        if (!hasLibvirt && dice.Next(4) == 0) yield return Container;
        if (dice.Next(5) == 0) yield return Health;
        if (site.HasReplicas && dice.Next(2) == 0) yield return RoomyPools;
        if (dice.Next(2) == 0) yield return History;
        if (dice.Next(4) == 0) yield return Checkpoints;
        if (dice.Next(isLong ? 2 : 9) == 0) yield return RealTimes;
        else if (dice.Next(5) == 0) yield return SlowBoots;
        if (dice.Next(2) == 0) yield return LeftAlone;
    }

    /// <summary>One kind of failure of a host, and so many other kinds.</summary>
    private static List<string> DrawKinds(ReferenceSite site, int count, Random dice)
    {
        string[] commands = [.. Sessions.Orders];
        var own = OwnKinds(site).ToArray();
        string[][] groups = [HostFailures, Agents, Links, Journal, Devices, Guests, Procedures, commands, commands, Edits, Edits, own, own];
        groups = [.. groups.Where(group => group.Length > 0)];
        var drawn = Enumerable.Range(0, count).Select(_ => groups[dice.Next(groups.Length)]).Prepend(HostFailures);
        List<string> kinds = [.. drawn.Select(group => group[dice.Next(group.Length)])];
        // docs/recover.md states this limit: a late command of a lost member can cut the recovered host.
        if (kinds.Contains(ReferenceFaults.Recovery.Name)) kinds.RemoveAll(kind => kind == "SETs late");
        return kinds;
    }

    /// <summary>The kinds that need a part which only some sites have.</summary>
    private static IEnumerable<string> OwnKinds(ReferenceSite site)
    {
        string[] ofServers =
        [
            "watchdog refuses", ReferenceFaults.Drill.Name, DisputeFault.Kind.Name, ReferenceFaults.CutOff.Name,
            ReferenceFaults.SlowEvacuation.Name, ReferenceFaults.OtherWatchdog.Name,
        ];
        string[] ofLibvirt = ["external snapshot", "block copy", "block copy", "backup by an overlay"];
        return
        [
            .. site.Definition.HasWatchdogs ? ofServers : [],
            .. site.Definition.HasReplicas ? ReferenceFaults.OfReplicas : [],
            .. site.Has(Libvirt) ? ofLibvirt : [],
            .. site.Has(Container) ? [ReferenceFaults.RebootInside.Name] : (string[])[],
            .. site.Has(Health) ? HealthFaults.All.Add(ReferenceFaults.LostStorage).Select(kind => kind.Name) : [],
        ];
    }

    /// <summary>The faults follow each other at once, or after the site has reacted. Also returns the second of the repair.</summary>
    private static (ImmutableArray<Fault> Faults, double End) DrawFaults(
        ReferenceSite site, List<string> kinds, int count, double from, Random dice)
    {
        var reaction = site.Definition.SuspectAfter * (site.Has(RealTimes) ? 4.0 : 1.0);
        var faults = ImmutableArray.CreateBuilder<Fault>();
        var (at, end) = (from, from);
        for (var i = 0; i < count; i++)
        {
            var kind = Catalogue.Of(kinds[dice.Next(kinds.Count)]);
            var needs = ReferenceFaults.SecondsFor(kind);
            var length = needs + UpToOneOf(2, 12, 4 * reaction, 8 * reaction);
            at += UpToOneOf(0.5, 4, 4, 15, 2 * reaction, 4 * reaction);
            faults.Add(new(at, kind.Name, dice.Next(kind.Whom == Whom.Host ? 2 : 3), length, dice.Next(1 << 20)));
            end = Math.Max(end, at + needs);
        }

        return (faults.ToImmutable(), end + UpToOneOf(2, 2 * reaction, 4 * reaction));

        double UpToOneOf(params double[] limits) => Math.Round(dice.NextDouble() * limits[dice.Next(limits.Length)], 2);
    }
}
