using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Setup;
using ActorHa.Setup.Joining;
using static System.Threading.CancellationToken;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>The real server and client, over TLS on the loopback interface.</summary>
public sealed class JoinTests : IDisposable
{
    private readonly TestMachine _machine = new();
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly ConcurrentQueue<string> _log = new();
    private readonly JoinToken _token;

    public JoinTests()
    {
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen();
        _ = new JoinServer(_machine.Files, _machine.Found(), _machine, _log.Enqueue).RunAsync(_listener, None);
        _token = Issue();
    }

    public void Dispose()
    {
        _listener.Dispose();
        _machine.Dispose();
    }

    [Fact]
    public async Task A_token_gives_one_machine_the_secrets_as_often_as_it_asks_and_no_other()
    {
        Assert.Equal("witness", (await Client(_token).AskAsync(None)).Member.Name);
        var setup = await Client(_token).ClaimAsync([1], None);
        Assert.Equal((TestMachine.HeartbeatKey, TestMachine.Password), (setup.HeartbeatKey, setup.Passwords["ims-password"]));
        Assert.Equal([TestMachine.Member("applejack", 11)], setup.Peers);
        Assert.Equal(setup.Authority, (await Client(_token).ClaimAsync([1], None)).Authority);
        Assert.Contains("used already", await RefusalAsync(_token, 2));
    }

    [Fact]
    public async Task A_new_member_gets_the_secret_address_of_a_webhook()
    {
        const string url = "https://chat.example.org/hooks/a?b=c&d=%2F";
        using TestMachine first = new(), second = new();
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var name = WebhookOptions.SecretName("chat", WebhookOptions.Url);
        var settings = first.Found();
        settings = settings with { Secrets = settings.Secrets.Add(name, new Secret(url)) };
        _ = new JoinServer(first.Files, settings, first, _log.Enqueue).RunAsync(listener, None);
        var token = new JoinTokenStore(first.Files, first).Issue(IPAddress.Loopback, TestMachine.Member("witness", 13), isWitness: true);
        var setup = await new JoinClient(token, ((IPEndPoint)listener.LocalEndPoint!).Port).ClaimAsync([1], None);
        second.Files.Install(setup, Certificates.NewMember(setup.Authority, setup.Self.Name, setup.Self.Address, second.Now));
        Assert.Equal(url, MemberSettingsReader.Load(second.Files.Member).Whole().Secrets[name].RevealText());
    }

