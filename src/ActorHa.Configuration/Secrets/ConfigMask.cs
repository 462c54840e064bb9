using System.Globalization;
using System.Text.RegularExpressions;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Prints settings for strangers. A value is shown only if it is listed here as safe, so a new key is masked at first.</summary>
public sealed partial class ConfigMask
{
    /// <summary>What stands in place of a value.</summary>
    public const string Mask = "MASKED";

    /// <summary>The keys whose values are names, keywords or addresses.</summary>
    private static readonly HashSet<string> SafeKeys =
    [
        "name", "cluster", "role", "witnesses", "hosts", "with", "apart-from", "prefer-with", "prefer-apart-from", "after", "ignored",
        "accepted-risks", "shared-devices", "driver", "agent", "device", "plug", "secrets", "by", "format", "security", "action",
        "power-on-after-fence", "shutdown", "new-guests", "unsent-writes", "guest-link", "on-guest-shutdown", "on-hypervisor-stop",
        "auth", "level", "privacy", "privilege", "cipher", "address", "mac", "fingerprint", "server", "tcp", "interfaces", "listen",
        "heartbeat", "etcd", "endpoint", "migration-address", "api-socket", "binary", "qm", "pvecm", "uri",
    ];

    private static readonly HashSet<string> SafeFenceOptions =
    [
        "ip", "ipaddr", "ipport", "lanplus", "ssl", "ssh", "method", "snmp_version", "delay", "power_wait", "power_timeout",
        "login_timeout", "shell_timeout",
    ];

    private static readonly string[] CommandKeys = ["command", "exec", "nfs-command", "update-command"];

    private readonly HashSet<string> _masked = [];

    /// <summary>The values that have been masked so far.</summary>
    public IReadOnlyCollection<string> Masked => _masked;

    /// <summary>The file without its comments, and with only the safe values.</summary>
    public string Print(HoconObject root) => HoconPrinter.Print((HoconObject)Filter(root, []));

    /// <summary>The value if its place is safe and it has no room for a login or a query; otherwise the mask.</summary>
    public string ShowIf(bool isSafePlace, string value) => isSafePlace && Plain().IsMatch(value) ? value : Hide(value);

    /// <summary>Notes a value as masked.</summary>
    internal string Hide(string value)
    {
        _masked.Add(value);
        _masked.UnionWith(SecretOptions.In(value).Select(secret => secret.Value));
        return value.Length == 0 ? "" : Mask;
    }

    private HoconValue Filter(HoconValue value, string[] path) => (value, path) switch
    {
        (HoconObject block, _) => block with { Fields = new(block.Fields.Select(field => Filter(field.Key, field.Value, path))) },
        (HoconList list, [.., "definition"]) => WithTexts(list, new DefinitionMask(this).OfArguments),
        (HoconList list, [.., var key]) when CommandKeys.Contains(key) => WithTexts(list, OfCommand),
        (HoconList list, _) => list with { Items = [.. list.Items.Select(item => Filter(item, path))] },
        (HoconScalar scalar, _) => scalar with { Text = OfText(scalar.Text, path) },
    };

    private KeyValuePair<string, HoconField> Filter(string key, HoconField field, string[] outer) =>
        new(key, field with { Value = Filter(field.Value, [.. outer, key]) });

    private static HoconList WithTexts(HoconList list, Func<string[], IEnumerable<string>> filter)
    {
        var words = filter([.. list.Items.OfType<HoconScalar>().Select(item => item.Text)]);
        return list with { Items = [.. words.Select(word => new HoconScalar(list.Origin, word, Quoted: true))] };
    }

    private IEnumerable<string> OfCommand(string[] words) => words.Select((word, index) => ShowIf(index == 0, word));

    private string OfText(string text, string[] path) => path switch
    {
        [.., "devices", _, "options", var option] => ShowIf(SafeFenceOptions.Contains(option), text),
        [.., "notify", _, "headers", _] => Hide(text),
        [.., var key] when SecretOptions.IsSecret(key) => Hide(text),
        [.., "url" or "http"] => OfUrl(text),
        [.., "definition"] when LibvirtDomain.Read(text, out _) is { } domain => new DefinitionMask(this).OfDomain(domain.Element),
        ["cluster", "links", _, _] => ShowIf(true, text),
        _ => ShowIf(IsQuantity(text) || IsSafeKey(path[^1]), text),
    };

    private string OfUrl(string text)
    {
        if (WebhookOptions.ParseUrl(text) is not { } url) return Hide(text);
        var rest = url.PathAndQuery + url.Fragment;
        return $"{url.GetLeftPart(UriPartial.Authority)}/{(rest == "/" ? "" : Hide(rest))}";
    }

    private static bool IsSafeKey(string key) =>
        SafeKeys.Contains(key) || key.EndsWith("-file", StringComparison.Ordinal) || key.EndsWith("-dir", StringComparison.Ordinal);

    /// <summary>Whether it is a number, a duration, a size, a switch or "not set".</summary>
    private static bool IsQuantity(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out _)
        || Units.TryDuration(text, out _)
        || Units.TrySize(text, out _)
        || text.ToLowerInvariant() is "yes" or "no" or "true" or "false" or "on" or "off" or "none";

    [GeneratedRegex(@"^[\w .:/\[\]{}+-]*\z")]
    private static partial Regex Plain();
}
