using System.Globalization;
using System.Text;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>Prints a draft as HOCON. A missing value is printed as <see cref="FillIn"/>, which <c>config check</c> reports.</summary>
/// <param name="source">The origin of the draft, for the comment in the first line.</param>
internal sealed class ClusterDraftPrinter(string source)
{
    /// <summary>The placeholder for a missing value. It is not valid as a name, a size or a list.</summary>
    public const string FillIn = "FILL_IN";

    private const int MaxNote = 1000;
    private const int Width = 120;

    private readonly StringBuilder _text = new();
    private int _level;

    /// <summary>How many values a person must fill in.</summary>
    public int Gaps { get; private set; }

    /// <summary>The whole configuration, or its virtual machines alone.</summary>
    public string Print(ClusterDraft draft, bool vmsOnly)
    {
        Note($"Imported from {source}.");
        Note($"{FillIn} marks required values that the input did not contain; actorha config check FILE lists them.");
        Open("cluster");
        if (!vmsOnly) PrintSite(draft);
        PrintVms(draft);
        Close();
        if (!vmsOnly) PrintMembers(draft);
        return _text.ToString();
    }

    /// <summary>The cluster section of a new cluster, in which nothing is left to fill in.</summary>
    public string PrintNew(ClusterDraft draft, string? witness, string memory)
    {
        Note($"The cluster's configuration, written by {source}. reference.conf in /usr/share/doc/actorha explains every key.");
        Note("The journal holds the copy that counts. actorha config edit changes it, on any host.");
        Open("cluster");
        Set("name", draft.Name);
        Note("Nothing is started, stopped or fenced before actorha protect.");
        Set("observe-first", "yes");
        Note("Whom to tell of alarms and failovers. Try it with actorha notify test.");
        Note("notify.ops { by = mail, server = \"mail.example.org:587\", from = \"ha@example.org\", to = [ \"ops@example.org\" ] }");
        if (witness is not null) Line($"witnesses = [ {Value(witness)} ]");
        _text.Append('\n');
        PrintSettings(draft);
        PrintDevices(draft);
        Open("hosts");
        Note("memory: the total available to VMs. fencing: how the host is powered off; without it, its VMs do not fail over.");
        foreach (var host in draft.Hosts)
            Line($"{host.Name} {{ memory = {Value(memory)}, fencing = [ {string.Join(", ", host.Fencing.Select(Level))} ] }}");
        PrintWatchdogs(draft.Hosts);
        Close();
        _text.Append('\n');
        PrintVms(draft);
        Close();
        return _text.ToString();
    }

    /// <summary>The keys of <c>cluster.vms</c> alone.</summary>
    public string PrintVmKeys(ClusterDraft draft)
    {
        draft.Vms.ForEach(PrintVm);
        return _text.ToString();
    }

    private void PrintVms(ClusterDraft draft)
    {
        Open("vms");
        foreach (var vm in draft.Vms)
        {
            if (vm != draft.Vms[0]) _text.Append('\n');
            PrintVm(vm);
        }
        Close();
    }

    private void PrintWatchdogs(List<HostDraft> hosts)
    {
        if (hosts.Exists(host => host.Watchdog is not null))
            Note("watchdog: resets a host with VMs that loses the quorum, so that they can fail over without a fence device.");
        foreach (var host in hosts)
            if (host.Watchdog is { } watchdog)
                Line($"{host.Name}.watchdog {{ device = {Value(watchdog.Device)}, timeout = {Units.Print(watchdog.Timeout)} }}");
    }

    private void PrintSettings(ClusterDraft draft)
    {
        if (draft.Shutdown is not { } shutdown) return;
        Note("What a host's shutdown does with its VMs, as Proxmox VE's shutdown_policy said.");
        Set("policies.shutdown", shutdown.ToString().ToLowerInvariant());
        _text.Append('\n');
    }

