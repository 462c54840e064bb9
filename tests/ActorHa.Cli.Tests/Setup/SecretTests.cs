using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Setup;
using ActorHa.Setup.Joining;
using ActorHa.Setup.Secrets;
using static System.Threading.CancellationToken;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>A host and its witness, with the real server and client over TLS on the loopback interface.</summary>
public sealed class SecretTests : IDisposable
{
    private static readonly MemberName A = new("applejack"), W = new("witness");
    private static readonly MemberAddress Witness = MemberAddress.At(W.Value, IPAddress.Parse("127.0.0.3"));

    private readonly TestMachine _host = new(), _witness = new();
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly KeyPair _authority = Certificates.NewAuthority("office", DateTimeOffset.UtcNow, isHostsOnly: true);
    private ClusterState _state;

    public SecretTests()
    {
        var self = MemberAddress.At(A.Value, IPAddress.Loopback);
        Dictionary<string, string> passwords = new() { ["ims-password"] = TestMachine.Password, ["mail-password"] = "of the mail server" };
        _host.Files.Install(
            new("office", self, false, [Witness], _authority, TestMachine.HeartbeatKey, passwords),
            Certificates.NewMember(_authority, self.Name, self.Address, _host.Now));
        var config = ClusterConfigReader.Parse("""
            cluster {
              name = office, witnesses = [witness], policies.witness-fences = no
              hosts.applejack { memory = 1G, fencing = [ { device = ims, plug = 1 } ] }
              hosts.rainbowdash { memory = 1G, fencing = [] }
              devices.ims { driver = modular-server, address = 192.0.2.2, user = snmpv3user }
            }
            """).Whole();
        _state = new() { Config = config, Agents = new[] { A, W }.ToImmutableSortedDictionary(m => m, _ => new AgentRun("run")) };
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen();
        _ = new JoinServer(_host.Files, SettingsOf(_host), _host, _ => { }) { State = () => _state }.RunAsync(_listener, None);
    }

    private int Port => ((IPEndPoint)_listener.LocalEndPoint!).Port;

    private SecretClient Client => new(_witness.Files, SettingsOf(_witness), A, Port);

    public void Dispose()
    {
        _listener.Dispose();
        _host.Dispose();
        _witness.Dispose();
    }

    [Fact]
    public async Task A_witness_gets_its_role_and_neither_the_ca_key_nor_a_withheld_password()
    {
        await JoinAsync();
        Assert.True(Certificates.IsWitness(_witness.Files.Own.Load()));
        Assert.False(File.Exists(_witness.Files.AuthorityKey));
        Assert.Equal(["mail-password"], SettingsOf(_witness).Secrets.Keys);
        Assert.Null(await Client.PasswordAsync("ims-password", None));
        Assert.Equal("of the mail server", await Client.PasswordAsync("mail-password", None));
    }

    [Fact]
    public async Task A_token_is_not_sent_to_a_witness_that_poses_as_the_host()
    {
        Use(_host, Certificates.NewMember(_authority, W.Value, Witness.Address, _host.Now, isWitness: true));
        Assert.Contains("nothing was sent", (await Assert.ThrowsAsync<SetupException>(JoinAsync)).Message);
    }

    [Fact]
    public async Task A_witness_renews_its_certificate_through_a_host_and_stays_a_witness()
    {
        await JoinAsync();
        Assert.Null(await Client.RenewedAsync(None));
        _host.Now = _host.Now.AddYears(3);
        using var renewed = X509Certificate2.CreateFromPem(await Client.RenewedAsync(None), _witness.Files.Own.Key);
        Assert.True(renewed.NotAfter > _host.Now.AddYears(1) && Certificates.IsWitness(renewed));
    }

