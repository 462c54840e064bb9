using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Configuration;

namespace ActorHa.Dashboard.Access;

/// <summary>The password's hash and the certificate, as their files had them last.</summary>
internal sealed class DashboardFiles
{
    private const int MaxFile = 64 << 10;

    private readonly DashboardSettings _settings;
    private (string Certificates, string Key) _pem;

    /// <exception cref="IOException">A file cannot be used.</exception>
    public DashboardFiles(DashboardSettings settings)
    {
        _settings = settings;
        Reload();
    }

    public PasswordHash Password { get; private set; }

    public SslStreamCertificateContext? Certificate { get; private set; }

    /// <exception cref="IOException">A file cannot be used; what it had before stays.</exception>
    [MemberNotNull(nameof(Password))]
    public void Reload()
    {
        var file = _settings.PasswordFile;
        Password = (File.Exists(file) ? PasswordHash.Parse(Read(file)) : null)
            ?? throw new IOException($"{file} holds no password hash: run actorha dashboard password --output {file}");

        if (_settings.Tls is not { } tls) return;
        (string Certificates, string Key) pem = (Read(tls.Certificate), Read(tls.Key));
        if (pem == _pem) return;
        try
        {
            X509Certificate2Collection chain = [];
            chain.ImportFromPem(pem.Certificates);
            Certificate =
                SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(pem.Certificates, pem.Key), chain, offline: true);
            _pem = pem;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new IOException($"{tls.Certificate} and {tls.Key} are not a certificate with its unencrypted key, both as PEM", e);
        }
    }

    private static string Read(string file) =>
        new FileInfo(file).Length > MaxFile ? throw new IOException($"{file} is larger than 64 KiB") : File.ReadAllText(file);
}
