using System.Net;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// What the sources say of a cluster, in the words of its configuration. What no source says stays null: a person fills it in.
/// </summary>
internal sealed class Draft
{
    /// <summary>More than any cluster of these programs has. Each virtual machine may name them all.</summary>
    public const int MostHosts = 64;

    private readonly Dictionary<string, HostDraft> bySource = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>By the first part of a name with dots; null where two have the same.</summary>
    private readonly Dictionary<string, HostDraft?> byShortName = new(StringComparer.OrdinalIgnoreCase);
    private readonly NewNames hostNames = new("host");

    /// <summary>The cluster's name.</summary>
    public string? Name { get; set; }

    /// <summary>Fence devices.</summary>
    public List<DeviceDraft> Devices { get; } = [];

    /// <summary>Hosts in the order in which they were met.</summary>
    public List<HostDraft> Hosts { get; } = [];

    /// <summary>Virtual machines.</summary>
    public List<VmDraft> Vms { get; } = [];

    /// <summary>The lines of the further links.</summary>
    public List<string> Links { get; } = [];

    /// <summary>A container that fails over would wait for ext4's multi-mount protection, unless <c>clear-mmp</c> is set.</summary>
    public bool HasClearableMmp { get; set; }

    /// <summary>Those of one driver, by what their hypervisor calls them.</summary>
    public Dictionary<string, VmDraft> VmsOf(string driver) =>
        Vms.Where(v => v.Driver == driver).ToDictionary(v => v.Source, StringComparer.Ordinal);

    /// <summary>Their names, whichever source they come from.</summary>
    public NewNames VmNames { get; } = new("vm");

    /// <summary>
    /// The host that the sources call so: one program says applejack.example.org, the next one applejack. Null when it was not met.
    /// </summary>
    public HostDraft? FindHost(string source) => bySource.GetValueOrDefault(source) ?? byShortName.GetValueOrDefault(ShortName(source));

    /// <summary>A name that no host has, for the machine outside of them.</summary>
    public string WitnessName => Hosts.Exists(h => h.Name == "witness") ? "witness-outside" : "witness";

    /// <summary>One more host; null where this very name was met before.</summary>
    /// <param name="source">What the source calls it.</param>
    /// <param name="at">Where.</param>
    public HostDraft? AddHost(string source, Origin at)
    {
        if (bySource.ContainsKey(source)) return null;
        var host = new HostDraft(hostNames.For(ShortName(source)), at);
        Hosts.Add(host);
        bySource[source] = host;
        if (!byShortName.TryAdd(ShortName(source), host)) byShortName[ShortName(source)] = null;
        return host;
    }

    /// <summary>The first part of a name with dots. An address has none.</summary>
    private static string ShortName(string name) =>
        IPAddress.TryParse(name, out _) ? name : name.Split('.')[0];
}

/// <summary>One fence device.</summary>
/// <param name="Name">Its name here.</param>
internal sealed record DeviceDraft(string Name)
{
    /// <summary>Comments above it.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Its keys with their values as they are written; null = a person fills it in.</summary>
    public List<(string Key, string? Value)> Keys { get; } = [];

    /// <summary>What a fence agent is told; null for a driver without options.</summary>
    public List<(string Key, string Value)>? Options { get; set; }

    /// <summary>Which of its options are secrets; null for a driver that knows it itself.</summary>
    public List<string>? Secrets { get; set; }

    /// <summary>Names in <c>member.secrets</c> that each member needs for it.</summary>
    public List<string> SecretNames { get; } = [];
}

/// <summary>A plug of a device; null where a person must name one of them.</summary>
internal sealed record PlugDraft(string? Device, string? Plug);

/// <summary>One host.</summary>
/// <param name="Name">Its name here.</param>
/// <param name="At">Where a source names it.</param>
internal sealed record HostDraft(string Name, Origin At)
{
    /// <summary>It uses its watchdog.</summary>
    public bool HasWatchdog { get; set; }

    /// <summary>Where the other hosts reach it; null = no source says it.</summary>
    public IPAddress? Address { get; set; }

    /// <summary>Levels of plugs; empty = no source knows any.</summary>
    public List<IReadOnlyList<PlugDraft>> Fencing { get; } = [];
}

/// <summary>One virtual machine.</summary>
/// <param name="Name">Its name here.</param>
/// <param name="Driver">Which driver runs it.</param>
internal sealed record VmDraft(string Name, string Driver)
{
    /// <summary>What its hypervisor calls it: by this two sources speak of the same one.</summary>
    public required string Source { get; init; }

    /// <summary>Comments above it.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Keys that only the operator may set. They are written as comments.</summary>
    public List<(string Key, string Value)> Proposals { get; } = [];

    /// <summary>What the driver starts; null = another source says it.</summary>
    public string? Definition { get; set; }

    /// <summary>Memory that it takes on a host at present; null = no source says it.</summary>
    public long? MemoryMb { get; set; }

    /// <summary>Which one goes first where not all fit; null = as all.</summary>
    public int? Priority { get; set; }

    /// <summary>Hosts that it may run on, preferred first.</summary>
    public Placement Placement { get; set; } = Placement.Anywhere;

    /// <summary>Restarts on the same host; null = as many as by default.</summary>
    public int? MaxRestarts { get; set; }

    /// <summary>After this its restarts are forgotten; null = the default.</summary>
    public TimeSpan? SteadyAfter { get; set; }

    /// <summary>Time for its own shutdown; null = the default.</summary>
    public TimeSpan? StopGrace { get; set; }

    /// <summary>The VMs that it starts after.</summary>
    public SortedSet<string> After { get; } = new(StringComparer.Ordinal);

    /// <summary>The VMs that it must run with.</summary>
    public SortedSet<string> With { get; } = new(StringComparer.Ordinal);

    /// <summary>The VMs that it must run apart from.</summary>
    public SortedSet<string> ApartFrom { get; } = new(StringComparer.Ordinal);
}

/// <summary>Where a virtual machine may run.</summary>
/// <param name="Hosts">Names here, preferred first; empty = all; null = a person names the one that it is bound to.</param>
/// <param name="Failover">No: it waits for the first of them.</param>
internal sealed record Placement(IReadOnlyList<string>? Hosts, bool Failover)
{
    /// <summary>It goes back to the first of them.</summary>
    public bool Failback { get; init; }

    /// <summary>On each host, and on none rather than another.</summary>
    public static readonly Placement Anywhere = new([], true);

    /// <summary>On these hosts alone. Where there is none of them any more, a person says which.</summary>
    public static Placement Only(IReadOnlyList<string> preferred) => new(preferred.Count == 0 ? null : preferred, preferred.Count != 1);

    /// <summary>On these hosts first, then on the others. Where no source names others, a list would shut them out.</summary>
    public static Placement Rather(IReadOnlyList<string> preferred, Draft draft) => draft.Hosts.Count < 2
        ? Anywhere
        : new([.. preferred, .. draft.Hosts.Select(h => h.Name).Except(preferred)], true);
}
