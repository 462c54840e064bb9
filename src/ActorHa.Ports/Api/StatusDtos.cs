using System.Text.Json.Serialization;

namespace ActorHa.Ports.Api;

/// <summary>The cluster's status, as one member sees it.</summary>
/// <param name="Cluster">Name of the cluster.</param>
/// <param name="Member">Name of the answering member.</param>
/// <param name="Role"><c>host</c> or <c>witness</c>.</param>
/// <param name="Quorate">A majority accepted a write of this member lately.</param>
/// <param name="QuorateDetail">Since when, or why not.</param>
/// <param name="Lineage">The journal's generation.</param>
/// <param name="Index">Newest entry that this member has seen.</param>
/// <param name="ConfigNumber">Configuration in force; 0 = none was applied yet.</param>
/// <param name="Maintenance">Whether the cluster is in maintenance.</param>
/// <param name="Alarms">The active alarms, worst first.</param>
/// <param name="Refusals">The blocked actions, with their reasons.</param>
/// <param name="Members">All members, this one included, by name.</param>
/// <param name="Vms">All VMs by name.</param>
/// <param name="Beats">Heartbeats of this member since its agent's start.</param>
/// <param name="Site">Each member's status report, if <c>actorha</c> asked for them. No other field depends on it.</param>
public sealed record StatusDto(
    string Cluster,
    string Member,
    string Role,
    bool Quorate,
    string QuorateDetail,
    long Lineage,
    long Index,
    long ConfigNumber,
    MaintenanceDto Maintenance,
    IReadOnlyList<AlarmDto> Alarms,
    IReadOnlyList<RefusalDto> Refusals,
    IReadOnlyList<MemberDto> Members,
    IReadOnlyList<VmDto> Vms,
    BeatsDto? Beats = null,
    SiteDto? Site = null)
{
    /// <summary>The cluster is in observe mode: it switches, starts, stops and changes nothing.</summary>
    public bool Observing { get; init; }

    /// <summary>The agent is starting, so the rest may be incomplete or old. Left out of the JSON otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Starting { get; init; }

    /// <summary><c>actorha cluster stop</c> is in force. Left out of the JSON where it is not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Stopped { get; init; }

    /// <summary>Hosts that have not yet given their VMs back after <c>actorha unprotect</c>; null outside observe mode.</summary>
    public IReadOnlyList<string>? GivingBack { get; init; }

    /// <summary>A summary of the outage while a host is down or a quorum is missing; null otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SituationDto? Situation { get; init; }

    /// <summary>Advice on what to do if the other members do not return; null unless this is a host that has lost them all.</summary>
    public string? RecoveryAdvice { get; init; }

    /// <summary>A shorter <c>suspect-after</c> that a week of this cluster's heartbeats would allow, ms; null = none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? ProposedSuspectAfterMs { get; init; }

    /// <summary>Names a recorded silence for which a healthy host would be powered off; null = there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SilenceWarning { get; init; }

    /// <summary>Each peer on each link that it shares with this member; null = this member has only the main link.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<LinkDto>? Links { get; init; }
}

/// <summary>Heartbeats since the agent's start.</summary>
/// <param name="Sent">Heartbeats sent, each to all peers.</param>
/// <param name="Late">Of these, more than an interval after their time.</param>
/// <param name="Heard">Heartbeats of peers that were accepted.</param>
/// <param name="Refused">Datagrams that were dropped, by reason; reasons that never occurred are absent.</param>
public sealed record BeatsDto(long Sent, long Late, long Heard, IReadOnlyDictionary<string, long> Refused);

/// <summary>Maintenance: nothing is started, stopped or fenced.</summary>
/// <param name="On">Whether maintenance is on.</param>
/// <param name="Until">When it ends by itself; null = when somebody ends it.</param>
public sealed record MaintenanceDto(bool On, DateTimeOffset? Until = null)
{
    /// <summary>The running hosts that have not disarmed their watchdogs for it yet. Left out of the JSON where there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? ArmedHosts { get; init; }
}

/// <summary>A problem that needs an operator.</summary>
/// <param name="Name">Name of the runbook page.</param>
/// <param name="Because">A description of the problem.</param>
/// <param name="Since">Since when.</param>
public sealed record AlarmDto(string Name, string Because, DateTimeOffset? Since = null)
{
    /// <summary>
    /// The alarm's subject, such as a host or a VM. With the name it identifies the alarm while the text changes. Known inside the
    /// agent only; null if the name is enough.
    /// </summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public string? Subject { get; init; }

    /// <summary>The status's <see cref="StatusDto.Situation"/> explains it. Left out of the JSON otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Folded { get; init; }
}

/// <summary>A blocked action.</summary>
/// <param name="Subject">The VM or host.</param>
/// <param name="Because">Why not.</param>
public sealed record RefusalDto(string Subject, string Because);

