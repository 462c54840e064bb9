using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorHa.Configuration;
using ActorHa.Hocon;
using ActorHa.Hooks;
using ActorHa.Setup.Services;

namespace ActorHa.Setup;

/// <summary>All that a machine needs to become a member.</summary>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Self">The new member.</param>
/// <param name="IsWitness">The member runs no VMs.</param>
/// <param name="Peers">The other members.</param>
/// <param name="Authority">The CA. Its key is empty for a member that may not have it.</param>
/// <param name="HeartbeatKey">In hexadecimal.</param>
/// <param name="Passwords">By their names in <c>member.secrets</c>, without <c>-file</c>.</param>
public sealed record MemberSetup(
    string Cluster,
    MemberAddress Self,
    bool IsWitness,
    IReadOnlyList<MemberAddress> Peers,
    KeyPair Authority,
    string HeartbeatKey,
    IReadOnlyDictionary<string, string> Passwords)
{
    /// <summary>The certificate of a member that does not get the CA's key.</summary>
    public KeyPair? Own { get; init; }

    /// <summary>A host's agent installs Proxmox VE's hook once the cluster is protected.</summary>
    public bool InstallsHook { get; init; }

    /// <summary>A host masks systemd's sleep targets when it joins.</summary>
    public bool DisablesSleep { get; init; }

    /// <summary>The hash of the dashboard's password; null = the member serves no dashboard.</summary>
    public string? DashboardPassword { get; init; }

    /// <inheritdoc/>
    public override string ToString() => $"the set-up of {Self.Name}";
}

/// <summary>The files of a member in <c>/etc/actorha</c>, as <c>init</c> and <c>join</c> write them.</summary>
public sealed class SetupFiles(LocalMachine host)
{
    private const string Folder = "/etc/actorha";
    private const UnixFileMode Public = AtomicFile.Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>etcd runs as another user, and has copies of its own.</summary>
    private static readonly string[] TlsFolders = ["etcd", "tls"];

    /// <summary>The agent's file. It is written last: where it exists, all others do.</summary>
    public string Member => At("actorha.conf");

    /// <summary>The cluster's configuration, on the member that ran <c>init</c>.</summary>
    public string Cluster => At("cluster.conf");

    /// <summary>The other members' addresses. Where this file exists, the agent keeps it current.</summary>
    public string Peers => At("peers.conf");

    /// <summary>The CA's certificate. During a rotation, that of the other CA follows it.</summary>
    public string AuthorityCertificate => At("tls/ca.crt");

    /// <summary>The CA's key. Where it exists, the agent renews its certificate and lets members join.</summary>
    public string AuthorityKey => At("tls/ca.key");

    /// <summary>Exists during a rotation.</summary>
    public string NextSecrets => At("tls/next.json");

    /// <summary>The hash of the dashboard's password.</summary>
    public string DashboardPassword => At("dashboard.password");

    /// <summary>Exists if sleep is to be disabled on each host that joins.</summary>
    public string DisableSleep => At("disable-sleep");

    /// <summary>Exists until etcd has founded the cluster.</summary>
    public string Founding => At("founding");

    /// <summary>Exists while a join is unfinished. It holds random bytes that bind the token to this machine.</summary>
    public string Joining => At("joining");

    /// <summary>Exists while a former member that joins again has not got all its new files.</summary>
    public string Rejoining => At("rejoining");

    /// <summary>Exists between the end of the membership and the end of the services.</summary>
    public string Leaving => At("leaving");

    /// <summary>etcd's database.</summary>
    public string EtcdData => host.At("/var/lib/actorha-etcd/data");

    /// <summary>The CA with its key.</summary>
    public KeyPair Authority => new(File.ReadAllText(AuthorityCertificate), File.ReadAllText(AuthorityKey));

    /// <summary>The CAs that this member accepts.</summary>
    public X509Certificate2Collection Authorities => CaCertificateFile.Read(File.ReadAllBytes(AuthorityCertificate));

    /// <summary>Whether only hosts have the CA's key.</summary>
    public bool IsHostsOnly => File.Exists(AuthorityCertificate) && Authorities.All(Certificates.IsHostsOnly);

    /// <summary>This member's certificate with its key.</summary>
    public KeyPair Own => new(File.ReadAllText(At("tls/member.crt")), File.ReadAllText(At("tls/member.key")));

    /// <summary>Whether a member with these settings has its certificates here.</summary>
    public bool AreUsedBy(MemberSettings settings) => settings.Etcd.Tls?.CaFile == AuthorityCertificate;

