using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>
/// The configuration that all members decide by. It is stored in the journal (<c>ConfigurationApplied</c>); a member's own file holds only
/// its local settings. It is validated when it is parsed, so its contents are consistent.
/// </summary>
public sealed record ClusterConfig(
    string Name,
    ImmutableSortedDictionary<MemberName, HostConfig> Hosts,
    ImmutableSortedSet<MemberName> Witnesses,
    ImmutableSortedDictionary<VmName, VmConfig> Vms,
    ImmutableSortedDictionary<string, DeviceConfig> Devices,
    Timers Timers,
    Policies Policies)
{
    /// <summary>Before the first configuration is applied.</summary>
    public static readonly ClusterConfig None = new(
        "",
        ImmutableSortedDictionary<MemberName, HostConfig>.Empty,
        ImmutableSortedSet<MemberName>.Empty,
        ImmutableSortedDictionary<VmName, VmConfig>.Empty,
        ImmutableSortedDictionary<string, DeviceConfig>.Empty,
        new Timers(),
        new Policies());

    /// <summary>The notification channels for alarms and failovers, by name.</summary>
    [Since("0.2.0")]
    public ImmutableSortedDictionary<string, NotifyConfig> Notify { get; init; } = ImmutableSortedDictionary<string, NotifyConfig>.Empty;

    /// <summary>A cluster whose first configuration says so begins in observe mode. In a later configuration it changes nothing.</summary>
    [Since("0.3.0")]
    public bool ObserveFirst { get; init; }

    /// <summary>Unmanaged guests that are meant to be unprotected. See <see cref="NewGuests.IgnoreEntry"/>.</summary>
    [Since("0.4.0")]
    public ImmutableSortedSet<string> Ignored { get; init; } = [];

    /// <summary>Networks between members beside the main one, by name.</summary>
    [Since("0.4.0")]
    public ImmutableSortedDictionary<string, LinkConfig> Links { get; init; } = ImmutableSortedDictionary<string, LinkConfig>.Empty;

    /// <summary>Warnings of <c>actorha doctor</c> that the site lives with, as CHECK or CHECK/SUBJECT. No rule reads them.</summary>
    [Since("0.5.0")]
    public ImmutableSortedSet<string> AcceptedRisks { get; init; } = [];

    /// <summary>The <see cref="SiteDefaults.Revision"/> with which its text was read; 0 before there was one.</summary>
    [Since("0.9.0")]
    public int DefaultsRevision { get; init; }

    /// <summary>Whether a warning is among <see cref="AcceptedRisks"/>.</summary>
    public bool Accepts(string check, string subject) => AcceptedRisks.Contains(check) || AcceptedRisks.Contains($"{check}/{subject}");

    /// <summary>Whether a member uses the fence devices.</summary>
    public bool MayFence(MemberName member) => Policies.WitnessFences || !Witnesses.Contains(member);
}

/// <summary>A notification channel.</summary>
/// <param name="By"><c>mail</c>, <c>local-mail</c>, <c>webhook</c> or <c>command</c>.</param>
/// <param name="Options">The channel's options; items of lists are numbered: <c>to.0</c>.</param>
public sealed record NotifyConfig(
    [property: Since("0.6.0", Word = NotifyConfig.LocalMail)] string By,
    [property: Since("0.3.0", Word = "ca-file")]
    [property: Since("0.3.0", Word = "chat-id")]
    [property: Since("0.3.0", Word = "format")]
    [property: Since("0.3.0", Word = "headers")]
    [property: Since("0.3.0", Word = "secrets")]
    ImmutableSortedDictionary<string, string> Options)
{
    /// <summary>The channel that mails root on a host, from where Proxmox VE passes the mail on to its notification targets.</summary>
    public const string LocalMail = "local-mail";

    /// <summary>The program that takes such a mail. Every mail server of Debian has it.</summary>
    public const string Sendmail = "/usr/sbin/sendmail";

    /// <summary>The items of a list, in their order.</summary>
    public IEnumerable<string> List(string key)
    {
        for (var i = 0; Options.TryGetValue($"{key}.{i}", out var item); i++) yield return item;
    }

    /// <summary>Compares by value.</summary>
    public bool Equals(NotifyConfig? other) => other is not null && By == other.By && Options.SequenceEqual(other.Options);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(By, Options.Count);
}

/// <summary>A host: its memory for VMs, and how it is fenced.</summary>
/// <param name="MemoryMb">Memory for VMs, MiB.</param>
/// <param name="Fencing">The levels, which are tried in order until one proves the host off.</param>
/// <param name="Watchdog">Its watchdog; null = none.</param>
public sealed record HostConfig(long MemoryMb, ImmutableArray<FenceLevel> Fencing, WatchdogConfig? Watchdog = null);

