using ActorHa.Agent;
using ActorHa.Agent.Api;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Forecasting;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Core.Wire;
using ActorHa.Ports.Api;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>
/// The notifications of one agent process, with the reporter, the headline and the scheduler that ship. It has the alarms of the rules and
/// of silent voters, but not those of the agent's other monitors.
/// </summary>
internal sealed class SimNotifier : TimeProvider
{
    private static readonly HeartbeatCounters NoBeats = new(0, 0, 0, 0, new Dictionary<BeatRefusal, long>());

    private readonly ClusterReadModel _readModel = new();
    private readonly WorldModel _world;
    private readonly LastKnownSite _site;
    private readonly NotificationReporter _reporter;
    private readonly StatusBuilder _status;
    private long _kept;

    /// <param name="world">The world.</param>
    /// <param name="member">A member whose agent runs.</param>
    /// <param name="earlier">That of its previous agent, which has left files.</param>
    public SimNotifier(WorldModel world, SimMember member, SimNotifier? earlier)
    {
        (_world, Member, Agent, Began) = (world, member, member.Mind!, world.Time.Now);
        HeardAt = Began;
        _site = new(stateDirectory: null, _readModel, earlier?._site);
        var who = new MemberIdentity(member.Name, "ppnrw", member.IsHost, member.Machine.Boot, Agent.View.Run, [], "", "0");
        _status = new(who, _readModel, () => NoBeats, _ => Alarms())
        {
            Uptime = () => world.Time.Now - Began,
            Reached = () => world.Members.Remove(member).ToDictionary(peer => peer.Name, peer => member.Senders.Contains(peer.Name)),
            LastKnownGuests = () => _site.GuestsThatMayBeDown(who.Boot),
        };
        _reporter = new(member.Name, _readModel, _site, Alarms, this) { Situation = () => _status.Build().Situation };
        Scheduler = new(who.Cluster, member.Name.Value);
        Scheduler.Learn(earlier?.Scheduler.Told ?? []);
    }

    public SimMember Member { get; }

    public DecisionEngine Agent { get; }

    public NotificationScheduler Scheduler { get; }

    public Instant Began { get; }

    /// <summary>When a sender last answered it.</summary>
    public Instant HeardAt { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    private TimeSpan Now => TimeSpan.FromTicks(_world.Time.Now.Ticks);

    public override long GetTimestamp() => _world.Time.Now.Ticks;

    public override DateTimeOffset GetUtcNow() => _world.Wall;

    /// <summary>The first lines of its status and its dashboard.</summary>
    public StatusHeadline Headline()
    {
        Follow();
        var status = _status.Build();
        var facts = new ForecastFacts([.. _world.Members.Select(member => member.Name)]) { SilentVoters = [.. UnreachedVoters()] };
        return StatusHeadline.Of(status)
            ?? StatusHeadline.Of(status, ForecastMapper.Of(Agent.State, Agent.View, facts, new FailoverTimes(Agent.State.Config, [])));
    }

    /// <summary>Gives its report to its own scheduler and to the sender's.</summary>
    public void Report(SimNotifier? sender)
    {
        Follow();
        var report = _reporter.Report(Scheduler.Told)!;
        Scheduler.Take(report, Now);
        Scheduler.Watch(Now);
        sender?.Scheduler.Take(report, Now);
        sender?.Scheduler.Learn(report.Told);
    }

    /// <summary>The notifications that are due, if it knows a channel.</summary>
    public IReadOnlyList<Notice> Step() =>
        _site.Channels is { Count: > 0 } ? Scheduler.Step(Now, _world.Wall, _reporter.Situation) : [];

    /// <summary>As <c>EtcdHealthMonitor.Unreached</c>, which counts from the last answer, one probe before the first miss.</summary>
    private IEnumerable<MemberName> UnreachedVoters() =>
        from voter in Agent.View.SilentVoters
        where Member.Machine.Now - voter.Value > SilentVoters.AnswersWithin - SilentVoters.ProbeEvery
        select voter.Key;

    /// <summary>Takes over the agent's newest state.</summary>
    private void Follow()
    {
        if (Agent.Head.Index != _kept)
            foreach (var entry in Member.Journal.Entries.Where(entry => entry.Index > _kept && entry.Index <= Agent.Head.Index))
                _readModel.Keep(entry, entry.When);
        _kept = Agent.Head.Index;
        _readModel.Publish(new(Agent.State, Agent.Head, Agent.Newest, Agent.View, Agent.Refusals, Agent.ReadOnly), Agent.HasRead);
    }

    private IEnumerable<AlarmDto> Alarms()
    {
        var now = _readModel.Now!;
        var ofVoters = SilentVoters.Alarms(now.State, now.View)
            .Select(alarm => AlarmKind.EtcdSilent.Raise(alarm.Because, alarm.Voter.Value));
        return RefusalAlarms.Of(now, _readModel).Concat(ofVoters);
    }
}
