using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorHa.Drivers.Fencing.Http;

/// <summary>How a device's certificate is trusted, and which ciphers it is offered.</summary>
internal sealed class FenceDeviceTls
{
    private readonly string? _pinned;
    private readonly bool _offersOld;
    private string? _distrust;

    /// <exception cref="FormatException">The CA's file cannot be read.</exception>
    public FenceDeviceTls(IReadOnlyDictionary<string, string> options)
    {
        (_pinned, _offersOld) = (options.GetValueOrDefault("fingerprint"), options.GetValueOrDefault("old-ciphers") == "yes");
        Options = new()
        {
            CertificateChainPolicy = Policy(options.GetValueOrDefault("ca-file")),
            RemoteCertificateValidationCallback = (_, shown, _, errors) => IsTrusted(shown, errors),
        };
        if (_offersOld && OperatingSystem.IsLinux()) Options.CipherSuitesPolicy = new(Enum.GetValues<TlsCipherSuite>().Where(IsUsable));
    }

    public SslClientAuthenticationOptions Options { get; }

    /// <summary>Why a handshake has failed, and what to do.</summary>
    public string Explain(Exception failure) => Interlocked.Exchange(ref _distrust, null)
        ?? $"the TLS handshake fails{(_offersOld ? "" : "; old firmware may need old-ciphers = yes")} "
            + $"({FailureText.OfConnection(failure)})";

    /// <summary>
    /// Allows the AES suites of TLS 1.3, and older AES suites that authenticate the server. .NET's own list lacks RSA key exchange.
    /// </summary>
    private static bool IsUsable(TlsCipherSuite suite) => ((string[])
        ["TLS_AES_", "TLS_ECDHE_ECDSA_WITH_AES_", "TLS_ECDHE_RSA_WITH_AES_", "TLS_DHE_RSA_WITH_AES_", "TLS_RSA_WITH_AES_"])
        .Any(start => $"{suite}".StartsWith(start, StringComparison.Ordinal));

    private static X509ChainPolicy Policy(string? caFile)
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (caFile is null) return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        try
        {
            policy.CustomTrustStore.ImportFromPemFile(caFile);
            return policy;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new FormatException($"ca-file cannot be read on this member: {e.Message}");
        }
    }

    private bool IsTrusted(X509Certificate? shown, SslPolicyErrors errors)
    {
        var fingerprint = shown?.GetCertHashString(HashAlgorithmName.SHA256).ToLowerInvariant();
        if (_pinned is null ? errors == SslPolicyErrors.None : _pinned == fingerprint) return true;
        var what = _pinned is null ? "is not trusted for this address" : "is not the pinned one";
        _distrust = $"its certificate {what}: if it is this device's, set fingerprint = \"{fingerprint}\"";
        return false;
    }
}
