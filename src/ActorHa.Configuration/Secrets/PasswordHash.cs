using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace ActorHa.Configuration;

/// <summary>The dashboard's password as it is stored: <c>pbkdf2-sha256$ROUNDS$SALT$HASH</c>, the last two in Base64.</summary>
public sealed class PasswordHash
{
    /// <summary>The limits of a password's length, in characters.</summary>
    public const int MinLength = 10, MaxLength = 200;

    /// <summary>The iteration count that OWASP recommends for PBKDF2 with SHA-256.</summary>
    public const int UsualRounds = 600_000;

    private const string Scheme = "pbkdf2-sha256";
    private const int SaltBytes = 16, HashBytes = 32, MaxRounds = 10_000_000;

    private readonly int _rounds;
    private readonly byte[] _salt;
    private readonly byte[] _hash;

    private PasswordHash(int rounds, byte[] salt, byte[] hash) => (_rounds, _salt, _hash) = (rounds, salt, hash);

    /// <summary>Hashes a password with a new salt.</summary>
    public static PasswordHash Of(string password, int rounds = UsualRounds)
    {
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        return new(rounds, salt, Derive(password, salt, rounds));
    }

    /// <summary>A random password of 80 bits that is easy to type on a phone.</summary>
    public static string NewPassword() =>
        string.Join('-', Enumerable.Range(0, 4).Select(_ => RandomNumberGenerator.GetString("abcdefghijkmnpqrstuvwxyz23456789", 4)));

    /// <summary>Reads a stored hash; null if the text is none.</summary>
    public static PasswordHash? Parse(string text)
    {
        if (text.Trim().Split('$') is not [Scheme, var number, var salt, var hash]) return null;
        if (!int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var rounds)) return null;
        if (rounds is < 1 or > MaxRounds) return null;
        return (Bytes(salt, SaltBytes), Bytes(hash, HashBytes)) is ({ } s, { } h) ? new(rounds, s, h) : null;
    }

    /// <summary>Whether this is the password. It takes a good part of a second.</summary>
    public bool Matches(string password) => CryptographicOperations.FixedTimeEquals(Derive(password, _salt, _rounds), _hash);

    /// <inheritdoc/>
    public override string ToString() => $"{Scheme}${_rounds}${Convert.ToBase64String(_salt)}${Convert.ToBase64String(_hash)}";

    private static byte[] Derive(string password, byte[] salt, int rounds) =>
        Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, rounds, HashAlgorithmName.SHA256, HashBytes);

    private static byte[]? Bytes(string base64, int length)
    {
        var bytes = new byte[length];
        return Convert.TryFromBase64String(base64, bytes, out var written) && written == length ? bytes : null;
    }
}
