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

    /// <summary>All of them.</summary>
    public static readonly ImmutableArray<Price> All =
    [
        new(
            "fence",
            "A host that is silent for over 10 s is fenced if that brings a guest back. Its guests restart, a replica loses what its "
            + "`max-data-loss` allows, and those that cannot fail over wait for its boot.",
            IsOfAFence),
        new(
            "majority",
            "Nothing starts without a majority. A host that is up alone waits for a second member.",
            (c, harm) => IsDelay(harm, c.Plain.Hosts[harm.Host].WithoutMajority)),
    ];

    /// <summary>The first that explains a worse result; null = none.</summary>
    public static Price? For(Comparison comparison, Harm harm) => All.FirstOrDefault(price => price.Covers(comparison, harm));

    private static bool IsDelay(Harm harm, double explained) =>
        harm.Kind == HarmKind.DownLonger && harm.Seconds <= explained + Comparison.Minute;

    private static bool HasFailedOver(Comparison c, int host) =>
        EverydaySite.Guests.Zip(c.Protected.Guests).Any(guest => guest.First.Home == host && guest.Second.HasMoved);

    private static bool WasRightlyFenced(Comparison c, int host) => c.Plain.Hosts[host].Silent > Patience && HasFailedOver(c, host);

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