    /// <summary>Replaces <c>ca.crt</c> or <c>member.crt</c>, for etcd and for the agent.</summary>
    public void WriteCertificate(string name, string text)
    {
        foreach (var folder in TlsFolders) WritePublic(At($"{folder}/{name}"), text);
    }

    /// <summary>Replaces the CA's key; an empty one removes it.</summary>
    public void WriteAuthorityKey(string key)
    {
        if (key.Length > 0) WritePrivate(AuthorityKey, key);
        else File.Delete(AuthorityKey);
    }

    /// <summary>A path below the folder.</summary>
    public string At(string name) => host.At($"{Folder}/{name}");

    /// <summary>Writes a file that only root may read.</summary>
    public static void WritePrivate(string path, string text) => Write(path, text, AtomicFile.Private);

    /// <summary>Writes a file that everybody may read.</summary>
    public static void WritePublic(string path, string text) => Write(path, text, Public);

    /// <summary>Writes all files but etcd's settings.</summary>
    /// <exception cref="SetupException">etcd's user could not read them.</exception>
    public void Install(MemberSetup setup, KeyPair own)
    {
        var top = Path.GetDirectoryName(Member)!;
        const UnixFileMode passable = UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        if (!OperatingSystem.IsWindows() && Directory.Exists(top) && (File.GetUnixFileMode(top) & passable) == 0)
            throw new SetupException(
                $"etcd could not read its certificates below {top}: run chmod 755 {top} (secrets have their own mode)");
        foreach (var folder in TlsFolders)
        {
            WritePublic(At($"{folder}/ca.crt"), setup.Authority.Certificate);
            WritePublic(At($"{folder}/member.crt"), own.Certificate);
            WritePrivate(At($"{folder}/member.key"), own.Key);
        }

        MemberServices.Of(host).GiveToEtcd(At("etcd/member.key"));
        WriteAuthorityKey(setup.Authority.Key);
        File.Delete(NextSecrets);
        WritePrivate(At("heartbeat.key"), setup.HeartbeatKey + "\n");
        foreach (var (name, password) in setup.Passwords) WritePrivate(PasswordFile(name), password + "\n");
        if (setup.DashboardPassword is { } hash) WritePrivate(DashboardPassword, hash + "\n");
        if (setup.DisablesSleep) WritePublic(DisableSleep, "A host that joins through this member disables sleep.\n");
        else File.Delete(DisableSleep);
        WritePeers(setup.Peers);
        WritePublic(Member, File.Exists(Rejoining) && File.Exists(Member) ? Renewed(setup) : MemberText(setup));
    }

    /// <summary>Where a password is kept.</summary>
    /// <exception cref="SetupException">The argument is not the name of a secret.</exception>
    public string PasswordFile(string name) =>
        name.EndsWith("-password", StringComparison.Ordinal) && name.All(c => char.IsAsciiLetterOrDigit(c) || c == '-')
            ? host.At(DeviceSecrets.FileOf(name))
            : throw new SetupException($"{name} is not the name of a password");

    /// <summary>Replaces the list of the other members.</summary>
    /// <returns>Whether the file has changed.</returns>
    public bool WritePeers(IEnumerable<MemberAddress> peers)
    {
        var text = new StringBuilder("# The other members. The agent rewrites this file when a member is added, replaced or removed.\n");
        foreach (var peer in peers.OrderBy(p => p.Name, StringComparer.Ordinal))
        {
            var etcd = peer.Etcd is null ? "none" : HoconPrinter.Quoted(peer.Etcd);
            text.Append($"member.peers.{peer.Name} {{ heartbeat = {HoconPrinter.Quoted(peer.Heartbeat)}, etcd = {etcd} }}\n".AsSpan());
        }

        if (File.Exists(Peers) && File.ReadAllText(Peers) == text.ToString()) return false;
        WritePublic(Peers, text.ToString());
        return true;
    }

