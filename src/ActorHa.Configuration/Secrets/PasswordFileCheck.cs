namespace ActorHa.Configuration;

/// <summary>Detects invisible damage that an editor may have done to a password file. The password is still used unchanged.</summary>
public static class PasswordFileCheck
{
    /// <summary>Describes what looks wrong, without revealing the password; null if nothing does.</summary>
    public static string? Oddity(string? password)
    {
        if (string.IsNullOrEmpty(password)) return null;
        if (password.Contains('\0')) return "it has zero bytes, like UTF-16 without a byte order mark";
        if (password.Contains('\uFFFD')) return "it is not saved as UTF-8";
        if (password.Contains('\n')) return "it has more than one line";
        if (char.IsWhiteSpace(password[^1])) return "it ends with a space";
        return char.IsWhiteSpace(password[0]) ? "it begins with a space" : null;
    }
}
