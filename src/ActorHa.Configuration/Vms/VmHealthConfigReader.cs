using System.Collections.Immutable;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>The <c>health</c> block of a VM.</summary>
internal static class VmHealthConfigReader
{
    private const int MaxProbes = 1000;
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Hour = TimeSpan.FromHours(1), Day = TimeSpan.FromDays(1);
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Hosts scan their hypervisors this often, so a shorter task can begin and end between two scans.</summary>
    private static readonly TimeSpan ScanInterval = TimeSpan.FromSeconds(5);

    public static HealthConfig? Read(Section vm, bool isContainer, ConfigWarnings doubts)
    {
        if (vm.Optional("health", ReferenceConfig.Template("health")) is not { } section) return null;
        var probes = ImmutableSortedDictionary.CreateBuilder<string, ProbeConfig>(StringComparer.Ordinal);
        foreach (var (name, probe) in section.NamedEntries("probes", _ => ReferenceConfig.Template("probe")))
        {
            probes[name] = ReadProbe(probe, isContainer);
            WarnIfTooQuick(probe, probes[name], doubts);
        }
        if (probes.Count > MaxProbes) section.Violate("probes", $"{probes.Count} probes", $"at most {MaxProbes}");
        var health = new HealthConfig
        {
            Probes = probes.ToImmutable(),
            Action =
                section.OneOf("action", ("notify", HealthAction.Notify), ("restart", HealthAction.Restart), ("move", HealthAction.Move)),
            Restarts = section.Integer("restarts", 0, 100),
            MaxResets = section.Integer("max-resets", 2, 1000),
            ResetWindow = section.Duration("reset-window", Second * 10, Day),
            StorageMoveAfter = section.Value("storage-move-after") is null ? null : section.Duration("storage-move-after", Second * 5, Day),
            StorageFence = section.Boolean("storage-fence"),
        };
        if (health is { StorageFence: true, StorageMoveAfter: null })
            section.Violate("storage-fence", "storage-fence = yes without storage-move-after", "a time in storage-move-after",
                "a host is fenced only to finish such a move");
        return health;
    }

    /// <summary>The health block's keys and values, for the difference between two configurations.</summary>
    public static IEnumerable<(string, string)> Show(HealthConfig? health)
    {
        if (health is null) yield break;
        yield return ("health.action", ConfigDiff.Word(health.Action));
        yield return ("health.restarts", $"{health.Restarts}");
        yield return ("health.max-resets", $"{health.MaxResets} within {Units.Print(health.ResetWindow)}");
        yield return ("health.storage-move-after", health.StorageMoveAfter is { } after ? Units.Print(after) : "none");
        yield return ("health.storage-fence", health.StorageFence ? "yes" : "no");
        foreach (var (name, p) in health.Probes)
        {
            var times =
                $"every {Units.Print(p.Interval)}, timeout {Units.Print(p.Timeout)}, grace {Units.Print(p.Grace)}, {p.Misses} misses";
            yield return ($"health.probes.{name}", $"{ConfigDiff.Word(p.Kind)} {p.Target}".TrimEnd() + $", {times}");
            if (p.Secrets is { } secrets) yield return ($"health.probes.{name}.secrets", secrets);
        }
    }

    /// <summary>A program with its arguments, as a JSON array; null if the list is empty.</summary>
    public static string? Command(Section section, string key) =>
        CommandWords(section, key) is [_, ..] words ? JsonSerializer.Serialize(words, Readable) : null;

    /// <summary>A program with its arguments; it may be empty.</summary>
    public static string[] CommandWords(Section section, string key)
    {
        if (section.Texts(key) is not [var program, ..] words) return [];
        if (!program.Text.StartsWith('/')) section.Refuse(key, program.Text, "the absolute path of a program");
        return [.. words.Select(word => word.Text)];
    }

