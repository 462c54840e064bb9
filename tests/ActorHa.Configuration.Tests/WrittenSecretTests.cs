using ActorHa.Core;
using ActorHa.Hocon;
using static ActorHa.Configuration.Tests.Texts;

namespace ActorHa.Configuration.Tests;

/// <summary>Which secrets a new configuration may not have, and where those of probes go instead.</summary>
public sealed class WrittenSecretTests
{
    private const string Pdu = "devices.pdu { driver = fence-agent, agent = fence_eaton_snmp, secrets = [] }, devices.pdu.options";
    private const string Probe = "vms.mail.health.probes.db";

    [Theory]
    [InlineData($"{Pdu}.community = Tr0ub4dor")]
    [InlineData($"{Pdu}.hexadecimal_kg = Tr0ub4dor")]
    [InlineData($"{Pdu}.api_key = Tr0ub4dor")]
    [InlineData($"{Pdu}.ip = \"https://admin:Tr0ub4dor@192.0.2.41\"")]
    [InlineData("""notify.chat { by = webhook, format = slack, url = "https://chat.example.org/services/T000/B000/Tr0ub4dor" }""")]
    [InlineData("""notify.page { by = command, command = [/usr/bin/curl, "-H", "Authorization: Bearer Tr0ub4dor"] }""")]
    [InlineData("""policies.nfs-command = [/usr/local/bin/expire, "--token=Tr0ub4dor"]""")]
    [InlineData($"""{Probe}.command = [/bin/true, "--password", Tr0ub4dor]""")]
    [InlineData($"""{Probe}.command = [/bin/true, "postgresql://monitor:Tr0ub4dor@127.0.0.1/mail"]""")]
    [InlineData($"""{Probe}.command = [/usr/bin/env, "PGPASSWORD=Tr0ub4dor", pg_isready]""")]
    [InlineData($"{Probe}.http = \"http://127.0.0.1:8080/health?apikey=Tr0ub4dor\"")]
    [InlineData("""vms.ct { driver = proxmox-lxc, definition = 200, health.probes.db.exec = [/bin/check, "--password=Tr0ub4dor"] }""")]
    [InlineData("""vms.mail.definition = ["-spice", "port=5901,password=Tr0ub4dor"]""")]
    [InlineData("""vms.mail.definition = ["-object", "secret,id=s0,data=Tr0ub4dor"]""")]
    [InlineData("""vms.mail.definition = ["-smbios", "type=11,value=io.systemd.credential:passwd.plaintext-password.root=Tr0ub4dor"]""")]
    [InlineData("""vms.mail.definition = ["-fw_cfg", "name=opt/join,string=token=Tr0ub4dor"]""")]
    [InlineData("""vms.mail.definition = ["-drive", "file=iscsi://mail%Tr0ub4dor@192.0.2.9/iqn.2020-01.org.example:nas/1"]""")]
    [InlineData("<devices><graphics type='vnc' autoport='yes' passwd='Tr0ub4dor'/></devices>")]
    [InlineData("<sysinfo type='smbios'><oemStrings><entry>password=Tr0ub4dor</entry></oemStrings></sysinfo>")]
    [InlineData("<q:commandline xmlns:q='qemu'><q:env name='TOKEN' value='Tr0ub4dor'/></q:commandline>")]
    public void A_secret_is_a_fault_that_does_not_repeat_it_and_leaves_a_configuration_in_force_readable(string keys)
    {
        var read = Read(keys);

        Assert.Empty(read.Errors);
        Assert.Equal(read.Doubts.Secrets, read.Doubts.Faults);
        Assert.DoesNotContain("Tr0ub4dor", $"{Assert.Single(read.Doubts.Secrets)}");
        Assert.Empty(DefaultsUpgrade.Of(read.Text, read.Whole() with { DefaultsRevision = 0 }, hostsReachDevices: true).Read.Errors);
    }

