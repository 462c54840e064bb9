using System.Collections.Immutable;
using System.Net;
using System.Text;
using ActorHa.Core;

namespace ActorHa.Drivers.Fencing.FenceAgent;

/// <summary>
/// Removes secrets from a fence agent's output before it is stored, both in plain form and as encoded for URLs, XML and headers. Other
/// forms, such as a digest or an agent's own encoding, cannot be recognised.
/// </summary>
internal sealed class SecretRedactor
{
    private const int MaxText = 200;

    private readonly ImmutableArray<string> _hidden;

    public SecretRedactor(IEnumerable<string> secrets) =>
        // The longest first: one form may hold another.
        _hidden = [.. secrets.Where(s => s.Length > 0).SelectMany(Forms).Distinct(StringComparer.Ordinal).OrderByDescending(f => f.Length)];

    public string Clean(string text) => _hidden.Aggregate(text, (rest, form) => rest.Replace(form, "***", StringComparison.Ordinal));

    /// <summary>The last line that says something, without secrets and control characters, of bounded length.</summary>
    public string LastLine(string text)
    {
        var line = Clean(text).Split('\n').LastOrDefault(l => l.Trim().Length > 0)?.Trim() ?? "";
        return PlainText.Short(line, MaxText);
    }

    private static IEnumerable<string> Forms(string secret)
    {
        yield return secret;
        yield return Uri.EscapeDataString(secret);
        yield return WebUtility.UrlEncode(secret);
        yield return WebUtility.HtmlEncode(secret);
        yield return Convert.ToBase64String(Encoding.UTF8.GetBytes(secret));
        // A shell's quoting closes the single quotes around each apostrophe, and then reopens them.
        yield return secret.Replace("'", "'\"'\"'", StringComparison.Ordinal);
        yield return secret.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);
    }
}
