using System.Collections.Immutable;
using System.Net;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>The result of reading a member's file: its settings, or all errors.</summary>
/// <param name="Settings">Complete; null when there are errors.</param>
/// <param name="Errors">In the order of the file.</param>
public sealed record MemberSettingsResult(MemberSettings? Settings, IReadOnlyList<HoconError> Errors)
{
    /// <summary>The settings, or an exception with all errors.</summary>
    /// <exception cref="HoconException">Something is wrong with the file.</exception>
    public MemberSettings Whole() => Settings ?? throw new HoconException(Errors);
}

/// <summary>A member's own file → <see cref="MemberSettings"/>, with its secrets read. All errors at once.</summary>
public static class MemberSettingsReader
{
    private const int MinKeyBytes = 32; // HMAC-SHA-256: a key as long as its output (RFC 2104, section 3)
    private const int MaxSocketPath = 107; // sockaddr_un.sun_path has 108 bytes with the final NUL (unix(7))

    /// <summary>Reads a file with its includes and the environment.</summary>
    /// <param name="path">The file; relative paths in it count from its folder.</param>
    /// <param name="sources">Where includes and variables come from; default: the system.</param>
    /// <param name="files">Where secrets come from; default: the file system.</param>
    public static MemberSettingsResult Load(string path, HoconSources? sources = null, IMemberFiles? files = null) =>
        Read(HoconDocument.Load(path, sources), Path.Combine(Environment.CurrentDirectory, Path.GetDirectoryName(path) ?? ""), files);

    /// <summary>Reads a tree.</summary>
    /// <param name="document">The parsed document.</param>
    /// <param name="baseFolder">Folder that relative paths count from.</param>
    /// <param name="files">Where secrets come from; default: the file system.</param>
    public static MemberSettingsResult Read(HoconDocument document, string baseFolder, IMemberFiles? files = null)
    {
        var reader = new Reader(document, ReferenceConfig.Root);
        var settings = ReadRoot(reader, baseFolder, files ?? new MemberFiles()) with { Akka = AkkaKeys.Read(document, reader.Root) };
        var errors = reader.Finish();
        return new(errors.Count == 0 ? settings : null, errors);
    }

    /// <summary>Dotted paths of all keys that reading this document asks for: for the test that compares them with the reference.</summary>
    public static IReadOnlyCollection<string> AskedKeys(HoconDocument document)
    {
        var reader = new Reader(document, ReferenceConfig.Root);
        ReadRoot(reader, "", new MemberFiles());
        AkkaKeys.Read(document, reader.Root);
        return reader.Asked;
    }

    private static MemberSettings ReadRoot(Reader reader, string baseFolder, IMemberFiles files)
    {
        // The file may include the whole site. The cluster section has its own reader, and members is only a target for references.
        reader.Root.Value("cluster");
        reader.Root.Value("members");
        return ReadMember(reader.Root.Child("member"), new SecretReader(files, baseFolder), files);
    }

