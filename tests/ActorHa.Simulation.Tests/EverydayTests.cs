using ActorHa.Core;
using ActorHa.Simulation.Everyday;
using ActorHa.World;

namespace ActorHa.Simulation.Tests;

/// <summary>The comparison can fail: an event pays only the prices that it names, and each only within its bounds.</summary>
public sealed class EverydayTests
{
    private const int Mail = 0, Voice = 2;

    private readonly Outcome _with = new();
    private readonly Outcome _without = new();

    /// <summary>The first host was fenced, and mail has failed over.</summary>
    public EverydayTests()
    {
        (_with.Hosts[0].Cuts, _with.Hosts[0].Boot) = (1, 120);
        (_with.Guests[Mail].HasMoved, _with.Guests[Mail].Restarts) = (true, 1);
        (_with.Guests[Voice].Down, _with.Guests[Voice].Restarts) = (140, 1);
    }

    [Fact]
    public void A_fence_that_brings_a_guest_back_is_listed() => Assert.Empty(Unlisted());

    [Fact]
    public void A_fence_that_the_event_does_not_name_is_not() => Assert.Contains(HarmKind.Restart, Unlisted(Prices.Reset));

    [Fact]
    public void A_reset_is_not_listed_as_a_fence()
    {
        _with.Hosts[0].Resets = 1;
        Assert.Contains(HarmKind.Restart, Unlisted());
    }

    [Fact]
    public void A_fence_that_brings_nothing_back_is_not()
    {
        _with.Guests[Mail].HasMoved = false;
        Assert.Contains(HarmKind.Restart, Unlisted());
    }

    [Fact]
    public void A_running_host_that_is_cut_must_come_back()
    {
        _with.Hosts[0].IsOff = _with.Guests[Voice].NeedsPerson = true;
        Assert.Equal([HarmKind.HostOff, HarmKind.NeedsPerson], Unlisted());
    }

    [Theory]
    [InlineData(Prices.StaysOff, false)]
    [InlineData(Prices.OffUntilTheOthersBoot, true)]
    public void A_host_may_stay_off_for_good_only_if_the_event_says_so(Prices price, bool fails)
    {
        _with.Hosts[0].IsOff = true;
        Assert.Equal(fails, Unlisted(price).Contains(HarmKind.HostOff));
    }

    [Fact]
    public void A_loss_beyond_the_bound_and_a_wait_beyond_the_boots_are_not_listed()
    {
        (_with.Guests[Mail].LostWrites, _with.Guests[Voice].Down) = (601, 241);
        Assert.Equal([HarmKind.LostWrites, HarmKind.DownLonger], Unlisted(Prices.Fence | Prices.Loss));
    }

