using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorHa.Lab;

/// <summary>
/// What the lab builds: the members, their addresses, how etcd and the agent are started. The default is the site that
/// asked for this product; <c>site.json</c> in the lab's directory holds what a running lab was built from.
/// </summary>
public sealed record SiteDescription
{
    /// <summary>Prefix of everything that the lab creates outside its directory (network namespaces, control groups); 1 to 8 of a-z, 0-9.</summary>
    public string Name { get; init; } = "ah";

    /// <summary>Name of the cluster.</summary>
    public string Cluster { get; init; } = "ppnrw";

    /// <summary>The chassis: its management address, where the lab's own daemon lives.</summary>
    public ChassisDescription Chassis { get; init; } = new();

    /// <summary>The members; each runs an etcd member and an agent.</summary>
    public IReadOnlyList<MemberDescription> Members { get; init; } =
    [
        new("applejack", "192.168.41.11", Slot: 1),
        new("rainbowdash", "192.168.41.12", Slot: 2),
        new("witness", "192.168.41.13", Slot: null),
    ];

    /// <summary>Length of the network prefix that all addresses share.</summary>
    public int PrefixLength { get; init; } = 24;

    /// <summary>How etcd is started.</summary>
    public EtcdSettings Etcd { get; init; } = new();

    /// <summary>
    /// One simple command that becomes the agent. Place holders: <c>{artifacts}</c> (where this program lies),
    /// <c>{etc}</c> (the host's configuration), <c>{host}</c>.
    /// </summary>
    public string AgentCommand { get; init; } = "dotnet {artifacts}/actorha-agent.dll --config {etc}/actorha.conf";

    /// <summary>The witness's own <see cref="AgentCommand"/>; null = that of the hosts.</summary>
    public string? WitnessAgentCommand { get; init; }

    /// <summary>
    /// What the VMs run with, as <c>driver</c> in the cluster's configuration: <c>qemu</c>, or <c>libvirt</c>, with a daemon on each host.
    /// </summary>
    public string Driver { get; init; } = Drivers[0];

    /// <summary>What <see cref="Driver"/> may be.</summary>
    public static readonly IReadOnlyList<string> Drivers = ["qemu", "libvirt"];

    /// <summary>
    /// Members installed as docs/install-by-hand.md says: systemd with the project's units, the example files.
    /// False: a small init of the lab's own.
    /// </summary>
    public bool Systemd { get; init; }

    /// <summary>With <see cref="Systemd"/>: programs and units lie where the package puts them, and nothing is set up or started.</summary>
    public bool Unconfigured { get; init; }

    /// <summary>With <see cref="Unconfigured"/>: the folder of a Debian that each member boots, without anything of ActorHa.</summary>
    public string? Root { get; init; }

    /// <summary>The member that applies the first configuration; null = the usual one.</summary>
    public string? Configurer { get; init; }

    /// <summary>No timer or policy is set. Otherwise a silent host is fenced within 2 s and stays off, so that trials are quick.</summary>
    public bool HasFileDefaults { get; init; }

    /// <summary>The witness keeps no history database, as <c>actorha init</c> sets it up.</summary>
    public bool LightWitness { get; init; }

    /// <summary>The hosts have the CA's key and sign their entries, as after <c>actorha init</c>. Not with <see cref="Systemd"/>.</summary>
    public bool HostsSign { get; init; }

    /// <summary>The VMs that are not meant to write to their images in the shared folder. The referee expects writes of the rest.</summary>
    public IReadOnlyList<string> UnwatchedDisks { get; init; } = [];

    /// <summary>The driver of the hosts' fence devices; one of <see cref="Devices.LabDevices.Kinds"/>.</summary>
    public string Device { get; init; } = Devices.LabDevices.Kinds[0];

    /// <summary>With Redfish: cutting a host's power by hand silences its BMC, too.</summary>
    public bool BmcsDieWithHosts { get; init; }

    /// <summary>The hosts whose watchdog is configured, and drilled before they get VMs. They need the faulty agent.</summary>
    public IReadOnlyList<string> DrilledWatchdogs { get; init; } = [];

    /// <summary>The members' dashboards; null = they have none. Members before 0.3.0 refuse their keys.</summary>
    public LabDashboards? Dashboards { get; init; }

