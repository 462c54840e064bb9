using ActorHa.Cli.Recovery;
using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Hooks;
using ActorHa.Setup;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>The parts of a return or departure after a recovery. RecoveryProcedure among the site tests has the whole.</summary>
public sealed class ReturningMemberTests
{
    [Fact]
    public void A_machine_that_has_seen_another_CA_knows_that_it_is_excluded_without_its_agent()
    {
        using var machine = new TestMachine();
        var settings = machine.Found() with { StateDir = machine.Host.At("/state") };
        Assert.False(MachineDeparture.IsExcluded(settings));
        new MemberRecords(settings.StateDir).KeepOtherAuthority([new("rainbowdash")]);
        Assert.True(MachineDeparture.IsExcluded(settings));
        new MemberRecords(settings.StateDir).KeepOtherAuthority([]);
        Assert.False(MachineDeparture.IsExcluded(settings));
    }

    [Fact]
    public void A_member_that_joins_again_keeps_its_own_settings_at_a_new_address()
    {
        using var machine = new TestMachine();
        machine.Found();
        File.AppendAllText(machine.Files.Member, "\nmember.qemu.start-timeout = 11s\n");
        SetupFiles.WritePublic(machine.Files.Rejoining, "");
        var self = TestMachine.Member("applejack", 31);
        Dictionary<string, string> passwords = new() { ["ims-password"] = "another password", ["pdu-password"] = "a new device" };
        var authority = Certificates.NewAuthority("office", machine.Now);
        var setup = new MemberSetup("office", self, false, [TestMachine.Member("pi", 13)], authority, TestMachine.HeartbeatKey, passwords);
        machine.Files.Install(setup, Certificates.NewMember(authority, self.Name, self.Address, machine.Now));

        var settings = MemberSettingsReader.Load(machine.Files.Member).Whole();
        Assert.Equal(TimeSpan.FromSeconds(11), settings.Qemu.StartTimeout);
        Assert.Equal(self, MemberAddress.AllOf(settings)[0]);
        Assert.Equal(passwords, settings.Secrets.ToDictionary(secret => secret.Key, secret => secret.Value.RevealText()));
    }

    [Fact]
    public void An_excluded_host_does_not_leave_while_libvirt_cannot_be_asked()
    {
        using var machine = new TestMachine();
        Assert.Throws<SetupException>(() => UndefineMail(machine, _ => null));
    }

    [Fact]
    public void A_libvirt_before_8_9_undefines_a_domain_only_if_it_has_no_TPM()
    {
        const string WithTpm = "<domain><devices><tpm><backend type='emulator'/></tpm></devices></domain>";
        using var machine = new TestMachine();
        Assert.Contains("no longer defined", Assert.Single(UndefineMail(machine, words => OldVirsh(words, "<domain/>"))));

        using var second = new TestMachine();
        Assert.Contains("8.9", Assert.Throws<SetupException>(() => UndefineMail(second, words => OldVirsh(words, WithTpm))).Message);

        static string? OldVirsh(string[] words, string xml) => words.Contains("--keep-tpm") ? null : Virsh(words, xml);
    }

    [Fact]
    public void An_excluded_host_keeps_the_saved_memory_and_the_snapshots_of_a_domain()
    {
        const string Saved = "/var/lib/libvirt/qemu/save/mail.save";
        using var machine = new TestMachine().With(Saved, "memory");
        UndefineMail(machine, words =>
        {
            if (words[0] == "undefine") File.Delete(machine.Host.At(Saved));
            return words[0] switch
            {
                "snapshot-list" => "monday\nbefore update\n\n",
                "checkpoint-list" => "night\n\n",
                "snapshot-dumpxml" or "checkpoint-dumpxml" => words[^1],
                _ => Virsh(words, "<domain/>"),
            };
        });
        string[] files = ["save", "snapshot-001.xml", "snapshot-002.xml", "checkpoint-001.xml"];
        Assert.Equal(
            ["memory", "monday", "before update", "night"],
            files.Select(file => File.ReadAllText(machine.Host.At($"/var/backups/actorha/mail.{file}"))));
    }

    [Theory]
    [InlineData(false, true, "apt-get install corosync-qdevice; delnode new; qdevice remove; add 192.0.2.11; qdevice setup 192.0.2.13")]
    [InlineData(false, false, "delnode new; add 192.0.2.11")]
    [InlineData(true, true, "apt-get install corosync-qnetd; qdevice remove; qdevice setup 192.0.2.20")]
    [InlineData(true, false, "")]
    public void A_replacement_names_the_steps_for_Proxmox(bool isWitness, bool hasDevice, string commands)
    {
        var corosync = hasDevice ? "quorum {\n device {\n net {\n host: 192.0.2.13\n }\n }\n}\n" : "";
        using var machine = new TestMachine().With("/etc/pve/corosync.conf", corosync);
        var steps = ProxmoxReplacement.Steps(machine.Host, TestMachine.Member("pve1", 11), TestMachine.Member("new", 20), isWitness);
        Assert.Equal(commands, string.Join("; ", steps.Skip(2).Select(step => step.Split(": ")[1].Replace("pvecm ", ""))));
    }

    /// <summary>The output of virsh on a host whose only domain is mail.</summary>
    private static string Virsh(string[] words, string xml) => words[0] switch
    {
        "list" => $"{Guid.Empty}\n\n",
        "domname" => "mail\n\n",
        "dumpxml" => xml,
        _ => "\n",
    };

    private static List<string> UndefineMail(TestMachine machine, Func<string[], string?> virsh)
    {
        var settings = machine.Found() with { StateDir = machine.Host.At("/state") };
        new ManagedVmList(ManagedVmList.FolderIn(settings.StateDir)).Write([new("libvirt", "mail", "mail", "", "applejack")], _ => true);
        var host = machine.Host with { OutputOf = (_, arguments) => virsh([.. arguments.Skip(2)]) };
        return [.. new ExcludedDomains(host, settings).Undefine()];
    }
}
