using System.Collections.Immutable;
using ActorHa.Core;
using static ActorHa.Configuration.Tests.SiteDefaultsTests;

namespace ActorHa.Configuration.Tests;

/// <summary>A configuration that 0.8.0 has stored gets today's defaults.</summary>
public sealed class DefaultsUpgradeTests
{
    private const string KeepIfRoom = "policies.unsent-writes = keep-if-room";

    [Fact]
    public void Each_changed_value_is_listed_and_a_written_one_stays()
    {
        var keys = $"{Replicated}\n{Watchdog}\ntimers.agent-grace = 20s\nvms.news {{ driver = proxmox, definition = 103, max-data-loss = 1h }}";
        var upgrade = Upgrade(keys);
        string[] expected =
        [
            "timers.suspect-after: 2s → 20s",
            "timers.challenge: 400ms → 1s",
            "policies.power-on-after-fence: stay-off → restore",
            "policies.witness-fences: yes → no",
            "hosts.ash.watchdog: /dev/watchdog0, 10s, takeover within 1m → "
                + "/dev/watchdog0, 10s, fed for 65s without a majority, takeover within 127s",
            "vms.mail.stop-grace: 1m → from its hypervisor",
            "vms.mail.wait-for-host: 0ms → 3m",
            "vms.news.stop-grace: 1m → from its hypervisor",
            "vms.news.wait-for-host: 0ms → 3m",
        ];
        Assert.Equal(expected, ConfigHistory.Between(Stored(keys), upgrade.Read.Whole()).SelectMany(changed => changed.Changes));
        Assert.Equal(["the witness no longer uses the fence passwords: change them, because it has had them"], upgrade.Notes);
        Assert.Equal(SiteDefaultsTests.File(keys), upgrade.Read.Text);
    }

    [Fact]
    public void The_witness_keeps_its_passwords_where_a_host_does_not_reach_a_device()
    {
        var upgrade = Upgrade(Shared, hostsReachDevices: false);
        Assert.True(upgrade.Read.Whole().Policies.WitnessFences);
        Assert.Contains("policies.witness-fences stays yes, because a fence device does not answer a host", upgrade.Notes);
        Assert.False(Upgrade("policies.witness-fences = no", hostsReachDevices: false).Read.Whole().Policies.WitnessFences);
    }

    [Theory]
    [InlineData("# After a failover, replication goes on even if the old host has no room for a copy of the lost writes.", false)]
    [InlineData("# After a failover, replication goes on even if the old host has no room for a copy of\n  # the lost writes.", false)]
    [InlineData("# Our pools are small.", true)]
    [InlineData("", true)]
    public void Only_the_keep_if_room_that_init_wrote_ends(string comment, bool stays)
    {
        var upgrade = Upgrade($"{Replicated}\n  {comment}\n  {KeepIfRoom}");
        Assert.Equal(stays, upgrade.Read.Whole().Policies.UnsentWrites == UnsentWritesPolicy.KeepIfRoom);
    }

    [Fact]
    public void A_value_whose_risk_an_operator_has_accepted_is_written_down_and_stays()
    {
        var keys = $"{Replicated}\n{Watchdog}\naccepted-risks = [ short-timers, stay-off, watchdog-times, short-stop-grace ]";
        var (stored, config) = (Stored(keys), Upgrade(keys).Read.Whole());
        Assert.Equal(stored.Timers, config.Timers);
        Assert.Equal(PowerOnPolicy.StayOff, config.Policies.PowerOnAfterFence);
        Assert.Equal(TimeSpan.FromSeconds(6), config.Hosts[new("ash")].Watchdog!.FeedTime(config.Timers));
        Assert.True(config.Vms[new("mail")] is { StopGrace.TotalSeconds: 60, StopGraceIsTold: false, WaitForHost.Ticks: 0 });
    }

    private static DefaultsUpgrade Upgrade(string keys, bool hostsReachDevices = true) =>
        DefaultsUpgrade.Of(SiteDefaultsTests.File(keys), Stored(keys), hostsReachDevices);

    /// <summary>The file with the defaults of 0.8.0.</summary>
    private static ClusterConfig Stored(string keys)
    {
        var config = ClusterConfigReader.Parse(SiteDefaultsTests.File($$"""
            timers { suspect-after = 2s, challenge = 400ms, agent-grace = 15s }
            policies { power-on-after-fence = stay-off, witness-fences = yes }
            {{keys}}
            """)).Whole();
        return config with
        {
            DefaultsRevision = 0,
            Hosts = config.Hosts.ToImmutableSortedDictionary(host => host.Key, host => Old(host.Value)),
            Vms = config.Vms.ToImmutableSortedDictionary(vm => vm.Key, vm => Old(vm.Value)),
        };
    }

    private static HostConfig Old(HostConfig host) =>
        host.Watchdog is null ? host : host with { Watchdog = host.Watchdog with { FeedFor = null, TakeoverWithin = TimeSpan.FromMinutes(1) } };

    private static VmConfig Old(VmConfig vm) =>
        vm with { StopGrace = TimeSpan.FromMinutes(1), StopGraceIsTold = false, WaitForHost = TimeSpan.Zero };
}
