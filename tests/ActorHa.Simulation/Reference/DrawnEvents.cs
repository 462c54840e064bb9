using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Simulation.Everyday;
using ActorHa.World;
using static ActorHa.Simulation.Everyday.SiteControls;

namespace ActorHa.Simulation.Reference;

/// <summary>Two or three everyday events with random gaps and lengths, perhaps after a lasting fault. Nobody attends.</summary>
internal static class DrawnEvents
{
    private const string FalseNoLoad = "link drops, and the meter shows no load for a moment";

    /// <summary>An event begins at a member, and lasts for so many seconds.</summary>
    private static readonly (string Name, Action<SiteControls, int, double> Play)[] Kinds =
    [
        ("link drops", (site, member, seconds) => site.DropLink(member, seconds)),
        ("stalls", (site, member, seconds) => site.Stall(member, seconds)),
        ("agent crashes", (site, member, seconds) => site.CrashAgent(member, seconds)),
        ("switch restarts", (site, member, seconds) => site.RestartSwitch(member, seconds)),
        ("fence device restarts", (site, member, seconds) => site.For(seconds, isDead => site.Machine(member % 2).BmcIsDead = isDead)),
        ("storage restarts", (site, _, seconds) => site.StopStorage(seconds)),
        ("QDevice stops", (site, _, seconds) => site.For(seconds, isDead => site.World.Corosync.IsQDeviceDead = isDead)),
        ("etcd is down", (site, member, seconds) => site.StopEtcd(member, seconds)),
        ("power fails", (site, late, seconds) => site.FailPower(member => member == late ? 2 * seconds : seconds)),
        ("reboots cleanly", (site, member, _) => IfUp(site, member, () => site.Reboot(member, member == Witness ? WitnessBoot : HostBoot))),
        ("crashes and reboots", (site, member, _) => IfUp(site, member, () => site.Crash(member))),
        ("hangs", (site, member, _) => site.Machine(member % 2).Freeze(kernelLives: false)),
        ("loses its cord", (site, member, seconds) => site.PullCord(member, seconds)),
        (FalseNoLoad, DropLinkUnderNoLoad),
    ];

    /// <summary>The failures of hosts are drawn more often.</summary>
    private static readonly string[] Drawn =
        [.. Kinds.Select(kind => kind.Name), "link drops", "hangs", "loses its cord", "loses its cord"];

    /// <summary>The events of a run. A lasting fault comes first, under its name in the everyday table.</summary>
    public static ImmutableArray<Fault> Draw(EverydaySite site, Random dice)
    {
        var events = ImmutableArray.CreateBuilder<Fault>();
        var at = 0.0;
        var damages = Damage.All.Where(damage => damage.WithoutThePart(site) is not null).ToList();
        if (dice.Next(site.HasWatchdogs ? 3 : 2) > 0)
        {
            events.Add(new(at, damages[dice.Next(damages.Count)].Name, Member: 0, For: 0, Salt: 0));
            at = 120 + UpToOneOf(10, 90);
        }

        var unsuited = site.HasSharedStorage ? FalseNoLoad : "storage restarts";
        var kinds = Drawn.Where(kind => kind != unsuited).ToList();
        for (var left = 2 + dice.Next(2); left > 0; left--)
        {
            events.Add(new(at, kinds[dice.Next(kinds.Count)], dice.Next(5) / 2, 0.5 + UpToOneOf(3, 12, 40, 40, 150, 400), Salt: 0));
            at += UpToOneOf(2, 15, 60, 150, 300);
        }
        return events.ToImmutable();

        double UpToOneOf(params double[] limits) => Math.Round(dice.NextDouble() * limits[dice.Next(limits.Length)], 1);
    }

    /// <summary>All these events as one.</summary>
    /// <exception cref="StoryException">One of them is not known.</exception>
    public static EverydayEvent Together(IReadOnlyList<Fault> events)
    {
        var steps = events.Select(one => (one.At, Play: StepOf(one))).ToList();
        return new("", "the drawn events", controls => steps.ForEach(step => controls.After(step.At, () => step.Play(controls))))
        {
            MayPay = Prices.Several,
        };
    }

    private static Action<SiteControls> StepOf(Fault one)
    {
        if (Damage.All.FirstOrDefault(damage => damage.Name == one.Kind) is { } damage) return site => site.KeepFault(damage.Inflict);
        var play = Array.Find(Kinds, kind => kind.Name == one.Kind).Play ?? throw new StoryException($"there is no event \"{one.Kind}\"");
        return site =>
        {
            site.World.Say("event", $"{site.Machine(one.Member).Name}: {one.Kind} ({one.For} s)");
            play(site, one.Member, one.For);
        };
    }

    private static void DropLinkUnderNoLoad(SiteControls site, int member, double seconds)
    {
        site.DropLink(member, seconds);
        site.For(0.6, isWrong => site.World.Chassis.Odd = isWrong ? Power.NoLoad : null);
    }

    private static void IfUp(SiteControls site, int member, Action play)
    {
        if (site.Machine(member) is { Runs: true, Booted: true }) play();
    }
}