    [Theory]
    [InlineData("revoked")]
    [InlineData("another address")]
    [InlineData("another name")]
    [InlineData("another CA")]
    public async Task No_other_machine_gets_the_new_secrets(string fault)
    {
        await JoinAsync();
        var (key, settings) = (Begin(), SettingsOf(_witness));
        if (fault == "revoked") _state = _state with { Trust = _state.Trust! with { Revoked = [W] } };
        if (fault == "another address") settings = settings with { Heartbeat = new(IPEndPoint.Parse("127.0.0.4:1"), new("")) };
        if (fault == "another name") Use(_witness, Certificates.NewMember(_authority, "rainbowdash", Witness.Address, _host.Now));
        if (fault == "another CA")
            Use(_witness, Certificates.NewMember(Certificates.NewAuthority("office", _host.Now), W.Value, Witness.Address, _host.Now));
        var client = new SecretClient(_witness.Files, settings, A, Port);
        Assert.Contains("knows no member", (await Assert.ThrowsAsync<SetupException>(() => client.NextAsync(key, None))).Message);
    }

    [Fact]
    public async Task Both_reach_each_other_after_every_step_of_a_rotation_and_the_old_secrets_end_with_it()
    {
        var token = await JoinAsync();
        var (key, old) = (Begin(), _witness.Files.Own);
        SecretRotationFiles host = new(_host.Files, SettingsOf(_host)), witness = new(_witness.Files, SettingsOf(_witness));
        witness.Keep(await Client.NextAsync(key, None));
        Assert.Equal("", witness.Next!.Authority.Key);
        foreach (var (step, member) in Enum.GetValues<RotationStep>().SelectMany(s => new[] { (s, host), (s, host), (s, witness) }))
        {
            member.Do(step);
            Assert.NotNull(await Client.PasswordAsync("mail-password", None));
            Assert.Contains(host.HeartbeatKey, new[] { witness.HeartbeatKey, witness.OtherHeartbeatKey });
            Assert.Contains(witness.HeartbeatKey, new[] { host.HeartbeatKey, host.OtherHeartbeatKey });
            var signature = KeysOf(_host).Sign(key, "entry"u8);
            Assert.True(new JournalKeys().Verifies(key, "entry"u8, signature) && !new JournalKeys().Verifies(key, "other"u8, signature));
            Assert.False(KeysOf(_witness).CanSign(key));
        }

        Assert.DoesNotContain(TestMachine.HeartbeatKey, new[] { host.HeartbeatKey, host.OtherHeartbeatKey });
        Use(_witness, old);
        await Assert.ThrowsAsync<SetupException>(() => Client.PasswordAsync("mail-password", None));
        _state = _state with { Trust = null };
        var again = new JoinClient(token with { Fingerprint = Certificates.Fingerprint(_host.Files.Authority.Certificate) }, Port);
        Assert.Contains("does not know", (await Assert.ThrowsAsync<SetupException>(() => again.ClaimAsync([1], None))).Message);
    }

    private static MemberSettings SettingsOf(TestMachine machine) => MemberSettingsReader.Load(machine.Files.Member).Whole();

    private static JournalKeys KeysOf(TestMachine machine)
    {
        var keys = new JournalKeys();
        keys.Load(machine.Files, SettingsOf(machine));
        return keys;
    }

    private static void Use(TestMachine machine, KeyPair own)
    {
        machine.Files.WriteCertificate("member.crt", own.Certificate);
        SetupFiles.WritePrivate(machine.Files.At("tls/member.key"), own.Key);
    }

    private string Begin()
    {
        var key = new SecretRotationFiles(_host.Files, SettingsOf(_host)).Make(1, _host.Now).Key();
        _state = _state.Evolve([new RotationBegan(A, key, [A, W])], 2);
        return key;
    }

    private async Task<JoinToken> JoinAsync()
    {
        var token = new JoinTokenStore(_host.Files, _host).Issue(IPAddress.Loopback, Witness, isWitness: true);
        var setup = await new JoinClient(token, Port).ClaimAsync([1], None);
        _witness.Files.Install(setup, setup.Own!);
        return token;
    }
}
