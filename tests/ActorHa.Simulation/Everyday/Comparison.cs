namespace ActorHa.Simulation.Everyday;

/// <summary>The ways in which a site can be worse off with ActorHa.</summary>
public enum HarmKind
{
    /// <summary>A guarantee was broken.</summary>
    Breach,

    /// <summary>A guest needs a person, and would not without ActorHa.</summary>
    NeedsPerson,

    /// <summary>A host stays off that would be on.</summary>
    HostOff,

    /// <summary>A guest has lost completed writes.</summary>
    LostWrites,

    /// <summary>A guest was restarted that would have kept running, or more often without a shutdown.</summary>
    Restart,

    /// <summary>A guest was down for over a minute longer.</summary>
    DownLonger,

    /// <summary>A failed host's guest is not back sooner, and no person was called at once.</summary>
    NoHelp,

    /// <summary>A failed host's guest starts later than the manual promises.</summary>
    StartsLate,

    /// <summary>Both hosts are back, but a guest has no replica, or its job stays disabled.</summary>
    Unreplicated,

    /// <summary>A person is called although waiting helps, or is advised to recover a cluster that is running.</summary>
    WrongAdvice,

    /// <summary>Nobody is told of a guest that is down or of a lasting fault, or "resolved" is false.</summary>
    WrongMessage,
}

/// <summary>One worse result.</summary>
/// <param name="Kind">What is worse.</param>
/// <param name="Host">The number of the host, or of the guest's own host.</param>
/// <param name="Guest">The guest; null if it is about no guest.</param>
/// <param name="Text">The result as a sentence.</param>
/// <param name="Seconds">How much time or how many writes were lost.</param>
public sealed record Harm(HarmKind Kind, int Host, EverydayGuest? Guest, string Text, double Seconds = 0);

/// <summary>One event on one site, with and without ActorHa.</summary>
public sealed record Comparison(EverydaySite Site, EverydayEvent Event, Outcome Protected, Outcome Plain)
{
    /// <summary>Seconds for which a guest may be down longer, and within which a person is to be called.</summary>
    public const double Minute = 60;

    /// <summary>What the protected cluster has said.</summary>
    public IReadOnlyList<string> Story { get; init; } = [];

    /// <summary>Each worse result, with the reason under which it is listed; null = it is not listed.</summary>
    public IEnumerable<(Harm Harm, Price? Price)> Worse => Harms().Select(harm => (harm, Price.For(this, harm)));

    /// <summary>Whether any worse result is not listed.</summary>
    public bool Fails => Worse.Any(worse => worse.Price is null);

    /// <summary>Whether some guest is back clearly sooner.</summary>
    public bool IsBetter => Protected.Guests.Zip(Plain.Guests).Any(guest => IsSooner(guest.First, guest.Second));

    /// <summary>Plays the event twice.</summary>
    public static Comparison Of(EverydaySite site, EverydayEvent happening)
    {
        var run = new EverydayRun(site);
        var outcome = run.PlayProtected(happening);
        if (outcome.Breach is null) outcome.WrongAdvice ??= AdviceCheck.OfCalls(site, happening, outcome);
        return new(site, happening, outcome, new EverydayRun(site).PlayPlain(happening, outcome.Seconds)) { Story = run.Story };
    }

    /// <summary>Plays the event on a site that is set up already, and then without ActorHa.</summary>
    internal static Comparison Of(EverydaySite site, EverydayEvent happening, World.WorldModel world, Watching.SiteWatch watch)
    {
        var outcome = new EverydayRun(site, world).PlayProtected(happening, watch);
        return new(site, happening, outcome, new EverydayRun(site).PlayPlain(happening, outcome.Seconds));
    }

    private static bool IsSooner(GuestOutcome with, GuestOutcome without) => with.Down < without.Down - 10;

    private IEnumerable<Harm> Harms()
    {
        if (Protected.Breach is { } breach) return [new(HarmKind.Breach, 0, null, breach)];
        var ofSite =
            from host in Protected.Hosts.Index()
            where host.Item.IsOff && !Plain.Hosts[host.Index].IsOff
            select new Harm(HarmKind.HostOff, host.Index, null, $"{host.Item.Name} stays off");
        if (Protected.WrongAdvice is { } advice) ofSite = ofSite.Append(new(HarmKind.WrongAdvice, 0, null, advice));
        if (Protected.WrongMessage is { } message) ofSite = ofSite.Append(new(HarmKind.WrongMessage, 0, null, message));
        return ofSite.Concat(EverydaySite.Guests.SelectMany((guest, i) => HarmsOf(guest, Protected.Guests[i], Plain.Guests[i])));
    }

    private IEnumerable<Harm> HarmsOf(EverydayGuest guest, GuestOutcome with, GuestOutcome without)
    {
        var mustHelp = Event.FailedHost == guest.Home && (guest.FailsOver || with.NeedsPerson);
        var hasHelped = IsSooner(with, without) || with.CalledAfter <= Minute;
        if (mustHelp && !hasHelped) yield return Of(HarmKind.NoHelp, "is not back sooner, and nobody is called", with.Down);
        var untilStart = with.Down - SiteControls.GuestBoot;
        if (mustHelp && guest.FailsOver && untilStart > Event.StartsWithin)
            yield return Of(HarmKind.StartsLate, $"starts after {untilStart:0} s");
        if (with.IsLeftUnreplicated) yield return Of(HarmKind.Unreplicated, "is not replicated again");
        if (with.LostWrites > without.LostWrites)
            yield return Of(HarmKind.LostWrites, $"loses {with.LostWrites} s of writes", with.LostWrites);
        if (without.NeedsPerson) yield break;

        var longer = with.Down - without.Down;
        if (with.NeedsPerson) yield return Of(HarmKind.NeedsPerson, "needs a person");
        else if (longer > Minute) yield return Of(HarmKind.DownLonger, $"is down {longer:0} s longer", longer);

        var handOvers = Event.FirstToShutDown == guest.Home && guest.FailsOver ? 1 : 0;
        var bootsMoreOften = with.Restarts > without.Restarts + handOvers;
        var crashesMoreOften = with.UncleanRestarts > without.UncleanRestarts;
        if (bootsMoreOften || crashesMoreOften) yield return Of(HarmKind.Restart, "is restarted");

        Harm Of(HarmKind kind, string what, double seconds = 0) => new(kind, guest.Home, guest, $"{guest.Name} {what}", seconds);
    }
}
