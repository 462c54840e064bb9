using System.Collections.Immutable;

namespace ActorHa.Simulation.Everyday;

/// <summary>The prices that an event can name.</summary>
[Flags]
public enum Prices
{
    /// <summary>No result may be worse.</summary>
    None = 0,

    /// <summary>A host is silent beyond its timer.</summary>
    Fence = 1,

    /// <summary>A host is up alone.</summary>
    Majority = 2,

    /// <summary>A host boots after a power failure, and does not hear the other.</summary>
    BootWait = 4,

    /// <summary>A host stands still, has no agent, or is cut off, for longer than its watchdog allows.</summary>
    Reset = 8,

    /// <summary>A host is fenced in one of the cases in which <c>restore</c> must not power it on.</summary>
    StaysOff = 16,

    /// <summary>The outlet of a host that was shut down cleanly is cut. The host boots late, but it must boot.</summary>
    OffUntilTheOthersBoot = 32,

    /// <summary>A host is not back within the time for which its replicated guests wait.</summary>
    Loss = 64,

    /// <summary>Several events overlap. See <see cref="SeveralEvents"/>.</summary>
    Several = 128,
}

/// <summary>
/// A worse result that is accepted. The event says whether it may be paid, and the price says only how much it covers. Its bounds use
/// the run's own measurements, and never ask the product.
/// </summary>
/// <param name="Name">Its name in the table.</param>
/// <param name="Reason">What happens and why, for the manual.</param>
/// <param name="Covers">Whether the event names it, and a worse result is within its bounds.</param>
public sealed record Price(string Name, string Reason, Func<Comparison, Harm, bool> Covers)
{
    private const double StartupGrace = 60;

    /// <summary>All of them.</summary>
    public static readonly ImmutableArray<Price> All =
    [
        new(
            "fence",
            "A host that is silent for over 10 s, or 30 s with replicas, is fenced if that brings a guest back. Its guests restart, and "
            + "those that cannot fail over wait for its boot. With a second link, the same holds for a host whose guests have had no "
            + "network for 2 min (`isolation-limit`) and cannot be moved.",
            (c, harm) => MayPay(c, Prices.Fence) && IsOfOneFailover(c, harm)),
        new(
            "wait",
            "A replicated guest waits up to 3 min from the power-on for its fenced host to boot, because it then loses no write. It "
            + "restarts, and is back no sooner than that host.",
            (c, harm) => MayPay(c, Prices.Fence) && c.Site.HasReplicas && IsOfTheWait(c, harm)),
        new(
            "loss",
            "If its host is not back within those 3 min, a guest starts on its replica. It loses the writes since the last run of its job.",
            (c, harm) => MayPay(c, Prices.Loss) && IsOfOneLoss(c, harm)),
        new(
            "no room",
            "Those writes stay on the old host. If its pool has no room to keep them beside a whole replica, the guest is not replicated "
            + "until [you make room or discard them](replication.md#the-old-host-returns).",
            (c, harm) => MayPay(c, Prices.Loss) && IsOfUnsentWrites(c, harm)),
        new(
            "majority",
            "Nothing starts or fails over without a majority. A host that is up alone waits for a second member.",
            (c, harm) => MayPay(c, Prices.Majority) && IsOfALostMajority(c, harm)),
        new(
            "stays off",
            "While the QDevice does not vote, a fenced host is powered on a minute later, or not at all. Guests that cannot fail over, "
            + "or whose replica is too old, wait for it. If ActorHa has cut the outlet of a host that was shut down cleanly, that host "
            + "boots only after the other has booted again.",
            (c, harm) => (MayPay(c, Prices.StaysOff) && IsOfAHostLeftOff(c, harm))
                || (MayPay(c, Prices.OffUntilTheOthersBoot) && IsOfALateBoot(c, harm))),
        new(
            "reset",
            "An armed watchdog resets a host that stands still, or has no agent, for over 10 s. With one link, it also resets a host "
            + "that has had no majority for over 60 s. With two, 16 s without the other host and the witness are enough.",
            (c, harm) => MayPay(c, Prices.Reset) && IsOfOneReset(c, harm)),
        new(
            "boot wait",
            "After a power failure, the first host listens 60 s (`startup-grace`) for the other, which may have "
            + "[gone on alone](internals/safety.md#the-last-host). Without that wait, guests could run twice.",
            (c, harm) => MayPay(c, Prices.BootWait) && IsOfTheBootWait(c, harm)),
    ];

    private static readonly Price OfSeveralEvents =
        new("several", "The sum of the others.", (c, harm) => MayPay(c, Prices.Several) && SeveralEvents.Cover(c, harm));

