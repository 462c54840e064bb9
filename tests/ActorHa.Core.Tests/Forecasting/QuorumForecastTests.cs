using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The forecast for the loss of applejack asks whether the members that are left reach each other.</summary>
public sealed class QuorumForecastTests
{
    [Theory]
    [InlineData("rainbowdash", "witness")]
    [InlineData("witness", "rainbowdash")]
    public void A_broken_link_between_the_survivors_is_an_obstacle_whichever_of_them_reports_it(string reporter, string silent)
    {
        var facts = new ForecastFacts([A, B, W]) { SilentVotersOf = member => member.Value == reporter ? [new MemberName(silent)] : [] };

        Assert.Equal("rainbowdash does not reach witness, so it would have no quorum", ObstacleAsSeenBy(A, facts));
    }

    [Fact]
    public void A_broken_link_of_the_lost_host_is_no_obstacle() =>
        Assert.Null(ObstacleAsSeenBy(A, new([A, B, W]) { SilentVoters = [W], SilentVotersOf = member => member == W ? [A] : [] }));

    [Fact]
    public void A_voter_that_does_not_respond_and_has_not_reported_counts_as_down() =>
        Assert.Equal("with witness down, quorum would be lost", ObstacleAsSeenBy(A, new([A, B, W]) { SilentVoters = [W] }));

    private static string? ObstacleAsSeenBy(MemberName member, ForecastFacts facts)
    {
        var c = Case.TheSite().As(member);
        return Forecast.Of(c.State, c.View, A, facts).Obstacle;
    }
}
