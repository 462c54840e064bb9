using ActorHa.Simulation.Reference;
using ActorHa.World;

namespace ActorHa.Simulation.Tests;

/// <summary>The search of the reference sites. <c>ops/test</c> plays a sample of its runs.</summary>
public sealed class ReferenceSearchTests
{
    private static readonly List<Plan> Plans = [.. Enumerable.Range(0, 1500).Select(seed => ReferencePlans.Of(seed))];

    [Fact]
    public void Each_reference_site_gets_a_third_of_the_runs() => Assert.Equal(
        [("servers", 500), ("small-pcs", 500), ("chassis", 500)],
        Plans.CountBy(plan => plan.Reference!.Name).Select(site => (site.Key, site.Value)));

    [Fact]
    public void People_give_every_command()
    {
        var drawn = Plans.SelectMany(plan => plan.Faults).Select(fault => fault.Kind);
        Assert.Empty(Sessions.Commands.Values.Select(kind => kind.Name).Except(drawn));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [Trait("Length", "Medium")]
    public void The_printed_story_repeats_its_run(int seed)
    {
        var run = Run.Play(Plans[seed]);
        var player = ReferenceStory.NewPlayer();
        player.Play(ReferenceStory.Of(Plans[seed]));
        Assert.Equal(run.World.Story, player.World.Story);
    }

    public static TheoryData<string> Stories =>
        [.. Directory.GetFiles(StoryFiles.OnReferenceSites(MutantFileTests.Root())).Select(file => Path.GetFileNameWithoutExtension(file))];

    [Theory]
    [MemberData(nameof(Stories))]
    [Trait("Length", "Medium")]
    public void A_written_story_has_no_finding(string name)
    {
        var player = ReferenceStory.NewPlayer();
        player.Play(File.ReadAllText(StoryFiles.Find(MutantFileTests.Root(), name)));
        Assert.Empty(player.World.Audit.Breaches);
    }

    [Fact]
    public void A_finding_is_reduced_to_a_story_that_finds_it_again()
    {
        // Without this exemption, the fence of a host that is only cut off is a finding.
        var withheld = Exemption.HostCouldNotAnswer;
        var site = new ReferenceSite("chassis", [ReferenceSite.History]);
        var plan = new Plan(1, Variant.Plain, 30, 0, Fate.Healed, [new(0, "leader lost", 0, 1, 0), new(5, "isolated", 0, 60, 0)]);

        var reduced = Shrink.Of(Play(plan with { Reference = site }), Play);
        var story = ReferenceStory.Of(reduced.Plan);

        Assert.Equal("site chassis 1\nrun 5\nfault applejack 60 0 isolated\nrun 25\nexpect recovery\n----\n", story);
        var player = new Player { MoreCommands = new ReferenceStory(), Withheld = withheld };
        Assert.StartsWith(reduced.Breach!, Assert.Throws<BreachException>(() => player.Play(story)).Message);

        RunResult Play(Plan one) => ReferenceStory.Play(one, withheld);
    }

    [Fact]
    public void The_report_names_the_rules_and_exemptions_that_no_run_has_reached()
    {
        var totals = new Totals();
        var cord = new Fault(0, "cord pulled", 0, 30, 0);
        totals.Add(Run.Play(new(1, Variant.Plain, 20, 0, Fate.Healed, [cord]) { Reference = new("chassis", []) }));
        using var report = new StringWriter();
        totals.Print(report);

        var lines = report.ToString().Split('\n');
        var rules = Assert.Single(lines, line => line.StartsWith("rules that never recorded", StringComparison.Ordinal));
        Assert.Contains("WatchdogRules.ProveReset", rules);
        Assert.DoesNotContain("FenceRules.Prove", rules);
        Assert.Contains(lines, line => line.StartsWith("exemptions that were never used: StartedPastTheHook", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("site office 1", "there is no site office")]
    [InlineData("site chassis 1 quickly", "a site has no option quickly")]
    [InlineData("site chassis 1\nfault witness 1 1 rain", "there is no fault \"rain\"")]
    public void A_word_that_is_not_known_is_named(string commands, string why) =>
        Assert.Contains(why, Assert.Throws<StoryException>(() => ReferenceStory.NewPlayer().Play($"{commands}\n----\n")).Message);
}
