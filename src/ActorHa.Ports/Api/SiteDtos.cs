using System.Text.Json.Serialization;

namespace ActorHa.Ports.Api;

/// <summary>The status reports that the answering member has just collected from all members ("site" means cluster).</summary>
/// <param name="Connected">The answering member is in the management cluster.</param>
/// <param name="Because">Why the member is not connected; empty if it is.</param>
/// <param name="Members">All members by name, the answering one included.</param>
/// <param name="Alarms">The alarms that follow from these reports.</param>
public sealed record SiteDto(bool Connected, string Because, IReadOnlyList<MemberWordDto> Members, IReadOnlyList<AlarmDto> Alarms);

/// <summary>A member's status report, or the reason why it is missing.</summary>
/// <param name="Name">The member.</param>
/// <param name="Version">Version of the member's agent, by the journal; empty = it never started.</param>
/// <param name="WhyNot">Why the member gave no report; empty if it did.</param>
/// <param name="Word">The member's status report.</param>
public sealed record MemberWordDto(string Name, string Version, string WhyNot, OwnWordDto? Word = null);

/// <summary>A member's report of its own status.</summary>
/// <param name="Version">Version of the member's agent.</param>
/// <param name="RunsMs">How long the member's agent has run, ms.</param>
/// <param name="Hears">Members whose heartbeats the member hears.</param>
/// <param name="Checks">The results of the member's fence checks of the other hosts.</param>
/// <param name="Etcd">The member's etcd member; null when that does not answer.</param>
/// <param name="CertificateEnds">When the member's certificate expires; null = it has none.</param>
/// <param name="Vms">VMs whose processes the member sees on its host.</param>
/// <param name="Hooks">The state of the hooks that block VM starts outside ActorHa; null on a witness.</param>
public sealed record OwnWordDto(
    string Version,
    long RunsMs,
    IReadOnlyList<string> Hears,
    IReadOnlyList<FenceCheckDto> Checks,
    StoreDto? Etcd,
    DateTimeOffset? CertificateEnds,
    IReadOnlyList<string> Vms,
    HooksDto? Hooks = null)
{
    /// <summary>The member's findings on its own machine for <c>actorha doctor</c>; null before the checks have run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<FindingDto>? Findings { get; init; }

    /// <summary>For each bridge of the managed guests, whether it has a port that leads out of the host; null = not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, bool>? Bridges { get; init; }

    /// <summary>The names in Proxmox VE of the VMs that are called otherwise there; null = there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Aliases { get; init; }

    /// <summary>The member's clock.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Clock { get; init; }

    /// <summary>
    /// The resources that this host lacks for VMs that it might have to take over, by their names; null = nothing that is known.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Lacks { get; init; }

    /// <summary>The needs of those VMs that this host cannot check, by their names; null = none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? UncheckedNeeds { get; init; }

    /// <summary>The address of the member's dashboard; null = it has none that other machines can reach.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Dashboard { get; init; }
}

/// <summary>One member's check of the fencing of one host.</summary>
/// <param name="Host">The host.</param>
/// <param name="Ready">The check passed.</param>
/// <param name="Detail">The check's result as text.</param>
/// <param name="AgeMs">How old the check is, ms.</param>
/// <param name="RoundTripMs">Duration of the device's answer, ms.</param>
public sealed record FenceCheckDto(string Host, bool Ready, string Detail, long AgeMs, long? RoundTripMs)
{
    /// <summary>How many of the host's fence levels have answered.</summary>
    public int AnsweringLevels { get; init; }

    /// <summary>Each of the host's devices has shown, by an address or a serial number, that its plug is this host's.</summary>
    public bool IdentifiesHost { get; init; }
}

/// <summary>One member of etcd.</summary>
/// <param name="Version">The member's version.</param>
/// <param name="Leads">Whether the member is etcd's leader.</param>
/// <param name="SyncMs">How long its disk took to sync a write, on the average of the last minute, ms.</param>
/// <param name="SlowSyncMs">The 99th percentile of the sync time, ms.</param>
/// <param name="Bytes">Size of its database.</param>
public sealed record StoreDto(string Version, bool Leads, double SyncMs, double SlowSyncMs, long Bytes);
