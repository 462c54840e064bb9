using ActorHa.Agent.Api;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Forecasting;
using ActorHa.Agent.Guests;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Quorum;
using ActorHa.Cli;
using ActorHa.Core;
using ActorHa.Core.Wire;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using ActorHa.Setup.Checks;
using ActorHa.World;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Dashboard.Tests;

/// <summary>
/// The views of one agent process of a simulated member. The rules, the status, the command line and the notifications are those that
/// ship. A test supplies what the agent's own monitors would find.
/// </summary>
internal sealed class SimulatedViews : TimeProvider, IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorha-views-");
    private readonly ClusterReadModel _readModel = new();
    private readonly WorldModel _world;
    private readonly SimMember _member;
    private readonly LastKnownSite _site;
    private readonly StatusBuilder _status;
    private readonly NotificationOutbox _outbox;
    private readonly NotificationCoordinator _notifications;
    private long _kept;

    public SimulatedViews(WorldModel world, SimMember member, SimulatedViews? earlier)
    {
        (_world, _member, Agent) = (world, member, member.Mind!);
        var who = new MemberIdentity(member.Name, "ppnrw", member.IsHost, member.Machine.Boot, Agent.View.Run, [], "", "0");
        var beats = new HeartbeatCounters(0, 0, 0, 0, new Dictionary<BeatRefusal, long>());
        _site = new(stateDirectory: null, _readModel, earlier?._site);
        _status = new(who, _readModel, () => beats, _ => Alarms())
        {
            LastKnownGuests = () => _site.GuestsThatMayBeDown(who.Boot),
            ProxmoxQuorumOn = host => ProxmoxQuorum.GetValueOrDefault(host.Value),
            Reached = () => world.Members.Remove(member).ToDictionary(peer => peer.Name, peer => member.Senders.Contains(peer.Name)),
        };
        _outbox = new(_folder.FullName, (_, _, _, _) => throw new NotSupportedException("nothing is delivered"), this, NullLogger.Instance);
        var reporter = new NotificationReporter(member.Name, _readModel, _site, Alarms, this)
        {
            Situation = () => _status.Build().Situation,
        };
        _notifications = new(member.Name, "ppnrw", _readModel, _site, reporter, _outbox, this);
    }

    public DecisionEngine Agent { get; }

    /// <summary>The alarms that no rule raises.</summary>
    public List<AlarmDto> OwnAlarms { get; } = [];

    /// <summary>The machine on which the commands run.</summary>
    public LocalMachine Host { get; set; } = new("/nowhere", (program, _) => $"there is no {program}");

    public Dictionary<string, string> ProxmoxQuorum { get; } = [];

    public IReadOnlyList<Notice> Notified => [.. _outbox.Queued.Select(queued => queued.Notice)];

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    private static SiteDto NoReports => new(true, "", [], []);

    public override long GetTimestamp() => _world.Time.Now.Ticks;

    public override DateTimeOffset GetUtcNow() => _world.Wall;

    /// <summary>Takes over the agent's newest state, and lets its notifications have a turn.</summary>
    public void Follow()
    {
        foreach (var entry in _member.Journal.Entries.Where(entry => entry.Index > _kept && entry.Index <= Agent.Head.Index))
            _readModel.Keep(entry, entry.When);
        _kept = Agent.Head.Index;
        var now = new DecisionSnapshot(Agent.State, Agent.Head, Agent.Newest, Agent.View, Agent.Refusals, Agent.ReadOnly);
        _readModel.Publish(now with { IsSuperseded = Agent.IsSuperseded }, Agent.HasRead);
        _notifications.Turn();
    }

    /// <summary>Shows an event that the simulated site cannot cause as the newest entry.</summary>
    public void AddToHistory(Event e)
    {
        var newest = _readModel.NewestEntries()[^1];
        _readModel.Keep(newest with { Index = newest.Index + 1, Events = [e] }, newest.When);
    }

    public DashboardSnapshot Picture()
    {
        var (status, forecast) = (_status.Build(), Forecast());
        var withoutAlarms = new CheckedCluster(status with { Alarms = [] }, NoReports, Agent.State.Config, _world.Wall);
        return new(status, forecast)
        {
            Guests = GuestListMapper.Of(Agent.State, status.Vms, forecast).Guests,
            Findings = ClusterChecks.Run(withoutAlarms),
            Config = Agent.State.Config,
        };
    }

    /// <summary>Runs <c>actorha</c> against the agent's API, at a terminal on which nothing is confirmed.</summary>
    public async Task<(int Code, string Text)> RunAsync(params string[] words)
    {
        var socket = Path.Combine(_folder.FullName, "api");
        await using var server = new ApiServer(socket, "ppnrw", _status, _readModel, new CommandGateway(), NullLoggerFactory.Instance);
        server.MapGet(ApiContract.Site, () => Task.FromResult(NoReports));
        var forecast = Forecast();
        server.MapGet(ApiContract.Forecast, () => Task.FromResult(forecast));
        await server.StartAsync();

        using var output = new StringWriter { NewLine = "\n" };
        var terminal = new Terminal
        {
            Out = output,
            Error = output,
            In = new StringReader("n\n"),
            InputIsTerminal = true,
            Width = 1000,
            Host = Host,
        };
        var code = await new CommandLine(terminal).RunAsync([.. words, "--socket", socket, "--timeout", "5m"], CancellationToken.None);
        return (code, $"{output}");
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private IEnumerable<AlarmDto> Alarms() => RefusalAlarms.Of(_readModel.Now!, _readModel).Concat(OwnAlarms);

    private ForecastDto Forecast()
    {
        var facts = new ForecastFacts([.. _world.Members.Select(member => member.Name)]);
        return ForecastMapper.Of(Agent.State, Agent.View, facts, new FailoverTimes(Agent.State.Config, []));
    }
}
