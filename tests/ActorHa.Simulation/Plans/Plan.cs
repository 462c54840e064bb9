using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using ActorHa.Core;
using ActorHa.Simulation.Reference;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>All that a run does, made from its seed: the site, the faults of the safety phase, and what is left when it ends.</summary>
/// <param name="Seed">The seed; it also drives the world's own chances.</param>
/// <param name="Variant">The site.</param>
/// <param name="Safety">Length of the safety phase, seconds.</param>
/// <param name="Core">Number of a host that is healed for the liveness phase, with the witness and the chassis.</param>
/// <param name="Fate">What becomes of the <see cref="Others"/> then.</param>
/// <param name="Faults">The faults, by time.</param>
public sealed record Plan(int Seed, Variant Variant, double Safety, int Core, Fate Fate, ImmutableArray<Fault> Faults)
{
    /// <summary>Nobody reads the alarms: what the core needs to recover it has, or waits for.</summary>
    public bool Unattended { get; init; }

    /// <summary>How many hosts meet the <see cref="Fate"/>. The remaining members have a quorum.</summary>
    public int Losses { get; init; } = 1;

    /// <summary>What is tried when the site has recovered.</summary>
    public Aftermath Aftermath { get; init; }

    /// <summary>The fault of <see cref="Aftermath.Isolation"/>, or the damage before a forecast; null = that is drawn.</summary>
    public Fault? LastFault { get; init; }

    /// <summary>The number of the host that is lost after a forecast; null = it is drawn.</summary>
    public int? Victim { get; init; }

    /// <summary>The reference site on which it is played as a story; null = it is played on its <see cref="Variant"/>.</summary>
    public ReferenceSite? Reference { get; init; }

    /// <summary>Its faults are everyday events on that site, which is compared with the same site without ActorHa.</summary>
    public bool IsComparison { get; init; }

    /// <summary>The faults of the safety phase, and the last one.</summary>
    public IEnumerable<Fault> AllFaults => LastFault is null ? Faults : Faults.Append(LastFault);

    /// <summary>Numbers of the hosts that meet the <see cref="Fate"/>: those that follow <see cref="Core"/>.</summary>
    public IEnumerable<int> Others => Enumerable.Range(Core + 1, Losses).Select(i => i % Variant.Size.Count);

    /// <summary>Faults begin in this part of the safety phase, seconds; the rest lets their consequences come.</summary>
    private const double FaultsWithin = 150;

    /// <summary>The plan of a seed.</summary>
    public static Plan Of(int seed) => Of(seed, SizeOf(seed));

    /// <summary>The plan of a seed for a site of this size.</summary>
    public static Plan Of(int seed, SiteSize size)
    {
        var plan = Themes.Add(Plain(seed, size), Dice(seed, 1));
        plan = LinkFaults.Add(StorageFaults.Add(Sessions.Add(plan, Dice(seed, 2)), Dice(seed, 4)), Dice(seed, 5));
        plan = ContainerFaults.Add(ReplicationFaults.Add(plan, Dice(seed, 6)), Dice(seed, 7));
        plan = TrustFaults.Add(plan, Dice(seed, 8));
        plan = IsolationFaults.Add(plan with { Aftermath = AftermathRun.Draw(plan, Dice(seed, 3)) }, Dice(seed, 9));
        plan = LastHostAftermath.Add(CheckpointFaults.Add(plan, Dice(seed, 10)), Dice(seed, 11));
        plan = UpgradeFaults.Add(NewSiteFaults.Add(plan, Dice(seed, 12)), Dice(seed, 13));
        plan = SlowGuestFaults.Add(plan, Dice(seed, 14));
        return plan with { Variant = plan.Variant with { HasStorageDrivers = true } };
    }

    /// <summary>The plan of a seed without a theme, an operator's commands in a mode, and an aftermath.</summary>
    public static Plan Plain(int seed, SiteSize size) => size == SiteSize.Two ? OfTwoHosts(seed) : Enlarged(OfTwoHosts(seed), size);

