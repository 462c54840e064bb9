using System.Collections.Immutable;
using ActorHa.Agent.Composition;
using ActorHa.Agent.History;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Builds the answer to <c>actorha status</c> from the decision loop's state.</summary>
/// <param name="who">This member.</param>
/// <param name="readModel">The decision loop's published state.</param>
/// <param name="beats">Returns the heartbeat counters.</param>
/// <param name="alarms">Returns the active alarms.</param>
/// <param name="history">Describes the state of the history database.</param>
public sealed class StatusBuilder(
    MemberIdentity who,
    ClusterReadModel readModel,
    Func<HeartbeatCounters> beats,
    Func<DecisionSnapshot, IEnumerable<AlarmDto>> alarms,
    HistoryStatusMapper? history = null)
{
    /// <summary>An agent that has not recorded its start after this time is no longer called starting.</summary>
    private static readonly TimeSpan StartsWithin = TimeSpan.FromSeconds(30);

    /// <summary>For how long this agent has been running.</summary>
    public Func<TimeSpan> Uptime { get; init; } = () => TimeSpan.MaxValue;

    /// <summary>Whether the agent has not yet recorded its start, and knows nothing that would prevent that.</summary>
    public bool IsStarting =>
        !readModel.HasStarted && Uptime() < StartsWithin && (readModel.Now?.ReadOnly ?? WhyExcluded() ?? WhyNobodyAnswers()) is null;

    /// <summary>A known reason why etcd cannot be reached, such as an expired certificate; otherwise null.</summary>
    public Func<string?> WhyNobodyAnswers { get; init; } = () => null;

    /// <summary>See <see cref="AgentDrivers.WhyExcluded"/>.</summary>
    public Func<string?> WhyExcluded { get; init; } = () => null;

    /// <summary>For each peer of this member's own file, whether its heartbeats arrive or its etcd answers.</summary>
    public Func<IReadOnlyDictionary<MemberName, bool>> Reached { get; init; } = () => ImmutableDictionary<MemberName, bool>.Empty;

    /// <summary>Whether no etcd member answers, and one has shown another CA.</summary>
    public Func<bool> IsRevoked { get; init; } = () => false;

    /// <summary>The state of Proxmox VE's quorum, as a host reports it.</summary>
    public Func<MemberName, string?> ProxmoxQuorumOn { get; init; } = _ => null;

    /// <summary>The metrics of each member's etcd.</summary>
    public Func<IReadOnlyDictionary<MemberName, StoreFigures>> Stores { get; init; } =
        () => ImmutableDictionary<MemberName, StoreFigures>.Empty;

    /// <summary>Whether a host says that a VM's guest is paused there.</summary>
    public Func<MemberName, VmName, bool> IsPaused { get; init; } = (_, _) => false;

    /// <summary>Returns a migration's progress, as its source host reports it.</summary>
    public Func<MemberName, VmName, int?> CopiedPercent { get; init; } = (_, _) => null;

    /// <summary>The newest snapshot that a host has of a replicated VM.</summary>
    public Func<MemberName, VmName, ReplicaSnapshot?> SnapshotOn { get; init; } = (_, _) => null;

    /// <summary>The guests that may be down, while the journal has not been read.</summary>
    public Func<IReadOnlyList<string>> LastKnownGuests { get; init; } = () => [];

    /// <summary>Why another member's check of this host's fence devices has failed; null = none has.</summary>
    public Func<string?> OwnFenceFault { get; init; } = () => null;

    /// <summary>Builds the current status.</summary>
    public StatusDto Build()
    {
        // This is read first, so that the state from before the start never counts as current.
        var isStarting = IsStarting;
        if (readModel.Now is not { } now) return Unread() with { Starting = isStarting };
        var (s, v) = (now.State, now.View);
        var waits = now.Refusals.Where(r => !r.Alarm).Select(r => new RefusalDto(r.Subject, SecretOptions.WithoutDiskLogins(r.Because)));
        var answers = GuestAnswers.Of(s, v, now.Refusals);
        var vms = answers.Select(new VmStatusMapper(s, v, readModel) { CopiedPercent = CopiedPercent }.Of).Select(WithPause);
        var exclusion = Exclusion.Of(now, WhyExcluded(), IsRevoked());
        var reached = Reached();
        var advisesRecovery = (now.ReadOnly, exclusion) is (null, null)
            && LostMajority.AdvisesRecovery(s, v, reached.Keys.Where(peer => reached[peer]));
        var members = new MemberStatusMapper(s, v, readModel, Stores()) { ProxmoxQuorumOn = ProxmoxQuorumOn, OwnFault = OwnFenceFault() };
        var status = new StatusDto(
            Cluster: s.ConfigNumber == 0 ? who.Cluster : s.Config.Name,
            Member: who.Name.Value,
            Role: Role,
            Quorate: v.Quorate,
            QuorateDetail: WhyQuorate(v, exclusion),
            Lineage: now.Head.Lineage,
            Index: now.Head.Index,
            ConfigNumber: s.ConfigNumber,
            Maintenance: MaintenanceOf(s, v),
            Alarms: [.. alarms(now)],
            Refusals: [.. waits, .. history?.Refusals(now.Head.Index) ?? []],
            Members: [.. members.All],
            Vms: [.. vms.Select(new ReplicationStatusMapper(s, v, SnapshotOn).Add)],
            Beats: Beats(beats()))
        {
            Starting = isStarting,
            Observing = s.IsObserving,
            Stopped = s.IsStopped,
            RecoveryAdvice = advisesRecovery ? LastHost.Advice : null,
            ProposedSuspectAfterMs = (long?)SilenceRules.Proposal(s)?.TotalMilliseconds,
            SilenceWarning = SilenceRules.Warning(s),
            Links = v.Links.Paths.IsEmpty ? null : [.. v.Links.Paths.Select(path => Link(path, v.Links))],
            GivingBack = s.Observation is { } o ? [.. s.Config.Hosts.Keys.Where(o.IsGivingBack).Select(host => host.Value)] : null,
        };
        var down = new DownGuestList(answers, status.Vms);
        if (SituationMapper.Of(now, readModel, status, down, exclusion, reached, LastKnownGuests()) is not { } situation) return status;
        var marked = status.Alarms.Select(alarm => alarm with { Folded = situation.Explains(alarm) });
        return status with { Situation = situation, Alarms = [.. marked] };
    }

    /// <summary>Marks a paused VM. Its state stays "active", and its reason names the pause.</summary>
    private VmDto WithPause(VmDto vm)
    {
        if (vm is not { State: Ports.Api.VmState.Active, Host: { } host } || !IsPaused(new(host), new(vm.Name))) return vm;
        return vm with { Paused = true, Reason = "its guest is paused" + (vm.Reason.Length > 0 ? $"; {vm.Reason}" : "") };
    }

    private static LinkDto Link(LinkPath path, LinkView links) =>
        new(path.Link, path.Peer.Value, path.IsHeard, InUse: links.Routes.GetValueOrDefault(path.Peer, LinkConfig.Main) == path.Link);

    private MaintenanceDto MaintenanceOf(ClusterState s, View v)
    {
        if (s.Maintenance is not { } maintenance) return new(false);
        List<string> armed = [.. WatchdogProtection.ArmedAndRunning(s, v).Select(host => host.Value)];
        return new(true, readModel.EndOf(maintenance)) { ArmedHosts = armed.Count > 0 ? armed : null };
    }

    private StatusDto Unread() =>
        new(who.Cluster, who.Name.Value, Role, false, WhyExcluded() ?? "the journal has not been read yet",
            0, 0, 0, new MaintenanceDto(false), [], [], [], []);

    private string WhyQuorate(View v, Exclusion? exclusion)
    {
        if (v.Quorate) return "a majority accepts our writes";
        if (exclusion is not null) return exclusion.Reason;
        if (v.NotQuorateSince is null) return "a majority accepts our writes, but our reads of the journal are stale";
        if (v.Full) return "etcd is full and rejects writes";
        var why = WhyNobodyAnswers() ?? v.VotersSay;
        return "no recent write was accepted" + (why.Length > 0 ? $": {why}" : "");
    }

    private static BeatsDto Beats(HeartbeatCounters c) =>
        new(c.Sent, c.Late, c.Heard, c.Refused.ToDictionary(r => r.Key.ToString(), r => r.Value));

    private string Role => who.IsHost ? "host" : "witness";
}