/// <summary>One fencing level: one or more plugs that must all be proven off.</summary>
public sealed record FenceLevel(ImmutableArray<FencePlug> Plugs);

/// <summary>A plug of a device: chassis blade 1, outlet 7.</summary>
public sealed record FencePlug(string Device, string Plug);

/// <summary>A fence device. Secrets are not here: they are in each member's own files.</summary>
/// <param name="Driver">A name in <see cref="FenceDriverTraits.Table"/>.</param>
/// <param name="Options">The driver's own options (address, port, user, auth, level).</param>
public sealed record DeviceConfig(
    [property: Since("0.5.0", Word = "ipmi")]
    [property: Since("0.3.0", Word = "redfish"), Since("0.3.0", Word = "shelly"), Since("0.3.0", Word = "tasmota")] string Driver,
    [property: Since("0.4.0", Word = "https"), Since("0.4.0", Word = "old-ciphers")] ImmutableSortedDictionary<string, string> Options)
{
    /// <summary>Whether it is a smart plug.</summary>
    public bool IsSmartPlug() => FenceDriverTraits.Of(this).Kind == FenceDeviceKind.SmartPlug;

    /// <summary>
    /// By value, so that a device that a new configuration does not change stays open, and keeps its estimate of the chassis' clock.
    /// </summary>
    public bool Equals(DeviceConfig? other) => other is not null && Driver == other.Driver && Options.SequenceEqual(other.Options);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Driver, Options.Count);
}

/// <summary>All durations that decisions use. <c>hocon/reference.conf</c> explains what each trades.</summary>
public sealed record Timers
{
    /// <summary>A link, a voter or a fence device that has been down for this long is no longer counted on.</summary>
    internal static readonly TimeSpan DamagedAfter = TimeSpan.FromMinutes(1);

