using ActorHa.Core;

namespace ActorHa.Configuration.Tests;

/// <summary>The keys of containers.</summary>
public sealed class ContainerKeysTests
{
    private static string File(string keys) => $"{Texts.Site}cluster.vms.a {{ driver = proxmox-lxc, definition = 101, {keys} }}\n";

    [Theory]
    [InlineData("", 1)]
    [InlineData("failback-restart = yes", 2)]
    public void A_container_needs_the_new_version_on_every_member(string keys, int count)
    {
        var applied = new ConfigurationApplied(1, "", "", ClusterConfigReader.Parse(File(keys)).Whole(), "ann");
        var ofGuests = SchemaAdditions.In(applied).Where(key => !key.Name.Contains(".policies.", StringComparison.Ordinal));
        Assert.Equal(count, ofGuests.Count(key => key.Since == new Version(0, 4, 0)));
    }

    [Theory]
    [InlineData("health.probes.x.guest-agent = yes", "a container has no guest agent")]
    [InlineData("health.probes.x.exec = [ systemctl ]", "the absolute path")]
    [InlineData("health.probes.x.exec = [ \"/bin/true\" ], driver = proxmox", "exec for a VM")]
    [InlineData("}\ncluster.vms.b { driver = proxmox, definition = 101", "VM 101")]
    public void What_cannot_work_is_refused(string keys, string why)
    {
        var read = ClusterConfigReader.Parse(File(keys));
        Assert.Contains(why, $"{Assert.Single(read.Errors.Concat(read.Doubts.Faults))}", StringComparison.Ordinal);
    }
}
