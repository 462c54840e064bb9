using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>rainbowdash is removed, and a host of that name is added again.</summary>
public sealed class ForgottenHostTests
{
    [Fact]
    public void A_host_that_is_added_again_counts_as_one_that_has_never_joined()
    {
        var c = Removed(Case.TheSite().And(new StandbyBegan(B, "ann")));

        c.After(FileWith(c, _ => { }));

        Assert.Equal((Incarnation.None, null), (c.State.Host(B).Joined, c.State.Host(B).Standby));
    }

    [Fact]
    public void The_number_of_a_boot_is_never_used_again_even_after_a_restore()
    {
        var c = Removed(Case.TheSite());
        c.After(FileWith(c, _ => { })).And(new JournalRestored("ann"));

        Assert.True(c.State.IsOver(B, I(1)));
        c.As(B, run: 2, life: 2).Decides().ThenRecords<HostJoined>(joined => joined.Incarnation == I(2));
    }

    [Fact]
    public void A_power_off_command_that_may_still_take_effect_is_not_forgotten()
    {
        var c = Removed(Case.TheSite().And(Asks(B, A), Switches(B, A), Fenced(B)));

        Assert.NotEmpty(c.State.Host(B).OpenSwitches);
    }

    [Fact]
    public void A_host_that_was_removed_before_0_5_0_is_forgotten_when_it_is_added_again()
    {
        var c = Case.TheSite().As(A).And(Configures(site => site.Hosts.Remove(B), 2));
        Assert.Equal(I(1), c.State.Host(B).Joined);

        c.Commands(FileWith(c, _ => { })).ThenRecords<HostForgotten>();
    }

    private static Case Removed(Case c) => c.As(A).After(FileWith(c, site => site.Remove(B)));
}
