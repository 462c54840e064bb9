using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>When a host feeds by echoes, in a dispute, or until its previous agent's deadline, and how the others count.</summary>
public sealed class WatchdogPermissionTests
{
    private static readonly MemberName Third = new("twilight");
    private static readonly WatchdogConfig Dog = new("/dev/watchdog0", Sec(10), false, true);
    private static readonly WatchdogArmed Armed = new(A, I(1), Sec(10), Sec(6), "") { OtherHosts = [B] };
    private static readonly JournalHead Head = new(1, 50, "hash");

    /// <summary>Longer than the wait for <see cref="Armed"/>.</summary>
    private const double AfterWait = 37;

    [Fact]
    public void An_echo_counts_from_the_oldest_heartbeat_that_all_hosts_have_echoed()
    {
        var c = Site(Armed with { OtherHosts = [B, Third] }).As(A);
        Assert.Null(Echoed(Echoes(c, B, sent: 999)).LastWrite);
        Assert.Equal(At(997), Echoed(Echoes(c, Third, sent: 997)).LastWrite);
    }

    [Theory]
    [InlineData(51)]
    [InlineData(49)]
    [InlineData(50 + (1L << 48))]
    public void An_echo_with_another_position_permits_nothing(long position) =>
        Assert.Null(Echoed(Echoes(Site(Armed).As(A), B, sent: 999, position)).LastWrite);

    [Fact]
    public void An_agent_whose_start_is_not_recorded_takes_no_echo() =>
        Assert.Null(Echoed(Echoes(Site(Armed).As(A, run: 2), B, sent: 999)).LastWrite);

    [Fact]
    public void Under_an_arming_from_before_0_7_0_neither_echoes_nor_a_dispute_let_a_host_feed()
    {
        var c = Drilled().And(new WatchdogArmed(A, I(1), Sec(10), Sec(6), "")).As(A);
        Assert.Null(Echoed(Echoes(c, B, sent: 999)).LastWrite);
        Assert.Equal(WatchdogMode.Starve, OrderOf(Disputes(c)).Mode);
    }

    [Fact]
    public void A_host_arms_again_when_all_members_know_the_new_terms()
    {
        var c = Site(Armed with { OtherHosts = [] }).As(A);
        c.Sees(v => v with { Watchdog = new(WatchdogCondition.Live, Sec(10), "") { Identity = "chip" } });
        Assert.Equal([B], Assert.Single(c.Settle().OfType<WatchdogArmed>()).OtherHosts.AsEnumerable());
    }

    [Fact]
    public void A_host_feeds_from_its_dispute_until_it_is_challenged_again()
    {
        var c = Disputes(Site(Armed)).As(A);
        Assert.Equal(WatchdogMode.Feed, OrderOf(c).Mode);
        Assert.Equal(WatchdogMode.Starve, OrderOf(c.And(new FenceChallenged(E(5), A))).Mode);
    }

    [Fact]
    public void A_disputed_request_gives_no_proof_and_the_wait_begins_anew_with_the_challenge()
    {
        var c = Disputes(Site(Armed)).Later(AfterWait).Sees(A, Verdict.Silent, heardAgo: 20);
        Assert.Null(Expired(c));
        Assert.IsType<FenceChallenged>(Assert.Single(EndOfDispute(c)!.Events));
        Assert.Null(Expired(c.And(new FenceChallenged(E(5), A)).Later(AfterWait - 2)));
        Assert.Contains(Expired(c.Later(2))!.Events, e => e is HostFenced);
    }

    [Fact]
    public void A_power_off_that_overtakes_a_dispute_ends_it_by_a_challenge()
    {
        var c = Disputes(Site(Armed)).And(Switches(A, B)).Later(AfterWait).Sees(A, Verdict.PoweredOff, heardAgo: AfterWait);
        Assert.Null(Expired(c));
        Assert.IsType<FenceChallenged>(Assert.Single(EndOfDispute(c)!.Events));
    }