    private void PrintDevices(ClusterDraft draft)
    {
        Open("devices");
        if (draft.Devices.Count == 0) Note("Devices that power a host off and report its power state: docs/fencing.md.");
        foreach (var device in draft.Devices) PrintDevice(device);
        Close();
        _text.Append('\n');
    }

    private void PrintSite(ClusterDraft draft)
    {
        if (draft.Name is null) Note("Cluster name: a-z, 0-9 and -.");
        Set("name", draft.Name);
        _text.Append('\n');
        PrintSettings(draft);
        PrintDevices(draft);
        PrintHosts(draft.Hosts);
        if (draft.Links.Count > 0) Note(CorosyncLinks.Comment);
        foreach (var link in draft.Links) Line(link);
        _text.Append('\n');
        if (draft.Hosts.Count <= 2)
        {
            Note("A small separate machine that provides quorum when one of two hosts fails.");
            Line($"witnesses = [ {draft.WitnessName} ]");
            _text.Append('\n');
        }
    }

    private void PrintHosts(IReadOnlyList<HostDraft> hosts)
    {
        Open("hosts");
        Note("memory: the total available to VMs. Reserve about 2G for the host itself, and the limit of ZFS's cache.");
        foreach (var host in hosts) PrintHost(host.Name, host.Fencing);
        foreach (var missing in Missing(hosts)) PrintHost(missing, []);
        Close();
    }

    /// <summary>Placeholders for hosts that no source file names, because a cluster has at least two.</summary>
    private static IEnumerable<string> Missing(IReadOnlyList<HostDraft> hosts)
    {
        for (var missing = hosts.Count + 1; missing <= 2; missing++) yield return $"{FillIn}_HOST_{missing}";
    }

    private void PrintMembers(ClusterDraft draft)
    {
        List<MemberDraft> members =
        [
            .. draft.Hosts.Select(h => new MemberDraft(h.Name, h.Address)),
            .. Missing(draft.Hosts).Select(h => new MemberDraft(h, null)),
        ];
        if (draft.Hosts.Count <= 2) members.Add(new(draft.WitnessName, null, IsWitness: true));
        _text.Append('\n');
        Note("Settings of each member: addresses, certificates and passwords (docs/install-by-hand.md).");
        if (members.Find(m => m.Address is null) is { } unknown)
            Note($"Each address has one placeholder: sed -i s/{unknown.AddressToFillIn}/192.0.2.1/g FILE fills it in.");
        Open("members");
        foreach (var member in members)
        {
            if (member != members[0]) _text.Append('\n');
            PrintMember(member, members, draft);
        }
        Close();
    }

    private void PrintMember(MemberDraft member, IEnumerable<MemberDraft> all, ClusterDraft draft)
    {
        if (member.Address is null) Gaps++;
        Open(member.Name);
        Line($"name = {member.Name}");
        // With a substitution, the operator has to fill in the cluster's name only once.
        Line($"cluster = {draft.Name ?? "${cluster.name}"}");
        if (member.IsWitness) Line("role = witness");
        Line($"heartbeat {{ listen = \"{member.Listen}\" }}");
        Open("peers");
        foreach (var peer in all.Where(m => m != member))
            Line($"{peer.Name} {{ heartbeat = \"{peer.Listen}\", etcd = \"{peer.Etcd}\" }}");
        Close();
        Open("etcd");
        Line($"endpoint = \"{member.Etcd}\"");
        Line("ca-file = \"/etc/actorha/tls/ca.crt\"");
        Line("certificate-file = \"/etc/actorha/tls/member.crt\"");
        Line("key-file = \"/etc/actorha/tls/member.key\"");
        Close();
        Open("secrets");
        foreach (var secret in draft.Devices.SelectMany(d => d.SecretNames).Distinct())
            Line($"{secret}-file = \"{DeviceSecrets.FileOf(secret)}\"");
        Close();
        Close();
    }

