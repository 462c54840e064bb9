using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Setup;
using ActorHa.Testing;

namespace ActorHa.Dashboard.Tests;

/// <summary>What a browser trusts when it trusts a member's dashboard CA.</summary>
public sealed class CertificateTests : IDisposable
{
    /// <summary>The member is called like a top-level domain.</summary>
    private const string Member = "one", Address = "192.0.2.11";

    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorha-certificate-");

    public void Dispose() => _folder.Delete(recursive: true);

    [NeedsFact("openssl")]
    public void The_members_certificate_is_valid_for_its_name_and_address()
    {
        var own = Renewed(Noon, Address);
        Assert.EndsWith(": OK\n", Verify(own, own.PairFile, "-verify_ip", Address, "-verify_hostname", Member));
    }

    [NeedsTheory("openssl")]
    [InlineData(Address, Member, ": OK")]
    [InlineData(Address, "bank.example.org", "permitted subtree violation")]
    [InlineData(Address, $"bank.{Member}", "excluded subtree violation")]
    [InlineData(Address, "192.0.2.12", "permitted subtree violation")]
    [InlineData(Address, "2001:db8::1", "permitted subtree violation")]
    [InlineData(null, Address, "excluded subtree violation")]
    public void Whoever_has_the_CAs_key_can_sign_for_no_other_site(string? address, string site, string verdict)
    {
        var own = Renewed(Noon, address);
        using var authority = X509Certificate2.CreateFromPemFile(own.AuthorityFile, Path.ChangeExtension(own.AuthorityFile, "key"));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=another site", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(site, out var ip)) names.AddIpAddress(ip);
        else names.AddDnsName(site);
        request.CertificateExtensions.Add(names.Build());
        using var signed = request.Create(authority, Noon.AddHours(-1), Noon.AddHours(1), [1]);
        var file = Path.Combine(_folder.FullName, "other.crt");
        File.WriteAllText(file, signed.ExportCertificatePem());

        Assert.Contains(verdict, Verify(own, file));
    }

    [Fact]
    public void The_certificate_is_renewed_under_the_same_CA_and_only_a_new_address_needs_another()
    {
        var first = Files(Renewed(Noon, Address));
        Assert.Equal(first, Files(Renewed(Noon.AddDays(300), Address)));

        var later = Files(Renewed(Noon.AddDays(400), Address));
        Assert.Equal(first.Authority, later.Authority);
        Assert.NotEqual(first.Pair, later.Pair);

        var moved = Files(Renewed(Noon.AddDays(400), "192.0.2.21"));
        Assert.NotEqual(later.Authority, moved.Authority);
        Assert.NotEqual(later.Pair, moved.Pair);

        static (string Authority, string Pair) Files(DashboardCertificate own) =>
            (File.ReadAllText(own.AuthorityFile), File.ReadAllText(own.PairFile));
    }

    [Fact]
    public async Task The_server_shows_it_to_a_client_that_trusts_only_that_CA()
    {
        var own = new DashboardCertificate(_folder.FullName, Member, [IPAddress.Loopback]);
        own.Renew(DateTimeOffset.UtcNow);
        await using var server = await TestServer.StartAsync(isSecure: true, own);
        using var client = server.Client();

        Assert.Equal("healthy\n", await client.GetStringAsync("/health"));
    }

    private static string Verify(DashboardCertificate own, string file, params string[] more)
    {
        string[] arguments =
            ["verify", "-attime", $"{Noon.ToUnixTimeSeconds()}", "-purpose", "sslserver", "-trusted", own.AuthorityFile, .. more, file];
        using var openssl = Process.Start(new ProcessStartInfo("openssl", arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        return openssl.StandardError.ReadToEnd() + openssl.StandardOutput.ReadToEnd();
    }

    private DashboardCertificate Renewed(DateTimeOffset now, string? address)
    {
        var own = new DashboardCertificate(_folder.FullName, Member, address is null ? [] : [IPAddress.Parse(address)]);
        own.Renew(now);
        return own;
    }
}
