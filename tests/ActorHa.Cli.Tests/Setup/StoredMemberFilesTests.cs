using System.Security.Cryptography.X509Certificates;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Setup;
using ActorHa.Setup.Joining;
using ActorHa.Setup.Secrets;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>
/// What <c>init</c> on applejack and <c>join</c> on the other members have written to /etc/actorha in earlier releases. All times come
/// from the certificates, which expire.
/// </summary>
public sealed class StoredMemberFilesTests
{
    private const string DashboardPassword = "46ev-rti5-6t7x-zf5i";
    private static readonly string[] Members = ["applejack", "rainbowdash", "witness"];

    public static TheoryData<string, string> All => new()
    {
        { "0.3.0", "applejack" }, { "0.3.0", "rainbowdash" }, { "0.3.0", "witness" },
        { "0.8.0", "applejack" }, { "0.8.0", "rainbowdash" }, { "0.8.0", "witness" },
    };

    [Theory]
    [MemberData(nameof(All))]
    public void A_member_has_its_settings_its_peers_and_its_secrets(string release, string member)
    {
        using var machine = Install(release, member);
        var settings = SettingsOf(machine);

        Assert.Equal(("ponyville", member), (settings.Cluster, settings.Name.Value));
        Assert.Equal(member == "witness" ? MemberRole.Witness : MemberRole.Host, settings.Role);
        Assert.Equal(
            ["applejack 192.168.41.11", "rainbowdash 192.168.41.12", "witness 192.168.41.13"],
            MemberAddress.AllOf(settings).Select(one => $"{one.Name} {one.Address}").Order(StringComparer.Ordinal));
        Assert.Equal("SNMPpass", settings.PasswordOf("ims")!.RevealText());
        Assert.Equal(File.ReadAllText(Stored(release, "applejack", "heartbeat.key")).Trim(), RotationOf(machine).HeartbeatKey);
        Assert.True(machine.Files.AreUsedBy(settings));
    }

    [Theory]
    [MemberData(nameof(All))]
    public void A_member_has_a_certificate_of_the_cluster_that_its_founder_can_renew(string release, string member)
    {
        using var founder = Install(release, "applejack");
        using var machine = Install(release, member);
        using var own = machine.Files.Own.Load();
        Assert.True(Certificates.IsSignedBy(own, machine.Files.Authorities));

        var text = Certificates.Renew(founder.Files.Authority, machine.Files.Own.Certificate, now: own.NotAfter);
        using var renewed = X509Certificate2.CreateFromPem(text, machine.Files.Own.Key);
        Assert.True(renewed.NotAfter > own.NotAfter);
        Assert.True(Certificates.IsSignedBy(renewed, machine.Files.Authorities));
    }

    [Theory]
    [InlineData("0.3.0", "witness", "no", true)]
    [InlineData("0.8.0", "witness", "no", true)]
    [InlineData("0.8.0", "witness", "yes", false)]
    [InlineData("0.8.0", "rainbowdash", "no", false)]
    public void Only_a_witness_that_does_not_fence_deletes_its_passwords_and_it_still_starts(
        string release, string member, string witnessFences, bool isDeleted)
    {
        using var machine = Install(release, member);
        var text = File.ReadAllText(Stored(release, "applejack", "cluster.conf"));
        var config = ClusterConfigReader.Parse($"{text}\ncluster.policies.witness-fences = {witnessFences}\n").Whole();

        WitnessPasswords.DeleteUnused(machine.Files, config, new(member));

        Assert.Equal(!isDeleted, File.Exists(machine.Files.PasswordFile("ims-password")));
        Assert.Equal(!isDeleted, SettingsOf(machine).PasswordOf("ims") is not null);
    }

    /// <summary>Only etcd's unit reads these files, so they must be what today's set-up would give it.</summary>
    [Theory]
    [MemberData(nameof(All))]
    public void Etcd_has_the_settings_and_certificates_that_it_would_get_today(string release, string member)
    {
        using var machine = Install(release, member);
        var stored = Variables();
        var voters = stored["ETCD_INITIAL_CLUSTER"].Split(',');
        machine.Files.WriteEtcd(MemberAddress.AllOf(SettingsOf(machine))[0], voters, foundsCluster: false);

        Assert.Equal(Variables(), stored);
        foreach (var name in (string[])["ca.crt", "member.crt", "member.key"])
            Assert.Equal(File.ReadAllText(machine.Files.At($"tls/{name}")), File.ReadAllText(machine.Files.At($"etcd/{name}")));

        Dictionary<string, string> Variables() => File.ReadLines(machine.Files.At("etcd.env"))
            .Where(line => !line.StartsWith('#'))
            .Select(line => line.Split('=', 2))
            .ToDictionary(words => words[0], words => words[1]);
    }