    /// <summary>Time between two heartbeats.</summary>
    public TimeSpan Beat { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Silence after which a peer is probed and its power state is read, without a verdict yet.</summary>
    public TimeSpan LookAfter { get; init; } = TimeSpan.FromMilliseconds(350);

    /// <summary>Silence after which a host is powered off; includes the challenge.</summary>
    public TimeSpan SuspectAfter { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Time a challenged host has to answer <c>FenceWithdrawn</c>.</summary>
    public TimeSpan Challenge { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <summary>A heartbeat counts as missing if its sender's decision loop has not run for this long.</summary>
    public TimeSpan MindTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long an agent may be down on a running host before the alarm; also how long a member that hears nobody waits.</summary>
    public TimeSpan AgentGrace { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>A member is quorate while a write sent less than this ago succeeded.</summary>
    public TimeSpan QuorumTimeout { get; init; } = TimeSpan.FromSeconds(6);

    /// <summary>Time between two quorum probes.</summary>
    public TimeSpan Pulse { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Time without progress after which another member takes a fence over.</summary>
    public TimeSpan TakeoverAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Minimum time between the two readings of a proof.</summary>
    public TimeSpan Settle { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// After this, no unanswered power-off command can take effect (SNMPv3's 150 s, plus the device's queue and clock drift).
    /// </summary>
    public TimeSpan SetLifetime { get; init; } = TimeSpan.FromSeconds(180);

    /// <summary>Time since an agent could first read the journal (<see cref="View.Started"/>) in which a host that was never heard is not fenced.</summary>
    public TimeSpan StartupGrace { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>A host's fence count is reset when it has been healthy for this long.</summary>
    public TimeSpan FenceWindow { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The journal's tail is read again this often, whatever the watch says.</summary>
    public TimeSpan Reread { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>First pause between tries that failed; doubles up to <see cref="RetryMost"/>.</summary>
    public TimeSpan RetryFirst { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Longest pause between tries that failed.</summary>
    public TimeSpan RetryMost { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Timeout for one response of a fence device.</summary>
    public TimeSpan DevicePatience { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Time between two checks that fencing would work.</summary>
    public TimeSpan ProtectionCheck { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>
    /// How long a switch port may take from link-up to forwarding, after all members were cut off. Spanning tree takes 30 s.
    /// </summary>
    [Since("0.2.0")]
    public TimeSpan PortGrace { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>
    /// A silence that a few lost heartbeats do not explain. It is <see cref="SuspectAfter"/> without the patience that a site has added to
    /// the default.
    /// </summary>
    internal TimeSpan ClearSilence() =>
        TimeSpan.FromTicks(Math.Min(SuspectAfter.Ticks, Math.Max(MindTimeout.Ticks, 2 * TimeSpan.TicksPerSecond)));

    /// <summary>How long a member that was stalled or cut off listens for a host before it fences that host.</summary>
    internal TimeSpan ListenFor(Verdict verdict) => verdict == Verdict.PoweredOff ? ClearSilence() : SuspectAfter;
}

/// <summary>Choices that are not durations.</summary>
public sealed record Policies
{
    /// <summary>Fences of one host (within <see cref="Timers.FenceWindow"/>) after which it is not admitted until released.</summary>
    public int MaxFences { get; init; } = 3;

    /// <summary>Whether a host whose agent alone is lost is fenced (true) or only reported.</summary>
    public bool FenceWhenAgentLost { get; init; }

    /// <summary>Whether a host counts as fenced only when the device has proven it off and its watchdog must have reset it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RequireTwoProofs { get; init; }

    /// <summary>Starts of VMs under way at once on one host.</summary>
    public int StartsAtOnce { get; init; } = 4;

    /// <summary>Whether a fenced host is powered on again after its failover.</summary>
    public PowerOnPolicy PowerOnAfterFence { get; init; } = PowerOnPolicy.StayOff;

    /// <summary>What becomes of a host's VMs when it is shut down in an orderly way.</summary>
    public ShutdownPolicy Shutdown { get; init; } = ShutdownPolicy.Release;

    /// <summary>How long VMs wait for a host shut down under <see cref="ShutdownPolicy.Freeze"/>; null = as long as it takes.</summary>
    [Since("0.2.0")]
    public TimeSpan? FreezeAtMost { get; init; }

    /// <summary>A live migration is cancelled after this. A host that is being shut down migrates all its VMs within it.</summary>
    [Since("0.3.0")]
    public TimeSpan MigrationTimeout { get; init; } = TimeSpan.FromMinutes(15);

    /// <summary>What becomes of a guest that the configuration does not name.</summary>
    [Since("0.4.0")]
    public NewGuestPolicy NewGuests { get; init; }

    /// <summary>Whether the NFSv4 client of a host that is proven off is evicted from its server.</summary>
    [Since("0.4.0")]
    public bool NfsEviction { get; init; } = true;

    /// <summary>The program that does so, with its arguments, as a JSON array; null = ActorHa tells the server itself.</summary>
    [Since("0.4.0")]
    public string? NfsCommand { get; init; }

    /// <summary>Whether the multi-mount protection of a container's volumes is cleared when its host is proven off.</summary>
    [Since("0.4.0")]
    public bool ClearMmp { get; init; }

    /// <summary>Whether witnesses have the fence devices' passwords, and step in for a host that cannot reach a device.</summary>
    [Since("0.4.0")]
    public bool WitnessFences { get; init; } = true;

    /// <summary>The link that the guests are on, or <see cref="LinkConfig.None"/>.</summary>
    [Since("0.4.0")]
    public string GuestLink { get; init; } = LinkConfig.Main;

    /// <summary>A host that has lost that link is fenced if no VM leaves it for so long, although one could.</summary>
    [Since("0.4.0")]
    public TimeSpan IsolationLimit { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>What becomes of the writes that a failover to a replica has left behind, if there is no room for a copy.</summary>
    [Since("0.8.0")]
    public UnsentWritesPolicy UnsentWrites { get; init; }
}

/// <summary>What becomes of unsent writes for which the old host has no room.</summary>
public enum UnsentWritesPolicy
{
    /// <summary>They stay on its disks, and their job waits for an operator.</summary>
    Keep,

    /// <summary>They are given up if their loss was known, and within <see cref="VmConfig.MaxDataLoss"/>.</summary>
    KeepIfRoom,
}

/// <summary>What becomes of a fenced host.</summary>
public enum PowerOnPolicy
{
    /// <summary>It stays off until an operator powers it on.</summary>
    StayOff,

    /// <summary>It is powered on, as often as <see cref="Policies.MaxFences"/> allows.</summary>
    On,

    /// <summary>Like <see cref="On"/>, but only if its device showed it running before ActorHa cut its power.</summary>
    [Since("0.6.0")]
    Restore,
}

/// <summary>What an orderly shutdown of a host does with its VMs.</summary>
public enum ShutdownPolicy
{
    /// <summary>They are stopped, released and started elsewhere.</summary>
    Release,

    /// <summary>They are stopped and wait for the host.</summary>
    Freeze,

    /// <summary>They are migrated live. Those that cannot be, or not in time, are released.</summary>
    [Since("0.3.0")]
    Migrate,
}
