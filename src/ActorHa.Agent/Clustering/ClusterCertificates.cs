using System.Diagnostics;
using System.Security.Cryptography;
using ActorHa.Configuration;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// The certificates of one <see cref="ClusterSession"/>. No session starts with invalid ones, which every peer would refuse. A renewal of
/// the files ends the session, and the next one loads them.
/// </summary>
internal sealed class ClusterCertificates : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private readonly ClusterSystemSettings _settings;
    private readonly string _stamp;
    private long _looked = Stopwatch.GetTimestamp();

    private ClusterCertificates(ClusterSystemSettings settings, ClusterTrust trust, string stamp) =>
        (_settings, Trust, _stamp) = (settings, trust, stamp);

    /// <summary>This member's certificate and the trusted CAs.</summary>
    public ClusterTrust Trust { get; }

    /// <summary>Reads the files. If they cannot be used, it returns null and the reason.</summary>
    public static (ClusterCertificates? Certificates, string Because) Read(ClusterSystemSettings settings, TlsFiles files)
    {
        try
        {
            var stamp = Stamp(files);
            var trust = ClusterTrust.Load(files);
            if (trust.WhyNot(trust.Own, KeyValuePair.Create(settings.Self, settings.Listen)) is not { } bad)
                return (new(settings, trust, stamp), "");
            trust.Dispose();
            return (null, $"{files.CertificateFile} is {bad}");
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return (null, $"the certificates of member.etcd cannot be used: {e.Message}");
        }
    }

    /// <summary>Why the session that uses these certificates must end; null if it may go on.</summary>
    public string? WhyOver()
    {
        if (Trust.Own.NotAfter < DateTime.Now) return "this member's certificate has expired";
        if (Stopwatch.GetElapsedTime(_looked) < CheckInterval) return null;
        _looked = Stopwatch.GetTimestamp();
        if (_settings.Tls is not { } files || Stamp(files) == _stamp) return null;
        // Half-written or invalid files are ignored while the old certificate is valid.
        var (renewed, _) = Read(_settings, files);
        renewed?.Dispose();
        return renewed is null ? null : "this member's certificate was renewed";
    }

    /// <inheritdoc/>
    public void Dispose() => Trust.Dispose();

    private static string Stamp(TlsFiles files) =>
        string.Join(' ', new[] { files.CaFile, files.CertificateFile, files.KeyFile }.Select(f => $"{File.GetLastWriteTimeUtc(f).Ticks}"));
}
