using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Ports.Api;
using ActorHa.Setup.Services;

namespace ActorHa.Setup.Checks;

/// <summary>The input of the cluster-wide checks.</summary>
/// <param name="Status">The cluster's status, as this member sees it.</param>
/// <param name="Site">Each member's own report.</param>
/// <param name="Config">The configuration in force.</param>
/// <param name="Now">This machine's clock, when the reports came.</param>
public sealed record CheckedCluster(StatusDto Status, SiteDto Site, ClusterConfig Config, DateTimeOffset Now)
{
    /// <summary>The secrets that are written out in the configuration in force.</summary>
    public IReadOnlyList<HoconError> Secrets { get; init; } = [];

    /// <summary>The members that have answered.</summary>
    public IEnumerable<(string Name, OwnWordDto Report)> Reports =>
        Site.Members.Where(m => m.Word is not null).Select(m => (m.Name, m.Word!));

    /// <summary>The members that send heartbeats and have not reported: their agents have just started, or are busy.</summary>
    public IEnumerable<string> Late =>
        from member in Site.Members
        where member.Word?.Findings is null && member.Version.Length > 0
        where member.Name == Status.Member || Status.Members.Any(m => m.Name == member.Name && m.Verdict == "alive")
        select member.Name;

    /// <summary>The members that run guests.</summary>
    public IEnumerable<MemberDto> Hosts => Status.Members.Where(m => m.Role == "host");
}

/// <summary>The checks of <c>actorha doctor</c> that concern the cluster as a whole.</summary>
public static class ClusterChecks
{
    /// <summary>The time that the reports take is part of the difference.</summary>
    private static readonly TimeSpan MaxClockDifference = TimeSpan.FromSeconds(10);

    /// <summary>A certificate that renews itself never gets this close to its end.</summary>
    private static readonly TimeSpan CertificateWarning = TimeSpan.FromDays(90);

    private static readonly Func<CheckedCluster, IEnumerable<FindingDto>>[] All =
    [
        LastHost, Alarms, Members, Fencing, GuestChecks.Failover, Hooks, Bridges, Clocks, Certificates, Versions,
        Notifications, GuestChecks.Unprotected, Secrets,
    ];

    /// <summary>All findings but the accepted warnings, the serious ones first.</summary>
    public static IReadOnlyList<FindingDto> Run(CheckedCluster cluster) =>
    [
        .. All.SelectMany(check => check(cluster))
            .Where(finding => finding.IsSerious || !cluster.Config.Accepts(finding.Check, finding.Subject))
            .DistinctBy(finding => (finding.Check, finding.Subject, finding.Problem))
            .Select(finding => Fold(finding, cluster.Status.Situation))
            .OrderByDescending(finding => finding.IsSerious),
    ];

    /// <summary>
    /// Turns alarms into findings. They cover disks, etcd, certificates, and what a VM lacks on another host. Fencing has its own check.
    /// </summary>
    private static IEnumerable<FindingDto> Alarms(CheckedCluster c) => c.Status.Alarms.Concat(c.Site.Alarms)
        .Where(alarm => alarm.Name != "not-protected")
        .Select(alarm => new FindingDto(alarm.Name, c.Status.Cluster, IsSerious(alarm), alarm.Because, $"actorha alarm {alarm.Name}")
        {
            Folded = c.Status.Situation?.Explains(alarm) == true,
        });

    /// <summary>Marks what only says again that a member is missing.</summary>
    private static FindingDto Fold(FindingDto finding, SituationDto? situation) => finding.Check switch
    {
        "last-host" when situation is not null => finding with { Folded = true },
        "member" or "fencing" when situation?.IsAbout(finding.Subject) == true => finding with { Folded = true },
        _ => finding,
    };

    private static IEnumerable<FindingDto> LastHost(CheckedCluster c) => c.Status.RecoveryAdvice is { } advice
        ? [new("last-host", c.Status.Member, true, "it reaches no other member, so it starts no guest", $"bring one back. {advice}")]
        : [];

    private static bool IsSerious(AlarmDto alarm) => !AlarmKinds.Named(alarm.Name).IsWarning();

