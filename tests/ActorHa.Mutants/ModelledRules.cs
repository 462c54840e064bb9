using System.Security.Cryptography;
using System.Text;

namespace ActorHa.Mutants;

/// <summary>
/// Where the core holds the rules that the protocol's model (tests/model) has as well: the members out of which the mutants named after
/// these rules take them, and the watchdog's classes.
/// </summary>
public static class ModelledRules
{
    /// <summary>A digest of the code of each; format and comments do not matter.</summary>
    public static IEnumerable<(string Member, string Digest)> Digests(CoreSources sources, IEnumerable<Mutant> mutants) =>
        mutants.Where(m => m.Name.StartsWith("rule-", StringComparison.Ordinal)).Select(m => m.Member)
            .Distinct().Order(StringComparer.Ordinal).Select(m => (m, Digest(sources.Text(m))))
            .Concat(OfWatchdog(sources));

    private static IEnumerable<(string Member, string Digest)> OfWatchdog(CoreSources sources) =>
        from file in sources.Texts.OrderBy(file => file.Key, StringComparer.Ordinal)
        let name = Path.GetFileName(file.Key)
        where name.StartsWith("Watchdog", StringComparison.Ordinal)
        select (name, Digest($"{Squeezed.Of(file.Value)}"));

    private static string Digest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..16];
}
