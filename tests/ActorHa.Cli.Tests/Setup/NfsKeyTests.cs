using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Nfs;

namespace ActorHa.Cli.Tests.Setup;

public sealed class NfsKeyTests : IDisposable
{
    private const string Fstab = "pi.example.org:/vms /srv/vms nfs hard 0 0\n";

    private static readonly MemberAddress Self = TestMachine.Member("a", 11);

    private static readonly InitOptions Site =
        new() { Hosts = ["a=192.0.2.11", "b=192.0.2.12"], Witness = "witness=192.0.2.19", Fence = "watchdog", Notify = "none" };

    private readonly TestMachine _machine = new TestMachine().With("/usr/bin/ssh", "").With("/usr/bin/ssh-keygen", "");
    private readonly StringWriter _said = new();
    private readonly List<string> _logins = [];
    private string? _refusal;

    public NfsKeyTests() => _machine.With("/etc/fstab", Fstab);

    public void Dispose()
    {
        _machine.Dispose();
        _said.Dispose();
    }

    [Fact]
    public void Without_Proxmox_VE_the_servers_are_those_of_fstab()
    {
        _machine.With("/etc/fstab", $"{Fstab}{Fstab}#old:/a /a nfs ro\n/dev/sda1 / ext4 rw\n[2001:db8::1]:/\t/b\tnfs4\trw\n");
        Assert.Equal(["pi.example.org", "2001:db8::1"], NfsServers.Of(_machine.Host, "a"));
    }

    [Fact]
    public void On_Proxmox_VE_they_are_this_nodes_storages_for_guests()
    {
        string[] storages =
        [
            "nfs: vms\n\tserver one\n\tcontent iso,images", "nfs: cts\n\tserver two\n\tcontent rootdir",
            "nfs: dumps\n\tserver three\n\tcontent backup", "nfs: off\n\tserver four\n\tcontent images\n\tdisable",
            "nfs: far\n\tserver five\n\tcontent images\n\tnodes b", "cifs: smb\n\tserver six\n\tcontent images",
        ];
        _machine.With("/etc/pve/nodes/a/config", "").With("/etc/pve/storage.cfg", string.Join("\n\n", storages));
        Assert.Equal(["one", "two"], NfsServers.Of(_machine.Host, "a"));
    }

    [Fact]
    public void The_question_names_all_servers_and_can_be_declined()
    {
        _machine.With("/etc/fstab", $"{Fstab}192.0.2.14:/b /b nfs rw\n");
        Assert.Empty(Step().SettingFor(Plan(Site, "\nno\n"), Self));
        Assert.EndsWith("locks on pi.example.org and 192.0.2.14, a Linux server that root can log in to [yes]: ", _said.ToString());
    }

    [Fact]
    public void It_is_not_asked_without_a_person_or_watchdogs_or_ssh()
    {
        Assert.Empty(Plan(Site, null).NfsServers);
        Assert.Empty(Plan(Site with { Fence = "none" }, "\n").NfsServers);
        File.Delete(_machine.Host.At("/usr/bin/ssh-keygen"));
        Assert.Empty(Plan(Site, "\n").NfsServers);
    }

    [Fact]
    public void Init_logs_in_once_at_the_servers_address_and_then_sets_the_command()
    {
        var plan = Plan(Site, "\n\n");
        var config = ClusterConfigReader.Parse(plan.Text + Step().SettingFor(plan, Self)).Whole();
        Assert.True(NfsKey.IsUsedBy(config));
        Assert.Empty(Step().CatchUp(Self, config, mayLogIn: true, "actorha init"));
        Assert.Equal(["root@192.0.2.13"], _logins);
        Assert.EndsWith("Logging in to 192.0.2.13 as root, to install this host's key.\n", _said.ToString());
    }

    [Fact]
    public void After_a_failed_login_init_says_why_and_leaves_the_command_out()
    {
        _refusal = "Warning: Permanently added the key.\r\nroot@192.0.2.13: Permission denied (publickey).";
        Assert.Empty(Step().SettingFor(Plan(Site, "\n\n"), Self));
        Assert.Matches(@"\nnfs-command is left out.*pi.example.org: root@192.0.2.13: Permission denied.*\n\z", _said.ToString());
    }

    [Fact]
    public void Join_lists_the_key_as_left_to_do_until_a_login_has_worked()
    {
        Assert.Contains("nobody could be asked", Assert.Single(Join(mayLogIn: false)).Problem);
        Assert.Empty(_logins);
        _refusal = "Connection refused";
        Assert.Contains(_refusal, Assert.Single(Join()).Problem);
        _refusal = null;
        Assert.Empty(Join());
        Assert.Empty(Join(mayLogIn: false));
        Assert.Equal(2, _logins.Count);
    }

    [Theory]
    [InlineData("", "neither storage.cfg nor /etc/fstab")]
    [InlineData("unknown:/a /a nfs rw\n", "does not resolve")]
    public void A_server_that_cannot_be_found_is_left_to_do(string fstab, string why)
    {
        _machine.With("/etc/fstab", fstab);
        Assert.Contains(why, Assert.Single(Join()).Problem);
    }

    [Fact]
    public void A_member_that_returns_with_another_address_logs_in_again()
    {
        Join();
        Join(self: TestMachine.Member("a", 21));
        Assert.Equal(2, _logins.Count);
    }

    [Fact]
    public void A_witness_another_command_and_a_key_by_hand_are_left_alone()
    {
        Assert.Empty(Join(self: TestMachine.Member("witness", 19)));
        Assert.Empty(Join(setting: NfsKey.Setting.Replace("root@", "admin@")));
        _machine.With(NfsKey.KeyFile, "by hand");
        Assert.Empty(Join());
        Assert.Empty(_logins);
        Assert.Empty(new NfsKey(_machine.Host).Delete());
        Assert.True(File.Exists(_machine.Host.At(NfsKey.KeyFile)));
    }

    [Fact]
    public void A_host_that_leaves_deletes_its_key_and_names_the_server()
    {
        Join();
        Assert.Equal(["192.0.2.13"], new NfsKey(_machine.Host).Delete());
        Assert.Empty(Directory.GetFiles(_machine.Host.At("/etc/actorha")));
    }

    private IReadOnlyList<FindingDto> Join(bool mayLogIn = true, MemberAddress? self = null, string? setting = null)
    {
        var config = ClusterConfigReader.Parse($"{Plan(Site, null).Text}\n{setting ?? NfsKey.Setting}\n").Whole();
        return Step().CatchUp(self ?? Self, config, mayLogIn, "the same actorha join");
    }

    private NfsKeyStep Step() => new(Terminal("")) { Network = TestMachine.Network("a") };

    /// <summary>The first answer is that about the cable.</summary>
    private InitPlan Plan(InitOptions options, string? typed) =>
        InitPlan.Make(_machine.Host, options, new(Terminal(typed ?? ""), asks: typed is not null) { Network = TestMachine.Network("a") });

    private Terminal Terminal(string typed) =>
        new() { Out = _said, Error = _said, In = new StringReader(typed), Host = _machine.Host with { Run = RunProgram } };

    private string? RunProgram(string program, IReadOnlyList<string> arguments)
    {
        if (program == "/usr/bin/ssh-keygen")
        {
            _machine.With(NfsKey.KeyFile, "private").With($"{NfsKey.KeyFile}.pub", "ssh-ed25519 AAAA root@a\n");
            return null;
        }

        Assert.Contains("'ssh-ed25519 AAAA'", arguments[^1]);
        _logins.Add(string.Join(' ', arguments.SkipLast(1)));
        return _refusal;
    }
}