    private static MemberSettings ReadMember(Section member, SecretReader secrets, IMemberFiles files)
    {
        var name = new MemberName(member.Name("name"));
        var (peers, etcd) = (ReadPeers(member, name), ReadEtcd(member.Child("etcd"), secrets, files));
        var journals = peers.Where(p => p.Value.Etcd is not null).Select(p => (Who: p.Key.Value, At: p.Value.Etcd!))
            .Append((Who: "this member", At: etcd.Endpoint));
        foreach (var twins in journals.Where(j => j.At.Host != "invalid.").GroupBy(j => j.At).Where(g => g.Count() > 1))
            member.Violate("peers",
                $"etcd {twins.Key.GetLeftPart(UriPartial.Authority)} for {string.Join(" and ", twins.Select(t => t.Who))}",
                "an address for each", "the answer of one would be taken for a sign of life of the other");
        var passwords = secrets.ReadAll(member.Child("secrets"));
        var (heartbeat, dashboard) = (ReadHeartbeat(member.Child("heartbeat"), secrets), member.Child("dashboard"));
        return new(
            Name: name,
            Cluster: member.Name("cluster"),
            Role: member.OneOf("role", ("host", MemberRole.Host), ("witness", MemberRole.Witness)),
            StateDir: secrets.PathOf(member, "state-dir") ?? "",
            ApiSocket: ReadSocket(member, secrets),
            BootIdFile: secrets.PathOf(member, "boot-id-file") ?? "",
            Interfaces: [.. member.Texts("interfaces").Select(t => t.Text)],
            Heartbeat: heartbeat,
            Peers: peers,
            Etcd: etcd,
            Secrets: passwords,
            Traps: member.Child("traps") is var traps && traps.Value("listen") is not null ? EndPoint(traps, "listen") : null,
            Qemu: ReadQemu(member.Child("qemu"), secrets),
            Log: new(member.Child("log").OneOf(
                "level",
                ("error", LogThreshold.Error),
                ("warning", LogThreshold.Warning),
                ("info", LogThreshold.Info),
                ("debug", LogThreshold.Debug))))
        {
            SecretFiles = secrets.Paths,
            Copy = HistoryDatabaseSettingsReader.Read(member.Child("copy"), passwords),
            Dashboard = DashboardSettings.Read(dashboard, secrets, heartbeat.Listen.Address, () => EndPoint(dashboard, "listen")),
            UpdateCommand = VmHealthConfigReader.CommandWords(member, "update-command"),
            SysfsDir = secrets.PathOf(member, "sysfs-dir") ?? "",
            Libvirt = new(ReadLibvirt(member.Child("libvirt"))),
            Proxmox = ReadProxmox(member.Child("proxmox"), secrets),
            MigrationAddress = member.Value("migration-address") is null
                ? null
                : member.Parsed("migration-address", "an IP address of this host, without a port", AsAddress),
        };
    }

    /// <summary>The framework also reads "10" and "[::1]:80" as addresses.</summary>
    internal static IPAddress? AsAddress(string text) =>
        IPAddress.TryParse(text, out var address) && (text == $"{address}" || (text.Contains(':') && !text.Contains('['))) ? address : null;

    private static string ReadSocket(Section member, SecretReader paths)
    {
        var path = paths.PathOf(member, "api-socket") ?? "";
        var bytes = System.Text.Encoding.UTF8.GetByteCount(path);
        if (bytes > MaxSocketPath)
            member.Refuse("api-socket", $"a path of {bytes} bytes", $"at most {MaxSocketPath}", "that is the kernel's limit");
        return path;
    }

    private static HeartbeatSettings ReadHeartbeat(Section section, SecretReader secrets) => new(
        EndPoint(section, "listen"),
        secrets.ReadHexKey(section, "key-file", MinKeyBytes) ?? new Secret(""))
    {
        KeyFile = section.IsBad("key-file") ? null : secrets.PathOf(section, "key-file"),
    };

    private static ImmutableSortedDictionary<MemberName, PeerSettings> ReadPeers(Section member, MemberName self)
    {
        var peers = ImmutableSortedDictionary.CreateBuilder<MemberName, PeerSettings>();
        foreach (var (name, section) in member.NamedEntries("peers", ReferenceConfig.Template("peer")))
        {
            if (name == self.Value)
                member.Refuse("peers", section.Origin, $"{name}, which is this member itself", "the other members only");
            peers.Add(new(name), new(EndPoint(section, "heartbeat"), ReadPeerEtcd(section)));
        }
        foreach (var twins in peers.Where(p => p.Value.Heartbeat.Port != 0).GroupBy(p => p.Value.Heartbeat).Where(g => g.Count() > 1))
            member.Violate("peers", $"{twins.Key} for {string.Join(" and ", twins.Select(t => t.Key))}", "an address for each",
                "their heartbeats could not be told apart");
        return peers.ToImmutable();
    }

