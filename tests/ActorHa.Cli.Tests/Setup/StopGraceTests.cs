using ActorHa.Cli.Tests.Import;
using ActorHa.Configuration;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>A guest gets the time to shut down that its hypervisor would give it.</summary>
public sealed class StopGraceTests
{
    [Theory]
    [InlineData("", "3m")]
    [InlineData("startup: order=2,down=300", "5m")]
    [InlineData("startup: down=20", "20s")]
    public async Task A_new_guest_gets_its_shutdown_timeout(string setting, string grace)
    {
        using var bench = new ImportBench();
        bench.File("pve/nodes/ash/qemu-server/101.conf", $"name: mail\n{setting}\n");

        var (_, text, _) = await bench.Import("proxmox", bench.At("pve"));

        Assert.Contains($"stop-grace = {grace}\n", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "", "vms.mail.stop-grace=3m")]
    [InlineData("startup: down=300", "vms.mail.stop-grace = 3m", "vms.mail.stop-grace=5m")]
    [InlineData("startup: down=20", "", null)]
    [InlineData("", "vms.mail.preemptible = yes", null)]
    [InlineData("", "accepted-risks = [ short-stop-grace ]", null)]
    public void An_older_guest_with_less_is_offered_that_time(string setting, string keys, string? offer)
    {
        using var bench = new ImportBench();
        bench.File("pve/nodes/birch/qemu-server/101.conf", $"name: mail\n{setting}\n");
        var config = ClusterConfigReader.Parse($$"""
            cluster {
              name = office, witnesses = [ witness ]
              hosts { ash { memory = 2G, fencing = [] }, birch { memory = 2G, fencing = [] } }
              vms.mail { driver = proxmox, definition = 101 }
              {{keys}}
            }
            """).Whole();

        var offered = NewSiteKeys.MissingStopGraces(config, bench.At("pve")).Select(key => $"{key.Key}={key.Value}");

        Assert.Equal(offer, offered.SingleOrDefault());
    }
}
