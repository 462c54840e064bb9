using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorHa.Ports.Api;

/// <summary>
/// The agent's API: HTTP/1.1 over a unix socket, JSON with <see cref="JsonSerializerDefaults.Web"/>.
/// Whoever may open the socket may operate the cluster; the operator's name in a command is what the caller claims.
/// <para>
/// A command that the cluster refuses is a 200 with <see cref="CommandResult.Accepted"/> false and its reason.
/// 400: the request is invalid; 413: it exceeds 1 MiB; 415: it is not <c>application/json</c>; 404: no such path or host;
/// 503: this agent cannot read the journal now; each with an <see cref="ApiProblem"/>. Timestamps are wall-clock times in UTC;
/// durations are numbers with their unit last in the name.
/// </para>
/// </summary>
public static class ApiContract
{
    /// <summary>Where the agent listens unless configured otherwise.</summary>
    public const string DefaultSocket = "/run/actorha/agent.sock";

    /// <summary>GET → <see cref="StatusDto"/>.</summary>
    public const string Status = "/status";

    /// <summary>GET → <see cref="SiteDto"/>. The answer comes within a second, even if members are down.</summary>
    public const string Site = "/site";

    /// <summary>
    /// GET → <see cref="HistoryDto"/>. <c>?limit=</c> entries at most (default 50, most 1000). Without <c>?after=</c> the newest,
    /// with it the first ones after that index; <c>?behind=</c> the same by <see cref="HistoryDto.Next"/>, 0 = from the beginning.
    /// Filters: <c>?vm=</c>, <c>?host=</c>, <c>?kind=</c> (a part of an event's name), <c>?since=</c> and <c>?until=</c> (timestamps,
    /// ISO 8601). Always in rising order.
    /// </summary>
    public const string History = "/history";

    /// <summary>GET → <see cref="ForecastDto"/>.</summary>
    public const string Forecast = "/forecast";

    /// <summary>GET → <see cref="ConfigDto"/>.</summary>
    public const string Config = "/config";

    /// <summary>GET → <see cref="ConfigDto"/>, whose text names the disks that the VMs have now, also after snapshots.</summary>
    public const string ConfigEffective = "/config/effective";

    /// <summary>
    /// GET → <see cref="ConfigDto"/>: the newest configuration that came from a file, or that the file is a copy of; 404 if the history
    /// does not have it. <c>?number=</c> and <c>?sha256=</c> come from the file's header; <c>?place=</c> is its member and path.
    /// </summary>
    public const string ConfigOrigin = "/config/origin";

    /// <summary>GET → a list of <see cref="SavedGuestDto"/>, for a backup.</summary>
    public const string ConfigGuests = "/config/guests";

    /// <summary>GET → <see cref="GuestListDto"/>.</summary>
    public const string Guests = "/guests";

    /// <summary>GET → <see cref="GuestFilesDto"/>. <c>?host=</c> and <c>?key=</c> are those of a <see cref="ListedGuestDto"/>.</summary>
    public const string GuestFiles = "/guests/files";

    /// <summary>POST <see cref="PauseChecksCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string PauseChecks = "/vm/pause-checks";

    /// <summary>POST <see cref="UseCopyCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string UseCopy = "/vm/use-copy";

    /// <summary>POST <see cref="DiscardCopyCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string DiscardCopy = "/replica/discard";

    /// <summary>GET → <see cref="SecretsDto"/>.</summary>
    public const string Secrets = "/secrets";

    /// <summary>POST <see cref="RotateSecretsCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string RotateSecrets = "/secrets/rotate";

    /// <summary>POST <see cref="ShareSecretCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string ShareSecret = "/secrets/share";

    /// <summary>GET → each user's role by name. POST <see cref="DashboardUserCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string DashboardUsers = "/dashboard/users";

    /// <summary>
    /// GET: for a backup, a list of the <see cref="DashboardUserCommand"/> that would create each of the dashboard's users.
    /// </summary>
    public const string ConfigUsers = "/config/users";

    /// <summary>POST <see cref="FencePeerCommand"/> → <see cref="CommandResult"/>; accepted when the other copy is outdated.</summary>
    public const string FencePeer = "/hook/fence-peer";

    /// <summary>POST <see cref="ApplyConfigCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string ConfigApply = "/config/apply";

    /// <summary>POST <see cref="VmCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string Vm = "/vm";

    /// <summary>POST <see cref="MaintenanceCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string Maintenance = "/maintenance";

    /// <summary>POST <see cref="ClusterStopCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string ClusterStop = "/cluster/stop";

