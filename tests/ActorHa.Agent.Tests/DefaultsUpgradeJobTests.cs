using ActorHa.Agent.Setup;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests;

/// <summary>When a host gives an upgraded site today's defaults.</summary>
public sealed class DefaultsUpgradeJobTests
{
    private const string Text = """
        cluster {
          name = office, witnesses = [ w ]
          devices.one { driver = modular-server, address = "192.0.2.2", user = fencer }
          devices.two { driver = modular-server, address = "192.0.2.3", user = fencer }
          hosts.a { memory = 2G, fencing = [ { device = one, plug = 1 }, { device = two, plug = 1 } ] }
          hosts.b { memory = 2G, fencing = [ { device = one, plug = 2 } ] }
        }
        """;

    private readonly List<ApplyConfig> _applied = [];
    private readonly Clock _clock = new();

    [Theory]
    [InlineData(0, false, false)]
    [InlineData(0, true, true)]
    [InlineData(SiteDefaults.Revision, true, false)]
    public async Task The_change_is_made_once_and_only_when_every_member_is_upgraded(int revision, bool isWitnessUpgraded, bool isMade)
    {
        await Job(revision, isWitnessUpgraded ? Readers.Today : Readers.Previous, answeringLevelsOfA: 2).LookAsync();
        Assert.Equal(isMade ? [(7L, false)] : [], _applied.Select(c => (c.Expected!.Value, c.Config.Policies.WitnessFences)));
    }

    [Fact]
    public async Task The_witness_keeps_its_passwords_if_one_level_has_not_answered_a_host_within_a_minute()
    {
        var job = Job(revision: 0, Readers.Today, answeringLevelsOfA: 1);
        await job.LookAsync();
        Assert.Empty(_applied);

        _clock.Elapsed = DefaultsUpgradeJob.ChecksWithin;
        await job.LookAsync();
        Assert.True(Assert.Single(_applied).Config.Policies.WitnessFences);
    }

    private static MemberWordDto Report(string host, string target, int levels) =>
        new(host, "", "", new("", 0, [], [new(target, true, "", 0, null) { AnsweringLevels = levels }], null, null, []));

    private DefaultsUpgradeJob Job(int revision, Version witness, int answeringLevelsOfA)
    {
        var config = ClusterConfigReader.Parse(Text).Whole() with { DefaultsRevision = revision, Timers = new(), Policies = new() };
        var state = ClusterState.Empty with { ConfigNumber = 7, ConfigText = Text, Config = config };
        state = state with { Agents = state.Agents.Add(new("w"), AgentRun.Of(witness, "run")) };
        var site = new SiteDto(true, "", [Report("a", "b", 1), Report("b", "a", answeringLevelsOfA)], []);
        return new(() => state, () => Task.FromResult(site), Decide, _clock, why => Assert.Fail(why));
    }

    private Task<CommandResult> Decide(Command command)
    {
        _applied.Add((ApplyConfig)command);
        return Task.FromResult(new CommandResult(true, ""));
    }

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Elapsed { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Elapsed.Ticks;
    }
}
