using System.Net.Sockets;
using ActorHa.Cli.Import;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Hooks;
using ActorHa.Setup;

namespace ActorHa.Cli.Setup;

/// <summary>A new cluster as <c>init</c> would create it. Making a plan changes nothing.</summary>
/// <param name="Text">The cluster's configuration.</param>
/// <param name="Config">The same, parsed.</param>
/// <param name="Members">All members.</param>
/// <param name="Notes">What a person should know of the VMs that were found.</param>
internal sealed record InitPlan(string Text, ClusterConfig Config, IReadOnlyList<MemberAddress> Members, IReadOnlyList<string> Notes)
{
    private const long Mebibyte = 1 << 20, HostReserveMb = 2048;

    /// <summary>Finds nodes and VMs, and asks for the rest.</summary>
    /// <exception cref="BadRequestException">A value is missing or wrong.</exception>
    /// <exception cref="HoconException">A file cannot be read, or the result would be refused.</exception>
    public static InitPlan Make(Host host, InitOptions options, InitAnswers answers)
    {
        if (options.Config is { } file) return Of(file, options, answers);
        var (draft, report) = (new Draft(), new ImportReport());
        var isProxmox = Directory.Exists(host.At("/etc/pve/nodes"));
        if (isProxmox) new ProxmoxImport(new SourceReader(), report, draft).Read(new ProxmoxFiles([host.At("/etc/pve")]));
        draft.Name = answers.Get(options.Name, "--name", "Name of the cluster", draft.Name ?? "actorha", InitAnswers.WhyNoName);
        var members = AskHosts(draft, options, answers);
        if (options.Witness is not null || members.Count == 2)
            members.Add(answers.Member(options.Witness, "--witness", "the witness", draft.WitnessName, null));
        var memory = answers.Get(options.Memory, "--memory", "Memory for VMs on each host", UsualMemory(), WhyNoSize);
        FenceChoices.Add(draft, options, answers);
        if (!isProxmox) FindDomains(host, draft, report);
        if (options.NoVms) draft.Vms.Clear();
        var witness = members.Skip(draft.Hosts.Count).FirstOrDefault()?.Name;
        var text = new DraftPrinter("actorha init").PrintNew(draft, witness, memory);
        var notes = report.Findings.Where(f => !options.NoVms && f.Fate is Fate.Unsafe or Fate.LeftOut).Select(f => f.Text);
        return new(text, Checked(ClusterConfigReader.Parse(text, "the generated configuration")), Distinct(members), [.. notes]);
    }

    /// <summary>The cluster section is the person's own; only the addresses are asked.</summary>
    private static InitPlan Of(string file, InitOptions options, InitAnswers answers)
    {
        var read = ClusterConfigReader.Load(file);
        var config = Checked(read);
        List<string> given = [.. options.Hosts, .. options.Witness is { } witness ? [witness] : Array.Empty<string>()];
        List<MemberAddress> members = [];
        foreach (var name in config.Hosts.Keys.Concat(config.Witnesses))
        {
            var option = config.Witnesses.Contains(name) ? "--witness" : "--host";
            var named = given.Find(g => g.Split('=')[0] == name.Value) ?? name.Value;
            given.Remove(named);
            members.Add(answers.Member(named, option, "", null, null));
        }

        if (given.Count > 0) throw new BadRequestException(Terminal.Plain($"{given[0]} is not a member in {file}"));
        var text = config.ObserveFirst
            ? read.Text
            : $"{read.Text}\n# Nothing is changed before actorha protect.\ncluster.observe-first = yes\n";
        return new(text, ClusterConfigReader.Parse(text, file).Whole(), Distinct(members), []);
    }

    private static ClusterConfig Checked(ClusterConfigResult read) =>
        read.Doubts.Faults.Count > 0 ? throw new HoconException([.. read.Errors, .. read.Doubts.Faults]) : read.Whole();

    private static List<MemberAddress> AskHosts(Draft draft, InitOptions options, InitAnswers answers)
    {
        var here = new Origin("--host", 1, 1);
        var given = options.Hosts.ToList();
        List<MemberAddress> members = [];
        foreach (var node in draft.Hosts)
        {
            var named = given.Find(g => g.Split('=')[0] == node.Name) ?? node.Name;
            given.Remove(named);
            members.Add(answers.Member(named, "--host", "", null, node.Address));
        }

        var found = members.Count;
        members.AddRange(given.Select(named => answers.Member(named, "--host", "", null, null)));
        var own = Machine.Addresses.OrderBy(a => a.AddressFamily != AddressFamily.InterNetwork).FirstOrDefault();
        if (members.Count == 0) members.Add(answers.Member(null, "--host", "this host", Machine.Name, own));
        if (members.Count == 1) members.Add(answers.Member(null, "--host", "the second host", null, null));
        foreach (var member in Distinct(members).Skip(found)) draft.AddHost(member.Name, here);
        return members;
    }

    /// <summary>A domain is defined on one host, so only this host's are found.</summary>
    private static void FindDomains(Host host, Draft draft, ImportReport report)
    {
        var folder = host.At("/etc/libvirt/qemu");
        if (!Directory.Exists(folder)) return;
        var (reader, import) = (new SourceReader(), new LibvirtImport(report, new SecretFiles(null), draft));
        foreach (var file in LibvirtFolder.Definitions(folder)) import.Read(reader.Read(file));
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

    /// <summary>This machine's memory in whole GiB, less what the host itself needs.</summary>
    private static string UsualMemory()
    {
        var total = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / Mebibyte;
        return Units.PrintMebibytes(total > 2 * HostReserveMb ? (total - HostReserveMb) / 1024 * 1024 : total / 2);
    }

    private static string? WhyNoSize(string text) => Units.TrySize(text, out _) ? null : Units.SizeForm;
}
