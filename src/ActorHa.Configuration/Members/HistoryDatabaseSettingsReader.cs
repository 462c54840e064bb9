using System.Collections.Immutable;
using System.Data.Common;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Reads <c>member.copy</c>, the settings of the history database.</summary>
internal static class HistoryDatabaseSettingsReader
{
    /// <summary>Name of the secret with the password of the PostgreSQL user.</summary>
    private const string Password = "postgresql-password";

    private const string Why = "configuration files get copied, mailed and committed";

    private const string Form = "a connection string such as \"Host=db.example.org; Database=actorha; Username=actorha\"";

    /// <summary>Reads the section, and takes the database's password from the member's secrets.</summary>
    public static HistoryDatabaseSettings Read(Section section, ImmutableSortedDictionary<string, Secret> secrets) =>
        ReadDatabase(section, secrets) with { Enabled = section.Boolean("enabled") };

    private static HistoryDatabaseSettings ReadDatabase(Section section, ImmutableSortedDictionary<string, Secret> secrets)
    {
        if (section.Value("postgresql") is null) return new(null, null);
        var text = section.Parsed("postgresql", Form, t => NamesServer(t) ? t : null);
        if (text is null) return new(null, null);
        foreach (var word in new[] { "password", "pwd", "passfile" })
            if (Settings(text)!.ContainsKey(word))
                section.Refuse("postgresql", $"{word} in it", $"the key {Password}-file in member.secrets", Why);
        return new(text, secrets.GetValueOrDefault(Password));
    }

    private static bool NamesServer(string text) => Settings(text) is { } s && (s.ContainsKey("host") || s.ContainsKey("server"));

    private static DbConnectionStringBuilder? Settings(string text)
    {
        try
        {
            return new DbConnectionStringBuilder { ConnectionString = text };
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}