    private void PrintHost(string name, List<IReadOnlyList<PlugDraft>> fencing)
    {
        if (name.StartsWith(FillIn, StringComparison.Ordinal)) Gaps++;
        Open(name);
        Set("memory", null);
        if (fencing.Count == 0)
        {
            Note("How to power it off, for example [ { device = NAME, plug = 1 } ].");
            Set("fencing", null);
        }
        else Line($"fencing = [ {string.Join(", ", fencing.Select(Level))} ]");
        Close();
    }

    private string Level(IReadOnlyList<PlugDraft> level)
    {
        var plugs = string.Join(", ", level.Select(p => $"{{ device = {Value(p.Device)}, plug = {Value(p.Plug)} }}"));
        return level.Count == 1 ? plugs : $"[ {plugs} ]";
    }

    private void PrintDevice(DeviceDraft device)
    {
        foreach (var note in device.Notes) Note(note);
        Open(device.Name);
        foreach (var (key, value) in device.Keys) Set(key, value);
        if (device.Options is { } options) Line($"options {{ {string.Join(", ", options.Select(o => $"{o.Key} = {Value(o.Value)}"))} }}");
        if (device.Secrets is { } secrets and not ["password"]) Line($"secrets = [ {string.Join(", ", secrets)} ]");
        Close();
    }

    private void PrintVm(VmDraft vm)
    {
        foreach (var note in vm.Notes) Note(note);
        Open(vm.Name);
        Line($"driver = {vm.Driver}");
        if (vm.Priority is { } priority) Line(string.Create(CultureInfo.InvariantCulture, $"priority = {priority}"));
        if (vm.MemoryMb is { } memory) Note($"Its memory follows its hypervisor, and was {Units.PrintMebibytes(memory)}.");
        if (!vm.Placement.Failover) Line("failover = no");
        if (vm.Placement.Hosts is not { } hosts)
        {
            Gaps++;
            Line($"hosts = [ {FillIn} ]");
        }
        else if (hosts.Count > 0) Line($"hosts = [ {string.Join(", ", hosts)} ]");
        if (vm.Placement.Failback) Line("failback = yes");
        foreach (var (key, others) in new[] { ("after", vm.After), ("with", vm.With), ("apart-from", vm.ApartFrom) })
            if (others.Count > 0) Line($"{key} = [ {string.Join(", ", others.Select(Value))} ]");
        if (vm.MaxRestarts is { } restarts) Line(string.Create(CultureInfo.InvariantCulture, $"max-restarts = {restarts}"));
        if (vm.SteadyAfter is { } steady) Line($"steady-after = {Units.Print(steady)}");
        foreach (var (key, value) in vm.Proposals) Note($"{key} = {value}");
        // The definition's lines are not indented, because the indentation would become part of the value.
        if (vm.Definition is { } definition) Line($"definition = {HoconPrinter.Quoted(definition)}");
        Close();
    }

    private void Set(string key, string? value) => Line($"{key} = {Value(value)}");

    private string Value(string? value)
    {
        if (value is null)
        {
            Gaps++;
            return FillIn;
        }
        // Plain words and numbers stay unquoted. Anything that HOCON could misread is quoted.
        return IsPlain(value) ? value : HoconPrinter.Quoted(value);
    }

    private static bool IsPlain(string value)
    {
        if (value.Length == 0 || !char.IsAsciiLetterOrDigit(value[0])) return false;
        return value != "null" && value.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');
    }

    private void Open(string key)
    {
        Line($"{key} {{");
        _level++;
    }

    private void Close()
    {
        _level--;
        Line("}");
    }

    /// <summary>A comment, over as many lines as it takes.</summary>
    private void Note(string note)
    {
        var line = new StringBuilder("#");
        foreach (var word in PlainText.Short(note, MaxNote).Split(' '))
        {
            if (line.Length > 1 && line.Length + word.Length >= Width)
            {
                Line(line.ToString());
                line.Clear().Append('#');
            }
            line.Append(' ').Append(word);
        }
        Line(line.ToString());
    }

    private void Line(string line) => _text.Append(' ', 2 * _level).Append(line).Append('\n');
}
