using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>The result of reading a cluster configuration: the configuration, or all its errors.</summary>
/// <param name="Config">Complete and consistent; null when there are errors.</param>
/// <param name="Errors">In the order of the file.</param>
/// <param name="Text">
/// The text to store in the journal. A self-contained file is stored as written. Any other is printed from the parsed tree, without
/// includes, environment references and member sections. A very long text loses its comments.
/// </param>
public sealed record ClusterConfigResult(ClusterConfig? Config, IReadOnlyList<HoconError> Errors, string Text)
{
    /// <summary>The text was too long, so its comments were removed.</summary>
    public bool WithoutComments { get; init; }

    /// <summary>Which configuration the file is a copy of; null = it does not say.</summary>
    public ConfigVersionHeader? Mark { get; init; }

    /// <summary>Keys that members of earlier versions do not read.</summary>
    public IReadOnlyList<SchemaAddition> NewKeys { get; init; } = [];

    /// <summary>
    /// Faults and warnings. A fault prevents applying this configuration, but does not invalidate one that is already in force.
    /// </summary>
    public ConfigWarnings Doubts { get; init; } = new();

    /// <summary>The configuration, or an exception with all errors.</summary>
    /// <exception cref="HoconException">Something is wrong with the text.</exception>
    public ClusterConfig Whole() => Config ?? throw new HoconException(Errors);
}

/// <summary>
/// Parses HOCON into a <see cref="ClusterConfig"/>, validates it, and reports all errors at once. Code that receives the result can rely on
/// its consistency.
/// </summary>
public static class ClusterConfigReader
{
    private const long Mebibyte = 1L << 20;
    private const long MaxMemory = 1L << 46; // 64 TiB

    /// <summary>Reads a file with its includes and the environment.</summary>
    public static ClusterConfigResult Load(string path, HoconSources? sources = null) => Read(HoconDocument.Load(path, sources));

    /// <summary>Reads a self-contained text, such as one from the journal or the API.</summary>
    /// <param name="text">The text.</param>
    /// <param name="name">The text's name in messages.</param>
    public static ClusterConfigResult Parse(string text, string name = "configuration") =>
        Read(HoconDocument.Parse(text, name, HoconSources.None));

    /// <summary>Dotted paths of all keys that reading this document asks for: for the test that compares them with the reference.</summary>
    public static IReadOnlyCollection<string> AskedKeys(HoconDocument document)
    {
        var reader = new Reader(document, ReferenceConfig.Root);
        ReadCluster(reader, new(document), new());
        return reader.Asked;
    }

    /// <summary>Reads the cluster's part of a file that was read.</summary>
    public static ClusterConfigResult Read(HoconDocument document)
    {
        var parts = document.Root.Fields;
        if (parts.TryGetValue("member", out var own) && !parts.ContainsKey("cluster"))
            return new(
                null,
                [
                    .. document.Errors,
                    new(own.KeyOrigin, "member", "a member's settings file", "a file with a cluster section", "this file is for the agent"),
                ],
                "");
        var reader = new Reader(document, ReferenceConfig.Root);
        var doubts = new ConfigWarnings();
        var config = ReadCluster(reader, new(document), doubts);
        DuplicateKeyCheck.Look(document, doubts);
        DnsDependencyCheck.LookAtDevices(document.Root, doubts);
        doubts.Postpone(() => WrittenSecretCheck.Look(document.Root, doubts));
        var errors = reader.Finish();
        PlaceholderCheck.Look(document.Root, "", errors, doubts);
        if (errors.Count > 0) return new(null, errors, "") { Doubts = doubts };
        var alone = document.SelfContained && document.Root.Fields.Keys.All(k => k == "cluster");
        var tooLong = alone && document.Text.Length > ConfigSize.MaxTextLength;
        var text = alone && !tooLong ? document.Text : HoconPrinter.Print(document.Root, "cluster");
        if (ConfigSize.WhyNot(reader.Root.KeyOriginOf("cluster"), config, text) is { } large) return new(null, [large], "");
        return new(config, errors, text)
        {
            WithoutComments = tooLong,
            Mark = ConfigVersionHeader.Of(document.Text),
            NewKeys = NewConfigKeys.In(document.Root, SchemaAdditions.ConfigurationKeys),
            Doubts = doubts,
        };
    }

