using ActorHa.Cli.Guests;
using ActorHa.Configuration;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Hooks;
using ActorHa.Import;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Checks;

namespace ActorHa.Cli.Setup;

/// <summary>A new cluster as <c>init</c> would create it. Making a plan changes nothing.</summary>
/// <param name="Text">The cluster's configuration.</param>
/// <param name="Config">The same, parsed.</param>
/// <param name="Members">All members.</param>
/// <param name="Notes">Notes for the operator about the VMs that were found.</param>
internal sealed record InitPlan(string Text, ClusterConfig Config, IReadOnlyList<MemberAddress> Members, IReadOnlyList<string> Notes)
{
    private const long Mebibyte = 1 << 20, HostReserveMb = 2048;

    /// <summary>The NFS servers that are to get this host's key. Only then does the configuration get its <c>nfs-command</c>.</summary>
    public IReadOnlyList<string> NfsServers { get; init; } = [];

    /// <summary>Finds nodes and VMs, and asks for the rest.</summary>
    /// <exception cref="BadRequestException">A value is missing or wrong.</exception>
    /// <exception cref="HoconException">A file cannot be read, or the result would be refused.</exception>
    public static InitPlan Make(LocalMachine host, InitOptions options, InitAnswers answers)
    {
        if (options.Config is { } file) return Of(file, options, answers);
        var isProxmox = Directory.Exists(host.At("/etc/pve/nodes"));
        var (draft, report) = isProxmox ? ReadProxmox(host, null) : (new ClusterDraft(), new ImportReport());
        var corosync = host.At("/etc/pve/corosync.conf");
        var choices =
            new InitMemberQuestions(options, answers, File.Exists(corosync) ? new CorosyncFile(File.ReadAllText(corosync)).Nodes : []);
        var (hosts, witness) = choices.Ask([.. draft.Hosts.Select(node => node.Name)], draft.WitnessName);
        var members = Distinct([.. hosts, .. witness is null ? Array.Empty<MemberAddress>() : [witness]]);
        var linkLines = LinkLines(choices, hosts, members, answers);
        if (witness is not null && draft.FindHost(witness.Name) is not null) (draft, report) = ReadProxmox(host, witness.Name);
        foreach (var added in hosts.Skip(draft.Hosts.Count)) draft.AddHost(added.Name, new Origin("--host", 1, 1));
        var name = answers.Assume(options.Name, "--name", "Name of the cluster", draft.Name ?? "actorha", InitAnswers.WhyNoName);
        draft.Name = name.ToLowerInvariant();
        var memory = answers.Assume(options.Memory, "--memory", "Memory for VMs on each host", UsualMemory(host), WhyNoSize);
        InitFenceQuestions.Add(draft, options, answers);
        var self = hosts.Find(each => answers.Network.IsOwn(each.Address));
        var hasWatchdogs = draft.Hosts.Exists(each => each.Watchdog is not null);
        var nfsServers = self is not null && hasWatchdogs ? InitNfsQuestion.Ask(host, self.Name, answers) : [];
        if (!isProxmox) FindDomains(host, draft, report);
        if (options.NoVms) draft.Vms.Clear();
        var text = new ClusterDraftPrinter("actorha init").PrintNew(draft, witness?.Name, memory) + linkLines;

        var roundTrip = witness is null ? null : answers.Network.RoundTripTo(witness.Address);
        if (roundTrip > WitnessDistance.Near) choices.Notes.Add(NoteOnDistance(roundTrip.Value));
        const string share = "Give the witness the fence passwords";
        var hasChoice = witness is not null && draft.Devices.Count > 0;
        if (hasChoice && answers.AssumeYesOrNo(options.WitnessFences, "--witness-fences", share, usual: false))
            text += "\ncluster.policies.witness-fences = yes\n";
        if (options.ClearMmp is not null || (draft.HasClearableMmp && !options.NoVms))
            text = ClearMmpPrompt.Offer(text, Generated(text), answers, choices.Notes.Add, options.ClearMmp);
        text += InitNotifyQuestion.Ask(host, isProxmox, options, answers);
        var notes = report.Findings.Where(f => f.Fate is ImportFindingKind.Unsafe or ImportFindingKind.LeftOut)
            .Where(f => !options.NoVms || Path.GetFileName(f.At.File) == ProxmoxShutdownPolicy.FileName)
            .Select(f => f.Text);
        return new(text, Generated(text), members, [.. choices.Notes, .. notes]) { NfsServers = nfsServers };
    }

    /// <summary>The lines for corosync's further links, or else for a direct cable.</summary>
    private static string LinkLines(
        InitMemberQuestions choices, List<MemberAddress> hosts, List<MemberAddress> members, InitAnswers answers)
    {
        if (choices.FurtherLinks(members).ToList() is [_, ..] links)
        {
            choices.Notes.Add("set policies.guest-link if guests use a further link");
            return $"\n# {CorosyncLinks.Comment}\n{string.Join('\n', links)}\n";
        }

        return InitCableQuestion.Ask(hosts, members, answers) is { } cable ? $"\n# {InitCableQuestion.Comment}\n{cable}\n" : "";
    }