    /// <summary>
    /// Each host has a bridge, and <c>mail</c> is a server on it, with probes. It needs <c>ops/build-guest --service</c>.
    /// </summary>
    public bool Services { get; init; }

    /// <summary>The hosts have a second network between them. It is used once the configuration names it.</summary>
    public bool DirectLink { get; init; }

    /// <summary>
    /// With <see cref="Root"/>: the bridge that has each host's address and its guests. Beside it is one without a port, to which the
    /// kernel gives a new MAC address at each boot.
    /// </summary>
    public string? Bridge { get; init; }

    /// <summary>How long a host's firmware takes at each boot except the first, in seconds.</summary>
    public int FirmwareSeconds { get; init; }

    /// <summary>How long the fence devices need for each request, in ms, unless the fault <c>delay</c> is set.</summary>
    public int DeviceDelayMs { get; init; }

    /// <summary>The kernels of members with a <see cref="Root"/> offer suspend and hibernation, as a stock kernel does.</summary>
    public bool OffersSleep { get; init; }

    /// <summary>The round trip of the witness's <see cref="DistantLine"/>, in ms; 0 = the witness is on the switch.</summary>
    public int WitnessRoundTripMs { get; init; }

    /// <summary>A host's address on it.</summary>
    public string DirectAddress(string host) => $"198.51.100.{Member(host).Slot}";

    /// <summary>The host that takes the witness's place in <see cref="WithThreeHosts"/>.</summary>
    public const string ThirdHost = "pinkiepie";

    /// <summary>The same site with a third host and no witness.</summary>
    public SiteDescription WithThreeHosts() =>
        this with { Members = [.. Members.Select(member => member.Slot is null ? member with { Name = ThirdHost, Slot = 3 } : member)] };

    /// <summary>Parses <c>site.json</c>, or a description that a person wrote.</summary>
    /// <exception cref="LabException">The text is no site, or one that cannot be built.</exception>
    public static SiteDescription Parse(string json, string source)
    {
        try
        {
            var site = JsonSerializer.Deserialize<SiteDescription>(json, Json) ?? throw new LabException($"{source} is empty");
            return site.Checked();
        }
        catch (JsonException e)
        {
            throw new LabException($"{source} is not a site description: {e.Message}", e);
        }
    }

    /// <summary>The text that <see cref="Parse"/> reads.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, Json);

    /// <summary>This description, if it can be built.</summary>
    /// <exception cref="LabException">It cannot; the message says why.</exception>
    public SiteDescription Checked()
    {
        if (!IsName(Name, 8) || Name.Contains('-'))
            throw new LabException($"'{Name}' is no name for a lab: 1 to 8 of a-z, 0-9");
        // 13: the switch names its ports p-<member>, and Linux allows 15 characters for a network interface.
        foreach (var name in Members.Select(m => m.Name).Append(Chassis.Name))
        {
            if (!IsName(name, 13)) throw new LabException($"'{name}' is no name for a host: 1 to 13 of a-z, 0-9, -");
            if (name == LabNetwork.Switch) throw new LabException($"'{name}' is the name of the lab's network switch");
        }
        var twice = Members.SelectMany(m => new[] { m.Name, m.Address }).Concat([Chassis.Name, Chassis.Address])
            .GroupBy(x => x).FirstOrDefault(g => g.Count() > 1);
        if (twice != null) throw new LabException($"'{twice.Key}' occurs twice in the site");
        if (Systemd && Etcd.Plain)
            throw new LabException("etcd's unit does not support http: the site needs certificates (not etcd.plain)");
        if (Unconfigured && !Systemd) throw new LabException("unconfigured members need systemd");
        if (Etcd.Plain && Etcd.Tls is not null) throw new LabException("etcd.plain and etcd.tls: one or the other");
        if (!Drivers.Contains(Driver))
            throw new LabException($"the lab's VMs run with {string.Join(" or ", Drivers)}, not with '{Driver}'");
        if (Systemd && Driver != Drivers[0]) throw new LabException($"members under systemd have VMs with {Drivers[0]} alone");
        if (!Devices.LabDevices.Kinds.Contains(Device)) throw new LabException($"the lab has no fence device '{Device}'");
        if (Members.Count == 0) throw new LabException("the site has no members");
        return this;
    }

    /// <summary>The member of that name.</summary>
    /// <exception cref="LabException">There is none.</exception>
    public MemberDescription Member(string name) =>
        Members.FirstOrDefault(m => m.Name == name)
        ?? throw new LabException($"no host is named '{name}'; there are {string.Join(", ", Members.Select(m => m.Name))}");