    private static IEnumerable<FindingDto> Members(CheckedCluster c)
    {
        // The alarm no-tolerance names the next step for a member that a recovery has left behind.
        var lost = c.Status.Members.Where(member => member.Excluded).Select(member => member.Name).ToList();
        foreach (var member in c.Site.Members.Where(member => !lost.Contains(member.Name)))
        {
            if (member.Version.Length == 0 && member.Word is null)
                yield return new("member", member.Name, true, "it has not joined", $"on a host: actorha member add {member.Name}");
            else if (member.Word is null && c.Late.Contains(member.Name))
                yield return new("member", member.Name, false, $"it is running, but was not checked: {member.WhyNot}", "run doctor again");
            else if (member.Word is null && c.Status.Situation is { } situation && situation.IsAbout(member.Name))
                yield return new("member", member.Name, true, $"{situation.Headline}. {situation.Detail}", situation.Command ?? "wait");
            else if (member.Word is null)
                yield return new("member", member.Name, true, $"it was not checked: {member.WhyNot}", HowToSeeAgent(c, member.Name));
            else if (member.Word.Findings is null)
                yield return new("member", member.Name, false, "its agent has not checked its machine", "wait 10 s");
            foreach (var finding in member.Word?.Findings ?? []) yield return finding;
        }
    }

    private static string HowToSeeAgent(CheckedCluster c, string member) =>
        $"systemctl status actorha-agent{(c.Config.Witnesses.Contains(new(member)) ? " or the container's log" : "")}, there";

    private static IEnumerable<FindingDto> Fencing(CheckedCluster c)
    {
        foreach (var host in c.Hosts)
        {
            if (c.Config.Hosts.GetValueOrDefault(new(host.Name)) is not { } config) continue;
            if (WatchdogFinding(c, host) is { } watchdog) yield return watchdog;
            if (WatchdogProtection.IsAllOf(config)) continue;
            // In observe mode fencing is not armed, so only the members' own checks of the device count.
            var checks = c.Reports.SelectMany(member => member.Report.Checks).Where(check => check.Host == host.Name);
            var trouble = c.Status.Observing ? checks.FirstOrDefault(check => !check.Ready)?.Detail : WhyUnprotected(host);
            var own = c.Reports.Where(member => member.Name == host.Name).SelectMany(member => member.Report.Findings ?? []);
            // The host's own finding about sleep or a battery reports the same problem, and includes the fix.
            var isReported = own.Any(finding => finding.Check is FenceChecks.SleepName or FenceChecks.BatteryName);
            if (!c.Status.Observing && isReported) trouble = null;
            if (config.Fencing.IsEmpty)
                yield return new(
                    "fencing", host.Name, true, "it has no fence device", $"set cluster.hosts.{host.Name}.fencing (docs/fencing.md)");
            else if (trouble is not null) yield return new(
                "fencing", host.Name, true, $"it {MemberStatusText.FencingOf(host.Protection)}: {trouble}", "actorha protection");
            else if (!c.Status.Observing && host.Protection is { Drill: null, Switched: null })
                yield return new(
                    "drill",
                    host.Name,
                    IsSerious: false,
                    "its fencing has never been drilled",
                    $"on another member: {DrillCommands(host.Name, "")}");
            if (config.Fencing.SelectMany(level => level.Plugs).Any(plug => SpeaksPlainHttp(c.Config.Devices[plug.Device])))
                yield return new(
                    "plug",
                    host.Name,
                    IsSerious: false,
                    "its smart plug speaks plain HTTP: whoever can reach it can switch the host, or fake an off that runs its VMs twice",
                    "keep the plugs in a network that only the members can reach (docs/fencing.md)");
            if (config is { Watchdog: null } && Bmcs.AreAllOf(c.Config, config))
                yield return new(
                    Bmcs.Risk,
                    host.Name,
                    IsSerious: false,
                    "its BMC loses power with it, so after a pulled cord its VMs wait for actorha fence confirm",
                    $"add a PDU to its fencing, or set cluster.hosts.{host.Name}.watchdog (docs/watchdog.md)");
        }
    }

    private static bool SpeaksPlainHttp(DeviceConfig device) => device.IsSmartPlug() && !device.Options.ContainsKey("https");

