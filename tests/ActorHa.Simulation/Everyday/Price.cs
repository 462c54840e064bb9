using System.Collections.Immutable;

namespace ActorHa.Simulation.Everyday;

/// <summary>A worse result that is listed. Its condition uses only the measurements, and never asks the product.</summary>
/// <param name="Name">Its name in the table.</param>
/// <param name="Reason">What happens and why, for the manual.</param>
/// <param name="Covers">Whether it explains a worse result.</param>
public sealed record Price(string Name, string Reason, Func<Comparison, Harm, bool> Covers)
{
    /// <summary>Seconds of silence that the manual says a new site survives.</summary>
    private const double Patience = 10;

    private const double IsolationLimit = 120;
    private const double StartupGrace = 60;

    /// <summary>All of them.</summary>
    public static readonly ImmutableArray<Price> All =
    [
        new(
            "fence",
            "A host that is silent for over 10 s is fenced if that brings a guest back. Its guests restart, a replica loses what its "
            + "`max-data-loss` allows, and those that cannot fail over wait for its boot. With a second link, the same holds for a host "
            + "whose guests have had no network for 2 min (`isolation-limit`) and cannot be moved.",
            IsOfAFence),
        new(
            "majority",
            "Nothing starts without a majority. A host that is up alone waits for a second member.",
            (c, harm) => IsDelay(harm, c.Plain.Hosts[harm.Host].WithoutMajority) && c.Protected.Hosts[harm.Host].Resets == 0),
        new(
            "stays off",
            "A fenced host stays off where powering it on could do harm: if it had no power before its fence, because somebody may be "
            + "working on it, and while the QDevice does not vote. Guests that cannot fail over wait for `actorha power on`.",
            IsLeftOff),
        new(
            "reset",
            "An armed watchdog resets a host that has had no majority for over 60 s, or 10 s with a second link. It also resets one that "
            + "stands still, or has no agent, for over 10 s.",
            IsOfAReset),
        new(
            "boot wait",
            "After a power failure, the first host listens 60 s (`startup-grace`) for the other, which may have "
            + "[gone on alone](safety.md#the-last-host). Without that wait, guests could run twice.",
            IsOfTheBootWait),
    ];

    /// <summary>The first that explains a worse result; null = none.</summary>
    public static Price? For(Comparison comparison, Harm harm) => All.FirstOrDefault(price => price.Covers(comparison, harm));

    private static bool IsDelay(Harm harm, double explained) =>
        harm.Kind == HarmKind.DownLonger && harm.Seconds <= explained + Comparison.Minute;

    private static bool HasFailedOver(Comparison c, int host) =>
        EverydaySite.Guests.Zip(c.Protected.Guests).Any(guest => guest.First.Home == host && guest.Second.HasMoved);

    private static bool WasRightlyFenced(Comparison c, int host) =>
        c.Plain.Hosts[host] is { Silent: > Patience } or { Isolated: > IsolationLimit } && HasFailedOver(c, host);

    private static bool IsOfAReset(Comparison c, Harm harm)
    {
        var host = c.Protected.Hosts[harm.Host];
        var alone = c.Plain.Hosts[harm.Host].WithoutMajority;
        var isBeyondItsTime = alone > (c.Site.HasSecondLink ? Patience : Comparison.Minute) || host.WithoutAgent >= Patience - 1;
        if (host.Resets != 1 || !isBeyondItsTime || !c.Event.BeginsWithAllMembers) return false;
        return harm.Kind == HarmKind.Restart || IsDelay(harm, host.Boot);
    }

    private static bool IsLeftOff(Comparison c, Harm harm)
    {
        var host = c.Protected.Hosts[harm.Host];
        var couldDoHarm = host.Cuts == 0 || c.Protected.IsQDeviceDead;
        if (!host.IsOff || !couldDoHarm || !WasRightlyFenced(c, harm.Host)) return false;
        return harm is { Kind: HarmKind.HostOff } or { Kind: HarmKind.NeedsPerson, Guest.FailsOver: false };
    }

    private static bool IsOfTheBootWait(Comparison c, Harm harm)
    {
        const double Start = 10;
        var haveAllLostPower = c.Plain.Guests.All(guest => guest.UncleanRestarts > 0);
        var explained = c.Plain.Hosts[harm.Host].WithoutMajority + StartupGrace + Start;
        return haveAllLostPower && harm.Kind == HarmKind.DownLonger && harm.Seconds <= explained;
    }

    private static bool IsOfAFence(Comparison c, Harm harm)
    {
        if (!WasRightlyFenced(c, harm.Host)) return false;
        var host = c.Protected.Hosts[harm.Host];
        return harm switch
        {
            { Kind: HarmKind.Restart } => host.Cuts == 1,
            { Kind: HarmKind.LostWrites } => harm.Seconds <= EverydaySite.MaxDataLoss.TotalSeconds,
            { Guest.FailsOver: false } => host.Cuts == 1 && IsDelay(harm, host.Boot),
            _ => false,
        };
    }
}
