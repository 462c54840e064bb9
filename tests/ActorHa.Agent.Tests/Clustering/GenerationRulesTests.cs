using System.Collections.Immutable;
using ActorHa.Agent.Clustering;
using ActorHa.Core;
using ActorHa.Ports;
using static ActorHa.Agent.Tests.Clustering.SiteBench;

namespace ActorHa.Agent.Tests.Clustering;

/// <summary>The rule that forms one cluster and never two, as a table.</summary>
public sealed class GenerationRulesTests
{
    [Fact]
    public void The_first_member_founds_the_first_generation() => Assert.Equal(ClusterJoinStep.Begin, Step(asked: 0, line: 0, []));

    [Fact]
    public void A_member_that_finds_a_newer_generation_follows_it() =>
        Assert.Equal(ClusterJoinStep.Follow, Step(asked: 3, line: 4, [(B, 4, 1, true)]));

    [Fact]
    public void An_empty_generation_is_replaced_at_once() =>
        Assert.Equal(ClusterJoinStep.Begin, Step(asked: 3, line: 3, [(B, 0, 0, true), (W, 2, 3, true)], watched: false));

    /// <summary>A killed member cannot withdraw its claim, so only its quorum probes show that it is gone.</summary>
    [Theory]
    [InlineData(false, false, ClusterJoinStep.Ask)]
    [InlineData(false, true, ClusterJoinStep.Begin)]
    [InlineData(true, true, ClusterJoinStep.Ask)]
    public void A_registered_member_is_watched_before_its_generation_is_abandoned(bool lives, bool watched, ClusterJoinStep step) =>
        Assert.Equal(step, Step(asked: 3, line: 3, [(B, 3, 2, lives)], watched, B));

    [Theory]
    [InlineData(1, ClusterJoinStep.Begin)]
    [InlineData(2, ClusterJoinStep.Ask)]
    public void An_unreachable_generation_is_kept_only_if_it_has_at_least_as_many_members(int company, ClusterJoinStep step) =>
        Assert.Equal(step, Step(asked: 3, line: 3, [(B, 3, company, true)], watched: true, W));

    [Fact]
    public void A_lone_member_does_not_replace_an_unreachable_generation() =>
        Assert.Equal(ClusterJoinStep.Ask, Step(asked: 3, line: 3, [(B, 3, 1, true)], watched: true));

    private static ClusterJoinStep Step(
        long asked,
        long line,
        (MemberName Member, long Line, int Company, bool Lives)[] claims,
        bool watched = true,
        params MemberName[] reached)
    {
        var said = claims.ToImmutableSortedDictionary(c => c.Member, c => new SiteClaim(c.Line, c.Company)).Add(A, new SiteClaim(line, 3));
        var first = new SiteRegister(line, said, claims.ToImmutableSortedDictionary(c => c.Member, _ => 5L));
        var now = first with { Pulses = claims.ToImmutableSortedDictionary(c => c.Member, c => c.Lives ? 7L : 5L) };
        return ClusterFormationRules.Next(A, asked, first, now, watched, reached.ToHashSet());
    }
}
