using System.Collections.Immutable;
using System.Text.RegularExpressions;
using ActorHa.Core;
using static ActorHa.Simulation.Everyday.SiteControls;

namespace ActorHa.Simulation.Everyday;

/// <summary>A fault that nobody repairs. The reference sites' single events are played again ten minutes after it.</summary>
/// <param name="Name">Its row in the manual.</param>
/// <param name="Alarm">The alarm that people must have got by then; null if that comes from a monitor that the simulator lacks.</param>
/// <param name="Member">The number of the member that this alarm is about.</param>
/// <param name="Inflict">Causes it, and can be repeated.</param>
public sealed partial record Damage(string Name, AlarmKind? Alarm, int Member, Action<SiteControls> Inflict)
{
    /// <summary>The time from the fault to the event.</summary>
    public const int SecondsBeforeEvent = 600;

    /// <summary>All of them. A full system disk ends the etcd on it, which then cannot start.</summary>
    public static readonly ImmutableArray<Damage> All =
    [
        new("the direct cable", AlarmKind.LinkBroken, 0, controls => controls.CutDirectCable())
        {
            WithoutThePart = site => site.HasSecondLink ? site with { HasSecondLink = false } : null,
        },
        OfAVoter("the witness", AlarmKind.NoTolerance, Witness, controls => controls.Machine(Witness).Supply.SetCord(isIn: false)),
        OfAVoter("the witness's etcd", AlarmKind.EtcdSilent, Witness, controls => controls.EndEtcd(Witness)),
        OfTheEvidence("the witness's etcd, for 50 s in each minute", controls => controls.KeepCrashingEtcd(Witness)),
        OfTheEvidence("the speed of the witness's disk", controls => controls.SlowDisk(Witness)),
        new("the QDevice", Alarm: null, Witness, controls => controls.World.Corosync.IsQDeviceDead = true)
        {
            MayPay = prices => prices | Prices.StaysOff,
        },
        new("a fence device", AlarmKind.NotProtected, 0, controls => controls.Machine(0).BmcIsDead = true)
        {
            // The watchdog does the fencing.
            MayPay = prices => prices | (prices.HasFlag(Prices.Fence) ? Prices.Reset : Prices.None),
        },
        OfAVoter("all space on a system disk", AlarmKind.EtcdSilent, 0, controls => controls.EndEtcd(0)) with
        {
            // Only its etcd shows that a host lives while its agent is down.
            MayPay = prices => WithoutAVoter(prices) | (prices.HasFlag(Prices.Reset) ? Prices.Fence : Prices.None),
        },
    ];

    /// <summary>The seconds within which people must have got that alarm.</summary>
    public const int MailedWithin = 360;

    /// <summary>The site as it would be without this part, whose prices apply; null if it does not have the part.</summary>
    public Func<EverydaySite, EverydaySite?> WithoutThePart { get; init; } = site => site;

    /// <summary>What an event may cost after it, from what that event may cost that site.</summary>
    public Func<Prices, Prices> MayPay { get; init; } = prices => prices;

    /// <summary>A site's single events after this fault. Of events that differ only in their lengths, the longest is played.</summary>
    public IEnumerable<EverydayEvent> EventsOn(EverydaySite site)
    {
        if (!site.IsReference || WithoutThePart(site) is not { } smaller) return [];
        return EverydayEvent.On(smaller)
            .Where(happening => !happening.HasSecondFault)
            .GroupBy(happening => (happening.Group, Numbers().Replace(happening.Name, "")))
            .Select(lengths => After(lengths.Last()));
    }

    /// <summary>A site with two voters arms no watchdog, and loses its majority with either.</summary>
    private static Damage OfAVoter(string name, AlarmKind alarm, int member, Action<SiteControls> inflict) =>
        new(name, alarm, member, inflict) { WithoutThePart = site => site with { HasWatchdogs = false }, MayPay = WithoutAVoter };

    /// <summary>Only a watchdog depends on a voter that works now and then, or slowly.</summary>
    private static Damage OfTheEvidence(string name, Action<SiteControls> inflict) =>
        OfAVoter(name, AlarmKind.EtcdSilent, Witness, inflict) with
        {
            WithoutThePart = site => site.HasWatchdogs ? site with { HasWatchdogs = false } : null,
        };

    private static Prices WithoutAVoter(Prices prices) => (prices & ~Prices.Reset) | Prices.Majority;

    private EverydayEvent After(EverydayEvent happening) => happening with
    {
        Name = $"after the loss of {Name}, {happening.Name}",
        Damage = this,
        MayPay = MayPay(happening.MayPay),
        StartsWithin = null,
        Play = controls =>
        {
            controls.KeepFault(Inflict);
            controls.After(SecondsBeforeEvent, () => happening.Play(controls));
        },
    };

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Numbers();
}