    [Theory]
    [InlineData(Prices.Fence, true)]
    [InlineData(Prices.Fence | Prices.Loss, false)]
    public void A_write_may_be_lost_only_if_the_event_says_so(Prices price, bool fails)
    {
        _with.Guests[Mail].LostWrites = 1;
        Assert.Equal(fails, Unlisted(price).Contains(HarmKind.LostWrites));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void A_guest_may_stay_unreplicated_only_for_its_unsent_writes(int lostWrites, bool fails)
    {
        (_with.Guests[Mail].IsLeftUnreplicated, _with.Guests[Mail].LostWrites) = (true, lostWrites);
        Assert.Equal(fails, Unlisted(Prices.Fence | Prices.Loss).Contains(HarmKind.Unreplicated));
    }

    [Theory]
    [InlineData(30.0, false)]
    [InlineData(90.0, true)]
    [InlineData(null, true)]
    public void The_guest_of_a_failed_host_is_back_sooner_or_a_person_is_called_at_once(double? calledAfter, bool fails)
    {
        _with.Guests[Mail].CalledAfter = calledAfter;
        Assert.Equal(fails, Unlisted(failedHost: 0).Contains(HarmKind.NoHelp));
    }

    [Fact]
    public void A_guest_that_boots_is_down_for_a_minute_more_on_both_sites()
    {
        var result = Play("applejack crashes and reboots");
        Assert.InRange(result.Plain.Guests[Mail].Down, 179, 181);
        Assert.InRange(result.Protected.Guests[Mail].Down, 65, 80);
    }

    [Fact]
    public void Nobody_is_called_during_the_wait_after_a_boot() =>
        Assert.All(Play("the power fails for 10 s, and applejack boots 300 s longer").Protected.Guests.Take(Voice),
            guest => Assert.False(guest.CalledAfter < 120));

    [Fact]
    public void Wrong_advice_fails_the_table()
    {
        _with.WrongAdvice = "a person is called for nothing";
        Assert.Contains(HarmKind.WrongAdvice, Unlisted(Prices.Fence | Prices.Majority | Prices.BootWait));
    }

    [Fact]
    public void A_guest_that_stays_down_without_a_message_fails_the_table()
    {
        var unheard = new EverydayEvent("", "", controls =>
        {
            var s = controls.World.Journal.State;
            controls.World.Admin.Command(new ApplyConfig("text", "mute", s.Config with { Notify = s.Config.Notify.Clear() }, null, "ann"));
            controls.After(5, () => controls.PullCord(0, seconds: 600));
        });
        var result = Comparison.Of(EverydaySite.All.Single(site => site.Name == "chassis"), unheard);
        Assert.Contains("voice is down, and nobody is told", result.Protected.Breach, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("chassis", "blogs")]
    [InlineData("small-pcs", "mail")]
    public void A_guest_that_goes_down_long_after_the_majority_was_lost_is_named_in_a_subject(string site, string guest)
    {
        var happening = new EverydayEvent("", "", controls =>
        {
            var world = controls.World;
            if (guest == "blogs") Array.ForEach([0, SiteControls.Witness], controls.EndEtcd);
            else Array.ForEach([1, SiteControls.Witness], member => controls.Machine(member).Supply.SetCord(isIn: false));
            controls.After(600, () =>
            {
                world.Say("event", "the second");
                if (guest == "blogs") controls.Machine(1).Supply.SetCord(isIn: false);
                else WorldModel.EndVm(world.Hosts[0], world.Hosts[0].Hypervisor.ProcessOf(new(guest))!, byGuest: false);
            });
        });
        var result = Comparison.Of(EverydaySite.All.Single(one => one.Name == site), happening);

        Assert.Null(result.Protected.Breach);
        var later = result.Story.SkipWhile(line => !line.EndsWith("the second", StringComparison.Ordinal));
        Assert.Matches($"ALARM: .*{guest}.* down", Assert.Single(later, line => line.Contains("ALARM", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_lost_port_grace_fails_the_table()
    {
        const string Event = "the switch restarts for 25 s, and the port of applejack takes 30 s more";
        Assert.Empty(Play(Event).Worse);
        AssertUnlistedCut(Play(Event, timers => timers with { PortGrace = TimeSpan.FromSeconds(1) }));
    }

    [Fact]
    public void A_cut_after_several_short_drops_fails_the_table()
    {
        const string Event = "the link of applejack drops four times for 3 s, 2 s apart";
        Assert.Empty(Play(Event).Worse);
        AssertUnlistedCut(Play(Event, timers => timers with { SuspectAfter = TimeSpan.FromSeconds(2) }));
    }

    [Fact]
    public void A_single_fault_resets_a_server_only_if_an_agent_stays_down_or_a_host_stands_still()
    {
        var servers = EverydaySite.All.Single(site => site.Name == "servers");
        var groups = EverydayEvent.On(servers).Where(one => one.MayPay.HasFlag(Prices.Reset) && !one.HasSecondFault)
            .Select(one => one.Group);
        Assert.Equal(["a member stalls for 30 s or 5 min", "an agent is down for 2 min"], groups.Distinct());
    }

    private static void AssertUnlistedCut(Comparison result)
    {
        Assert.Equal(1, result.Protected.Hosts[0].Cuts);
        Assert.Contains(result.Worse, worse => worse is { Harm.Kind: HarmKind.Restart, Price: null });
    }

    /// <summary>Plays one of the table's events on the site with only BMCs, after its timers were changed.</summary>
    private static Comparison Play(string name, Func<Timers, Timers>? change = null)
    {
        var site = EverydaySite.All.Single(one => one.Name == "bmc");
        var happening = EverydayEvent.On(site).Single(one => one.Name == name);
        return Comparison.Of(site, happening with { Play = ChangeAndPlay });

        void ChangeAndPlay(SiteControls controls)
        {
            var s = controls.World.Journal.State;
            var isProtected = s.ConfigNumber > 0;
            if (isProtected && change is not null)
            {
                var changed = s.Config with { Timers = change(s.Config.Timers) };
                controls.World.Admin.Command(new ApplyConfig("text", "changed", changed, s.ConfigNumber, "operator"));
            }
            controls.After(5, () => happening.Play(controls));
        }
    }

    private List<HarmKind> Unlisted(Prices mayPay = Prices.Fence, int? failedHost = null)
    {
        var happening = new EverydayEvent("", "", _ => { }) { MayPay = mayPay, FailedHost = failedHost };
        var comparison = new Comparison(EverydaySite.All[0], happening, _with, _without);
        return [.. comparison.Worse.Where(worse => worse.Price is null).Select(worse => worse.Harm.Kind)];
    }
}
