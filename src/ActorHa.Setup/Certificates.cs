using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorHa.Setup;

/// <summary>A certificate and its private key, as PEM.</summary>
public sealed record KeyPair(string Certificate, string Key)
{
    /// <summary>Both as one object. The caller disposes it.</summary>
    public X509Certificate2 Load() => X509Certificate2.CreateFromPem(Certificate, Key);

    /// <inheritdoc/>
    public override string ToString() => "a certificate and its key";
}

/// <summary>Creates the cluster's CA and its members' certificates.</summary>
public static class Certificates
{
    internal const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";
    private const string Unit = "2.5.4.11", HostsOnly = "key on hosts only", Host = "host", Witness = "witness";
    internal static readonly TimeSpan AuthorityLifetime = TimeSpan.FromDays(30 * 365);
    private static readonly TimeSpan MemberLifetime = TimeSpan.FromDays(2 * 365);

    /// <summary>A member whose clock is a little behind must accept a new certificate.</summary>
    internal static readonly TimeSpan Backdating = TimeSpan.FromDays(1);

    /// <summary>A new CA. Its name says whether only hosts get its key, and differs from that of the CA before it.</summary>
    public static KeyPair NewAuthority(string cluster, DateTimeOffset now, bool isHostsOnly = false)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var mark = isHostsOnly ? $" {RandomNumberGenerator.GetHexString(8, lowercase: true)}, OU={HostsOnly}" : "";
        var request = new CertificateRequest($"CN=ActorHa CA of {cluster}{mark}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        using var certificate = request.CreateSelfSigned(now - Backdating, now + AuthorityLifetime);
        return new(certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <summary>A new key and certificate for a member, which etcd and the agent use as server and as client.</summary>
    public static KeyPair NewMember(KeyPair authority, string name, IPAddress address, DateTimeOffset now, bool isWitness = false)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new(Issue(authority, MemberAddress.At(name, address), isWitness, new(key), now), key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <summary>A certificate for a member's key.</summary>
    public static string Issue(KeyPair authority, MemberAddress member, bool isWitness, PublicKey key, DateTimeOffset now)
    {
        using var signer = authority.Load();
        var role = IsHostsOnly(signer) ? $", OU={(isWitness ? Witness : Host)}" : "";
        var request = new CertificateRequest(new X500DistinguishedName($"CN={member.Name}{role}"), key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(member.Name);
        var etcd = member.Etcd is { } url ? new Uri(url).IdnHost : member.Name;
        foreach (var host in new[] { "localhost", $"{member.Address}", etcd, "127.0.0.1", "::1" }.Except([member.Name]))
        {
            if (IPAddress.TryParse(host, out var address)) names.AddIpAddress(address);
            else names.AddDnsName(host);
        }

        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, true));
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([new(ServerAuthentication), new Oid(ClientAuthentication)], false));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(signer, true, false));
        return Sign(request, signer, now - Backdating, now);
    }

    /// <summary>Whether only hosts have this CA's key.</summary>
    public static bool IsHostsOnly(X509Certificate2 authority) => UnitOf(authority) == HostsOnly;

    /// <summary>Whether a member's certificate says that it is a witness. Those of other CAs say no role.</summary>
    public static bool IsWitness(X509Certificate2 member) => UnitOf(member) == Witness;

    /// <summary>A certificate's public key, as the journal names it.</summary>
    public static string KeyOf(X509Certificate2 certificate) => Convert.ToBase64String(certificate.PublicKey.ExportSubjectPublicKeyInfo());

    /// <summary>Whether less than half of a lifetime is left.</summary>
    public static bool IsDue(X509Certificate2 certificate, DateTimeOffset now) => certificate.NotAfter - now <= MemberLifetime / 2;

    /// <summary>The same certificate with a later end, once less than half of a lifetime is left; otherwise null.</summary>
    public static string? Renew(KeyPair authority, string certificate, DateTimeOffset now)
    {
        using var signer = authority.Load();
        using var old = X509Certificate2.CreateFromPem(certificate);
        if (!IsDue(old, now) || old.NotAfter >= signer.NotAfter) return null;
        if (!IsSignedBy(old, signer)) throw new CryptographicException("the CA whose key is here has not signed this member's certificate");
        // The key stays, so that one file is replaced. So does the start: this clock may be years ahead.
        var request = new CertificateRequest(old.SubjectName, old.PublicKey, HashAlgorithmName.SHA256);
        foreach (var extension in old.Extensions) request.CertificateExtensions.Add(extension);
        return Sign(request, signer, old.NotBefore, now);
    }

    /// <summary>Whether a CA has signed a certificate, whatever the clock says.</summary>
    public static bool IsSignedBy(X509Certificate2 certificate, params IEnumerable<X509Certificate2> authorities)
    {
        using var chain = new X509Chain { ChainPolicy = Configuration.CaCertificateFile.Trust([.. authorities]) };
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        return chain.Build(certificate);
    }

    /// <summary>SHA-256 of the first certificate in a PEM text.</summary>
    public static byte[] Fingerprint(string certificate)
    {
        using var loaded = X509Certificate2.CreateFromPem(certificate);
        return loaded.GetCertHash(HashAlgorithmName.SHA256);
    }

    private static string? UnitOf(X509Certificate2 certificate) => certificate.SubjectName.EnumerateRelativeDistinguishedNames()
        .FirstOrDefault(part => !part.HasMultipleElements && part.GetSingleElementType().Value == Unit)?.GetSingleElementValue();

    internal static string Sign(CertificateRequest request, X509Certificate2 signer, DateTimeOffset from, DateTimeOffset now)
    {
        using var ecdsa = signer.GetECDsaPrivateKey();
        using var rsa = signer.GetRSAPrivateKey();
        var generator = ecdsa is not null
            ? X509SignatureGenerator.CreateForECDsa(ecdsa)
            : X509SignatureGenerator.CreateForRSA(rsa!, RSASignaturePadding.Pkcs1);
        var until = now + MemberLifetime < signer.NotAfter ? now + MemberLifetime : signer.NotAfter;
        using var signed = request.Create(signer.SubjectName, generator, from, until, RandomNumberGenerator.GetBytes(16));
        return signed.ExportCertificatePem() + "\n";
    }
}