    /// <summary>POST <see cref="ModeCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string ClusterStart = "/cluster/start";

    /// <summary>POST <see cref="PowerCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string Power = "/power";

    /// <summary>
    /// POST <see cref="FenceConfirmCommand"/> → <see cref="CommandResult"/>. GET of this path, a slash and the host's name →
    /// <see cref="FenceConfirmationDto"/>.
    /// </summary>
    public const string FenceConfirm = "/fence/confirm";

    /// <summary>POST <see cref="FenceDrillCommand"/> → <see cref="CommandResult"/>; its steps and its end are journal entries.</summary>
    public const string FenceDrill = "/fence/drill";

    /// <summary>GET with the query <c>host</c>: <see cref="FenceProbeDto"/>.</summary>
    public const string FenceProbe = "/fence/probe";

    /// <summary>Like <see cref="FenceDrill"/>, for a host's watchdog.</summary>
    public const string WatchdogDrill = "/fence/drill-watchdog";

    /// <summary>POST <see cref="HostReleaseCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string HostRelease = "/host/release";

    /// <summary>POST <see cref="StandbyCommand"/> → <see cref="CommandResult"/>; each move is a journal entry.</summary>
    public const string Standby = "/standby";

    /// <summary>GET with the query <c>host</c> → <see cref="StandbyPlanDto"/>.</summary>
    public const string StandbyPlan = "/standby/plan";

    /// <summary>A prefix for a command's path. The response is the result that the command would have now; nothing is executed.</summary>
    public const string Preview = "/preview";

    /// <summary>POST <see cref="UpdateRequest"/> → <see cref="UpdateStateDto"/>; a host's refusal is a 400.</summary>
    public const string HostUpdate = "/host/update";

    /// <summary>POST <see cref="SelfTestRequest"/> → <see cref="SelfTestAnswerDto"/>; a host's refusal is a 400.</summary>
    public const string SelfTest = "/selftest";

    /// <summary>POST <see cref="JournalAcceptCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string JournalAccept = "/journal/accept";

    /// <summary>
    /// POST <see cref="NotifyTestCommand"/> → <see cref="CommandResult"/>; accepted if every channel took the notification.
    /// </summary>
    public const string NotifyTest = "/notify/test";

    /// <summary>POST a <see cref="ProcedureNoticeCommand"/>. The notification is queued, and the answer does not wait for it.</summary>
    public const string NotifyProcedure = "/notify/procedure";

    /// <summary>An agent that is still starting does nothing for a request with this header, and answers <see cref="TooEarly"/>.</summary>
    public const string WaitsHeader = "ActorHa-Waits";

    /// <summary>The HTTP status that asks a waiting client to send its request again.</summary>
    public const int TooEarly = 425;

    /// <summary>
    /// POST <see cref="HookRequestCommand"/> → <see cref="CommandResult"/>; accepted when the journal has granted the start.
    /// </summary>
    public const string HookRequest = "/hook/request";

    /// <summary>
    /// POST <see cref="EvacuateCommand"/> → <see cref="CommandResult"/>; it has an index only if the host is being emptied.
    /// </summary>
    public const string HostEvacuate = "/host/evacuate";

    /// <summary>GET → <see cref="ReportDto"/>.</summary>
    public const string Report = "/report";

    /// <summary>GET → <see cref="ReadinessDto"/>. POST <see cref="ModeCommand"/> → <see cref="CommandResult"/>.</summary>
    public const string Protect = "/protect";

    /// <summary>POST <see cref="ModeCommand"/> → <see cref="CommandResult"/>; then see <see cref="StatusDto.GivingBack"/>.</summary>
    public const string Unprotect = "/unprotect";

    /// <summary>The JSON options of both client and server.</summary>
    public static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web);
}

/// <summary>The body of an error response.</summary>
/// <param name="Error">The reason, one sentence.</param>
public sealed record ApiProblem(string Error);

/// <summary>The result of a command.</summary>
/// <param name="Accepted">The command is in the journal. Its effects follow, and are not awaited.</param>
/// <param name="Because">The reason why the command was accepted or refused.</param>
/// <param name="Index">The journal entry; null when refused, or when nothing had to be changed.</param>
public sealed record CommandResult(bool Accepted, string Because, long? Index = null)
{
    /// <summary>The reason for the refusal is expected to end by itself. Left out of the JSON otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsTemporary { get; init; }

    /// <summary>The member that decided the command, if the command was forwarded.</summary>
    public string? DecidedBy { get; init; }

    /// <summary>The command was refused only because it allows no restart of a guest.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsRestart { get; init; }
}