    private static ProbeConfig ReadProbe(Section section, bool isContainer)
    {
        List<ProbeConfig> kinds = [];
        if (section.Boolean("guest-agent")) kinds.Add(new(ProbeKind.GuestAgent, ""));
        if (section.Value("tcp") is not null)
            kinds.Add(new(ProbeKind.Tcp, section.Parsed("tcp", "an address with its port, such as \"192.0.2.25:25\"", AsEndpoint) ?? ""));
        if (section.Value("http") is not null)
            kinds.Add(new(ProbeKind.Http, section.Parsed("http", "an http or https URL without a user or a password", AsUrl) ?? ""));
        else if (section.Texts("secrets").Any(item => item.Text == WebhookOptions.Url)) kinds.Add(new(ProbeKind.Http, ""));
        if (Command(section, "command") is { } command) kinds.Add(new(ProbeKind.Command, command));
        if (Command(section, "exec") is { } inside) kinds.Add(new(ProbeKind.Exec, inside));
        if (kinds is [{ Kind: ProbeKind.GuestAgent }] && isContainer)
            section.Violate("guest-agent", "guest-agent for a container", "exec, tcp, http or command", "a container has no guest agent");
        if (kinds is [{ Kind: ProbeKind.Exec }] && !isContainer)
            section.Violate("exec", "exec for a VM", "guest-agent, tcp, http or command", "exec runs a program inside a container");
        if (kinds.Count != 1 && !section.IsBad("guest-agent") && !section.IsBad("command") && !section.IsBad("exec"))
        {
            var found = kinds.Count == 0 ? "none of them" : string.Join(" and ", kinds.Select(k => ConfigDiff.Word(k.Kind)));
            var key = kinds.Count == 0 ? "tcp" : ConfigDiff.Word(kinds[^1].Kind);
            section.Violate(key, found, "exactly one of guest-agent, tcp, http, command and exec");
        }
        return (kinds.FirstOrDefault() ?? new(ProbeKind.GuestAgent, "")) with
        {
            Interval = section.Duration("interval", Second / 5, Hour),
            Timeout = section.Duration("timeout", Second / 10, Second * 30),
            Grace = section.Duration("grace", TimeSpan.Zero, Day),
            Misses = section.Integer("misses", 1, 1000),
            Secrets = kinds is [var only] ? ReadSecrets(section, only) : null,
        };
    }

    /// <summary>No message repeats an item: it may be the secret itself, written here by mistake.</summary>
    private static string? ReadSecrets(Section section, ProbeConfig probe)
    {
        var items = section.Texts("secrets");
        foreach (var item in items)
            if (WhyNoSecret(probe, item.Text) is var (found, expected)) section.Refuse("secrets", item.Origin, found, expected);
        return items.IsEmpty ? null : string.Join(',', items.Select(item => item.Text).Distinct());
    }

    private static (string Found, string Expected)? WhyNoSecret(ProbeConfig probe, string name) => probe.Kind switch
    {
        ProbeKind.Http when name == WebhookOptions.Url && probe.Target.Length > 0 => ("url, although http is set", "only one of the two"),
        ProbeKind.Http when !WebhookReader.HeaderName().IsMatch(name) => ("another text", $"url, or {WebhookReader.HeaderForm}"),
        ProbeKind.Command when !IsVariable(name) => ("another text", "the name of a variable, such as PGPASSWORD"),
        ProbeKind.Http or ProbeKind.Command => null,
        _ => ($"a secret for {ConfigDiff.Word(probe.Kind)}", "secrets only for http and command"),
    };

    private static bool IsVariable(string name) =>
        name is [var first, ..] && char.IsAsciiLetter(first) && name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_');

    private static void WarnIfTooQuick(Section section, ProbeConfig probe, ConfigWarnings doubts)
    {
        var failsAfter = probe.Interval * probe.Misses;
        if (failsAfter > ScanInterval) return;
        doubts.Warn(
            section.Origin,
            section.Path,
            $"a probe that fails after {Units.Print(failsAfter)}",
            $"misses × interval of more than {Units.Print(ScanInterval)}",
            "a short task of the hypervisor, such as a snapshot, could make a healthy guest count as failed");
    }

    private static string? AsEndpoint(string text)
    {
        if (text.Any(char.IsWhiteSpace) || !Uri.TryCreate($"tcp://{text}", UriKind.Absolute, out var uri) || uri.Port <= 0) return null;
        return uri is { UserInfo: "", PathAndQuery: "/", Fragment: "" } && text.EndsWith($":{uri.Port}", StringComparison.Ordinal)
            ? text
            : null;
    }

    private static string? AsUrl(string text) =>
        !text.Any(char.IsControl) && Uri.TryCreate(text, UriKind.Absolute, out var uri)
            && uri is { Scheme: "http" or "https", UserInfo: "" }
            ? text
            : null;
}
