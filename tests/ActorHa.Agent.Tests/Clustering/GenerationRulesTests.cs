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
    public void The_first_of_all_begins_the_first_line() => Assert.Equal(GenerationStep.Begin, Step(asked: 0, line: 0, []));

    [Fact]
    public void Whoever_finds_a_newer_line_follows() => Assert.Equal(GenerationStep.Follow, Step(asked: 3, line: 4, [(B, 4, 1, true)]));

    [Fact]
    public void A_line_that_all_have_left_is_followed_by_the_next_at_once() =>
        Assert.Equal(GenerationStep.Begin, Step(asked: 3, line: 3, [(B, 0, 0, true), (W, 2, 3, true)], watched: false));

    /// <summary>Who was killed could take nothing back: only its pulse tells.</summary>
    [Theory]
    [InlineData(false, false, GenerationStep.Ask)]
    [InlineData(false, true, GenerationStep.Begin)]
    [InlineData(true, true, GenerationStep.Ask)]
    public void Who_is_said_to_be_there_is_watched_before_it_is_given_up(bool lives, bool watched, GenerationStep step) =>
        Assert.Equal(step, Step(asked: 3, line: 3, [(B, 3, 2, lives)], watched, B));

    [Theory]
    [InlineData(1, GenerationStep.Begin)]
    [InlineData(2, GenerationStep.Ask)]
    public void Whom_nobody_reaches_keeps_its_line_only_with_as_much_company(int company, GenerationStep step) =>
        Assert.Equal(step, Step(asked: 3, line: 3, [(B, 3, company, true)], watched: true, W));

    [Fact]
    public void Alone_it_leaves_the_line_to_whom_it_does_not_reach() =>
        Assert.Equal(GenerationStep.Ask, Step(asked: 3, line: 3, [(B, 3, 1, true)], watched: true));

    private static GenerationStep Step(
        long asked,
        long line,
        (MemberName Member, long Line, int Company, bool Lives)[] claims,
        bool watched = true,
        params MemberName[] reached)
    {
        var said = claims.ToImmutableSortedDictionary(c => c.Member, c => new SiteClaim(c.Line, c.Company)).Add(A, new SiteClaim(line, 3));
        var first = new SiteRegister(line, said, claims.ToImmutableSortedDictionary(c => c.Member, _ => 5L));
        var now = first with { Pulses = claims.ToImmutableSortedDictionary(c => c.Member, c => c.Lives ? 7L : 5L) };
        return GenerationRules.Next(A, asked, first, now, watched, reached.ToHashSet());
    }
}