    private static ClusterConfig ReadCluster(Reader reader, WrittenKeys written, ConfigWarnings doubts)
    {
        // A file may hold the parts of members as well (their own reader checks them).
        reader.Root.Value("member");
        reader.Root.Value("members");
        reader.Root.Value("akka");
        var cluster = reader.Root.Child("cluster");
        var name = cluster.Name("name");
        var observeFirst = cluster.Boolean("observe-first");
        var timerKeys = cluster.Child("timers");
        var timers = TimerKeys.Read(timerKeys);
        var choices = cluster.Child("policies");
        var policies = ReadPolicies(choices);
        if (policies is { FreezeAtMost: not null, Shutdown: not ShutdownPolicy.Freeze })
            doubts.Warn(choices.OriginOf("freeze-at-most"), choices.PathOf("freeze-at-most"),
                $"a limit, and shutdown = {ConfigDiff.Word(policies.Shutdown)}", "shutdown = freeze",
                $"with {ConfigDiff.Word(policies.Shutdown)}, VMs move at once and never wait");
        var devices = FenceDeviceReader.Read(cluster, doubts);
        Dictionary<MemberName, Section> watchdogs = [];
        var hosts = ReadHosts(cluster, devices, watchdogs, doubts);
        var witnesses = ReadWitnesses(cluster, hosts);
        var entries = cluster.NamedEntries("vms", ReferenceConfig.Template("vm"));
        var vms = entries.ToImmutableSortedDictionary(e => new VmName(e.Name), e => VmReader.Read(e.Section, hosts, doubts));
        PlacementKeys.Check(entries, vms, hosts);
        doubts.Postpone(() => DefinitionChecks.Look(entries, vms, hosts, doubts));
        var notify = NotificationConfigReader.Read(cluster, devices, doubts);
        if (policies.RequireTwoProofs
            && hosts.FirstOrDefault(h => h.Value.Watchdog is null || h.Value.Fencing.IsEmpty) is { Value: { } poor } one)
            choices.Violate("require-two-proofs", $"yes, and {one.Key} has no {(poor.Watchdog is null ? "watchdog" : "fence device")}",
                "a fencing level and a watchdog for each host", "VMs of a host with one proof would wait for a manual confirmation");
        var links = NetworkLinkConfigReader.Read(cluster, witnesses.Union(hosts.Keys), doubts);
        string[] guestLinks = [LinkConfig.Main, .. links.Keys, LinkConfig.None];
        if (!choices.IsBad("guest-link") && !guestLinks.Contains(policies.GuestLink))
            choices.Refuse("guest-link", policies.GuestLink, string.Join(" or ", guestLinks));
        var config = new ClusterConfig(name, hosts, witnesses, vms, devices, timers, policies)
        {
            Notify = notify,
            ObserveFirst = observeFirst,
            Ignored = ReadIgnored(cluster),
            AcceptedRisks = [.. cluster.Texts("accepted-risks").Select(risk => risk.Text)],
            Links = links,
            DefaultsRevision = SiteDefaults.Revision,
        };
        config = SiteDefaults.Complete(config, written.Has);
        TimerKeys.Check(timerKeys, config.Timers);
        foreach (var (host, section) in watchdogs) WatchdogReader.Check(section, config.Hosts[host].Watchdog!, config.Timers);
        // After a syntax error, missing hosts or witnesses may be in the lines that could not be parsed.
        if (reader.Broken) return config;
        if (hosts.Count < 2)
            cluster.Violate("hosts", hosts.Count == 1 ? "1 host" : "no host", "at least 2 hosts",
                "the virtual machines of a lost host need another one");
        else if (hosts.Count == 2 && witnesses.Count == 0 && !cluster.IsBad("witnesses"))
            cluster.Violate("witnesses", "2 hosts and no witness", "a witness",
                "if one of two hosts fails, the other has no quorum and cannot fail over");
        return config;
    }