    [Fact]
    public void A_host_without_an_armed_device_ends_the_dispute_once_the_other_is_silent()
    {
        var c = Disputes(Site(Armed)).And(new FencingDisarmed(A, "")).Later(AfterWait);
        Assert.Null(EndOfDispute(c.Sees(A, Verdict.Alive)));
        Assert.Contains(c.Sees(A, Verdict.Silent, heardAgo: 20).Settle(), e => e is FenceChallenged);
    }

    [Fact]
    public void A_host_that_the_arming_does_not_name_gives_no_proof()
    {
        static Decision? After(WatchdogArmed armed) => Expired(Site(armed).And(Asks(A, B)).Later(AfterWait).Sees(A, Verdict.Silent));
        Assert.NotNull(After(Armed));
        Assert.Null(After(Armed with { OtherHosts = [Third] }));
    }

    [Fact]
    public void The_wait_counts_from_when_the_request_was_published()
    {
        var bench = new EngineBench(Line(), B).Quorate().Reads();
        bench.Journal.Add(W, Asks(A, W));
        var request = bench.Reads().Mind.State.Index;
        Assert.Equal(At(0), bench.Mind.View.Published.Of(request, never: At(0)));
        Assert.Equal(bench.Hear(new DecisionTick(), 30).Now, bench.Mind.View.Published.Of(request, never: At(0)));

        var c = Site(Armed).And(Asks(A, B)).Later(AfterWait).Sees(A, Verdict.Silent);
        Assert.Null(Expired(c.Sees(v => v with { Published = LearnedAt.Nothing.Add(c.Index, v.Now - Sec(7)) })));
    }

    [Fact]
    public void A_new_agent_feeds_until_the_old_deadline_unless_it_arms_anew()
    {
        var context = new DecisionContext(Site(Armed).As(A, run: 2).View with { InheritedFeedUntil = At(1060) });
        var publisher = new WatchdogOrderPublisher(context);
        WatchdogOrder OrderFor(Case c, JournalEntry? pendingEntry = null)
        {
            var effects = context.BeginRun(At(1000));
            publisher.Publish(c.State, pendingEntry);
            return effects.OfType<HoldWatchdog>().Single().Order;
        }

        var c = Site(Armed);
        Assert.Equal(At(1060), OrderFor(c).Until);
        // The engine sends the new arming in the step in which it applies the disarming, so no order lies between them.
        Assert.False(OrderFor(c.And(new WatchdogDisarmed(A, I(1), "")), Line().Entry(A, Armed)).MayFeed(At(1000)));
    }

    private static void WithDog(World.Site.Builder b)
    {
        foreach (var host in b.Hosts.Keys.ToList()) b.Hosts[host] = b.Hosts[host] with { Watchdog = Dog };
    }

    private static JournalLine Line() => new JournalLine().Add(B, Configures(WithDog), Joins(A), Admits(A), Joins(B), Admits(B));

    private static Case Drilled() => Case.TheSite(WithDog).With(s =>
        s.With(A, h => h with { WatchdogDrilled = new(new(Dog.Device, "chip", Sec(10), Sec(10), h.Macs), Sec(10), 1) }));

    private static Case Site(WatchdogArmed armed) => Drilled().And(armed);

    private static Case Disputes(Case c) => c.And(Asks(A, B), Switches(A, B), new FenceDisputed(E(5), A));

    private static Case Echoes(Case c, MemberName host, double sent, long position = 50) => c.Sees(v =>
        v with { Peers = v.Peers.SetItem(host, Hears(Verdict.Alive, v.Now, At(sent)) with { EchoPosition = position }) });

    private static WatchdogFeed Echoed(Case c) => WatchdogFeed.Empty.Echoed(c.State, c.View, Head);

    private static WatchdogOrder OrderOf(Case c) => WatchdogFeed.Empty.Appended(c.View.Now).Order(c.State, c.View, arming: null);

    private static Decision? EndOfDispute(Case c) => WatchdogDisputes.End(c.State, c.View, new());

    private static Decision? Expired(Case c) => WatchdogRules.ProveReset(c.State, c.View, new());
}
