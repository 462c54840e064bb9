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
        var settings = machine.Found() with { StateDir = machine.Host.At("/state") };
        new ManagedVmList(ManagedVmList.FolderIn(settings.StateDir)).Write([new("libvirt", "mail", "mail", "", "applejack")], _ => true);
        Assert.Throws<SetupException>(() => new ExcludedDomains(machine.Host, settings).Undefine().ToList());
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
}
