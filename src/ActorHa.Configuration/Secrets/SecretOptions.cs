using System.Text.RegularExpressions;

namespace ActorHa.Configuration;

/// <summary>A secret that is written out in a text.</summary>
/// <param name="Name">The option that holds it, or a description. A message may show this.</param>
/// <param name="Value">The secret.</param>
public readonly record struct WrittenSecret(string Name, string Value)
{
    /// <summary>The name alone.</summary>
    public override string ToString() => Name;
}

/// <summary>The one list of options that hold secrets: of fence agents, QEMU, programs, URLs and HTTP headers.</summary>
public static partial class SecretOptions
{
    /// <summary>Whether a device's or a channel's key is about a password. No release has accepted such a key.</summary>
    public static bool IsAboutPassword(string name) => name.Contains("passw", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether an option of this name holds a secret.</summary>
    public static bool IsSecret(string name) => SecretName().IsMatch(name) && !HarmlessName().IsMatch(name);

    /// <summary>The secrets in a command line, an option's value or a URL.</summary>
    public static IEnumerable<WrittenSecret> In(string text)
    {
        var isPlainObject = QemuSecretObject().IsMatch(text) && !text.Contains("keyid", StringComparison.Ordinal);
        var options = Matches(Assignment(), text).Concat(Matches(LongOption(), text))
            .Where(option => IsSecret(option.Name) || (isPlainObject && option.Name == "data"));
        var ofUrls = Matches(SecretInUrl(), text).Select(part => part with { Name = "a part of a URL" });
        return options.Concat(ofUrls).Where(secret => !Reference().IsMatch(secret.Value));
    }

    /// <summary>The secrets in a program's arguments.</summary>
    public static IEnumerable<WrittenSecret> InCommand(IEnumerable<string> words) => In(string.Join(' ', words));

    /// <summary>
    /// A message without the logins in the names of network disks. A configuration of an earlier release may have such a name, and the
    /// journal knows the disk by it.
    /// </summary>
    public static string WithoutDiskLogins(string message) => DiskLogin().Replace(message, "${before}***");

    /// <summary>Whether a webhook's address lets anybody post to it. A random part counts too, because only a token needs one.</summary>
    internal static bool IsCredential(Uri webhook) => In(webhook.PathAndQuery).Any() || RandomPart().IsMatch(webhook.PathAndQuery);

    private static IEnumerable<WrittenSecret> Matches(Regex pattern, string text) =>
        pattern.Matches(text).Select(match => new WrittenSecret(match.Groups["name"].Value, match.Groups["value"].Value));

    [GeneratedRegex(
        @"(password|passwd|passphrase|password_?hash|token|secret|community|(api|auth|access|secret)key)\z"
        + @"|(^|[-_.])(pass|pwd|key|kg|sig|cookie|authorization)\z|-auth\z|(hashed|plaintext)-password\.",
        RegexOptions.IgnoreCase)]
    private static partial Regex SecretName();

    /// <summary>QEMU's references to a secret object, public keys, and a switch.</summary>
    [GeneratedRegex(@"((password|key|cookie)-secret|(public|pub|ssh|host)[-_]key|no[-_]password)\z", RegexOptions.IgnoreCase)]
    private static partial Regex HarmlessName();

    /// <summary>A value that is no secret itself: a switch, a file, a variable, or the placeholder of an import.</summary>
    [GeneratedRegex(@"^((on|off|yes|no|true|false)\z|@?/|\$(\(|\{?[A-Z_][A-Z0-9_]*(?![a-z]))|FILL_IN)")]
    private static partial Regex Reference();

    /// <summary><c>name=value</c>, a header, or a field of JSON or YAML. The value is not consumed, because it may hold another.</summary>
    [GeneratedRegex(
        """(?<![\w.-])(?<name>(?>[\w.-]+))["']?(=| = |: +|:(?=["']))"""
        + """(?=["']?(?>(Bearer |Basic )?)(?<value>[^\s,&"']{1,500}))""")]
    private static partial Regex Assignment();

    [GeneratedRegex("""(?<!\S)(?<name>--(?>[\w-]+)) +["']?(?<value>[^\s"'-][^\s"']*)""")]
    private static partial Regex LongOption();

    /// <summary>A password before the host, which iSCSI separates with %; a login in the query; Slack, Discord and Telegram.</summary>
    [GeneratedRegex(
        """://[^/\s@:%]*[:%](?<value>[^/\s@,]+)@"""
        + """|([?&]auth=|/services/T\w*/B\w*/|/api/webhooks/\d+/|/bot\d+:)(?<value>[^/\s&"']+)""")]
    private static partial Regex SecretInUrl();

    /// <summary>The password of an iSCSI or SSH address, and Ceph's key.</summary>
    [GeneratedRegex("""(?<before>://[^/\s@:%"]*[:%])[^/\s@"]+(?=@)|(?<before>:key=)[^:\s,"]+""")]
    private static partial Regex DiskLogin();

    [GeneratedRegex("""(^|[=\s])secret,|qom-type["']?\s*[=:]\s*["']?secret""")]
    private static partial Regex QemuSecretObject();

    /// <summary>A UUID, or a long run with a digit.</summary>
    [GeneratedRegex(@"[0-9a-f]{8}(-[0-9a-f]{4}){3}|(?=[a-z]*\d)[a-z0-9]{20}", RegexOptions.IgnoreCase)]
    private static partial Regex RandomPart();
}
