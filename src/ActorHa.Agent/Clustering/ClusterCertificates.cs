using System.Diagnostics;
using System.Security.Cryptography;
using ActorHa.Configuration;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// The certificates of one life, and whether they are good. With bad ones no life begins: it would only be refused by everybody.
/// Renewed files are noticed, and the next life has them.
/// </summary>
internal sealed class ClusterCertificates : IDisposable
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);
    private readonly ClusterSystemSettings _site;
    private readonly string _stamp;
    private long _looked = Stopwatch.GetTimestamp();

    private ClusterCertificates(ClusterSystemSettings site, ClusterTrust trust, string stamp) =>
        (_site, Trust, _stamp) = (site, trust, stamp);

    /// <summary>The certificate, and whom it believes.</summary>
    public ClusterTrust Trust { get; }

    /// <summary>Reads the files; null with the reason where they are of no use.</summary>
    public static (ClusterCertificates? Papers, string Because) Read(ClusterSystemSettings site, TlsFiles files)
    {
        try
        {
            var stamp = Stamp(files);
            var trust = ClusterTrust.Load(files);
            if (trust.WhyNot(trust.Own, KeyValuePair.Create(site.Self, site.Listen)) is not { } bad) return (new(site, trust, stamp), "");
            trust.Dispose();
            return (null, $"{files.CertificateFile} is {bad}");
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return (null, $"the certificates of member.etcd cannot be used: {e.Message}");
        }
    }

    /// <summary>Why the life with these has to end; null while it may go on.</summary>
    public string? WhyOver()
    {
        if (Trust.Own.NotAfter < DateTime.Now) return "this member's certificate has expired";
        if (Stopwatch.GetElapsedTime(_looked) < LookAgain) return null;
        _looked = Stopwatch.GetTimestamp();
        if (_site.Tls is not { } files || Stamp(files) == _stamp) return null;
        // Half written ones, or bad ones, are left alone while the old ones are good.
        var (renewed, _) = Read(_site, files);
        renewed?.Dispose();
        return renewed is null ? null : "this member's certificate was renewed";
    }

    /// <inheritdoc/>
    public void Dispose() => Trust.Dispose();

    private static string Stamp(TlsFiles files) =>
        string.Join(' ', new[] { files.CaFile, files.CertificateFile, files.KeyFile }.Select(f => $"{File.GetLastWriteTimeUtc(f).Ticks}"));
}