    /// <summary>Serious where the watchdog is all that the host has. In observe mode it cannot be drilled yet.</summary>
    private static FindingDto? WatchdogFinding(CheckedCluster c, MemberDto host)
    {
        if (host.Protection?.Watchdog is not { WhyNot: { } why } watchdog) return null;
        // A suspended watchdog needs no drill. If its reason is a fault, that has a finding of its own.
        if ((c.Status.Observing || watchdog.IsSuspended) && !watchdog.IsOnlyFence) return null;
        var first = c.Status.Observing ? "after actorha protect: " : "";
        return new(
            "watchdog-drill",
            host.Name,
            IsSerious: watchdog.IsOnlyFence && !c.Status.Observing,
            watchdog.IsOnlyFence ? $"it has no fence device, and {why}" : why,
            first + DrillCommands(host.Name, " --watchdog"));
    }

    private static string DrillCommands(string host, string option) =>
        $"actorha standby on {host} --wait && actorha fence drill {host}{option}; actorha standby off {host}";

    private static string? WhyUnprotected(MemberDto host) => host.Protection is { Ready: false } protection ? protection.Detail : null;

    private static IEnumerable<FindingDto> Hooks(CheckedCluster c) =>
        from member in c.Reports
        from hook in member.Report.Hooks?.Hypervisors ?? []
        let cannotBeInstalled = hook.Obstacle is not null && member.Report.Hooks!.Planned == hook.Driver
        where c.Status.Observing ? cannotBeInstalled : hook is { On: false, Vms: > 0 }
        let problem = c.Status.Observing
            ? $"actorha protect could not install the {hook.Driver} hook"
            : $"{hook.Driver} can start a VM that runs elsewhere: {hook.Detail}"
        select new FindingDto("hook", member.Name, true, problem, hook.Obstacle ?? "actorha hook on, there");

    private static IEnumerable<FindingDto> Bridges(CheckedCluster c) => GuestBridges.Compare([.. c.Reports]);

    private static IEnumerable<FindingDto> Clocks(CheckedCluster c) =>
        from member in c.Reports
        let difference = (member.Report.Clock - c.Now)?.Duration()
        where difference > MaxClockDifference
        select new FindingDto(
            "clock",
            member.Name,
            IsSerious: false,
            $"its clock differs from that of {c.Status.Member} by {difference.Value.TotalSeconds:0} s",
            "timedatectl set-ntp true, on both");

    private static IEnumerable<FindingDto> Certificates(CheckedCluster c) =>
        from member in c.Reports
        where member.Report.CertificateEnds - c.Now < CertificateWarning
        select new FindingDto(
            "certificate",
            member.Name,
            IsSerious: false,
            $"its certificate ends on {member.Report.CertificateEnds:yyyy-MM-dd}, and has not renewed itself",
            $"actorha init --adopt --ca-key FILE, on {member.Name}");

    private static IEnumerable<FindingDto> Versions(CheckedCluster c)
    {
        string? Differences(Func<string, OwnWordDto, string?> version) =>
            c.Reports.Select(m => (m.Name, Version: version(m.Name, m.Report))).Where(m => m.Version is not null).ToList() is var all
            && all.DistinctBy(m => m.Version).Count() > 1
                ? string.Join(", ", all.Select(m => $"{m.Name} {m.Version}"))
                : null;

        if (Differences((_, report) => report.Version) is { } agents)
            yield return new("versions", c.Status.Cluster, false, $"the agents' versions differ: {agents}", "install one package on all");
        if (Differences(EtcdVersion) is { } stores)
            yield return new("versions", c.Status.Cluster, false, $"etcd's versions differ: {stores}", "upgrade all to one Debian release");

        string? EtcdVersion(string member, OwnWordDto report)
        {
            var version = report.Etcd is { } etcd ? string.Join('.', etcd.Version.Split('.').Take(2)) : null;
            var servesAllHosts = version == WitnessContainer.EtcdVersion && c.Config.Witnesses.Contains(new(member));
            return servesAllHosts ? null : version;
        }
    }

    private static IEnumerable<FindingDto> Secrets(CheckedCluster c) => c.Secrets.Select(secret => new FindingDto(
        "secret",
        c.Status.Cluster,
        IsSerious: false,
        $"{secret.Key} has {secret.Found}, which every member can read",
        $"with actorha config edit, use {secret.Expected}\nthen change the secret, because the journal and the backups keep the old one"));

    private static IEnumerable<FindingDto> Notifications(CheckedCluster c) =>
        c is { Config.Notify.IsEmpty: true, Status: { Observing: false, ConfigNumber: > 0 } }
        ? [new("notify", c.Status.Cluster, false, "nobody is told of alarms and failovers", "set cluster.notify, then actorha notify test")]
        : [];
}
