using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorHa.Drivers.Fencing.Http;

/// <summary>Finds out whether a device offers HTTPS.</summary>
public static class DeviceCertificate
{
    /// <summary>The SHA-256 fingerprint of its certificate; null if no TLS handshake succeeds in time.</summary>
    [SuppressMessage("Security", "CA5359", Justification = "Nothing is sent, and the caller shows the certificate to a person.")]
    public static async Task<string?> FingerprintAsync(IPEndPoint device, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        using var socket = new Socket(device.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = $"{device.Address}",
            CertificateChainPolicy = new() { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true },
            RemoteCertificateValidationCallback = (_, _, _, _) => true,
        };
        try
        {
            await socket.ConnectAsync(device, limit.Token);
            await using var tls = new SslStream(new NetworkStream(socket));
            await tls.AuthenticateAsClientAsync(options, limit.Token);
            return tls.RemoteCertificate?.GetCertHashString(HashAlgorithmName.SHA256).ToLowerInvariant();
        }
        catch (Exception e) when (e is SocketException or IOException or AuthenticationException or OperationCanceledException)
        {
            return null;
        }
    }
}