    /// <summary>The first that explains a worse result; null = none.</summary>
    public static Price? For(Comparison comparison, Harm harm) =>
        All.Append(OfSeveralEvents).FirstOrDefault(price => price.Covers(comparison, harm));

    private static bool MayPay(Comparison c, Prices price) => c.Event.MayPay.HasFlag(price);

    private static bool IsDelay(Harm harm, double explained) =>
        harm.Kind == HarmKind.DownLonger && harm.Seconds <= explained + Comparison.Minute;

    /// <summary>The time of the guest's own boot, if only the site with ActorHa has to pay it.</summary>
    private static double ExtraBoot(Comparison c, Harm harm)
    {
        if (harm.Guest is null) return 0;
        var guest = EverydaySite.Guests.IndexOf(harm.Guest);
        return c.Protected.Guests[guest].Restarts > c.Plain.Guests[guest].Restarts ? SiteControls.GuestBoot : 0;
    }

    private static bool HasFailedOver(Comparison c, int host) =>
        EverydaySite.Guests.Zip(c.Protected.Guests).Any(guest => guest.First.Home == host && guest.Second.HasMoved);

    private static bool IsOfOneFailover(Comparison c, Harm harm) =>
        HasFailedOver(c, harm.Host) && IsOfOneFence(c, harm, waitsForBoot: harm.Guest is { FailsOver: false });

    private static bool IsOfOneFence(Comparison c, Harm harm, bool waitsForBoot)
    {
        var host = c.Protected.Hosts[harm.Host];
        if (host is not { Cuts: 1, Resets: 0 }) return false;
        var hostBoot = waitsForBoot ? host.Boot : 0;
        return harm.Kind == HarmKind.Restart || IsDelay(harm, hostBoot + ExtraBoot(c, harm));
    }

    private static bool IsOfTheWait(Comparison c, Harm harm)
    {
        if (harm.Kind != HarmKind.NoHelp) return IsOfOneFence(c, harm, waitsForBoot: true);
        var untilStart = harm.Seconds - SiteControls.GuestBoot;
        return untilStart <= EverydaySite.WaitForHost.TotalSeconds + Comparison.Minute;
    }

    private static bool IsOfALostMajority(Comparison c, Harm harm) => harm.Kind == HarmKind.NoHelp
        ? c.Plain.Hosts[1 - harm.Host].WithoutMajority > 0
        : IsDelay(harm, c.Plain.Hosts[harm.Host].WithoutMajority);

    private static bool IsOfOneLoss(Comparison c, Harm harm) =>
        harm.Kind == HarmKind.LostWrites && HasFailedOver(c, harm.Host) && harm.Seconds <= EverydaySite.MaxDataLoss.TotalSeconds;

    private static bool IsOfUnsentWrites(Comparison c, Harm harm) =>
        harm is { Kind: HarmKind.Unreplicated, Guest: { } guest }
        && c.Protected.Guests[EverydaySite.Guests.IndexOf(guest)] is { HasMoved: true, LostWrites: > 0 };

    private static bool IsOfOneReset(Comparison c, Harm harm)
    {
        var host = c.Protected.Hosts[harm.Host];
        if (host.Resets != 1) return false;
        return harm.Kind == HarmKind.Restart || IsDelay(harm, host.Boot + ExtraBoot(c, harm));
    }

    private static bool IsOfAHostLeftOff(Comparison c, Harm harm)
    {
        var host = c.Protected.Hosts[harm.Host];
        var waitsForHost = harm.Guest is { FailsOver: false } || c.Site.HasReplicas;
        if (host.IsOff) return harm.Kind == HarmKind.HostOff || (harm.Kind == HarmKind.NeedsPerson && waitsForHost);
        return host.Cuts <= 1 && waitsForHost && IsDelay(harm, Comparison.Minute + (host.Cuts * host.Boot) + ExtraBoot(c, harm));
    }

    private static bool IsOfALateBoot(Comparison c, Harm harm)
    {
        var staysWithFirstHost = harm.Host == c.Event.FirstToShutDown && harm.Guest is { FailsOver: false };
        return staysWithFirstHost && IsDelay(harm, StartupGrace + c.Protected.Hosts[harm.Host].Boot);
    }

    private static bool IsOfTheBootWait(Comparison c, Harm harm)
    {
        const double Start = 10;
        var explained = c.Plain.Hosts[harm.Host].WithoutMajority + StartupGrace + Start;
        return harm.Kind == HarmKind.DownLonger && harm.Seconds <= explained;
    }
}
