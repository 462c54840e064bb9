using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Configuration;

namespace ActorHa.Setup;

/// <summary>
/// The certificate that a member makes for its dashboard, and the CA that browsers are to trust for it. That CA can sign only for this
/// member's name and addresses, so its key is worth no more than the certificate's.
/// </summary>
/// <param name="folder">Where the files are kept.</param>
/// <param name="member">The member's name.</param>
/// <param name="addresses">The addresses at which browsers reach it.</param>
public sealed class DashboardCertificate(string folder, string member, IReadOnlyList<IPAddress> addresses)
{
    private const string NameConstraints = "2.5.29.30";

    /// <summary>The tags of RFC 5280, sections 4.2.1.6 and 4.2.1.10.</summary>
    private static readonly Asn1Tag Permitted = Tag(0), Excluded = Tag(1), DnsName = Tag(2), Address = Tag(7);

    /// <summary>The CA's certificate.</summary>
    public string AuthorityFile => Path.Combine(folder, "dashboard-ca.crt");

    /// <summary>The dashboard's certificate and key. One file has both, so that they are replaced together.</summary>
    public string PairFile => Path.Combine(folder, "dashboard.pem");

    private string AuthorityKeyFile => Path.Combine(folder, "dashboard-ca.key");

    /// <summary>That of a member with these settings.</summary>
    public static DashboardCertificate Of(MemberSettings settings, DashboardSettings dashboard)
    {
        IPAddress[] both = [settings.Heartbeat.Listen.Address, dashboard.Listen.Address];
        return new(settings.StateDir, settings.Name.Value, [.. both.Except([IPAddress.Any, IPAddress.IPv6Any])]);
    }

    /// <summary>Makes what is missing, damaged, due or for other addresses. A CA that fits stays, because browsers trust it.</summary>
    public void Renew(DateTimeOffset now)
    {
        using var authority = FittingAuthority() ?? NewAuthority(now);
        using var present = Load(PairFile, PairFile);
        if (present is not null && Certificates.IsSignedBy(present, authority) && !Certificates.IsDue(present, now)) return;

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = Request($"CN={member}", key, isAuthority: false);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(member);
        foreach (var address in addresses) names.AddIpAddress(address);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, true, false));
        var certificate = Certificates.Sign(request, authority, now - Certificates.Backdating, now);
        SetupFiles.WritePrivate(PairFile, $"{certificate}{key.ExportPkcs8PrivateKeyPem()}\n");
    }

    private static Asn1Tag Tag(int number) => new(TagClass.ContextSpecific, number);

    private static X509Certificate2? Load(string certificate, string key)
    {
        if (!File.Exists(certificate) || !File.Exists(key)) return null;
        try
        {
            return X509Certificate2.CreateFromPemFile(certificate, key);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Both are for TLS servers only: the name constraints would not cover mail or programs.</summary>
    private static CertificateRequest Request(string subject, ECDsa key, bool isAuthority)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var usage = isAuthority ? X509KeyUsageFlags.KeyCertSign : X509KeyUsageFlags.DigitalSignature;
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, isAuthority, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(Certificates.ServerAuthentication)], false));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        return request;
    }

    private X509Certificate2? FittingAuthority()
    {
        var authority = Load(AuthorityFile, AuthorityKeyFile);
        if (authority?.Extensions[NameConstraints]?.RawData.SequenceEqual(Constraints()) == true) return authority;
        authority?.Dispose();
        return null;
    }

    /// <summary>Its name differs from that of the CA before it, which a browser may still have.</summary>
    private X509Certificate2 NewAuthority(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var name = $"CN=ActorHa dashboard of {member} {RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        var request = Request(name, key, isAuthority: true);
        request.CertificateExtensions.Add(new(NameConstraints, Constraints(), critical: true));
        var authority = request.CreateSelfSigned(now - Certificates.Backdating, now + Certificates.AuthorityLifetime);
        SetupFiles.WritePrivate(AuthorityKeyFile, key.ExportPkcs8PrivateKeyPem() + "\n");
        SetupFiles.WritePublic(AuthorityFile, authority.ExportCertificatePem() + "\n");
        return authority;
    }

    private byte[] Constraints()
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            using (writer.PushSequence(Permitted))
            {
                WriteName(member);
                foreach (var address in addresses) WriteRange(address, mask: 0xff);
            }

            using (writer.PushSequence(Excluded))
            {
                // A permitted name includes all names below it, and a member may be called like a top-level domain.
                WriteName($".{member}");
                // Without a permitted address, all would be permitted.
                if (addresses.Count == 0)
                    foreach (var any in new[] { IPAddress.Any, IPAddress.IPv6Any }) WriteRange(any, mask: 0);
            }
        }

        return writer.Encode();

        void WriteName(string name)
        {
            using (writer.PushSequence()) writer.WriteCharacterString(UniversalTagNumber.IA5String, name, DnsName);
        }

        void WriteRange(IPAddress address, byte mask)
        {
            var bytes = address.GetAddressBytes();
            using (writer.PushSequence()) writer.WriteOctetString([.. bytes, .. Enumerable.Repeat(mask, bytes.Length)], Address);
        }
    }
}
