using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// Holds this member's certificate and checks those of peers, which must come from our CA and name a member or its address.
/// </summary>
public sealed class ClusterTrust : IDisposable
{
    private readonly X509Certificate2Collection _authorities = [];

    private ClusterTrust(X509Certificate2 own) => Own = own;

    /// <summary>This member's certificate, with its key.</summary>
    public X509Certificate2 Own { get; }

    /// <summary>Reads the files as they are now.</summary>
    /// <exception cref="CryptographicException">The files hold no certificates, or the key does not match.</exception>
    /// <exception cref="IOException">They cannot be read.</exception>
    public static ClusterTrust Load(TlsFiles files)
    {
        var trust = new ClusterTrust(X509Certificate2.CreateFromPemFile(files.CertificateFile, files.KeyFile));
        try
        {
            trust._authorities.ImportFromPemFile(files.CaFile);
            return trust;
        }
        catch
        {
            trust.Dispose();
            throw;
        }
    }

    /// <summary>Describes what is wrong with a certificate; null if it is valid for one of these members.</summary>
    public string? WhyNot(X509Certificate2? shown, params IEnumerable<KeyValuePair<MemberName, IPEndPoint>> members)
    {
        if (shown is null) return "no certificate";
        if (!members.Any(m => Names(shown, m))) return $"a certificate of {shown.GetNameInfo(X509NameType.SimpleName, forIssuer: false)}";
        using var chain = new X509Chain { ChainPolicy = CaCertificateFile.Trust(_authorities) };
        if (chain.Build(shown)) return null;
        if (DateTime.Now > shown.NotAfter) return $"a certificate that expired on {shown.NotAfter.ToUniversalTime():yyyy-MM-dd HH:mm}Z";
        if (DateTime.Now < shown.NotBefore)
            return $"a certificate that is not valid before {shown.NotBefore.ToUniversalTime():yyyy-MM-dd HH:mm}Z";
        return "a certificate from another CA";
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Own.Dispose();
        foreach (var authority in _authorities) authority.Dispose();
    }

    private static bool Names(X509Certificate2 shown, KeyValuePair<MemberName, IPEndPoint> member) =>
        shown.MatchesHostname(member.Key.Value, allowWildcards: false)
        || shown.MatchesHostname($"{member.Value.Address}", allowWildcards: false);
}