    private static bool IsName(string s, int most) =>
        s.Length >= 1 && s.Length <= most && s.All(c => c is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-');

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };
}

/// <summary>The chassis' management module.</summary>
public sealed record ChassisDescription
{
    /// <summary>Its name in cuts and in the status.</summary>
    public string Name { get; init; } = "chassis";

    /// <summary>Where its SNMP agent listens (UDP port 161).</summary>
    public string Address { get; init; } = "192.168.41.2";

    /// <summary>False: the lab leaves the address to another program, which switches the hosts by commands to the lab.</summary>
    public bool Simulate { get; init; } = true;

    /// <summary>It tells every member of a change of a blade's power by a trap, and they listen.</summary>
    public bool Traps { get; init; }

    /// <summary>Serial number that it reports.</summary>
    public string Serial { get; init; } = "LAB0000001";

    /// <summary>SNMPv3 user (SHA, authNoPriv), as at the source site.</summary>
    public string User { get; init; } = "snmpv3user";

    /// <summary>That user's password; the members get it as a file.</summary>
    public string Password { get; init; } = "SNMPpass";
}

/// <summary>A member of the cluster.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Address">Its IPv4 address.</param>
/// <param name="Slot">The chassis slot of its blade; null for the witness, which is not in the chassis.</param>
public sealed record MemberDescription(string Name, string Address, int? Slot)
{
    /// <summary>The address of its BMC or smart plug, which then has the usual port. Null = a port at the chassis' address.</summary>
    public string? BmcAddress { get; init; }

    /// <summary><c>host</c> or <c>witness</c>.</summary>
    [JsonIgnore]
    public string Role => Slot == null ? "witness" : "host";

    /// <summary>Hardware addresses of its two network cards (locally administered); the first is that of eth0.</summary>
    [JsonIgnore]
    public IReadOnlyList<byte[]> Macs =>
        [.. Enumerable.Range(0, 2).Select(card => new byte[] { 0x02, 0x41, 0x48, 0x00, LastOctet, (byte)card })];

    private byte LastOctet => System.Net.IPAddress.Parse(Address).GetAddressBytes()[3];
}

/// <summary>How etcd is started on each member.</summary>
public sealed record EtcdSettings
{
    /// <summary>Time between a leader's heartbeats, milliseconds.</summary>
    public int HeartbeatMs { get; init; } = 100;

    /// <summary>Silence of the leader after which an election begins, milliseconds.</summary>
    public int ElectionMs { get; init; } = 1000;

    /// <summary>
    /// Whether etcd waits for its disk. All members share one here, so when that stalls they all lose the quorum. A host's power loss
    /// drops no page cache in the lab, so only measurements need it.
    /// </summary>
    public bool Syncs { get; init; } = true;

    /// <summary>Revisions kept when etcd compacts itself.</summary>
    public int RetainedRevisions { get; init; } = 10_000;

    /// <summary>How often it writes its database file, as in the systemd unit.</summary>
    public string BatchInterval { get; init; } = "60s";

    /// <summary>Largest database, bytes.</summary>
    public long QuotaBytes { get; init; } = 1L << 30;

    /// <summary>Growth of its heap between two collections, per cent: small rather than fast, as in the systemd unit.</summary>
    public int Gogc { get; init; } = 50;

    /// <summary>Processors on which its code runs at once, as in the systemd unit: at rest one costs less than two that look for work.</summary>
    public int Processors { get; init; } = 1;

    /// <summary>Certificates, also those of the agents; null = the lab makes its own.</summary>
    public EtcdTls? Tls { get; init; }

    /// <summary>No certificates at all: plain http, and agents without a site system.</summary>
    public bool Plain { get; init; }
}

/// <summary>
/// Certificates of etcd (mutual TLS, also among its members). <c>{host}</c> in a path is the member's name. A member's
/// certificate needs the extended key usages serverAuth and clientAuth, else etcd's own JSON gateway is refused by it.
/// </summary>
/// <param name="Ca">The authority's certificate, PEM.</param>
/// <param name="Certificate">The member's certificate, PEM.</param>
/// <param name="Key">The member's private key, PEM.</param>
public sealed record EtcdTls(string Ca, string Certificate, string Key);
