namespace ActorHa.Configuration;

/// <summary>What an editor may have made of a password, and nobody sees. It may be meant: the password is used as it stands.</summary>
public static class SavedPassword
{
    /// <summary>What is odd about it, as a sentence that shows nothing else of it; null where nothing is.</summary>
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