    /// <summary>One seed in four has a larger site. The largest ones are the rarest, because they take the longest.</summary>
    public static SiteSize SizeOf(int seed) => new Random(seed ^ 0x35e1d).Next(24) switch
    {
        < 3 => SiteSize.Three,
        < 5 => SiteSize.Four,
        < 6 => SiteSize.Six,
        _ => SiteSize.Two,
    };

    /// <summary>
    /// Dice for one purpose. <see cref="Random"/> is linear in its seed: without the hash, some throws would never meet in one plan.
    /// </summary>
    internal static Random Dice(int seed, int purpose) =>
        new(BitConverter.ToInt32(SHA256.HashData(BitConverter.GetBytes(((long)purpose << 32) | (uint)seed))));

    /// <summary>The same faults on more hosts, of which as many may be lost in the end as the quorum allows.</summary>
    private static Plan Enlarged(Plan plan, SiteSize size)
    {
        var own = new Random(plan.Seed ^ 0x6c0de);
        var faults = SiteFaults.Spread(own, size, plan.Faults, plan.Faults[^1].At);
        plan = plan with
        {
            Variant = plan.Variant with { Size = size },
            Core = own.Next(size.Count),
            Losses = 1 + own.Next(size.Count / 2),
            Faults = [.. faults.OrderBy(f => f.At)],
        };
        var keepsQuorum = plan.Others.Count(host => host < size.Voters) * 2 < size.Voters;
        return keepsQuorum ? plan : plan with { Losses = plan.Losses - 1 };
    }

    private static Plan OfTwoHosts(int seed)
    {
        var random = new Random(seed);
        var variant = Variant.Draw(random);
        var safety = 172 + (random.NextDouble() * 10);
        var (core, fate) = (random.Next(2), (Fate)random.Next(4));
        // Catastrophes need few inputs that meet: half of the runs crowd them into some seconds.
        var within = random.Next(2) == 0 ? FaultsWithin : 5 + (random.NextDouble() * 25);
        var count = 2 + random.Next(5);
        var faults = Enumerable.Range(0, count).Select(_ => Catalogue.Draw(random, within)).ToList();
        // Dice of their own: what they fall on changes no other site.
        var own = new Random(seed ^ 0x3a7c9);
        variant = variant with { Watchdogs = Watchdogs.Draw(own) };
        if (variant.Watchdogs is null && new Random(seed ^ 0x2c1e7).Next(3) == 0) variant = variant with { Clocks = Variant.Wild };
        if (new Random(seed ^ 0x4d91b).Next(5) == 0) variant = variant with { PowerOn = PowerOnPolicy.On };
        if (new Random(seed ^ 0x2e6b1).Next(2) == 0) variant = variant with { Copies = seed };
        if (new Random(seed ^ 0x3f0a5).Next(4) == 0) variant = variant with { People = seed };
        if (new Random(seed ^ 0x7b3a9) is var locks && locks.Next(5) == 0) variant = variant with { Lease = locks.Next(2) == 0 ? 30 : 90 };
        if (new Random(seed ^ 0x48a6d) is var rules && rules.Next(3) == 0) variant = variant with { Rules = rules.Next() };
        variant = variant with { Timers = SiteTimers.Draw(new Random(seed ^ 0x29d47), variant.Watchdogs is not null) };
        faults.AddRange(WatchdogFaults.Draw(own, variant.Watchdogs?.Level ?? WatchdogLevel.None, within));
        if (variant.Watchdogs is not null) faults.AddRange(DisputeFault.Draw(new Random(seed ^ 0x59e43), within));
        faults.AddRange(VmFaults.Draw(new Random(seed ^ 0x6b21), within));
        faults.AddRange(JournalFaults.Draw(new Random(seed ^ 0x1f0d5), within));
        faults.AddRange(JournalFaults.DrawOutage(new Random(seed ^ 0x5a0c3), within));
        faults.AddRange(OperatorFaults.Draw(new Random(seed ^ 0x7e2d3), within));
        if (variant.Watchdogs is not null) faults.AddRange(OperatorFaults.DrawWatchdogDrill(new Random(seed ^ 0x3d09b), within));
        faults.AddRange(StoreFaults.Draw(new Random(seed ^ 0x60d3b), within));
        if (variant.People is not null) faults.AddRange(PeopleFaults.Draw(new Random(seed ^ 0x18e4f), within));
        faults.AddRange(DiskFaults.Draw(new Random(seed ^ 0x44c1d), within));
        if (new Random(seed ^ 0x51717) is var network && network.Next(8) == 0) faults.Add(NetworkFaults.DrawRestart(network, within));
        if (new Random(seed ^ 0x1d7f3) is var tasks && tasks.Next(3) > 0)
        {
            variant = OperationFaults.Vary(variant, tasks);
            faults.AddRange(OperationFaults.Draw(tasks, within, [.. faults]));
        }
        if (new Random(seed ^ 0x4ea17) is var health && health.Next(4) == 0)
        {
            variant = HealthFaults.Vary(variant, seed);
            faults.AddRange(HealthFaults.Draw(health, within));
        }
        if (new Random(seed ^ 0x570b) is var stop && stop.Next(8) == 0) faults.Add(ClusterStopFaults.Draw(stop, within));
        // Protection is turned on only with all members there.
        if (new Random(seed ^ 0x0b5e7) is var observe && observe.Next(2) == 0 && fate == Fate.Healed)
            faults.Add(ObserveFaults.Draw(observe, within));
        return new Plan(seed, variant, safety, core, fate, [.. faults.OrderBy(f => f.At)]);
    }

