using ActorHa.Simulation.Everyday;

namespace ActorHa.Simulation.Tests;

/// <summary>The comparison can fail: each price covers only what it states.</summary>
public sealed class EverydayTests
{
    private const int Mail = 0, Voice = 2;

    private readonly Outcome _with = new();
    private readonly Outcome _without = new();

    /// <summary>The first host was silent for 30 s and was fenced, and mail has failed over.</summary>
    public EverydayTests()
    {
        _without.Hosts[0].Silent = 30;
        (_with.Hosts[0].Cuts, _with.Hosts[0].Boot) = (1, 120);
        (_with.Guests[Mail].HasMoved, _with.Guests[Mail].Restarts) = (true, 1);
        (_with.Guests[Voice].Down, _with.Guests[Voice].Restarts) = (140, 1);
    }

    [Fact]
    public void A_fence_that_brings_a_guest_back_is_listed() => Assert.Empty(Unlisted());

    [Fact]
    public void A_fence_for_a_short_silence_is_not()
    {
        _without.Hosts[0].Silent = 8;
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

    [Fact]
    public void A_loss_beyond_the_bound_and_a_wait_beyond_the_boot_are_not_listed()
    {
        (_with.Guests[Mail].LostWrites, _with.Guests[Voice].Down) = (301, 181);
        Assert.Equal([HarmKind.LostWrites, HarmKind.DownLonger], Unlisted());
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

    private List<HarmKind> Unlisted(int? failedHost = null)
    {
        var comparison = new Comparison(EverydaySite.All[0], new("", "", _ => { }) { FailedHost = failedHost }, _with, _without);
        return [.. comparison.Worse.Where(worse => worse.Price is null).Select(worse => worse.Harm.Kind)];
    }
}