    [Theory]
    [InlineData("0.3.0", false)]
    [InlineData("0.8.0", true)]
    public void The_founder_has_the_first_configuration(string release, bool hasHeader)
    {
        using var machine = Install(release, "applejack");
        var read = ClusterConfigReader.Load(machine.Files.Cluster);
        var config = read.Whole();

        Assert.Equal(Members, config.Hosts.Keys.Concat(config.Witnesses).Select(member => member.Value));
        var header = ConfigVersionHeader.For(1, ConfigVersionHeader.Without(read.Text));
        Assert.Equal(hasHeader ? header : null, ConfigVersionHeader.Of(read.Text));
    }

    [Theory]
    [InlineData("0.3.0")]
    [InlineData("0.8.0")]
    public void The_founder_knows_its_tokens_until_they_expire(string release)
    {
        using var machine = Install(release, "applejack");
        using var own = machine.Files.Own.Load();
        var tokens = new JoinTokenStore(machine.Files, machine);

        machine.Now = own.NotBefore;
        Assert.True(tokens.IsOpen);
        machine.Now = own.NotAfter;
        Assert.False(tokens.IsOpen);
    }

    [Theory]
    [InlineData("applejack", true)]
    [InlineData("rainbowdash", true)]
    [InlineData("witness", false)]
    public void On_a_site_of_0_8_0_only_the_hosts_sign_and_all_know_the_dashboards_password(string member, bool signs)
    {
        using var machine = Install("0.8.0", member);
        var keys = KeysOf(machine);
        var key = Certificates.KeyOf(Assert.Single(machine.Files.Authorities));

        Assert.Equal((true, true, signs), (keys.AreRequired, keys.Trusts(key), keys.CanSign(key)));
        Assert.True(PasswordHash.Parse(File.ReadAllText(SettingsOf(machine).Dashboard!.PasswordFile).Trim())!.Matches(DashboardPassword));
    }

    [Fact]
    public void On_a_site_of_0_3_0_a_rotation_takes_the_ca_key_from_the_witness()
    {
        using var host = Install("0.3.0", "applejack");
        using var witness = Install("0.3.0", "witness");
        Assert.Equal(host.Files.Authority, witness.Files.Authority);
        Assert.False(KeysOf(host).AreRequired);

        using var own = witness.Files.Own.Load();
        var now = own.NotBefore.AddDays(30);
        var next = RotationOf(host).Make(request: 1, now);
        var self = MemberAddress.AllOf(SettingsOf(witness))[0];
        var certificate = Certificates.Issue(next.Authority, self, isWitness: true, own.PublicKey, now);
        RotationOf(witness).Keep(next with { Authority = next.Authority with { Key = "" }, Certificate = certificate });
        foreach (var step in Enum.GetValues<RotationStep>())
        {
            RotationOf(host).Do(step);
            RotationOf(witness).Do(step);
            Assert.True(Certificates.IsSignedBy(witness.Files.Own.Load(), host.Files.Authorities), $"after {step}");
        }

        Assert.False(File.Exists(witness.Files.AuthorityKey));
        Assert.True(KeysOf(host).CanSign(next.Key()));
        Assert.True(KeysOf(witness).AreRequired);
    }

    private static string Stored(string release, string member, string file = "") =>
        Path.Combine(AppContext.BaseDirectory, "StoredData", release, member, file);

    /// <summary>Git keeps no modes, and a member's file names its passwords by their absolute paths.</summary>
    private static TestMachine Install(string release, string member)
    {
        var machine = new TestMachine();
        var folder = Stored(release, member);
        foreach (var file in Directory.GetFiles(folder, "*", SearchOption.AllDirectories))
        {
            var text = File.ReadAllText(file).Replace("\"/etc/actorha/", $"\"{machine.Files.At("").Replace('\\', '/')}");
            SetupFiles.WritePrivate(machine.Files.At(Path.GetRelativePath(folder, file)), text);
        }

        return machine;
    }

    private static MemberSettings SettingsOf(TestMachine machine) => MemberSettingsReader.Load(machine.Files.Member).Whole();

    private static SecretRotationFiles RotationOf(TestMachine machine) => new(machine.Files, SettingsOf(machine));

    private static JournalKeys KeysOf(TestMachine machine)
    {
        var keys = new JournalKeys();
        keys.Load(machine.Files, SettingsOf(machine));
        return keys;
    }
}
