using ActorHa.Core;
using ActorHa.Hocon;
using static ActorHa.Configuration.Tests.Texts;

namespace ActorHa.Configuration.Tests;

public sealed class WatchdogReaderTests
{
    private const string Line = "cluster.hosts.applejack.watchdog ";

    [Fact]
    public void A_watchdog_is_optional_and_an_empty_block_has_the_defaults()
    {
        Assert.Null(ClusterConfigReader.Parse(Site).Whole().Hosts[new("applejack")].Watchdog);
        var watchdog = ClusterConfigReader.Parse(Site + Line + "{}").Whole().Hosts[new("applejack")].Watchdog;
        Assert.True(watchdog is { Device: "/dev/watchdog0", Timeout.TotalSeconds: 10, ForceSoftdog: false, NeedsNowayout: true });
    }

    [Theory]
    [InlineData("{ device = /dev/watchdog }", "device: found /dev/watchdog, expected /dev/watchdog and a number, as /dev/watchdog0")]
    [InlineData("{ device = /dev/null }", "device: found /dev/null, expected")]
    [InlineData("{ timeout = 4s }", "timeout: found 4s, expected from 5s to 5m")]
    [InlineData("{ timeout = 10500ms }", "timeout: found timeout = 10500ms, expected whole seconds")]
    [InlineData("{ timeout = 19s, takeover-within = 1m }", "takeover-within: found takeover-within = 1m, timeout = 19s, quorum-timeout = 6s, expected takeover-within >= (quorum-timeout + 3 × timeout) + 1 % = 64s")]
    [InlineData("{ takeover-within = 36s }", "takeover-within: found takeover-within = 36s, timeout = 10s, quorum-timeout = 6s, expected takeover-within >= (quorum-timeout + 3 × timeout) + 1 % = 37s")]
    [InlineData("{ timeout = 9s, takeover-within = 1m }\ncluster.timers.quorum-timeout = 4s", "timeout: found timeout = 9s, quorum-timeout = 4s, expected quorum-timeout + timeout > 15200ms")]
    [InlineData("{ feed-for = 5500ms }", "feed-for: found feed-for = 5500ms, expected at least quorum-timeout = 6s")]
    [InlineData("{ feed-for = 11m }", "feed-for: found 11m, expected from 1s to 10m")]
    [InlineData("{ feed-for = 65s, takeover-within = 1m }", "expected takeover-within >= (feed-for + 3 × timeout) + 1 % = 96s")]
    [InlineData("{ feed-for = 7s, timeout = 8s }", "expected feed-for + timeout > 15200ms")]
    [InlineData("{ force-softdog = perhaps }", "force-softdog: found perhaps, expected yes or no")]
    [InlineData("{ timeuot = 10s }", "timeuot: found an unknown key, expected \"timeout\"")]
    [InlineData("= off", "watchdog: found off, expected an object { }")]
    public void What_cannot_work_is_refused_at_its_place(string text, string part)
    {
        var error = Assert.Single(ClusterErrors(Site + Line + text));
        Assert.StartsWith("c.conf:11:", error, StringComparison.Ordinal);
        Assert.Contains(part, error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_timeout_below_an_agents_restart_time_breaks_both_constraints() =>
        Assert.Equal(["expected more than 5200ms", "expected quorum-timeout + timeout > 15200ms"],
            ClusterErrors(Site + Line + "{ timeout = 5s, takeover-within = 1m }").Select(e => e[e.IndexOf("expected", StringComparison.Ordinal)..e.IndexOf(" (", StringComparison.Ordinal)]));

    [Fact]
    public void Two_proofs_need_both_levels_on_each_host()
    {
        const string policy = "cluster.policies.require-two-proofs = yes\n";
        Assert.Contains("require-two-proofs: found yes, and rainbowdash has no watchdog", Assert.Single(ClusterErrors(Site + policy + Line + "{}")), StringComparison.Ordinal);
        const string both = policy + Line + "{}\ncluster.hosts.rainbowdash.watchdog {}\n";
        Assert.True(ClusterConfigReader.Parse(Site + both).Whole().Policies.RequireTwoProofs);
        Assert.Contains("applejack has no fence device", Assert.Single(ClusterErrors(Site + both + "cluster.hosts.applejack.fencing = []")), StringComparison.Ordinal);
    }

    [Fact]
    public void The_difference_between_two_configurations_names_the_watchdog()
    {
        var before = ClusterConfigReader.Parse(Site).Whole();
        var after = ClusterConfigReader.Parse(Site + Line + "{ nowayout = no }").Whole();
        var change = Assert.Single(ConfigDiff.Between(before, after));
        Assert.StartsWith("hosts.applejack.watchdog: none → /dev/watchdog0, 10s, without nowayout, fed for 65s", change);
    }

    [Fact]
    public void The_time_to_feed_is_a_new_key_that_shows_in_a_difference()
    {
        var read = ClusterConfigReader.Parse(Site + Line + "{ feed-for = 20s }");
        Assert.Contains(new("cluster.hosts.applejack.watchdog.feed-for", new(0, 6, 0)), read.NewKeys);
        var before = ClusterConfigReader.Parse(Site + Line + "{}").Whole();
        Assert.Contains("→ /dev/watchdog0, 10s, fed for 20s without a majority", Assert.Single(ConfigDiff.Between(before, read.Whole())));
    }

    [Fact]
    public void The_restart_time_is_that_of_the_unit()
    {
        var unit = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "systemd", "actorha-agent.service"));
        Assert.Contains($"RestartSec={WatchdogTiming.RestartPause.TotalMilliseconds:0}ms", unit);
    }
}
