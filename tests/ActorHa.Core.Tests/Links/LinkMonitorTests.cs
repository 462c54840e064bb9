using ActorHa.Core.Wire;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Which link rainbowdash uses for its connections to applejack.</summary>
public sealed class LinkMonitorTests
{
    private const string Main = LinkConfig.Main, Second = World.Network.Second;

    private readonly LinkMonitor _monitor = new(LinkPlan.Of(World.Site.Config(b => b.OnSecondLink.AddRange([A, B]))), B, [A, W], At(0));
    private Beat _beat = new() { Sender = WireName.Of(A), Boot = Guid.NewGuid() };

    [Fact]
    public void Connections_leave_a_silent_main_link_at_once_and_return_when_it_has_worked_for_a_while()
    {
        Assert.Equal(Main, Beats(4, Main, Second));
        Assert.Equal(Second, Beats(0.4, Second));
        Assert.Equal(BeatHealth.GuestLinkLost | BeatHealth.MainUnheard, _monitor.View.FlagsFor(A));
        Assert.Equal(Second, Beats(2, Main, Second));
        Assert.Equal(Main, Beats(2, Main, Second));
    }

    [Fact]
    public void Connections_also_leave_a_main_link_on_which_only_the_peer_hears_nothing()
    {
        Beats(4, Main, Second);
        _beat.Health = BeatHealth.MainUnheard;
        Assert.Equal(Second, Beats(0.1, Main, Second));
    }

    [Fact]
    public void A_peer_that_falls_silent_changes_no_route()
    {
        Beats(4, Main, Second);
        Beats(0.1, Second);
        Assert.Equal(Main, Beats(5));
        Beats(1, Second);
        Assert.Equal(Second, Beats(5));
    }

    [Fact]
    public void A_member_that_hears_nobody_changes_no_route_and_reports_no_lost_link() =>
        Assert.Equal((null, false), (Beats(5), _monitor.View.HasLostGuestLink));

    [Fact]
    public void A_heartbeat_that_is_replayed_does_not_keep_a_link_up() =>
        Assert.Equal((Main, false), (Beats(4, Main, Second), _monitor.Heard(Main, _beat, At(5))));

    [Fact]
    public void A_cable_that_only_receives_is_a_lost_link()
    {
        Beats(4, Main, Second);
        Assert.False(_monitor.View.HasLostGuestLink);

        _beat.Health = BeatHealth.MainUnheard;
        Beats(0.1, Main, Second);

        Assert.True(_monitor.View.HasLostGuestLink);
    }

    [Fact]
    public void A_peer_that_is_only_on_a_failed_link_gets_a_grace_period_from_its_return()
    {
        bool IsInGrace(MemberName peer) => _monitor.View.MayHaveBeenCutOffWith(peer, At(4), At(_beat.Sequence / 10.0), Sec(45));
        Beats(4, Main, Second);

        Beats(100, Second);
        Assert.Equal((true, false), (IsInGrace(W), IsInGrace(A)));
        Beats(44, Main, Second);
        Assert.True(IsInGrace(W));
        Beats(2, Main, Second);
        Assert.False(IsInGrace(W));
    }

    [Fact]
    public void A_new_agent_relies_on_a_link_only_after_it_has_heard_a_peer_there_for_some_seconds()
    {
        Beats(10, Main);
        Beats(2, Main, Second);
        Assert.True(HasSecondFailed);
        Beats(4, Main, Second);
        Assert.False(HasSecondFailed);
    }

    [Fact]
    public void A_link_fails_after_a_minute_in_all_and_is_repaired_after_ten_without_a_break()
    {
        Beats(40, Main);
        Beats(300, Main, Second);
        Assert.False(HasSecondFailed);
        Beats(25, Main);
        Assert.True(HasSecondFailed);

        Beats(595, Main, Second);
        Assert.True(HasSecondFailed);
        Beats(10, Main, Second);
        Assert.False(HasSecondFailed);
    }

    [Fact]
    public void A_peer_that_is_silent_on_all_links_makes_none_fail()
    {
        Beats(6, Main, Second);
        Beats(300);
        Beats(1, Main);
        Assert.False(HasSecondFailed);
    }

    private bool HasSecondFailed => !_monitor.View.Paths.Single(path => path.Link == Second).IsReliable;

    private string? Beats(double seconds, params string[] links)
    {
        for (var i = 0; i < Math.Round(seconds * 10); i++)
        {
            var now = At(++_beat.Sequence / 10.0);
            _beat.ClearSightings();
            _beat.TryAddSighting(new(WireName.Of(B), 0, I(1), _beat.Sequence, AgeMs: 50));
            foreach (var link in links) _monitor.Heard(link, _beat, now);
            _monitor.Look(now);
        }
        return _monitor.View.Routes.GetValueOrDefault(A);
    }
}
