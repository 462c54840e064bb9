using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace ActorHa.Drivers.Fencing.Plugs;

/// <summary>
/// Digest authentication with SHA-256 (RFC 7616) that reuses its nonce. The framework's fetches one for each request, and a Shelly has only
/// 32. Nothing else is answered: another device at this address must not get the password by asking for Basic.
/// </summary>
internal sealed partial class DigestLogin(string user, string password)
{
    private Dictionary<string, string>? _challenge;
    private int _count;

    /// <summary>Takes the challenge of a 401; false if it has none that can be answered.</summary>
    public bool Take(HttpResponseHeaders headers)
    {
        var digest = headers.WwwAuthenticate.FirstOrDefault(header => header.Scheme.Equals("Digest", StringComparison.OrdinalIgnoreCase));
        var fields = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (Match field in Field().Matches(digest?.Parameter ?? "")) fields[field.Groups["name"].Value] = field.Groups["value"].Value;
        (_challenge, _count) = (fields.ContainsKey("realm") && fields.ContainsKey("nonce") ? fields : null, 0);
        return _challenge is not null;
    }

    /// <summary>The next request asks for a new nonce.</summary>
    public void Forget() => _challenge = null;

    /// <summary>Authorises a GET, if there is a nonce.</summary>
    public void Sign(HttpRequestHeaders headers, string path)
    {
        if (_challenge is null) return;
        var (realm, nonce) = (_challenge["realm"], _challenge["nonce"]);
        var (count, own) = ($"{++_count:x8}", RandomNumberGenerator.GetHexString(16));
        var response = Hash($"{Hash($"{user}:{realm}:{password}")}:{nonce}:{count}:{own}:auth:{Hash($"GET:{path}")}");
        var opaque = _challenge.TryGetValue("opaque", out var value) ? $", opaque=\"{value}\"" : "";
        headers.TryAddWithoutValidation(
            "Authorization",
            $"Digest username=\"{user}\", realm=\"{realm}\", nonce=\"{nonce}\", uri=\"{path}\", algorithm=SHA-256, "
            + $"response=\"{response}\", qop=auth, nc={count}, cnonce=\"{own}\"{opaque}");
    }

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    [GeneratedRegex("""(?<name>\w+)=(?:"(?<value>[ !#-~]*)"|(?<value>[!#-+\--~]+))""")]
    private static partial Regex Field();
}