    /// <summary>A plan of nothing but what healthy hosts must bear: jitter, loss, starvation (case 14), and a switch that restarts.</summary>
    public static Plan OfNoise(int seed, SiteSize? size = null)
    {
        var plan = Plain(seed, size ?? SizeOf(seed));
        var random = new Random(seed ^ 0x5eed);
        var faults = Enumerable.Range(0, 4)
            .Select(_ => Catalogue.Draw(random, 150, k => k.Name is "links jitter" or "agent starved" or "watch silent")).ToList();
        // Every port is down for at least 5 s. Two members that are back sooner take the third port for a pulled cable (decision 0037).
        var restart = NetworkFaults.DrawRestart(random, 100);
        faults.Add(restart with { For = Math.Max(15, restart.For) });
        var noise = plan with
        {
            Fate = Fate.Healed,
            // Who suspects sooner than by default has chosen to pay for it.
            Variant = plan.Variant with { Timers = null },
            Faults = [.. faults.OrderBy(f => f.At)],
        };
        if (plan.Variant.Size == SiteSize.Two) return noise;
        return noise with { Faults = [.. noise.Faults.Select(f => f with { Member = random.Next(plan.Variant.Size.Members) })] };
    }

    /// <summary>The plan as an administrator would write it.</summary>
    public IEnumerable<string> Tell()
    {
        var end = $"host {string.Join(" and ", Others)} is {Fate.ToString().ToLowerInvariant()}, and all else is healed";
        if (Aftermath != Aftermath.None) end += $"; afterwards: {Aftermath}";
        yield return string.Create(CultureInfo.InvariantCulture, $"seed {Seed}: {Variant}; {Safety:0} s, then {end}");
        foreach (var fault in Faults) yield return $"  {fault}";
    }
}

/// <summary>What becomes of the hosts that are not healed.</summary>
public enum Fate
{
    /// <summary>It is healed, too.</summary>
    Healed,

    /// <summary>It has no power.</summary>
    Off,

    /// <summary>It runs, cut off from all healed members and from the chassis.</summary>
    Isolated,

    /// <summary>It hangs.</summary>
    Hung,

    /// <summary>Nothing reaches it: its beats go out, and it hears neither members nor journal. Told by directed stories only.</summary>
    Deafened,

    /// <summary>Its cord is pulled, so that no fence device can bring it back.</summary>
    Unplugged,
}
