using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Setup.Joining;

namespace ActorHa.Setup.Secrets;

/// <summary>The secrets that one member gets in a rotation. Its own key stays, so that each step replaces single files.</summary>
/// <param name="Authority">The new CA; its key is empty on a witness.</param>
/// <param name="Certificate">This member's new certificate.</param>
/// <param name="HeartbeatKey">In hexadecimal.</param>
/// <param name="OldHeartbeatKey">The one that it replaces.</param>
/// <param name="Request">The entry that has asked for the rotation.</param>
public sealed record NextSecrets(KeyPair Authority, string Certificate, string HeartbeatKey, string OldHeartbeatKey, long Request)
{
    /// <summary>The new CA's public key.</summary>
    public string Key() => Certificates.KeyOf(X509Certificate2.CreateFromPem(Authority.Certificate));

    /// <inheritdoc/>
    public override string ToString() => "the secrets of a rotation";
}

/// <summary>
/// A rotation's steps in one member's files. Each can be repeated, and after each single write the member can start and reach the others.
/// </summary>
public sealed class SecretRotationFiles(SetupFiles files, MemberSettings settings)
{
    /// <summary>Null outside a rotation.</summary>
    public NextSecrets? Next => File.Exists(files.NextSecrets)
        ? JsonSerializer.Deserialize(File.ReadAllText(files.NextSecrets), JoinJson.Default.NextSecrets)
        : null;

    /// <summary>The key that this member's heartbeats are signed with now, in hexadecimal.</summary>
    public string HeartbeatKey => File.ReadAllText(settings.Heartbeat.KeyFile!).Trim();

    /// <summary>The second key that heartbeats may have during a rotation; empty outside one.</summary>
    public string OtherHeartbeatKey => Next switch
    {
        null => "",
        var next => next.HeartbeatKey == HeartbeatKey ? next.OldHeartbeatKey : next.HeartbeatKey,
    };

    /// <summary>Makes the secrets on a host, once for each request.</summary>
    public NextSecrets Make(long request, DateTimeOffset now)
    {
        if (Next is { } made && made.Request == request) return made;
        var authority = Certificates.NewAuthority(settings.Cluster, now, isHostsOnly: true);
        using var own = files.Own.Load();
        var certificate = Certificates.Issue(authority, MemberAddress.AllOf(settings)[0], isWitness: false, own.PublicKey, now);
        var next = new NextSecrets(authority, certificate, RandomNumberGenerator.GetHexString(64, lowercase: true), HeartbeatKey, request);
        Keep(next);
        return next;
    }

    /// <summary>Stores the secrets.</summary>
    public void Keep(NextSecrets next) =>
        SetupFiles.WritePrivate(files.NextSecrets, JsonSerializer.Serialize(next, JoinJson.Default.NextSecrets));

    /// <summary>Whether this member has the secrets of the rotation to this key, or has finished it.</summary>
    public bool Has(string key) =>
        Next is { } next ? next.Key() == key : files.Authorities is [var only] && Certificates.KeyOf(only) == key;

    /// <summary>Does a step with the stored secrets. Without any, the rotation is finished here.</summary>
    /// <exception cref="SetupException">etcd could not use the new certificate.</exception>
    public void Do(RotationStep step)
    {
        if (Next is not { } next) return;
        switch (step)
        {
            case RotationStep.Accept:
                new JoinTokenStore(files, TimeProvider.System).RevokeAll();
                Accept(next);
                break;
            case RotationStep.Use:
                files.WriteCertificate("member.crt", next.Certificate);
                files.WriteAuthorityKey(next.Authority.Key);
                SetupFiles.WritePrivate(settings.Heartbeat.KeyFile!, next.HeartbeatKey + "\n");
                break;
            default:
                files.WriteCertificate("ca.crt", next.Authority.Certificate);
                File.Delete(files.NextSecrets);
                break;
        }
    }

    private void Accept(NextSecrets next)
    {
        using var own = files.Own.Load();
        using var ofEtcd = X509Certificate2.CreateFromPem(File.ReadAllText(files.At("etcd/member.crt")));
        if (Certificates.KeyOf(own) != Certificates.KeyOf(ofEtcd))
            throw new SetupException($"etcd has another key than the agent: copy member.crt and member.key from {files.At("etcd")} to tls");
        // This leaves out the CA of a rotation that was given up.
        var present = files.Authorities.Where(authority => !Certificates.IsHostsOnly(authority) || Certificates.IsSignedBy(own, authority));
        files.WriteCertificate(
            "ca.crt", string.Join('\n', [.. present.Select(ca => ca.ExportCertificatePem()), next.Authority.Certificate]));
    }
}
