using ActorHa.Configuration;
using ActorHa.Core;
using static ActorHa.Configuration.Tests.Texts;

namespace ActorHa.Configuration.Tests;

public sealed class ConfigDiffTests
{
    [Fact]
    public void Each_change_is_one_line() => Assert.Equal(
        [
            "timers.suspect-after: 10s → 3s",
            "policies.fence-when-agent-lost: no → yes",
            "devices.ims.port: 161 → 1161",
            "hosts.applejack.fencing: ims plug 1 → ims plug 1 and ims plug 3, then ims plug 4",
            "witnesses.luna: added",
            "witnesses.witness: removed",
            "vms.lists: added",
            "vms.mail.memory: 96M → 1G",
            "vms.mail.hosts: applejack, rainbowdash → all",
        ],
        ConfigDiff.Between(ClusterConfigReader.Parse(Site).Whole(), ClusterConfigReader.Parse(Site + """
            cluster.timers.suspect-after = 3s
            cluster.policies.fence-when-agent-lost = yes
            cluster.devices.ims.port = 1161
            cluster.hosts.applejack.fencing = [ [ { device = ims, plug = 1 }, { device = ims, plug = 3 } ], { device = ims, plug = 4 } ]
            cluster.witnesses = [ luna ]
            cluster.vms.lists { memory = 64M, definition = [ "-m", "64" ] }
            cluster.vms.mail { memory = 1G, hosts = [] }
            """).Whole()));

    [Theory]
    [InlineData("-m 3840 -smp 2", "-m 4096 -smp 2", "-m 3840 → 4096")]
    [InlineData(
        "-m 96 -drive file=/dev/a,if=virtio -nic none",
        "-m 96 -drive file=/dev/b,if=virtio -nic none",
        "-drive file=/dev/a → file=/dev/b")]
    [InlineData("-m 96 -drive file=/dev/a,if=virtio", "-m 96 -drive file=/dev/a,if=virtio,cache=none", "-drive (nothing) → cache=none")]
    [InlineData("-m 96 -nic none", "-m 96 -device virtio-rng-pci -nic none", "with -device virtio-rng-pci")]
    [InlineData("-m 96 -device x -nic none", "-m 96 -nic none", "without -device x")]
    [InlineData("-m 96 -smp 1 -nic none -cpu a", "-m 97 -smp 1 -nic none -cpu b", "-m 96 → 97|-cpu a → b")]
    public void Of_a_definition_only_the_words_that_changed_are_shown(string before, string after, string changes)
    {
        static ClusterConfig With(string arguments) => ClusterConfigReader.Parse(
            Site + $"cluster.vms.mail.definition = [ {string.Join(", ", arguments.Split(' ').Select(a => $"\"{a}\""))} ]").Whole();
        Assert.Equal(changes.Split('|').Select(c => $"vms.mail.definition: {c}"), ConfigDiff.Between(With(before), With(after)));
    }

    [Fact]
    public void A_device_that_is_left_as_it_is_is_the_same_device()
    {
        // Its driver stays open by this, and a fence right after a change finds a chassis that has been heard.
        var before = ClusterConfigReader.Parse(Site).Whole().Devices["ims"];
        Assert.Equal(before, ClusterConfigReader.Parse(Site + "cluster.timers.device-patience = 3s").Whole().Devices["ims"]);
        Assert.NotEqual(before, ClusterConfigReader.Parse(Site + "cluster.devices.ims.user = another").Whole().Devices["ims"]);
        Assert.Equal(before.GetHashCode(), ClusterConfigReader.Parse(Site).Whole().Devices["ims"].GetHashCode());
    }

    [Fact]
    public void The_same_meaning_written_otherwise_is_no_change() => Assert.Empty(
        ConfigDiff.Between(ClusterConfigReader.Parse(Site).Whole(), ClusterConfigReader.Parse(Site + "cluster.timers.suspect-after = 10000 ms # same").Whole()));

    [Fact]
    public void Against_nothing_everything_is_added()
    {
        var lines = ConfigDiff.Between(ClusterConfig.None, ClusterConfigReader.Parse(Site).Whole());
        Assert.Equal(["name: (empty) → ppnrw", "devices.ims: added", "hosts.applejack: added", "hosts.rainbowdash: added", "witnesses.witness: added", "vms.mail: added"], lines);
    }
}
