using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Channels;

/// <summary>Checks a server's certificate for one connection, and explains why a connection has failed.</summary>
internal sealed class ServerCertificateValidator
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private readonly string? _caFile;
    private readonly X509Certificate2Collection? _authorities;
    private string? _fault;

    /// <summary>Reads the channel's <c>ca-file</c> each time, so that a replaced file needs no restart.</summary>
    public ServerCertificateValidator(NotifyConfig channel)
    {
        if (!channel.Options.TryGetValue("ca-file", out _caFile)) return;
        try
        {
            _authorities = CaCertificateFile.Read(File.ReadAllBytes(_caFile));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new NotificationDeliveryException($"ca-file {_caFile} cannot be read on this member: every member needs that file");
        }
        catch (CryptographicException)
        {
            throw new NotificationDeliveryException($"ca-file {_caFile} contains no certificate");
        }
    }

    /// <summary>A <see cref="RemoteCertificateValidationCallback"/>.</summary>
    public bool Accepts(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        _fault = certificate is X509Certificate2 presented && chain is not null ? Fault(presented, chain, errors) : "is missing";
        return _fault is null;
    }

    /// <summary>The reason for a failure of the network or of TLS, otherwise null. It names the server only as given here.</summary>
    public string? Explain(Exception failure, string server)
    {
        if (_fault is not null) return $"the certificate of {server} {_fault}";
        for (var cause = failure; cause is not null; cause = cause.InnerException)
        {
            if (cause is SocketException socket) return Explain(socket.SocketErrorCode, server);
            if (cause is AuthenticationException) return $"the TLS handshake with {server} failed: check that this port uses TLS";
        }
        return null;
    }

    private static string Explain(SocketError error, string server) => error switch
    {
        SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData =>
            $"the name of {server} cannot be resolved: check the name, and DNS on this member",
        SocketError.ConnectionRefused => $"{server} refuses the connection: check the port, and that the server is running",
        SocketError.ConnectionReset or SocketError.Shutdown => $"{server} has closed the connection",
        _ => $"{server} cannot be reached ({error}): check the route and the firewall",
    };

    private string? Fault(X509Certificate2 certificate, X509Chain presented, SslPolicyErrors errors)
    {
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            return "is for another name: use the name that is in the certificate";
        if (_authorities is null) return errors == SslPolicyErrors.None ? null : Fault(presented);
        using var chain = new X509Chain { ChainPolicy = CaCertificateFile.Trust(_authorities) };
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ServerAuthentication));
        chain.ChainPolicy.ExtraStore.AddRange(presented.ChainPolicy.ExtraStore);
        chain.ChainPolicy.DisableCertificateDownloads = true;
        return chain.Build(certificate) ? null : Fault(chain);
    }

    private string Fault(X509Chain chain)
    {
        var status = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, one) => all | one.Status);
        if (status.HasFlag(X509ChainStatusFlags.NotTimeValid)) return "has expired or is not valid yet: renew it, or check the clock";
        if ((status & (X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain)) == 0) return $"is not valid ({status})";
        return _caFile is null
            ? "is from a CA that this member does not trust: for a private CA, set ca-file"
            : $"is not from a CA in {_caFile}: that file needs the root CA's certificate";
    }
}
