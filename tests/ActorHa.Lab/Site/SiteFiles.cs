using System.Security.Cryptography;
using System.Text;
using ActorHa.Configuration;

namespace ActorHa.Lab;

/// <summary>Writes the files that the members and etcd start with.</summary>
public sealed class SiteFiles(SiteDescription site, LabPaths paths)
{
    /// <summary>Port of the members' heartbeats.</summary>
    public const int HeartbeatPort = 7411;

    /// <summary>Port that the members hear traps at.</summary>
    public const int TrapPort = 162;

    private const int ClientPort = 2379;
    private const int PeerPort = 2380;

    /// <summary>The VMs of <c>hocon/lab.conf</c>.</summary>
    public static readonly IReadOnlyList<string> Vms = ["mail", "lists", "tickets", "monitor"];

    /// <summary>Directory of the programs, for <c>{artifacts}</c>.</summary>
    public static string Artifacts => AppContext.BaseDirectory.TrimEnd('/');

    /// <summary>Base address of a member's etcd for clients.</summary>
    public static string EtcdEndpoint(SiteDescription site, MemberDescription member) =>
        $"{Scheme(site)}://{member.Address}:{ClientPort}";

    /// <summary>Writes everything; a heartbeat key of an earlier run stays.</summary>
    public void Write()
    {
        foreach (var dir in new[] { paths.Shared, paths.Serial }) Directory.CreateDirectory(dir);
        File.WriteAllText(paths.Site, site.ToJson());
        var init = site.Systemd ? "init-systemd.sh" : "init.sh";
        File.WriteAllText(paths.Init, Resource(site.Root is null ? init : "init-root.sh"));
        Devices.Write();
        File.WriteAllText(paths.ClusterConf, ClusterConf());
        Guests();
        if (!File.Exists(paths.HeartbeatKey)) WriteSecret(paths.HeartbeatKey, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32)) + "\n");
        var installed = new InstalledFiles(site, paths);
        foreach (var member in site.Members)
        {
            Write(member);
            if (site.Systemd) installed.Write(member);
        }
    }

    /// <summary>The guest's kernel and initramfs, where they were built (ops/lab says where), and a blank disk for each VM.</summary>
    private void Guests()
    {
        if (Environment.GetEnvironmentVariable("ACTORHA_GUEST") is { Length: > 0 } built)
        {
            string[] files = ["kernel", "initrd.gz", .. site.Services ? ServiceGuest.Files : []];
            if (site.Services) Directory.CreateDirectory(Path.Combine(paths.Shared, "service"));
            foreach (var file in files) File.Copy(Path.Combine(built, file), Path.Combine(paths.Shared, file), overwrite: true);
        }
        foreach (var vm in Vms)
        {
            using var disk = File.Create(Path.Combine(paths.Shared, $"{vm}.img"));
            disk.SetLength(1 << 20);
            LibvirtFiles.AllowQemu(disk.Name);
        }
    }

    private void Write(MemberDescription member)
    {
        var etc = paths.Etc(member.Name);
        foreach (var dir in new[] { paths.Disk(member.Name), etc, paths.Logs(member.Name) }) Directory.CreateDirectory(dir);
        File.WriteAllText(Path.Combine(etc, "hosts"), Hosts());
        File.WriteAllText(Path.Combine(etc, "actorha.conf"), MemberConf(member));
        File.WriteAllText(Path.Combine(etc, "start-etcd"), $"export GOGC={site.Etcd.Gogc} GOMAXPROCS={site.Etcd.Processors}\nexec {string.Join(" \\\n  ", EtcdCommand(member).Select(Quote))}\n");
        File.WriteAllText(Path.Combine(etc, "start-agent"), $"exec {AgentCommand(member)}\n");
        if (site.Services && member.Slot is not null) File.WriteAllText(Path.Combine(etc, "bridge"), "");
        if (site.Bridge is { } bridge && member.Slot is not null) File.WriteAllText(Path.Combine(etc, "bridge"), bridge);
        WriteEtcdctl(member, Path.Combine(etc, "etcdctl"));
        if (site.HostsSign) LabCertificates.Install(site.Etcd.Tls!, member, etc);
        else if (Directory.Exists($"{etc}/signing")) Directory.Delete($"{etc}/signing", recursive: true);
        if (site.Driver == "libvirt" && member.Slot is not null) new LibvirtFiles(paths).Write(member);
        WriteSecret(Path.Combine(etc, "heartbeat.key"), File.ReadAllText(paths.HeartbeatKey));
        WriteSecret(Path.Combine(etc, "ims.password"), site.Chassis.Password + "\n");
        if (site.Dashboards is not null)
            WriteSecret(Path.Combine(etc, "dashboard.password"), $"{Configuration.PasswordHash.Of(LabDashboards.Password)}\n");
    }

    private void WriteEtcdctl(MemberDescription member, string file)
    {
        File.Delete(file);
        if (site.Etcd.Tls is not { } tls) return;
        File.WriteAllText(file, Resource("etcdctl.sh")
            .Replace("{ca}", Quote(Own(tls.Ca, member)))
            .Replace("{certificate}", Quote(Own(tls.Certificate, member)))
            .Replace("{key}", Quote(Own(tls.Key, member))));
    }

    /// <summary>The member's own file: only what is its own.</summary>
    public string MemberConf(MemberDescription member)
    {
        var etc = paths.Etc(member.Name);
        var peers = site.Members.Where(m => m != member).Select(peer =>
            $"    {peer.Name} {{ heartbeat = \"{peer.Address}:{HeartbeatPort}\", etcd = \"{EtcdEndpoint(site, peer)}\" }}");
        var tls = (site.HostsSign ? site.Etcd.Tls! with { Ca = "/etc/actorha/tls/ca.crt" } : site.Etcd.Tls) is { } t
            ? $", ca-file = \"{Own(t.Ca, member)}\", certificate-file = \"{Own(t.Certificate, member)}\", key-file = \"{Own(t.Key, member)}\""
            : "";
        var folder = $", data-dir = \"{paths.Disk(member.Name)}/etcd\"";
        var traps = site.Chassis.Traps ? $"\n  traps {{ listen = \"{member.Address}:{TrapPort}\" }}" : "";
        var copy = site.LightWitness && member.Slot is null ? "\n  copy { enabled = no }" : "";
        var optional = traps + copy + site.Dashboards?.Conf(member) + Devices.MemberConf();
        return $$"""
            # Written by actorha-lab up. What all members share is in the journal (actorha config apply).
            member {
              name = {{member.Name}}
              cluster = {{site.Cluster}}
              role = {{member.Role}}
              state-dir = "{{paths.Disk(member.Name)}}/actorha"
              api-socket = "/run/actorha/agent.sock"
              boot-id-file = "/run/boot_id"
              heartbeat { listen = "{{member.Address}}:{{HeartbeatPort}}", key-file = "{{etc}}/heartbeat.key" }
              peers {
            {{string.Join("\n", peers)}}
              }
              etcd { endpoint = "{{EtcdEndpoint(site, member)}}"{{folder}}{{tls}} }
              secrets { ims-password-file = "{{etc}}/ims.password" }{{optional}}
              qemu { runtime-dir = "/run/actorha/vms" }
            }

            """;
    }

    private static string QuickSettings => """

        cluster.timers.suspect-after = 2s
        cluster.policies.power-on-after-fence = stay-off
        cluster.policies.witness-fences = yes

        """;

    /// <summary>The cluster's file: <c>hocon/lab.conf</c>, with what its driver adds, its directory replaced by this lab's.</summary>
    public string ClusterConf()
    {
        var text = Resource("lab.conf") + DriverConf();
        if (site.Services) text += ServiceGuest.Conf(site.Driver, text);
        return text.Replace(LabPaths.DefaultDir, paths.Dir) + ThirdHostConf() + FencingConf();
    }

    /// <summary>The part of the cluster's file that says how hosts are fenced.</summary>
    public string FencingConf() =>
        (site.HasFileDefaults ? "" : QuickSettings) + Devices.ClusterConf() + string.Concat(site.DrilledWatchdogs.Select(WatchdogConf));

    private string WatchdogConf(string host) => $"\ncluster.hosts.{host}.watchdog.timeout = 10s\n"
        + (site.HasFileDefaults ? "" : $"cluster.hosts.{host}.watchdog.feed-for = 6s\n");

    /// <summary>The third host is as small as rainbowdash: together they have room for all VMs that fail over.</summary>
    private string ThirdHostConf() => site.Members.Any(member => member.Name == SiteDescription.ThirdHost)
        ? $$"""

            cluster.witnesses = []
            cluster.hosts.{{SiteDescription.ThirdHost}} { memory = 256M, fencing = [{ device = ims, plug = 3 }] }
            cluster.vms.tickets.hosts = [applejack, rainbowdash, {{SiteDescription.ThirdHost}}]

            """
        : "";

    private Devices.LabDevices Devices => new(site, paths);

    /// <summary>What other VMs than QEMU's own have in place of their definitions. What it includes stands before it already.</summary>
    private string DriverConf() => site.Driver == SiteDescription.Drivers[0]
        ? ""
        : "\n" + Resource($"lab-{site.Driver}.conf").Replace("include \"lab.conf\"", "");

    /// <summary>The command that becomes the member's etcd.</summary>
    public IReadOnlyList<string> EtcdCommand(MemberDescription member)
    {
        var s = Scheme(site);
        var etcd = site.Etcd;
        List<string> command =
        [
            "etcd",
            $"--name={member.Name}",
            $"--data-dir={paths.Disk(member.Name)}/etcd",
            $"--listen-client-urls={s}://{member.Address}:{ClientPort},{s}://127.0.0.1:{ClientPort}",
            $"--advertise-client-urls={s}://{member.Address}:{ClientPort}",
            $"--listen-peer-urls={s}://{member.Address}:{PeerPort}",
            $"--initial-advertise-peer-urls={s}://{member.Address}:{PeerPort}",
            $"--initial-cluster={string.Join(',', site.Members.Select(m => $"{m.Name}={s}://{m.Address}:{PeerPort}"))}",
            "--initial-cluster-state=new",
            $"--initial-cluster-token={site.Cluster}",
            "--pre-vote",
            $"--heartbeat-interval={etcd.HeartbeatMs}",
            $"--election-timeout={etcd.ElectionMs}",
            "--auto-compaction-mode=revision",
            $"--auto-compaction-retention={etcd.RetainedRevisions}",
            $"--backend-batch-interval={etcd.BatchInterval}",
            "--snapshot-count=5000",
            $"--quota-backend-bytes={etcd.QuotaBytes}",
            "--logger=zap",
            "--log-level=warn",
        ];
        if (!etcd.Syncs) command.Add("--unsafe-no-fsync");
        if (etcd.Tls is { } tls)
        {
            var (ca, cert, key) = (Own(tls.Ca, member), Own(tls.Certificate, member), Own(tls.Key, member));
            command.AddRange([
                $"--trusted-ca-file={ca}", $"--cert-file={cert}", $"--key-file={key}", "--client-cert-auth",
                $"--peer-trusted-ca-file={ca}", $"--peer-cert-file={cert}", $"--peer-key-file={key}", "--peer-client-cert-auth"]);
        }
        return command;
    }

    /// <summary>A path of <see cref="EtcdTls"/> for one member.</summary>
    public static string Own(string path, MemberDescription member) => path.Replace("{host}", member.Name);

    private string AgentCommand(MemberDescription member)
    {
        var command = member.Slot is null ? site.WitnessAgentCommand ?? site.AgentCommand : site.AgentCommand;
        return command.Replace("{artifacts}", Artifacts).Replace("{etc}", paths.Etc(member.Name)).Replace("{host}", member.Name);
    }

    private string Hosts() =>
        "127.0.0.1 localhost\n"
        + string.Concat(site.Members.Select(m => $"{m.Address} {m.Name}\n"))
        + $"{site.Chassis.Address} {site.Chassis.Name}\n";

    private static string Scheme(SiteDescription site) => site.Etcd.Tls == null ? "http" : "https";

    private static string Quote(string word) => word.All(c => char.IsAsciiLetterOrDigit(c) || "-_=/.,:".Contains(c)) ? word : $"'{word.Replace("'", "'\\''")}'";

    internal static string Resource(string name)
    {
        using var stream = typeof(SiteFiles).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"{name} is missing in the program");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }

    // Created with its mode: a secret that is readable for a moment is readable.
    internal static void WriteSecret(string path, string text)
    {
        if (OperatingSystem.IsWindows()) throw new PlatformNotSupportedException("the lab needs Linux");
        File.Delete(path);
        using var file = new FileStream(path, new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        });
        file.Write(Encoding.UTF8.GetBytes(text));
    }
}
