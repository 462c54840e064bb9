using System.Security.Cryptography.X509Certificates;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Setup;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Journal;

/// <summary>What a member's etcd shows is known also when it is not valid any more: that is why it is not answered.</summary>
[Collection("etcd")]
public sealed class EtcdCertificateTests
{
    [NeedsFact("etcd openssl")]
    public async Task A_certificates_validity_is_read_from_the_member_that_presents_it()
    {
        await using var cluster = await EtcdCluster.StartAsync(tls: true);
        var (own, other) = (EtcdCluster.Names[0], EtcdCluster.Names[1]);
        await using (var figures = new EtcdMetrics(cluster.Endpoint(0), cluster.TlsOf(own), cluster.Endpoint(1)))
        {
            await Eventually.TrueAsync(() => figures.Certificates.Count == 2, "certificates");
            Assert.True(figures.Certificates[other].Until > DateTimeOffset.UtcNow.AddYears(1));
        }

        // Renewed for the past, as it were: etcd reads its files at each handshake.
        await ExpireAsync(cluster.TlsOf(other), Path.Combine(cluster.Pki, "ca.key"));
        await using var later = new EtcdMetrics(cluster.Endpoint(0), cluster.TlsOf(own), cluster.Endpoint(1));
        await Eventually.TrueAsync(() => later.Certificates.ContainsKey(other), "certificate of the other");
        Assert.True(later.Certificates[other].Until < DateTimeOffset.UtcNow);
        Assert.DoesNotContain(other, later.Members.Keys);
    }

    [NeedsFact("etcd openssl")]
    public async Task An_address_counts_for_a_member_only_with_a_certificate_in_its_name()
    {
        await using var cluster = await EtcdCluster.StartAsync(tls: true);
        var (files, url) = (cluster.TlsOf(EtcdCluster.Names[0]), cluster.Endpoint(1).Address.GetLeftPart(UriPartial.Authority));
        await Eventually.TrueAsync(() => AnswersAsync(EtcdCluster.Names[1].Value), "an answer under its own name");
        Assert.False(await AnswersAsync(EtcdCluster.Names[2].Value));

        async Task<bool> AnswersAsync(string name)
        {
            var own = new KeyPair(File.ReadAllText(files.CertFile), File.ReadAllText(files.KeyFile));
            using var admin = new EtcdAdmin([], File.ReadAllText(files.CaFile), own) { ExpectedName = name };
            return await admin.IsHealthyAsync(new("1", name, "", url, IsLearner: false), default);
        }
    }

    [NeedsFact("etcd openssl")]
    public async Task A_renewed_certificate_is_shown_at_the_next_connection_and_half_a_file_changes_nothing()
    {
        await using var cluster = await EtcdCluster.StartAsync(tls: true);
        var files = cluster.TlsOf(new("pinkiepie"));
        await ExpireAsync(files, Path.Combine(cluster.Pki, "ca.key"));
        await using var members = new EtcdConnections(cluster.Options() with { Tls = files });
        using var meter = new EtcdMetricsScraper(cluster.Endpoint(0), files);
        Task<int> AnsweringAsync() => members.ConnectAsync(TimeSpan.FromSeconds(5), default);
        Assert.Equal(0, await AnsweringAsync());

        Programs.Run(Programs.InRepository("ops/make-certificates"), cluster.Pki, "pinkiepie");
        await Eventually.TrueAsync(async () => await AnsweringAsync() == 3, "answers to the renewed one");
        await meter.ReadAsync(default);
        Assert.NotNull(meter.Now);

        await File.WriteAllTextAsync(files.CertFile, "-----BEGIN CERT");
        foreach (var channel in members.Channels) channel.HangUp();
        await Eventually.TrueAsync(async () => await AnsweringAsync() == 3, "answers to the last whole one");
    }

    /// <summary>The three rounds of docs/recover.md#replace-the-ca: after each step of each, all three members answer.</summary>
    [NeedsFact("etcd openssl")]
    public async Task The_CA_is_replaced_while_all_members_keep_trusting_each_other()
    {
        await using var cluster = await EtcdCluster.StartAsync(tls: true);
        var (next, authority) = (Path.Combine(cluster.Pki, "next"), Path.Combine(cluster.Pki, "ca.crt"));
        Programs.Run(Programs.InRepository("ops/make-certificates"), [next, .. EtcdCluster.Names.Select(n => $"{n}=127.0.0.1")]);
        var (old, renewed) = (await File.ReadAllTextAsync(authority), await File.ReadAllTextAsync(Path.Combine(next, "ca.crt")));
        async Task RestartAsync(ActorHa.Core.MemberName name)
        {
            cluster.KillMember(name);
            cluster.Restart(name);
            await using var members = new EtcdConnections(cluster.Options(name));
            var leadership = new EtcdLeadership(members);
            await Eventually.TrueAsync(
                async () => await leadership.LookAsync() is { Sure: true } seen && seen.Members.All(m => m.Answered), "three and a leader");
        }

        await File.WriteAllTextAsync(authority, old + renewed);
        foreach (var name in EtcdCluster.Names) await RestartAsync(name);
        foreach (var name in EtcdCluster.Names)
        {
            File.Copy(Path.Combine(next, $"{name}.crt"), cluster.TlsOf(name).CertFile, overwrite: true);
            File.Copy(Path.Combine(next, $"{name}.key"), cluster.TlsOf(name).KeyFile, overwrite: true);
            await RestartAsync(name);
        }
        await File.WriteAllTextAsync(authority, renewed);
        foreach (var name in EtcdCluster.Names) await RestartAsync(name);
    }

    [NeedsTheory("etcd openssl")]
    [InlineData(null, 3)]
    [InlineData("2.5.29.17", 2)] // its names and addresses
    public async Task A_member_is_believed_only_at_an_address_that_its_certificate_names(string? without, int believed)
    {
        await using var cluster = await EtcdCluster.StartAsync(tls: true);
        Reissue(cluster.TlsOf(EtcdCluster.Names[1]), Path.Combine(cluster.Pki, "ca.key"), TimeSpan.FromDays(30), without);
        await using var members = new EtcdConnections(cluster.Options());
        await Eventually.TrueAsync(async () => await members.ConnectAsync(TimeSpan.FromSeconds(5), default) == believed, "such answers");
    }

    /// <summary>It cannot begin before its authority, which may have been made in this very second.</summary>
    private static Task ExpireAsync(EtcdTls files, string authorityKey)
    {
        Reissue(files, authorityKey, TimeSpan.FromSeconds(1), null);
        return Task.Delay(TimeSpan.FromSeconds(2));
    }

    private static void Reissue(EtcdTls files, string authorityKey, TimeSpan life, string? without)
    {
        using var authority = X509Certificate2.CreateFromPemFile(files.CaFile, authorityKey);
        using var old = X509CertificateLoader.LoadCertificateFromFile(files.CertFile);
        using var key = System.Security.Cryptography.ECDsa.Create();
        key.ImportFromPem(File.ReadAllText(files.KeyFile));
        var request = new CertificateRequest(old.SubjectName, key, System.Security.Cryptography.HashAlgorithmName.SHA256);
        foreach (var extension in old.Extensions.Where(e => e.Oid?.Value != "2.5.29.35"))
            if (extension.Oid?.Value != without) request.CertificateExtensions.Add(extension);
        using var made = request.Create(authority, authority.NotBefore, authority.NotBefore + life, [1, 2, 3, 4]);
        File.WriteAllText(files.CertFile, made.ExportCertificatePem());
    }
}
