using System.Net;
using System.Security.Cryptography;
using System.Text.Json;

namespace ActorHa.Setup.Joining;

/// <param name="Member">Whom the token is for.</param>
/// <param name="IsWitness">The member runs no VMs.</param>
/// <param name="SecretHash">SHA-256 of its secret.</param>
/// <param name="Expires">When the token expires.</param>
/// <param name="ClaimHash">SHA-256 of the claim of the machine that has used it; empty while it is unused.</param>
internal sealed record IssuedJoinToken(MemberAddress Member, bool IsWitness, byte[] SecretHash, DateTimeOffset Expires, byte[] ClaimHash);

/// <summary>The tokens that this member has issued: one file for each future member, without the secret itself.</summary>
public sealed class JoinTokenStore(SetupFiles files, TimeProvider time)
{
    /// <summary>How long a token is valid.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    private readonly string _folder = files.At("tokens");

    /// <summary>Whether any token is still valid.</summary>
    public bool IsOpen => All().Any(token => token.Expires > time.GetUtcNow());

    /// <summary>Issues a token. An earlier one for this member is void.</summary>
    public JoinToken Issue(IPAddress server, MemberAddress member, bool isWitness)
    {
        var secret = RandomNumberGenerator.GetBytes(JoinToken.SecretBytes);
        Save(new IssuedJoinToken(member, isWitness, SHA256.HashData(secret), time.GetUtcNow() + Lifetime, []));
        return new JoinToken(server, Certificates.Fingerprint(File.ReadAllText(files.AuthorityCertificate)), secret);
    }

    /// <summary>Makes a member's token void.</summary>
    public void Revoke(string member)
    {
        if (Directory.Exists(_folder)) File.Delete(FileOf(member));
    }

    /// <summary>Makes all tokens void. The machine that has used one could otherwise fetch the secrets again.</summary>
    public void RevokeAll()
    {
        if (Directory.Exists(_folder)) Directory.Delete(_folder, recursive: true);
    }

    internal IssuedJoinToken? Find(byte[] secret) =>
        All().FirstOrDefault(token => CryptographicOperations.FixedTimeEquals(token.SecretHash, SHA256.HashData(secret)));

    internal void Save(IssuedJoinToken token) =>
        SetupFiles.WritePrivate(FileOf(token.Member.Name), JsonSerializer.Serialize(token, JoinJson.Default.IssuedJoinToken));

    private string FileOf(string member) => Path.Combine(_folder, $"{member}.json");

    private IEnumerable<IssuedJoinToken> All() =>
        Directory.Exists(_folder) ? Directory.GetFiles(_folder, "*.json").Select(Read).OfType<IssuedJoinToken>() : [];

    private static IssuedJoinToken? Read(string file)
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllText(file), JoinJson.Default.IssuedJoinToken);
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            // The token was just revoked, or is damaged: nobody joins with it.
            return null;
        }
    }
}
