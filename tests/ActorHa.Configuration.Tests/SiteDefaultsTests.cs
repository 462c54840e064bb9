using ActorHa.Core;

namespace ActorHa.Configuration.Tests;

/// <summary>A file that has only members, devices and guests gets the safe value of each key.</summary>
public sealed class SiteDefaultsTests
{
    internal const string Replicated = "vms.mail { driver = proxmox, definition = 101, max-data-loss = 10m }";
    internal const string Shared = "vms.wiki { driver = proxmox, definition = 102 }";
    internal const string Watchdog = "hosts.ash.watchdog.timeout = 10s";

    private const string Cable = "links.direct { ash = 198.51.100.1, elm = 198.51.100.2 }";

    [Fact]
    public void A_fenced_host_gets_its_power_back_no_write_is_discarded_and_the_witness_has_no_passwords()
    {
        var policies = Read(Replicated).Policies;
        Assert.Equal(PowerOnPolicy.Restore, policies.PowerOnAfterFence);
        Assert.Equal(UnsentWritesPolicy.Keep, policies.UnsentWrites);
        Assert.False(policies.WitnessFences);
    }

    [Theory]
    [InlineData("", 10, 1, 15)]
    [InlineData(Shared, 10, 1, 15)]
    [InlineData(Replicated, 30, 1, 30)]
    [InlineData($"{Replicated}, {Shared}", 10, 1, 15)]
    [InlineData($"{Replicated}, {Shared}, vms.wiki {{ failover = no, hosts = [ash] }}", 30, 1, 30)]
    [InlineData($"{Replicated}, timers.agent-grace = 15s", 15, 1, 15)]
    [InlineData("timers.agent-grace = 2s", 2, 0.4, 2)]
    [InlineData("timers.suspect-after = 2s", 2, 0.4, 15)]
    [InlineData("timers.suspect-after = 60s", 60, 1, 60)]
    [InlineData("timers.takeover-after = 2500ms", 10, 0.4, 15)]
    [InlineData("timers.challenge = 2s, timers.suspect-after = NONE", 10, 2, 15)]
    public void The_timers_follow_the_guests_and_fit_the_written_ones(string keys, double suspectAfter, double challenge, double grace)
    {
        var timers = Read(keys).Timers;
        var found = (timers.SuspectAfter.TotalSeconds, timers.Challenge.TotalSeconds, timers.AgentGrace.TotalSeconds);
        Assert.Equal((suspectAfter, challenge, grace), found);
    }

    [Theory]
    [InlineData("", 65, 127)]
    [InlineData(Cable, 6, 127)]
    [InlineData("hosts.ash.watchdog.takeover-within = 60s", 6, 60)]
    [InlineData("hosts.ash.watchdog.takeover-within = 96s", 65, 96)]
    [InlineData("hosts.ash.watchdog.feed-for = 6s", 6, 127)]
    [InlineData("hosts.ash.watchdog.feed-for = 140s", 140, 202)]
    [InlineData("timers.quorum-timeout = 70s", 70, 132)]
    public void A_watchdog_outlasts_a_restart_of_the_only_switch(string keys, double feedFor, double takeoverWithin)
    {
        var config = Read($"{Watchdog}\n{keys}");
        var watchdog = config.Hosts[new("ash")].Watchdog!;
        Assert.Equal((feedFor, takeoverWithin), (watchdog.FeedTime(config.Timers).TotalSeconds, watchdog.TakeoverWithin.TotalSeconds));
    }

    [Theory]
    [InlineData("", 180)]
    [InlineData("vms.mail.wait-for-host = 0s", 0)]
    public void A_replicated_guest_waits_for_its_host(string keys, double seconds) =>
        Assert.Equal(seconds, Read($"{Replicated}\n{keys}").Vms[new("mail")].WaitForHost.TotalSeconds);

    [Theory]
    [InlineData("driver = proxmox, definition = 101", 180, true)]
    [InlineData("driver = proxmox-lxc, definition = 101", 180, true)]
    [InlineData("driver = libvirt, definition = \"<domain><name>mail</name><memory unit='GiB'>1</memory></domain>\"", 300, true)]
    [InlineData("memory = 1G, definition = [ \"-m\", \"512\" ]", 300, false)]
    [InlineData("driver = proxmox, definition = 101, preemptible = yes", 60, false)]
    [InlineData("driver = proxmox, definition = 101, stop-grace = 180s", 180, false)]
    public void A_guest_gets_the_time_of_its_hypervisor_unless_the_file_sets_one(string keys, double seconds, bool isTold)
    {
        var vm = Read($"vms.mail {{ {keys} }}").Vms[new("mail")];
        Assert.Equal((seconds, isTold), (vm.StopGrace.TotalSeconds, vm.StopGraceIsTold));
    }

    /// <summary>The inequalities of 0.8.0 are today's, so its defaults for the keys that a file leaves out show what it accepted.</summary>
    [Fact]
    public void No_file_that_was_valid_with_the_old_defaults_is_refused()
    {
        (string Key, string Old, string[] Values)[] keys =
        [
            ("timers.suspect-after", "2s", ["700ms", "2s", "2500ms", "3s", "15s", "40s"]),
            ("timers.challenge", "400ms", ["250ms", "1s", "2s"]),
            ("timers.agent-grace", "15s", ["2s", "3s", "15s", "60s"]),
            ("timers.look-after", "350ms", ["300ms", "1500ms", "14s"]),
            ("timers.takeover-after", "5s", ["2500ms", "3s", "15s"]),
            ("timers.mind-timeout", "2s", ["700ms", "10s"]),
            ("timers.quorum-timeout", "6s", ["12s", "70s"]),
            ("hosts.ash.watchdog.feed-for", "NONE", ["6s", "20s", "65s"]),
            ("hosts.ash.watchdog.takeover-within", "60s", ["37s", "96s", "10m"]),
        ];
        var (random, valid) = (new Random(1), 0);
        for (var i = 0; i < 600; i++)
        {
            var isSet = keys.ToLookup(_ => random.Next(3) == 0);
            var written = string.Concat(isSet[true].Select(key => $"{key.Key} = {key.Values[random.Next(key.Values.Length)]}\n"));
            var old = string.Concat(isSet[false].Select(key => $"{key.Key} = {key.Old}\n"));
            var site = $"{Watchdog}\n{(i % 2 == 0 ? Replicated : Shared)}\n{written}";
            if (ClusterConfigReader.Parse(File(site + old)).Config is null) continue;
            valid++;
            Assert.True(ClusterConfigReader.Parse(File(site)).Config is not null, site);
        }
        Assert.InRange(valid, 100, 600);
    }

    internal static string File(string keys) => $$"""
        cluster {
          name = office, witnesses = [ witness ]
          devices.ims { driver = modular-server, address = "192.0.2.2", user = fencer }
          hosts.ash { memory = 2G, fencing = [ { device = ims, plug = 1 } ] }
          hosts.elm { memory = 2G, fencing = [ { device = ims, plug = 2 } ] }
          {{keys}}
        }
        """;

    private static ClusterConfig Read(string keys) => ClusterConfigReader.Parse(File(keys)).Whole();
}
