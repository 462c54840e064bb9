using System.Net;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// The cluster configuration that an import is building. A value that no source file has stays null, for the operator to fill in.
/// </summary>
internal sealed class ClusterDraft
{
    /// <summary>More than any imported cluster has. The limit bounds the output, because each VM may list all hosts.</summary>
    public const int MaxHosts = 64;

    private readonly Dictionary<string, HostDraft> _bySource = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The hosts by name without the domain. The value is null if two hosts share that name.</summary>
    private readonly Dictionary<string, HostDraft?> _byShortName = new(StringComparer.OrdinalIgnoreCase);
    private readonly UniqueNameGenerator _hostNames = new("host");

    /// <summary>The cluster's name.</summary>
    public string? Name { get; set; }

    /// <summary>What a host's shutdown does with its VMs; null for the default.</summary>
    public Core.ShutdownPolicy? Shutdown { get; set; }

    public List<DeviceDraft> Devices { get; } = [];

    /// <summary>Hosts in the order in which they were met.</summary>
    public List<HostDraft> Hosts { get; } = [];

    public List<VmDraft> Vms { get; } = [];

    /// <summary>The configuration lines for additional network links.</summary>
    public List<string> Links { get; } = [];

    /// <summary>A container that fails over would wait for ext4's multi-mount protection, unless <c>clear-mmp</c> is set.</summary>
    public bool HasClearableMmp { get; set; }

    /// <summary>The VMs of one driver, by their name or ID in the hypervisor.</summary>
    public Dictionary<string, VmDraft> VmsOf(string driver) =>
        Vms.Where(v => v.Driver == driver).ToDictionary(v => v.Source, StringComparer.Ordinal);

    /// <summary>Keeps the VMs' names unique across all source files.</summary>
    public UniqueNameGenerator VmNames { get; } = new("vm");

    /// <summary>Finds a host by its full or its short name, such as applejack.example.org or applejack; null if it is unknown.</summary>
    public HostDraft? FindHost(string source) => _bySource.GetValueOrDefault(source) ?? _byShortName.GetValueOrDefault(ShortName(source));

    /// <summary>A name for the witness that no host has.</summary>
    public string WitnessName => Hosts.Exists(h => h.Name == "witness") ? "witness-outside" : "witness";

    /// <summary>Adds a host. Returns null if exactly this name was added before.</summary>
    /// <param name="source">The host's name in the source file.</param>
    /// <param name="at">The position in the source file.</param>
    public HostDraft? AddHost(string source, Origin at)
    {
        if (_bySource.ContainsKey(source)) return null;
        var host = new HostDraft(_hostNames.For(ShortName(source)), at);
        Hosts.Add(host);
        _bySource[source] = host;
        if (!_byShortName.TryAdd(ShortName(source), host)) _byShortName[ShortName(source)] = null;
        return host;
    }

    /// <summary>A host name without its domain. An IP address is returned unchanged.</summary>
    private static string ShortName(string name) =>
        IPAddress.TryParse(name, out _) ? name : name.Split('.')[0];
}

/// <summary>One fence device.</summary>
/// <param name="Name">The device's name in ActorHa.</param>
internal sealed record DeviceDraft(string Name)
{
    /// <summary>Comments to print above the device.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>The device's keys and values. The operator must fill in a value that is null.</summary>
    public List<(string Key, string? Value)> Keys { get; } = [];

    /// <summary>The fence agent's options; null for a driver without options.</summary>
    public List<(string Key, string Value)>? Options { get; set; }

    /// <summary>The options that are secrets; null if the driver defines them.</summary>
    public List<string>? Secrets { get; set; }

    /// <summary>Names in <c>member.secrets</c> that each member needs for it.</summary>
    public List<string> SecretNames { get; } = [];
}

/// <summary>A plug of a fence device. The operator must fill in a part that is null.</summary>
internal sealed record PlugDraft(string? Device, string? Plug);

/// <summary>One host.</summary>
/// <param name="Name">The host's name in ActorHa.</param>
/// <param name="At">The position in the source file.</param>
internal sealed record HostDraft(string Name, Origin At)
{
    /// <summary>Null if the host does not use its watchdog.</summary>
    public Core.WatchdogConfig? Watchdog { get; set; }

    /// <summary>The address at which other hosts reach this one; null if no source file has it.</summary>
    public IPAddress? Address { get; set; }

    /// <summary>The fencing levels, each with its plugs; empty if no source file has any.</summary>
    public List<IReadOnlyList<PlugDraft>> Fencing { get; } = [];
}

/// <summary>One virtual machine.</summary>
/// <param name="Name">The VM's name in ActorHa.</param>
/// <param name="Driver">Which driver runs it.</param>
internal sealed record VmDraft(string Name, string Driver)
{
    /// <summary>The VM's name or ID in its hypervisor, which identifies it across source files.</summary>
    public required string Source { get; init; }

    /// <summary>Comments to print above the VM.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Keys that only the operator may set. They are written as comments.</summary>
    public List<(string Key, string Value)> Proposals { get; } = [];

    /// <summary>The warning that asks for these keys, if a plain yes is enough to set them; otherwise null.</summary>
    public string? Proposal { get; set; }

    /// <summary>The definition that the driver starts; null if it must come from another source file.</summary>
    public string? Definition { get; set; }

    /// <summary>The memory that the VM takes on a host at present; null if no source file has it.</summary>
    public long? MemoryMb { get; set; }

    /// <summary>Decides which VM starts first if not all fit; null for the default.</summary>
    public int? Priority { get; set; }

    /// <summary>Hosts that it may run on, preferred first.</summary>
    public PlacementDraft Placement { get; set; } = PlacementDraft.Anywhere;

    /// <summary>Restarts on the same host; null = as many as by default.</summary>
    public int? MaxRestarts { get; set; }

    /// <summary>The running time after which the VM's restart count is reset; null for the default.</summary>
    public TimeSpan? SteadyAfter { get; set; }

    /// <summary>The VMs that it starts after.</summary>
    public SortedSet<string> After { get; } = new(StringComparer.Ordinal);

    /// <summary>The VMs that it must run with.</summary>
    public SortedSet<string> With { get; } = new(StringComparer.Ordinal);

    /// <summary>The VMs that it must run apart from.</summary>
    public SortedSet<string> ApartFrom { get; } = new(StringComparer.Ordinal);
}

/// <summary>Where a virtual machine may run.</summary>
/// <param name="Hosts">The hosts, preferred first. Empty means all; null means that the operator must name the one host.</param>
/// <param name="Failover">If false, the VM waits for its first host.</param>
internal sealed record PlacementDraft(IReadOnlyList<string>? Hosts, bool Failover)
{
    /// <summary>Whether the VM moves back to its first host.</summary>
    public bool Failback { get; init; }

    /// <summary>Any host, without a preference.</summary>
    public static readonly PlacementDraft Anywhere = new([], true);

    /// <summary>Only these hosts. If the list is empty, the operator must name a host.</summary>
    public static PlacementDraft Only(IReadOnlyList<string> preferred) =>
        new(preferred.Count == 0 ? null : preferred, preferred.Count != 1);

    /// <summary>
    /// These hosts first, then all others. If fewer than two hosts are known, no list is made, because it would exclude the unknown ones.
    /// </summary>
    public static PlacementDraft Preferring(IReadOnlyList<string> preferred, ClusterDraft draft) => draft.Hosts.Count < 2
        ? Anywhere
        : new([.. preferred, .. draft.Hosts.Select(h => h.Name).Except(preferred)], true);
}