    [Theory]
    [InlineData($"{Pdu} {{ auth = md5, token_file = /etc/token, snmp_sec_level = authPriv }}")]
    [InlineData("""notify.own { by = webhook, url = "https://ops.example.org/in?team=vms", headers.X-Team = vms }""")]
    [InlineData($"""{Probe}.command = [/bin/check, "-p", "5432", "--no-password", mail, "--private-key=/etc/check.key"]""")]
    [InlineData($$"""{{Probe}} { command = [/bin/sh, "-c", "check --password \"$PASS\""], secrets = [PASS] }""")]
    [InlineData("""vms.mail.definition = ["-object", "secret,id=s0,file=/etc/s0", "-vnc", ":1,password=on,password-secret=s0"]""")]
    [InlineData("""vms.mail.definition = ["-drive", "file=rbd:vms/key:id=admin,encrypt.key-secret=s0", "-k", "de"]""")]
    [InlineData("<description>password: in the vault</description><devices><graphics type='vnc' passwd=''/></devices>")]
    public void References_to_secrets_and_similar_words_are_accepted(string keys)
    {
        var read = Read(keys);
        Assert.Empty(read.Errors.Concat(read.Doubts.Faults));
    }

    [Fact]
    public void A_change_may_keep_a_secret_that_is_in_force_but_not_bring_another()
    {
        var inForce = Read($"{Pdu}.community = old").Text;

        Assert.NotNull(ConfigEdits.WhyInvalid(inForce));
        Assert.Null(ConfigEdits.WhyInvalid(ConfigEdits.SetVmKey(inForce, "mail", "priority", "7"), inForce));
        Assert.Contains("community", ConfigEdits.WhyInvalid(inForce.Replace("= old", "= new"), inForce));
    }

    [Theory]
    [InlineData("secrets = [url, Authorization]", ProbeKind.Http, "mail-db-url mail-db-authorization")]
    [InlineData("command = [/bin/check], secrets = [MYSQL_PWD]", ProbeKind.Command, "mail-db-mysql-pwd")]
    public void A_probes_secrets_come_from_each_members_file_and_wait_for_the_upgrade(string keys, ProbeKind kind, string names)
    {
        var read = Read($"{Probe} {{ {keys} }}");
        var lacking = SecretCheck.OfOwn(HoconDocument.Parse(Member, "m.conf"), read.Whole()).Select(error => error.Found);

        Assert.Equal(kind, read.Whole().Vms[new("mail")].Health!.Probes["db"].Kind);
        Assert.Equal(names.Split(' ').Select(name => $"no {name}-password-file"), lacking);
        Assert.Contains(new($"cluster.{Probe}.secrets", new(0, 9, 0)), read.NewKeys);
    }

    [Fact]
    public void The_name_of_a_probes_secret_may_be_longer_than_a_guests()
    {
        var name = ProbeSecrets.NameOf(new(new string('v', 32)), "web", "Authorization");
        Assert.Contains(name, ReadMember($"{Member}member.secrets.{name}-file = ims.password").Whole().Secrets.Keys);
    }

    [Theory]
    [InlineData("tcp = \"192.0.2.25:25\", secrets = [PASS]", "secrets only for http and command")]
    [InlineData("http = \"http://192.0.2.25/\", secrets = [url]", "only one of the two")]
    [InlineData("http = \"http://192.0.2.25/\", secrets = [\"Tr0ub4dor!\"]", "a header's name")]
    [InlineData("command = [/bin/check], secrets = [\"Tr0ub4dor!\"]", "the name of a variable")]
    public void A_secret_that_a_probe_could_not_use_is_refused(string keys, string expected)
    {
        var error = $"{Assert.Single(Read($"{Probe} {{ {keys} }}").Errors)}";
        Assert.Contains(expected, error);
        Assert.DoesNotContain("Tr0ub4dor", error);
    }

    /// <summary>Takes keys of the cluster, or elements of a domain.</summary>
    private static ClusterConfigResult Read(string keys)
    {
        var domain = $"<domain type='kvm'><name>wiki</name><memory unit='MiB'>64</memory>{keys}</domain>";
        if (keys.StartsWith('<')) keys = $"vms.wiki {{ driver = libvirt, definition = {HoconPrinter.Quoted(domain)} }}";
        return ClusterConfigReader.Parse($"{Site}cluster {{ {keys} }}\n");
    }
}
