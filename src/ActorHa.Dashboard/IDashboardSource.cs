using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Dashboard;

/// <summary>The dashboard's interface to the agent. All methods are called from one thread, which they may block.</summary>
public interface IDashboardSource
{
    /// <summary>The named users. Any thread may ask.</summary>
    IReadOnlyList<DashboardUser> Users { get; }

    /// <summary>Returns what the cluster would record for an action now, or why it would refuse.</summary>
    CommandResult Preview(DashboardAction action, string user);

    /// <summary>Gives the command in this user's name.</summary>
    /// <exception cref="TimeoutException">The command's outcome is not known.</exception>
    Task<CommandResult> ActAsync(DashboardAction action, string user);

    /// <summary>The cluster now.</summary>
    DashboardSnapshot Picture();

    /// <summary>The newest entries of the journal that pass a filter.</summary>
    Task<HistoryDto> HistoryAsync(HistoryFilter filter);

    /// <summary>The entries of the present journal from this index on, oldest first, or the first thousand of them.</summary>
    IReadOnlyList<JournalEntry> EntriesFrom(long index);
}

/// <summary>The cluster at one moment, as one member sees it.</summary>
/// <param name="Status">The status that <c>actorha status</c> shows.</param>
/// <param name="Forecast">The forecast that <c>actorha forecast</c> shows.</param>
public sealed record DashboardSnapshot(StatusDto Status, ForecastDto Forecast)
{
    /// <summary>The sentences with which the overview begins.</summary>
    public StatusHeadline Headline => StatusHeadline.Of(Status, Forecast);

    /// <summary>The agent's version.</summary>
    public string Version { get; init; } = "";

    /// <summary>The newest failovers, newest first.</summary>
    public IReadOnlyList<PastFailover> Failovers { get; init; } = [];

    /// <summary>The problems that <c>actorha doctor</c> finds, beside the alarms.</summary>
    public IReadOnlyList<FindingDto> Findings { get; init; } = [];

    /// <summary>The guests as <c>actorha vm list</c> shows them.</summary>
    public IReadOnlyList<ListedGuestDto> Guests { get; init; } = [];

    /// <summary>Whether the cluster would accept an action now. Each call runs the command's rules.</summary>
    public Func<DashboardAction, bool> Accepts { get; init; } = _ => true;

    /// <summary>What a standby of a host would still move.</summary>
    public Func<string, IReadOnlyList<PlannedMoveDto>> StandbyPlanOf { get; init; } = _ => [];

    /// <summary>The configuration in force.</summary>
    public ClusterConfig Config { get; init; } = ClusterConfig.None;

    /// <summary>The names of a VM's disks.</summary>
    public Func<string, IEnumerable<string>> DisksOf { get; init; } = _ => [];

    /// <summary>The fence devices.</summary>
    public IReadOnlyList<FenceDevice> Devices { get; init; } = [];

    /// <summary>The other members' dashboards, by their names.</summary>
    public IReadOnlyDictionary<string, Uri> Dashboards { get; init; } = new Dictionary<string, Uri>();

    /// <summary>This member's alarms and those about the management cluster.</summary>
    public IReadOnlyList<AlarmDto> Alarms => [.. Status.Alarms.Concat(Status.Site?.Alarms ?? []).Distinct()];
}

/// <summary>A fence device.</summary>
/// <param name="Name">The device's name in the configuration.</param>
/// <param name="Hosts">The hosts that it powers off.</param>
public sealed record FenceDevice(string Name, IReadOnlyList<string> Hosts);

/// <summary>Which entries the history page shows. Null means any.</summary>
/// <param name="Vm">Only about this VM.</param>
/// <param name="Host">Only about this member.</param>
/// <param name="Kinds">Only events whose name contains one of these words; empty = any.</param>
/// <param name="Since">Only from then on.</param>
/// <param name="Until">Only before then.</param>
public sealed record HistoryFilter(string? Vm, string? Host, IReadOnlyList<string> Kinds, DateTimeOffset? Since, DateTimeOffset? Until)
{
    /// <summary>How many entries one page has.</summary>
    public const int PageSize = 50;

    /// <summary>The page that ends before this <see cref="HistoryEntryDto.Position"/>.</summary>
    public long? Before { get; init; }

    /// <summary>The page that begins after this <see cref="HistoryEntryDto.Position"/>.</summary>
    public long? Behind { get; init; }
}