/// <summary>One member, as the answering member sees it.</summary>
/// <param name="Name">The member's name.</param>
/// <param name="Role"><c>host</c> or <c>witness</c>.</param>
/// <param name="Verdict">
/// <c>alive</c>, <c>degraded</c>, <c>silent</c>, <c>agent-silent</c>, <c>powered-off</c>, <c>contradiction</c>, <c>unknown</c>.
/// </param>
/// <param name="Incarnation">Number of the member's boot; 0 = never joined.</param>
/// <param name="Admitted">The member may own VMs.</param>
/// <param name="Closed">The member has an open fence request.</param>
/// <param name="Leaving">The host is shutting down: it hands its VMs over and accepts no new ones.</param>
/// <param name="Protection">Whether fencing the member would work; null for a witness.</param>
/// <param name="ConfigNumber">The configuration that the member says it has; null = not heard.</param>
/// <param name="BeatAgeMs">Age of the member's last valid heartbeat, ms; null = itself, or never heard.</param>
/// <param name="MemoryUsedMb">Memory that its VMs use, MiB.</param>
/// <param name="MemoryTotalMb">Memory that VMs may use, MiB.</param>
/// <param name="Fences">Fences within the window.</param>
/// <param name="Standby">The operator who put the host on standby; null = not on standby.</param>
/// <param name="SyncMs">How long its etcd's disk took to sync a write, on the average of the last minute, ms; null = not known.</param>
/// <param name="Off">The host's newest boot is proven to have ended, and the host has not joined since.</param>
/// <param name="FenceRequest">The open fence request against it; null = none.</param>
public sealed record MemberDto(
    string Name,
    string Role,
    string Verdict,
    long Incarnation,
    bool Admitted,
    bool Closed,
    bool Leaving,
    ProtectionDto? Protection,
    long? ConfigNumber,
    long? BeatAgeMs,
    long MemoryUsedMb,
    long MemoryTotalMb,
    int Fences,
    string? Standby = null,
    double? SyncMs = null,
    bool Off = false,
    FenceRequestDto? FenceRequest = null)
{
    /// <summary>The cluster was recovered without this member, which is not replaced yet. Left out of the JSON otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Excluded { get; init; }

    /// <summary>One of <see cref="ProxmoxQuorumText"/>'s states. Left out of the JSON where none is reported.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ProxmoxQuorum { get; init; }

    /// <summary>The guests on this host that the cluster does not manage. Left out of the JSON where none is recorded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<UnmanagedGuestDto>? Unmanaged { get; init; }

    /// <summary>The names of the unmanaged guests that run on this host.</summary>
    public IReadOnlyList<string> RunningUnmanaged() =>
        [.. (Unmanaged ?? []).Where(guest => guest.Running).Select(guest => UnprotectedGuests.NameOf(guest.Name, guest.Id))];
}

/// <summary>An open fence request and its phase.</summary>
/// <param name="Number">The request's number; the history repeats it.</param>
/// <param name="State">
/// <c>challenged</c>, <c>switching</c>, <c>disputed</c>, <c>challenged-again</c>, <c>half-proven</c>. No enumeration: a later version may
/// add values. A client that does not know a value can still show <paramref name="Detail"/>.
/// </param>
/// <param name="Detail">The phase in plain words, with the member that executes the request.</param>
/// <param name="Since">When fencing was requested; null = not known here.</param>
public sealed record FenceRequestDto(long Number, string State, string Detail, DateTimeOffset? Since);

/// <summary>Whether fencing would work, by the last check.</summary>
/// <param name="Ready">Armed and lately proven.</param>
/// <param name="Detail">Why, or why not.</param>
/// <param name="AgeMs">Age of the check, ms; null = never checked.</param>
/// <param name="ProvenAgeMs">Age of the newest check that found all well, ms; null = none in this agent's run.</param>
/// <param name="RoundTripMs">Duration of the device's answer to the power question, ms.</param>
/// <param name="Switched">When the device was last proven to have switched the host off; null = never, or not known here.</param>
/// <param name="Drill">The newest drill: its grade and its age; null = none.</param>
/// <param name="Checks">Each responding member's own check, by member name, if <c>actorha</c> has requested them.</param>
public sealed record ProtectionDto(
    bool Ready,
    string Detail,
    long? AgeMs,
    long? ProvenAgeMs = null,
    long? RoundTripMs = null,
    DateTimeOffset? Switched = null,
    string? Drill = null,
    IReadOnlyDictionary<string, FenceCheckDto>? Checks = null)
{
    /// <summary>Each fence level has powered the host off in a drill, with the plugs that are configured now.</summary>
    public bool IsDrilled { get; init; }

    /// <summary>The host's fence levels, in order.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<FenceLevelDto>? Levels { get; init; }

    /// <summary>While the host is proven off: what gave the proof.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ProvenOffBy { get; init; }

    /// <summary>The host's watchdog; null = it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public WatchdogDto? Watchdog { get; init; }
}
