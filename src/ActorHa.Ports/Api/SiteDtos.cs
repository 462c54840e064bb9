using System.Text.Json.Serialization;

namespace ActorHa.Ports.Api;

/// <summary>The status reports that the answering member has just collected from all members.</summary>
/// <param name="Connected">The answering member is in the management cluster.</param>
/// <param name="Because">Why it is not; empty when it is.</param>
/// <param name="Members">All members by name, the answering one included.</param>
/// <param name="Alarms">The alarms that follow from these reports.</param>
public sealed record SiteDto(bool Connected, string Because, IReadOnlyList<MemberWordDto> Members, IReadOnlyList<AlarmDto> Alarms);

/// <summary>A member's status report, or the reason why it is missing.</summary>
/// <param name="Name">The member.</param>
/// <param name="Version">Version of its agent, by the journal; empty = it never started.</param>
/// <param name="WhyNot">Why the member gave no report; empty if it did.</param>
/// <param name="Word">The report.</param>
public sealed record MemberWordDto(string Name, string Version, string WhyNot, OwnWordDto? Word = null);

/// <summary>A member's report of its own status.</summary>
/// <param name="Version">Version of its agent.</param>
/// <param name="RunsMs">How long its agent has run, ms.</param>
/// <param name="Hears">Members whose heartbeats it hears.</param>
/// <param name="Checks">What its own checks say of the fencing of each other host.</param>
/// <param name="Etcd">Its etcd member; null when that does not answer.</param>
/// <param name="CertificateEnds">When its certificate expires; null = it has none.</param>
/// <param name="Vms">VMs whose processes it sees on its host.</param>
/// <param name="Hooks">What keeps others from starting them there; null on a witness.</param>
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
    /// <summary>What it has found on its own machine for <c>actorha doctor</c>; null if it has not looked.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<FindingDto>? Findings { get; init; }

    /// <summary>For each bridge of the managed guests, whether it has a port that leads out of the host; null = not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, bool>? Bridges { get; init; }

    /// <summary>Its clock; null before version 0.3.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Clock { get; init; }

    /// <summary>What this host lacks for VMs that it might have to take over, by their names; null = nothing that is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Lacks { get; init; }

    /// <summary>The address of its dashboard; null = it has none that other machines can reach.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Dashboard { get; init; }
}

/// <summary>One member's check of the fencing of one host.</summary>
/// <param name="Host">The host.</param>
/// <param name="Ready">The check passed.</param>
/// <param name="Detail">What it found.</param>
/// <param name="AgeMs">How old it is, ms.</param>
/// <param name="RoundTripMs">Duration of the device's answer, ms.</param>
public sealed record FenceCheckDto(string Host, bool Ready, string Detail, long AgeMs, long? RoundTripMs)
{
    /// <summary>Each of the host's devices has shown, by an address or a serial number, that its plug is this host's.</summary>
    public bool IdentifiesHost { get; init; }
}

/// <summary>One member of etcd.</summary>
/// <param name="Version">Its version.</param>
/// <param name="Leads">It leads the others.</param>
/// <param name="SyncMs">How long its disk took to sync a write, on the average of the last minute, ms.</param>
/// <param name="SlowSyncMs">99 of 100 syncs were not slower than this, ms.</param>
/// <param name="Bytes">Size of its database.</param>
public sealed record StoreDto(string Version, bool Leads, double SyncMs, double SlowSyncMs, long Bytes);
