namespace ActorHa.Core.Tests;

/// <summary>The dashboard's users in the journal.</summary>
public sealed class DashboardUserTests
{
    private static readonly DashboardUser Ann = new("ann", DashboardRole.Operator, "1"), Bob = new("bob", DashboardRole.Viewer, "2");

    private static SetDashboardUser Sets(DashboardUser user) => new(user.Name, user, "root");

    private static Case WithBoth() => Case.TheSite().After(Sets(Ann)).After(Sets(Bob));

    [Fact]
    public void A_new_password_or_role_replaces_the_old_one()
    {
        var demoted = Ann with { Role = DashboardRole.Viewer, Hash = "3" };
        Assert.Equal([Bob, demoted], WithBoth().After(Sets(demoted)).State.Users.ToArray());
    }

    [Fact]
    public void A_removed_user_is_gone_and_the_others_stay()
    {
        var c = WithBoth().After(new SetDashboardUser("ann", null, "root"));
        Assert.Equal([Bob], c.State.Users.ToArray());
        c.Commands(new SetDashboardUser("ann", null, "root")).ThenNothing("there is no user ann");
    }
}
