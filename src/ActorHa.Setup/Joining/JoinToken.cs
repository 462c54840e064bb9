using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;

namespace ActorHa.Setup.Joining;

/// <summary>The token that lets one machine join: where to ask, which CA must answer there, and a secret.</summary>
/// <param name="Server">The member that has issued it.</param>
/// <param name="Fingerprint">SHA-256 of the CA's certificate.</param>
/// <param name="Secret">Random bytes.</param>
public sealed record JoinToken(IPAddress Server, byte[] Fingerprint, byte[] Secret)
{
    /// <summary>Length of <see cref="Secret"/>.</summary>
    public const int SecretBytes = 16;

    private const string Prefix = "ah1-";
    private const int ChecksumBytes = 3, FixedBytes = SHA256.HashSizeInBytes + SecretBytes, MaxCharacters = 200;

    /// <summary>Reads what a person has pasted. Line breaks and spaces from a terminal are ignored.</summary>
    /// <exception cref="SetupException">The text is not a whole token.</exception>
    public static JoinToken Parse(string text)
    {
        text = string.Concat(text.Where(c => !char.IsWhiteSpace(c)));
        if (text.Length == 0)
            throw new SetupException("the token is empty: get one with actorha member add, or member replace for a reinstalled machine");
        var isWellFormed = text.Length <= MaxCharacters && text.StartsWith(Prefix, StringComparison.Ordinal)
            && Base64Url.IsValid(text.AsSpan(Prefix.Length));
        var bytes = isWellFormed ? Base64Url.DecodeFromChars(text.AsSpan(Prefix.Length)) : [];
        if (bytes.Length - FixedBytes - ChecksumBytes is not (4 or 16) || !bytes.AsSpan().EndsWith(Checksum(bytes[..^ChecksumBytes])))
            throw new SetupException($"this is not a whole token: copy it again, from {Prefix} to the end of its line");
        return new(
            new IPAddress(bytes[FixedBytes..^ChecksumBytes]), bytes[..SHA256.HashSizeInBytes], bytes[SHA256.HashSizeInBytes..FixedBytes]);
    }

    /// <summary>The text that <see cref="Parse"/> reads.</summary>
    public string ToText()
    {
        byte[] bytes = [.. Fingerprint, .. Secret, .. Server.GetAddressBytes()];
        return Prefix + Base64Url.EncodeToString([.. bytes, .. Checksum(bytes)]);
    }

    /// <summary>Tells a typing error from a wrong token.</summary>
    private static byte[] Checksum(byte[] bytes) => SHA256.HashData(bytes)[..ChecksumBytes];
}