    /// <summary>Writes etcd's settings.</summary>
    /// <param name="self">This member.</param>
    /// <param name="members">All etcd members, this one included, as <c>NAME=PEER-URL</c>.</param>
    /// <param name="foundsCluster">Only for the very first start: with an empty disk, etcd would otherwise found a second cluster.</param>
    public void WriteEtcd(MemberAddress self, IEnumerable<string> members, bool foundsCluster)
    {
        var loopback = IPAddress.IsLoopback(self.Address) ? "" : $"https://127.0.0.1:{MemberAddress.EtcdPort},";
        WritePublic(At("etcd.env"), $"""
            # This member's settings for actorha-etcd.service. The ETCD_INITIAL lines count only while its data directory is empty.
            ETCD_NAME={self.Name}
            ETCD_LISTEN_CLIENT_URLS={loopback}{self.Etcd}
            ETCD_ADVERTISE_CLIENT_URLS={self.Etcd}
            ETCD_LISTEN_PEER_URLS={self.EtcdPeer}
            ETCD_INITIAL_ADVERTISE_PEER_URLS={self.EtcdPeer}
            ETCD_INITIAL_CLUSTER={string.Join(',', members)}
            ETCD_INITIAL_CLUSTER_TOKEN={Convert.ToHexStringLower(Certificates.Fingerprint(File.ReadAllText(AuthorityCertificate)))}
            ETCD_INITIAL_CLUSTER_STATE={(foundsCluster ? "new" : "existing")}

            """);
    }

    /// <summary>Renews this member's certificate if that is due. etcd and the agent read it again for each connection.</summary>
    /// <returns>Whether the certificate was renewed.</returns>
    public bool RenewCertificate(DateTimeOffset now)
    {
        var isRenewed = false;
        foreach (var file in new[] { At("etcd/member.crt"), At("tls/member.crt") }.Where(File.Exists))
        {
            if (Certificates.Renew(Authority, File.ReadAllText(file), now) is not { } renewed) continue;
            WritePublic(file, renewed);
            isRenewed = true;
        }

        return isRenewed;
    }

    private static void Write(string path, string text, UnixFileMode mode)
    {
        MakeFolder(Path.GetDirectoryName(path)!);
        AtomicFile.Write(path, text, durable: true, mode);
    }

    /// <summary>etcd's user must get through it, whatever the umask.</summary>
    private static void MakeFolder(string folder)
    {
        if (Directory.Exists(folder)) return;
        MakeFolder(Path.GetDirectoryName(folder)!);
        Directory.CreateDirectory(folder);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(folder, Public | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
    }

    /// <summary>The file of a member that joins again, with its present address and the passwords that it lacked.</summary>
    private string Renewed(MemberSetup setup)
    {
        var text = File.ReadAllText(Member);
        if (MemberSettingsReader.Load(Member).Settings is not { } former) return text;
        var before = MemberAddress.AllOf(former)[0];
        (string From, string To)[] addresses =
        [
            (before.Heartbeat, setup.Self.Heartbeat),
            (before.Etcd!, setup.Self.Etcd!),
            ($"{before.Dashboard}", $"{setup.Self.Dashboard}"),
        ];
        foreach (var (from, to) in addresses) text = text.Replace($"\"{from}\"", $"\"{to}\"", StringComparison.Ordinal);
        var lacking = setup.Passwords.Keys.Where(name => !former.Secrets.ContainsKey(name));
        return text + string.Concat(lacking.Select(name => $"\nmember.secrets.{name}-file = {HoconPrinter.Quoted(PasswordFile(name))}\n"));
    }

    private string MemberText(MemberSetup setup)
    {
        var secrets = setup.Passwords.Keys.Order(StringComparer.Ordinal)
            .Select(name => $"\n  secrets.{name}-file = {HoconPrinter.Quoted(PasswordFile(name))}");
        var copy = setup.IsWitness ? "\n  # A host answers actorha history.\n  copy.enabled = no" : "";
        var hook = setup.InstallsHook ? "" : "\n  proxmox.install-hook = no";
        var dashboard = setup.DashboardPassword is null
            ? ""
            : $"\n  dashboard {{ listen = \"{setup.Self.Dashboard}\", password-file = \"dashboard.password\" }}";
        return $$"""
            # This member's own settings. reference.conf in /usr/share/doc/actorha explains every key.
            # After a change, run systemctl restart actorha-agent, or restart the witness's container.
            include "peers.conf"

            member {
              name = {{HoconPrinter.Quoted(setup.Self.Name)}}
              cluster = {{HoconPrinter.Quoted(setup.Cluster)}}
              role = {{(setup.IsWitness ? "witness" : "host")}}{{copy}}{{hook}}
              heartbeat { listen = {{HoconPrinter.Quoted(setup.Self.Heartbeat)}}, key-file = "heartbeat.key" }
              etcd {
                endpoint = {{HoconPrinter.Quoted(setup.Self.Etcd!)}}
                ca-file = "tls/ca.crt"
                certificate-file = "tls/member.crt"
                key-file = "tls/member.key"
              }{{string.Concat(secrets)}}{{dashboard}}
            }

            """;
    }
}