    /// <summary>
    /// Requires an explicit <c>none</c>. If a forgotten key meant "no etcd", a host would be fenced when only its agent is down.
    /// </summary>
    private static Uri? ReadPeerEtcd(Section section) =>
        section.Value("etcd") is HoconScalar { Text: "none" }
            ? null
            : HttpAddress(section, "etcd", ", or none where the peer has no etcd member");

    private static EtcdSettings ReadEtcd(Section section, SecretReader secrets, IMemberFiles files)
    {
        string[] keys = ["ca-file", "certificate-file", "key-file"];
        var endpoint = HttpAddress(section, "endpoint");
        var data = secrets.PathOf(section, "data-dir") ?? "";
        var set = keys.Where(k => section.Value(k) is not null).ToArray();
        if (set.Length is > 0 and < 3)
            section.Violate(set[0], string.Join(", ", set), "all of " + string.Join(", ", keys) + ", or none",
                "mutual TLS needs all three");
        if (set.Length == 0 && endpoint.Scheme == Uri.UriSchemeHttps)
            section.Violate("endpoint", "https without certificates", string.Join(", ", keys),
                "etcd members authenticate each other with certificates");
        if (set.Length == 3 && endpoint.Scheme == Uri.UriSchemeHttp && !section.IsBad("endpoint"))
            section.Violate("endpoint", "http with certificates", "https", "http does not use the certificates");
        if (set.Length < 3) return new(endpoint, null) { DataDir = data };
        var paths = keys.ToDictionary(k => k, k => secrets.PathOf(section, k) ?? "");
        foreach (var (key, path) in paths.Where(p => p.Value.Length > 0))
            if (!files.Exists(path)) section.Refuse(key, $"no file {path}", "a PEM file");
            else if (key == "key-file") secrets.IsPrivate(section, key, path);
        return new(endpoint, new(paths["ca-file"], paths["certificate-file"], paths["key-file"])) { DataDir = data };
    }

    private static QemuSettings ReadQemu(Section section, SecretReader secrets) =>
        new(section.Text("binary"), secrets.PathOf(section, "runtime-dir") ?? "")
        {
            StartTimeout = section.Duration("start-timeout", TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)),
        };

    private static ProxmoxSettings ReadProxmox(Section section, SecretReader paths) =>
        new(paths.PathOf(section, "config-dir") ?? "", section.Text("qm"), section.Text("pvecm"))
        {
            InstallsHook = section.Boolean("install-hook"),
        };

    /// <summary>Accepts only a local libvirt URI, because ActorHa looks for VM processes on this host.</summary>
    private static string ReadLibvirt(Section section) =>
        section.Parsed("uri", "this host's libvirt, such as \"qemu:///system\"", AsOwnLibvirt) ?? "";

    private static string? AsOwnLibvirt(string text) => text.StartsWith("qemu:///", StringComparison.Ordinal) ? text : null;

    private static IPEndPoint EndPoint(Section section, string key) =>
        section.Parsed(key, "an address with its port, such as \"192.0.2.1:7411\" or \"[2001:db8::1]:7411\"", t =>
            IPEndPoint.TryParse(t, out var end) && end.Port > 0 && end.ToString() == t ? end : null) ?? new IPEndPoint(IPAddress.None, 0);

    // The port is required: with the default of 80 or 443, the member's etcd would appear to be down.
    private static Uri HttpAddress(Section section, string key, string orElse = "") =>
        section.Parsed(key, $"an address with its port, such as \"http://192.0.2.1:2379\"{orElse}", t =>
            Uri.TryCreate(t, UriKind.Absolute, out var uri) && (uri.Scheme == Uri.UriSchemeHttp || uri.Scheme == Uri.UriSchemeHttps)
            && uri.PathAndQuery == "/" && uri.UserInfo.Length == 0
            && t.TrimEnd('/').EndsWith($":{uri.Port}", StringComparison.Ordinal) ? uri : null) ?? new Uri("http://invalid.");
}
