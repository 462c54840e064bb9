using System.Globalization;

namespace ActorHa.Lab;

/// <summary>
/// The files of members that are installed as docs/install-by-hand.md says (steps 2 to 6): the very units and examples of
/// the project, under systemd. What differs from a real site stands in drop-ins: where a log goes, and which process is
/// the service's first.
/// </summary>
public sealed class InstalledFiles(SiteDescription site, LabPaths paths)
{
    private const string Example = "two-hosts-and-a-witness.conf";

    /// <summary>Steps 2 to 6 for one member; init-systemd.sh lays <c>installed</c> over /etc.</summary>
    public void Write(MemberDescription member)
    {
        var etc = Path.Combine(paths.Etc(member.Name), "installed");
        var own = Path.Combine(etc, "actorha");
        var units = Path.Combine(etc, "systemd", "system");
        Directory.CreateDirectory(own);
        // A member with a Debian of its own gets only the drop-ins; a test may install the rest.
        if (site.Root is { } root) File.WriteAllText(Path.Combine(paths.Etc(member.Name), "root"), root);
        if (site.OffersSleep) File.WriteAllText(Path.Combine(paths.Etc(member.Name), "power-state"), "freeze mem disk\n");
        var isPackaged = site is { Unconfigured: true, Root: null };
        if (!isPackaged) Configure(member, own);
        var unitFolder = Directory.CreateDirectory(isPackaged ? Path.Combine(paths.Etc(member.Name), "packaged") : units).FullName;
        foreach (var service in new[] { "actorha-etcd", "actorha-agent" })
        {
            Directory.CreateDirectory(Path.Combine(units, $"{service}.service.d"));
            File.WriteAllText(Path.Combine(unitFolder, $"{service}.service"), SiteFiles.Resource($"{service}.service"));
            var dropIn = DropIn(service["actorha-".Length..], paths.Logs(member.Name));
            File.WriteAllText(Path.Combine(units, $"{service}.service.d", "lab.conf"), dropIn);
        }
        if (site.DrilledWatchdogs.Count > 0)
            File.WriteAllText(Path.Combine(units, "actorha-agent.service.d", "lab-watchdog.conf"), WatchdogDropIn(member));
        if (member.Slot is null) return;
        File.WriteAllText(Path.Combine(unitFolder, "actorha-storage.service"), SiteFiles.Resource("actorha-storage.service"));
        foreach (var unit in (string[])["actorha-evacuate.service", "actorha-update.service"])
            File.WriteAllText(Path.Combine(unitFolder, unit), SiteFiles.Resource(unit));
        Directory.CreateDirectory(Path.Combine(units, "actorha-vm-.scope.d"));
        File.WriteAllText(Path.Combine(units, "actorha-vm-.scope.d", "order.conf"), SiteFiles.Resource("order.conf"));
    }

    private void Configure(MemberDescription member, string own)
    {
        var tls = site.Etcd.Tls ?? throw new LabException("a member that is installed needs certificates");
        foreach (var dir in new[] { Path.Combine(own, "etcd"), Path.Combine(own, "tls") })
        {
            Directory.CreateDirectory(dir);
            File.Copy(SiteFiles.Own(tls.Ca, member), Path.Combine(dir, "ca.crt"), overwrite: true);
            File.Copy(SiteFiles.Own(tls.Certificate, member), Path.Combine(dir, "member.crt"), overwrite: true);
            File.Copy(SiteFiles.Own(tls.Key, member), Path.Combine(dir, "member.key"), overwrite: true);
        }
        File.WriteAllText(Path.Combine(own, "etcd.env"), EtcdEnvironment(member));
        File.WriteAllText(Path.Combine(own, Example), SiteFiles.Resource(Example));
        File.WriteAllText(Path.Combine(own, "actorha.conf"), string.Create(CultureInfo.InvariantCulture, $"include \"{Example}\"\nmember = ${{members.{member.Name}}}\n"));
        SiteFiles.WriteSecret(Path.Combine(own, "heartbeat.key"), File.ReadAllText(paths.HeartbeatKey));
        SiteFiles.WriteSecret(Path.Combine(own, "ims.password"), site.Chassis.Password + "\n");
    }

    // The journal of systemd does not run here; the lab finds a service's process by its file.
    private static string DropIn(string name, string logs) =>
        $"[Service]\nStandardOutput=append:{logs}/{name}.log\nStandardError=inherit\nExecStartPost=+/bin/sh -c 'echo $MAINPID >/{HostProcesses.InitDirectory}/{name}.pid'\n";

    /// <summary>The shipped agent cannot use the lab's watchdog, so the unit runs <see cref="SiteDescription.AgentCommand"/>.</summary>
    private string WatchdogDropIn(MemberDescription member) => $"""
        [Service]
        Environment="LAB_HOME={paths.Home(member.Name)}" "PATH={Environment.GetEnvironmentVariable("PATH")}"
        ExecStart=
        ExecStart=/bin/sh {paths.Etc(member.Name)}/start-agent

        """;

    /// <summary>The example, with this member's values.</summary>
    private string EtcdEnvironment(MemberDescription member)
    {
        var values = new Dictionary<string, string>
        {
            ["ETCD_NAME"] = member.Name,
            ["ETCD_LISTEN_CLIENT_URLS"] = $"https://127.0.0.1:2379,https://{member.Address}:2379",
            ["ETCD_ADVERTISE_CLIENT_URLS"] = $"https://{member.Address}:2379",
            ["ETCD_LISTEN_PEER_URLS"] = $"https://{member.Address}:2380",
            ["ETCD_INITIAL_ADVERTISE_PEER_URLS"] = $"https://{member.Address}:2380",
            ["ETCD_INITIAL_CLUSTER"] = string.Join(',', site.Members.Select(m => $"{m.Name}=https://{m.Address}:2380")),
            ["ETCD_INITIAL_CLUSTER_TOKEN"] = site.Cluster,
        };
        return string.Join('\n', SiteFiles.Resource("etcd.env.example").Split('\n').Select(line =>
            values.Remove(line.Split('=')[0], out var value) ? $"{line.Split('=')[0]}={value}" : line))
            + (values.Count == 0 ? "" : throw new LabException($"etcd.env.example has no {string.Join(", ", values.Keys)}"));
    }
}
