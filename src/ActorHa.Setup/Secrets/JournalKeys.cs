using System.Security.Cryptography;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Setup.Secrets;

/// <summary>Signs with the key of a CA that only hosts have (ECDSA, P-256, SHA-256). Any thread may use it.</summary>
public sealed class JournalKeys : IJournalKeys
{
    private readonly Lock _lock = new();
    private volatile Dictionary<string, ECDsa?> _trusted = [];
    private (string Key, ECDsa Verifier)? _last;

    /// <inheritdoc/>
    public bool AreRequired { get; private set; }

    /// <inheritdoc/>
    public string? Own => AreRequired ? _trusted.FirstOrDefault(one => one.Value is not null).Key : null;

    /// <summary>Reads a member's files. Until then it only checks signatures.</summary>
    public void Load(SetupFiles files, MemberSettings settings)
    {
        var trusted = files.Authorities.Where(Certificates.IsHostsOnly).ToDictionary(Certificates.KeyOf, ECDsa? (_) => null);
        var present = File.Exists(files.AuthorityKey) ? File.ReadAllText(files.AuthorityKey) : null;
        foreach (var signer in new[] { present, new SecretRotationFiles(files, settings).Next?.Authority.Key }.Select(Private)
            .OfType<ECDsa>())
        {
            var key = Convert.ToBase64String(signer.ExportSubjectPublicKeyInfo());
            if (trusted.ContainsKey(key)) trusted[key] = signer;
        }

        (_trusted, AreRequired) = (trusted, files.IsHostsOnly);
    }

    /// <inheritdoc/>
    public bool Trusts(string key) => _trusted.ContainsKey(key);

    /// <inheritdoc/>
    public bool CanSign(string key) => _trusted.GetValueOrDefault(key) is not null;

    /// <inheritdoc/>
    public string Sign(string key, ReadOnlySpan<byte> content)
    {
        lock (_lock) return Convert.ToHexStringLower(_trusted[key]!.SignData(content, HashAlgorithmName.SHA256));
    }

    /// <inheritdoc/>
    public bool Verifies(string key, ReadOnlySpan<byte> content, string signature)
    {
        try
        {
            lock (_lock) return Verifier(key).VerifyData(content, Convert.FromHexString(signature), HashAlgorithmName.SHA256);
        }
        catch (Exception e) when (e is CryptographicException or FormatException)
        {
            return false;
        }
    }

    /// <summary>Null also for the RSA key of a CA that was made by hand.</summary>
    private static ECDsa? Private(string? pem)
    {
        if (string.IsNullOrEmpty(pem)) return null;
        var key = ECDsa.Create();
        try
        {
            key.ImportFromPem(pem);
            return key;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            key.Dispose();
            return null;
        }
    }

    private ECDsa Verifier(string key)
    {
        if (_last is { } last && last.Key == key) return last.Verifier;
        var verifier = ECDsa.Create();
        verifier.ImportSubjectPublicKeyInfo(Convert.FromBase64String(key), out _);
        _last = (key, verifier);
        return verifier;
    }
}
