using System.Net;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Setup.Joining;

namespace ActorHa.Setup.Secrets;

/// <summary>A member's request to a host for a secret. With neither field set, it asks for the member's renewed certificate.</summary>
/// <param name="Rotation">The member's secrets for the rotation to this key.</param>
/// <param name="Password">The password of this name.</param>
internal sealed record SecretRequest(string? Rotation = null, string? Password = null);

/// <summary>
/// Decides which secrets a member gets from this host. A removed host can make certificates in any name until the rotation is over, so a
/// request must also come from the member's address.
/// </summary>
internal sealed class SecretServer(SetupFiles files, MemberSettings settings, ClusterState state)
{
    /// <summary>The passwords that a member of this role may have. A file may have been corrected since the agent started.</summary>
    public Dictionary<string, string> Passwords(bool isWitness)
    {
        var secrets = new SecretStore(settings);
        secrets.Reload();
        var devices = state.Config.Devices.SelectMany(device => DeviceSecrets.Of(device.Key, device.Value));
        string[] withheld = ["postgresql-password", .. isWitness && !state.Config.Policies.WitnessFences ? devices : []];
        return secrets.ExceptBy(withheld, secret => secret.Key).ToDictionary(secret => secret.Key, secret => secret.Value.RevealText());
    }

    /// <summary>An expired certificate counts, so that a witness that was off for a year can renew it.</summary>
    public JoinAnswer Answer(SecretRequest request, X509Certificate2? shown, IPAddress from, DateTimeOffset now)
    {
        var member = MemberAddress.AllOf(settings).Skip(1).FirstOrDefault(peer => peer.Address.Equals(from));
        if (member is null || shown is null || !TrustState.Members(state).Contains(new(member.Name)) || !IsOf(member, shown, files))
            return new($"{settings.Name} knows no member with this certificate at {from}");
        var isWitness = Certificates.IsWitness(shown) || !state.Config.Hosts.ContainsKey(new(member.Name));
        if (request.Password is { } name) return new(Text: Passwords(isWitness).GetValueOrDefault(name));
        var rotation = state.Trust?.Rotation;
        if (request.Rotation is null)
            return new(Text: rotation is null ? Certificates.Renew(files.Authority, shown.ExportCertificatePem(), now) : null);
        var takesPart = rotation?.Key == request.Rotation && rotation.Members.Contains(new(member.Name));
        if (!takesPart || new SecretRotationFiles(files, settings).Next is not { } next || next.Key() != request.Rotation)
            return new($"{settings.Name} has no such rotation for {member.Name}");
        return new(Next: next with
        {
            Authority = isWitness ? next.Authority with { Key = "" } : next.Authority,
            Certificate = Certificates.Issue(next.Authority, member, isWitness, shown.PublicKey, now),
        });
    }

    /// <summary>Whether a certificate is this member's.</summary>
    public static bool IsOf(MemberAddress member, X509Certificate2 shown, SetupFiles files) =>
        shown.MatchesHostname(member.Name, allowWildcards: false) && Certificates.IsSignedBy(shown, files.Authorities);
}
