namespace ActorHa.Simulation.Everyday;

/// <summary>
/// The prices of the everyday table for a run with several events, which may overlap. No event can then say what may be paid, so each
/// price is allowed for what the run has measured, and the bounds add up. A reset's and a loss's own checks judge their causes.
/// </summary>
internal static class SeveralEvents
{
    private const double StartupGrace = 60;

    /// <summary>So many fences put a host into quarantine.</summary>
    private const int MaxFences = 3;

    /// <summary>Whether the prices explain a worse result.</summary>
    public static bool Cover(Comparison c, Harm harm)
    {
        if (c.Protected.Hosts.Any(host => host.Cuts > host.Silences)) return false;
        var guest = harm.Guest is null ? null : c.Protected.Guests[EverydaySite.Guests.IndexOf(harm.Guest)];
        return harm.Kind switch
        {
            HarmKind.Restart => guest!.HasMoved || c.Protected.Hosts[harm.Host] is not { Cuts: 0, Resets: 0 },
            HarmKind.LostWrites => guest!.HasMoved && harm.Seconds <= EverydaySite.MaxDataLoss.TotalSeconds,
            HarmKind.Unreplicated => guest is { HasMoved: true, LostWrites: > 0 } || c.Protected.EndsWithoutMajority,
            HarmKind.HostOff => MayStayOff(c, harm.Host),
            HarmKind.NeedsPerson => MayStayDown(c, harm, guest!),
            HarmKind.DownLonger => harm.Seconds <= ExplainedDelay(c, harm, guest!),
            _ => false,
        };
    }

    /// <summary>The price "stays off", and a quarantine.</summary>
    private static bool MayStayOff(Comparison c, int host) =>
        c.Protected.EndsWithoutQDevice || c.Protected.EndsWithoutMajority || c.Protected.Hosts[host].Cuts >= MaxFences;

    private static bool MayStayDown(Comparison c, Harm harm, GuestOutcome guest)
    {
        var waitsForHostThatIsOff = c.Protected.Hosts.Index().Any(host => host.Item.IsOff && MayStayOff(c, host.Index));
        var wasGivenAway = guest.HasMoved || c.Protected.Hosts[harm.Host].Cuts > 0;
        return waitsForHostThatIsOff || c.Protected.EndsWithoutMajority || (wasGivenAway && OfOtherHost(c, harm).NeedsPerson);
    }

    private static double ExplainedDelay(Comparison c, Harm harm, GuestOutcome guest)
    {
        var hosts = c.Protected.Hosts;
        var wait = c.Site.HasReplicas ? EverydaySite.WaitForHost.TotalSeconds : 0;
        var ofFences = hosts.Sum(host => (host.Cuts + host.Resets) * (host.Boot + SiteControls.GuestBoot + Comparison.Minute + wait));
        var ofBoots = hosts.Sum(host => host.Boots) * StartupGrace;
        var ofOtherHost = guest.HasMoved ? OfOtherHost(c, harm).Down + SiteControls.GuestBoot : 0;
        return Comparison.Minute + ofFences + ofBoots + ofOtherHost + hosts.Max(host => host.WithoutMajority) + c.Protected.WithoutAPart;
    }

    /// <summary>A guest that has failed over shares the fate of the other host's guest on the plain site.</summary>
    private static GuestOutcome OfOtherHost(Comparison c, Harm harm) =>
        EverydaySite.Guests.Zip(c.Plain.Guests).First(guest => guest.First.Home != harm.Host).Second;
}