    private static string NoteOnDistance(TimeSpan roundTrip)
    {
        var measured = $"the round trip to the witness takes {roundTrip.TotalMilliseconds:0} ms";
        return roundTrip > WitnessDistance.Limit
            ? $"{measured}, and only {Units.Print(WitnessDistance.Limit)} are supported: choose a nearer machine"
            : $"{measured}. The timers allow for that, and a failover takes a few seconds longer (docs/witness.md)";
    }

    private static (ClusterDraft, ImportReport) ReadProxmox(LocalMachine host, string? witness)
    {
        var (draft, report) = (new ClusterDraft(), new ImportReport());
        var files = new ProxmoxFiles([host.At("/etc/pve")], needsVms: false);
        new ProxmoxImport(new ImportFileReader(), report, draft) { Witness = witness }.Read(files);
        return (draft, report);
    }

    /// <summary>The text is in no file yet, so its errors are told without their lines.</summary>
    private static ClusterConfig Generated(string text)
    {
        var read = ClusterConfigReader.Parse(text);
        var errors = read.Errors.Concat(read.Doubts.Faults)
            .Select(e => $"{e.Key}: found {e.Found}, expected {e.Expected}{(e.Why.Length > 0 ? $" ({e.Why})" : "")}")
            .ToList();
        return errors.Count == 0
            ? read.Whole()
            : throw new BadRequestException(Terminal.Plain($"this would not be a valid cluster: {string.Join("; ", errors)}"));
    }

    /// <summary>The cluster section is the person's own; only the addresses are asked.</summary>
    private static InitPlan Of(string file, InitOptions options, InitAnswers answers)
    {
        var read = ClusterConfigReader.Load(file);
        var config = Checked(read);
        var members = new InitMemberQuestions(options, answers, []).Of(config, file);
        var text = DefaultsUpgrade.WithoutKeepIfRoomOfInit(read.Text);
        if (!config.ObserveFirst)
            text += "\n# Nothing is started, stopped or fenced before actorha protect.\ncluster.observe-first = yes\n";
        return new(text, ClusterConfigReader.Parse(text, file).Whole(), Distinct(members), []);
    }

    private static ClusterConfig Checked(ClusterConfigResult read) =>
        read.Doubts.Faults.Count > 0 ? throw new HoconException([.. read.Errors, .. read.Doubts.Faults]) : read.Whole();

    /// <summary>
    /// Imports the libvirt domains that run on this host. A stopped domain's definition may be an old one that a migration has left.
    /// </summary>
    private static void FindDomains(LocalMachine host, ClusterDraft draft, ImportReport report)
    {
        var folder = host.At("/etc/libvirt/qemu");
        if (!Directory.Exists(folder)) return;
        var (reader, import) = (new ImportFileReader(), new LibvirtImport(report, new ImportedSecretFiles(null), draft));
        var files = LibvirtFolder.Definitions(folder).ToLookup(file => LibvirtFolder.IsRunning(host, file));
        foreach (var file in files[true]) import.Read(reader.Read(file));
        if (files[false].Select(file => Path.GetFileNameWithoutExtension(file)).ToList() is [_, ..] stopped)
        {
            var why = "another host may have a newer definition. When all members have joined, run actorha vm add --all";
            report.LeftOut(new(folder, 1, 1), $"domains that do not run here are left out ({UnprotectedGuests.List(stopped)}): {why}");
        }
        foreach (var vm in draft.Vms.Where(vm => vm.Placement.Hosts is null).ToList())
        {
            draft.Vms.Remove(vm);
            report.LeftOut(new(folder, 1, 1), $"{vm.Name} is bound to this host, and is left to libvirt");
        }
    }

    private static List<MemberAddress> Distinct(List<MemberAddress> members)
    {
        var twice =
            members.SelectMany(m => new[] { m.Name, $"{m.Address}" }).GroupBy(word => word).FirstOrDefault(same => same.Count() > 1);
        return twice is null
            ? members
            : throw new BadRequestException($"two members have {twice.Key}: each needs its own name and address");
    }

    /// <summary>This machine's memory in whole GiB, less what the host itself and ZFS's cache need.</summary>
    private static string UsualMemory(LocalMachine host)
    {
        var total = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / Mebibyte;
        // By default the cache may take nearly all memory. doctor then asks for a lower limit.
        total -= Math.Min(MemoryChecks.ZfsCacheMb(host), total / 2);
        return Units.PrintMebibytes(total > 2 * HostReserveMb ? (total - HostReserveMb) / 1024 * 1024 : total / 2);
    }

    private static string? WhyNoSize(string text) => Units.TrySize(text, out _) ? null : Units.SizeForm;
}
