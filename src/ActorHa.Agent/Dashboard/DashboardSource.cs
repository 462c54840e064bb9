using System.Collections.Immutable;
using System.Diagnostics;
using ActorHa.Agent.Api;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Forecasting;
using ActorHa.Agent.Guests;
using ActorHa.Agent.History;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Dashboard;
using ActorHa.Ports.Api;
using ActorHa.Setup.Checks;

namespace ActorHa.Agent.Dashboard;

/// <summary>Gives the dashboard what the decision loop has published. Only a command reaches that loop.</summary>
internal sealed class DashboardSource(
    AgentContext agent, StatusBuilder status, ForecastModule forecasts, HistoryModule history, MemberStatusCollector members,
    DashboardCommands commands) : IDashboardSource
{
    private static readonly TimeSpan AskMembersAgain = TimeSpan.FromSeconds(3);

    private Task<SiteDto>? _asking;
    private long _asked;
    private SiteDto? _site;
    private ImmutableSortedDictionary<string, Uri> _dashboards = ImmutableSortedDictionary.Create<string, Uri>(StringComparer.Ordinal);

    public IReadOnlyList<DashboardUser> Users => agent.ReadModel.First is null ? [] : agent.ReadModel.Now!.State.Users;

    public CommandResult Preview(DashboardAction action, string user) => commands.Preview(action, user);

    public Task<CommandResult> ActAsync(DashboardAction action, string user) => commands.GiveAsync(action, user);

    public DashboardSnapshot Picture()
    {
        AskMembers();
        var now = agent.ReadModel.Now;
        var (page, state) = (status.Build() with { Site = _site }, now?.State ?? ClusterState.Empty);
        var forecast = forecasts.Of(_site);
        return new(page, forecast)
        {
            Guests = GuestListMapper.Of(state, page.Vms, forecast, _site).Guests,
            Accepts = action => commands.Preview(action, "dashboard").Accepted,
            StandbyPlanOf = host => CommandPreview.OfStandby(agent.ReadModel, new(host), isLater: true)?.Vms ?? [],
            Config = state.Config,
            DisksOf = vm => DisksOf(now!.View, state, new(vm)),
            Findings = Findings(page, state.Config),
            Version = _site?.Members.FirstOrDefault(member => member.Name == agent.Who.Name.Value)?.Version ?? "",
            Failovers = now is null ? [] : forecasts.Past.Newest(now),
            Devices = now is null ? [] : [.. now.State.Config.Devices.Select(device => Device(now.State.Config, device.Key))],
            Dashboards = _dashboards,
        };
    }

    public Task<HistoryDto> HistoryAsync(HistoryFilter filter) => history.Forwarder.AnswerAsync(new(HistoryFilter.PageSize)
    {
        Vm = filter.Vm,
        Host = filter.Host,
        Kinds = [.. filter.Kinds.SelectMany(HistoryRoute.KindsOf).Distinct()],
        Since = filter.Since,
        Until = filter.Until,
        Before = filter.Before,
        Behind = filter.Behind,
    });

    public IReadOnlyList<JournalEntry> EntriesFrom(long index) =>
        [.. history.Queries.Find(new(ClusterReadModel.EntriesKept) { After = index - 1 }).Entries.Select(found => found.Entry)];

    /// <summary>
    /// Refreshes the members' reports in the background, so that a dead member delays no open page. Only the first request after a pause
    /// waits, rather than show old reports.
    /// </summary>
    private void AskMembers()
    {
        var age = Stopwatch.GetElapsedTime(_asked);
        if (_asking is null || (_asking.IsCompleted && age >= AskMembersAgain))
        {
            (_asking, _asked) = (members.GatherAsync(), Stopwatch.GetTimestamp());
            if (age >= AskMembersAgain * 3) Task.WaitAny([_asking], AskMembersAgain);
        }
        if (!_asking.IsCompletedSuccessfully) return;
        _site = _asking.Result;
        // A member that does not answer keeps its link.
        foreach (var member in _site.Members.Where(member => member.Word is not null && member.Name != agent.Who.Name.Value))
        {
            var isWeb = Uri.TryCreate(member.Word!.Dashboard, UriKind.Absolute, out var url) && url.Scheme is "http" or "https";
            _dashboards = isWeb ? _dashboards.SetItem(member.Name, url!) : _dashboards.Remove(member.Name);
        }
    }

    private static ImmutableArray<string> DisksOf(View v, ClusterState s, VmName vm) =>
        v.DisksOf(vm, s.Config.Vms[vm]).Union(v.Described.GetValueOrDefault(vm)?.Disks).Union(s.Vm(vm).Writes).Names;

    private static List<FindingDto> Findings(StatusDto page, ClusterConfig config)
    {
        if (page.Site is not { } site) return [];
        // The clocks are compared as they were when the reports came.
        var then = site.Members.FirstOrDefault(member => member.Name == page.Member)?.Word?.Clock ?? DateTimeOffset.UtcNow;
        return [.. ClusterChecks.Run(new(page with { Alarms = [] }, site with { Alarms = [] }, config, then))];
    }

    private static FenceDevice Device(ClusterConfig config, string name) => new(
        name,
        [.. config.Hosts.Where(h => h.Value.Fencing.Any(level => level.Plugs.Any(plug => plug.Device == name))).Select(h => h.Key.Value)]);
}
