using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace ActorHa.Configuration;

/// <summary>
/// The file of the CA: all certificates in it count. It has two while one CA replaces another. Unlike etcd, .NET trusts only chains that
/// end in a self-signed root, so the file of an intermediate CA must hold its whole chain.
/// </summary>
public static class CaCertificateFile
{
    /// <summary>Reads all certificates in the file.</summary>
    /// <exception cref="CryptographicException">The file has no certificate.</exception>
    public static X509Certificate2Collection Read(byte[] content)
    {
        X509Certificate2Collection all = [];
        all.ImportFromPem(Encoding.UTF8.GetString(content));
        if (all.Count == 0) all.Add(X509CertificateLoader.LoadCertificate(content));
        return all;
    }

    /// <summary>A chain policy that trusts only these CAs.</summary>
    public static X509ChainPolicy Trust(X509Certificate2Collection authorities)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }
}
