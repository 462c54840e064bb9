namespace ActorHa.Configuration.Tests;

/// <summary>The keys by which a VM may fail over to a replica.</summary>
public sealed class ReplicationKeysTests
{
    private static string File(string keys) => $"{Texts.Site}cluster.vms.a {{ driver = proxmox, definition = 101, {keys} }}\n";

    [Fact]
    public void Replication_keys_are_read_and_need_the_new_version_on_every_member()
    {
        var result = ClusterConfigReader.Parse(File("max-data-loss = 30m, mixed-disks = yes, wait-for-host = 5m"));
        var vm = result.Whole().Vms[new("a")];
        Assert.Equal((TimeSpan.FromMinutes(30), true, TimeSpan.FromMinutes(5)), (vm.MaxDataLoss, vm.MixedDisks, vm.WaitForHost));
        Assert.Equal(3, result.NewKeys.Count(key => key.Since == new Version(0, 4, 0)));
        Assert.Contains("vms.a.max-data-loss: none → 30m", ConfigDiff.Between(ClusterConfigReader.Parse(File("")).Whole(), result.Whole()));
    }

    [Theory]
    [InlineData("max-data-loss = 0s")]
    [InlineData("max-data-loss = 30m, failover = no, hosts = [applejack]")]
    [InlineData("max-data-loss = 30m, driver = qemu, memory = 96M, definition = [ x ]")]
    public void A_bound_that_could_never_apply_is_refused(string keys) =>
        Assert.Contains("max-data-loss", $"{Assert.Single(ClusterConfigReader.Parse(File(keys)).Errors)}", StringComparison.Ordinal);
}