    [Fact]
    public async Task Of_machines_that_use_one_token_at_once_exactly_one_gets_the_secrets()
    {
        var claims = Enumerable.Range(1, 6).Select(n => Client(_token).ClaimAsync([(byte)n], None)).ToList();
        await ((Task)Task.WhenAll(claims)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.Equal(1, claims.Count(claim => claim.IsCompletedSuccessfully));
    }

    [Fact]
    public async Task A_token_ends_after_an_hour_or_when_a_newer_one_is_issued()
    {
        var newer = Issue();
        Assert.Contains("does not know", await RefusalAsync(_token));
        _machine.Now += JoinTokenStore.Lifetime;
        Assert.Contains("expired", await RefusalAsync(newer));
        Assert.False(new JoinTokenStore(_machine.Files, _machine).IsOpen);
    }

    [Fact]
    public async Task After_five_wrong_tokens_even_the_right_one_waits_for_a_minute()
    {
        for (var guess = 0; guess < 5; guess++)
            Assert.Contains("does not know", await RefusalAsync(_token with { Secret = RandomNumberGenerator.GetBytes(16) }));
        Assert.Contains("too many", await RefusalAsync(_token));
        _machine.Now += TimeSpan.FromSeconds(61);
        Assert.Equal("office", (await Client(_token).ClaimAsync([1], None)).Cluster);
    }

    [Fact]
    public async Task No_secret_is_sent_to_a_server_of_another_CA_even_if_it_shows_the_right_one()
    {
        var other = Certificates.NewAuthority("office", _machine.Now);
        var foreign = _token with { Fingerprint = Certificates.Fingerprint(other.Certificate) };
        Assert.Contains("another cluster", await RefusalAsync(foreign));
        // A CA's certificate is public. Only a member has a certificate that it has signed.
        await File.WriteAllTextAsync(_machine.Files.AuthorityCertificate, other.Certificate);
        Assert.Contains("another cluster", await RefusalAsync(foreign));
        Assert.Empty(_log);
    }

    [Fact]
    public async Task A_clock_that_is_years_off_is_named_although_no_certificate_is_valid_by_it()
    {
        using var past = new TestMachine { Now = _machine.Now.AddYears(-5) };
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        _ = new JoinServer(past.Files, past.Found(), past, _ => { }).RunAsync(listener, None);
        var token = new JoinTokenStore(past.Files, past).Issue(IPAddress.Loopback, TestMachine.Member("witness", 13), true);

        var offer = await new JoinClient(token, ((IPEndPoint)listener.LocalEndPoint!).Port).AskAsync(None);
        Assert.Contains($"the cluster's {past.Now.Year}-", Assert.Single(JoinCommand.ClockObstacle(_machine.Now, offer.Now)));
        Assert.Empty(JoinCommand.ClockObstacle(offer.Now.AddMinutes(1), offer.Now));
    }

    [Fact]
    public void A_token_is_read_across_line_breaks_and_any_damage_is_refused()
    {
        var text = _token.ToText();
        Assert.Equal(text, JoinToken.Parse($" {text[..40]}\r\n{text[40..]} ").ToText());
        Assert.Equal(IPAddress.IPv6Loopback, JoinToken.Parse((_token with { Server = IPAddress.IPv6Loopback }).ToText()).Server);
        var fixedText = new JoinToken(IPAddress.Loopback, new byte[32], new byte[16]).ToText();
        var random = new Random(51);
        for (var round = 0; round < 2000; round++)
        {
            var at = random.Next(fixedText.Length - 1);
            var damaged = fixedText.Remove(at, random.Next(2)).Insert(at, $"{(char)random.Next(33, 200)}");
            if (string.Concat(damaged.Where(c => !char.IsWhiteSpace(c))) == fixedText) continue;
            Assert.Throws<SetupException>(() => JoinToken.Parse(damaged));
        }
    }

    [Fact]
    public void A_certificate_is_renewed_in_its_second_year_and_keeps_its_key_its_names_and_its_start()
    {
        using var old = _machine.Files.Own.Load();
        Assert.False(_machine.Files.RenewCertificate(_machine.Now.AddMonths(11)));
        Assert.True(_machine.Files.RenewCertificate(_machine.Now.AddMonths(13)));
        using var renewed = _machine.Files.Own.Load();
        using var ofEtcd = X509CertificateLoader.LoadCertificateFromFile(_machine.Files.At("etcd/member.crt"));
        using var authority = _machine.Files.Authority.Load();
        Assert.All([renewed, ofEtcd], certificate =>
        {
            Assert.True(certificate.NotAfter > old.NotAfter.AddMonths(12));
            Assert.Equal(old.NotBefore, certificate.NotBefore);
            Assert.True(certificate.MatchesHostname("192.0.2.11"));
            Assert.True(Certificates.IsSignedBy(certificate, authority));
        });
    }

    private JoinToken Issue() =>
        new JoinTokenStore(_machine.Files, _machine).Issue(IPAddress.Loopback, TestMachine.Member("witness", 13), isWitness: true);

    private JoinClient Client(JoinToken token) => new(token, ((IPEndPoint)_listener.LocalEndPoint!).Port);

    private async Task<string> RefusalAsync(JoinToken token, byte claim = 1) =>
        (await Assert.ThrowsAsync<SetupException>(() => Client(token).ClaimAsync([claim], None))).Message;
}