    private static Policies ReadPolicies(Section section) => new()
    {
        MaxFences = section.Integer("max-fences", 1, 100),
        RequireTwoProofs = section.Boolean("require-two-proofs"),
        FenceWhenAgentLost = section.Boolean("fence-when-agent-lost"),
        StartsAtOnce = section.Integer("starts-at-once", 1, 100),
        PowerOnAfterFence = section.OneOf(
            "power-on-after-fence", ("stay-off", PowerOnPolicy.StayOff), ("on", PowerOnPolicy.On), ("restore", PowerOnPolicy.Restore)),
        Shutdown = section.OneOf(
            "shutdown", ("release", ShutdownPolicy.Release), ("freeze", ShutdownPolicy.Freeze), ("migrate", ShutdownPolicy.Migrate)),
        NewGuests = section.OneOf(
            "new-guests", ("warn", NewGuestPolicy.Warn), ("protect", NewGuestPolicy.Protect), ("ignore", NewGuestPolicy.Ignore)),
        UnsentWrites = section.OneOf("unsent-writes", ("keep", UnsentWritesPolicy.Keep), ("keep-if-room", UnsentWritesPolicy.KeepIfRoom)),
        NfsEviction = section.Boolean("nfs-eviction"),
        ClearMmp = section.Boolean("clear-mmp"),
        WitnessFences = section.Boolean("witness-fences"),
        NfsCommand = VmHealthConfigReader.Command(section, "nfs-command"),
        GuestLink = section.Text("guest-link").ToLowerInvariant(),
        IsolationLimit = section.Duration("isolation-limit", TimeSpan.FromSeconds(10), TimeSpan.FromDays(30)),
        MigrationTimeout = section.Duration("migration-timeout", TimeSpan.FromSeconds(1), TimeSpan.FromHours(12)),
        FreezeAtMost = section.OptionalDuration("freeze-at-most", TimeSpan.FromSeconds(1), TimeSpan.FromDays(30)),
    };

    private static ImmutableSortedDictionary<MemberName, HostConfig> ReadHosts(
        Section cluster,
        ImmutableSortedDictionary<string, DeviceConfig> devices,
        Dictionary<MemberName, Section> watchdogs,
        ConfigWarnings doubts)
    {
        var owners = new Dictionary<(DeviceConfig, string), string>();
        return cluster.NamedEntries("hosts", ReferenceConfig.Template("host")).ToImmutableSortedDictionary(
            e => new MemberName(e.Name),
            e => new HostConfig(
                e.Section.Size("memory", Mebibyte, MaxMemory) / Mebibyte,
                FencingReader.Read(e.Section, e.Name, devices, owners, doubts),
                WatchdogReader.SectionOf(e.Section) is { } section ? WatchdogReader.Read(watchdogs[new(e.Name)] = section) : null));
    }

    private static ImmutableSortedSet<string> ReadIgnored(Section cluster)
    {
        var entries = cluster.Texts("ignored");
        foreach (var entry in entries.Where(entry => entry.Text.IndexOf('/') <= 0))
            cluster.Refuse("ignored", entry.Origin, entry.Describe(), "DRIVER/ID, such as \"proxmox/105\" or \"libvirt/build\"");
        return [.. entries.Select(entry => entry.Text)];
    }

    private static ImmutableSortedSet<MemberName> ReadWitnesses(Section cluster, ImmutableSortedDictionary<MemberName, HostConfig> hosts)
    {
        var witnesses = ImmutableSortedSet.CreateBuilder<MemberName>();
        foreach (var item in cluster.Texts("witnesses"))
        {
            if (!ConfigNames.IsName(item.Text)) cluster.Refuse("witnesses", item.Origin, item.Describe(), ConfigNames.Form);
            else if (hosts.ContainsKey(new(item.Text)))
                cluster.Refuse("witnesses", item.Origin, $"{item.Text}, which is a host", "a member that is not a host",
                    "a host already has a vote");
            else if (!witnesses.Add(new(item.Text))) cluster.Refuse("witnesses", item.Origin, $"{item.Text} twice", "each witness once");
        }
        return witnesses.ToImmutable();
    }
}
