using ActorHa.Cli.Doctor;
using ActorHa.Cli.Setup;
using ActorHa.Cli.Tests.Import;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>What the commands write and say for a site with ZFS replication.</summary>
public sealed class ReplicaAdviceTests
{
    [Fact]
    public async Task An_import_leaves_the_timers_to_the_guests_whatever_a_backup_NAS_allows()
    {
        using var bench = new ImportBench();
        bench.File("pve/nodes/ash/qemu-server/101.conf", "name: mail\nscsi0: tank:vm-101-disk-0\nstartup: down=20\n");
        bench.File("pve/storage.cfg", "zfspool: tank\n\tpool tank\n\nnfs: nas\n\tpath /mnt/pve/nas\n\tcontent images,backup\n");
        bench.File("pve/corosync.conf", "nodelist {\n node {\n  name: ash\n }\n node {\n  name: birch\n }\n}\n");

        var (_, text, _) = await bench.Import("proxmox", bench.At("pve"));

        Assert.Contains("mail {", text, StringComparison.Ordinal);
        Assert.DoesNotMatch("timers|policies|stop-grace", text);
    }

    [Fact]
    public async Task The_times_of_a_guest_are_accepted_by_config_set()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /config"] = new ConfigDto(7, "", """
            cluster {
              name = office, witnesses = [ witness ]
              hosts { ash { memory = 2G, fencing = [] }, birch { memory = 2G, fencing = [] } }
              vms.mail { driver = proxmox, definition = 101, max-data-loss = 10m }
            }
            """);
        agent.Answers[$"POST {ApiContract.ConfigApply}"] = new CommandResult(true, "applied");

        var (code, _, error) = await Run.Plain(agent, "config", "set", "vms.mail.wait-for-host=3m", "vms.mail.stop-grace=3m");

        Assert.True(code == ExitCodes.Ok, error);
        Assert.Equal(ExitCodes.Bad, (await Run.Plain(agent, "config", "set", "vms.other.stop-grace=3m")).Code);
    }

    [Fact]
    public void A_kept_copy_is_named_with_its_age_and_size()
    {
        var status = WithReplicas(new KeptCopyDto("20270114-093012", "rainbowdash", [], 3 << 20));
        var note = Assert.Single(KeptCopyNotes.Of(status, new DateTimeOffset(2027, 1, 17, 9, 30, 12, TimeSpan.Zero)));
        Assert.Matches("rainbowdash keeps 3 MiB .* mail .* 3d ago.* actorha replica discard mail 20270114-093012", note);
    }

    [Fact]
    public void A_replacement_names_the_guests_whose_replica_is_their_only_copy()
    {
        var line = Assert.Single(ProxmoxReplacement.OnlyCopies(WithReplicas(), "applejack"));
        Assert.EndsWith("actorha vm start mail --use-copy-on rainbowdash", line, StringComparison.Ordinal);
        Assert.Empty(ProxmoxReplacement.OnlyCopies(WithReplicas(), "rainbowdash"));
    }

    private static StatusDto WithReplicas(params KeptCopyDto[] kept) =>
        Samples.Well with { Vms = [Samples.Well.Vms[1] with { Replication = new("applejack", 10, 600, null, kept) }] };
}
