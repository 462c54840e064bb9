using ActorHa.Agent.Os;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Says how each member does, and whether a host's fencing can be relied on.</summary>
/// <param name="s">The committed state.</param>
/// <param name="v">This member's view.</param>
/// <param name="readModel">Provides the times and reasons of entries.</param>
/// <param name="stores">The metrics of each member's etcd.</param>
internal sealed class MemberStatusMapper(
    ClusterState s, View v, ClusterReadModel readModel, IReadOnlyDictionary<MemberName, StoreFigures> stores)
{
    /// <summary>The state of Proxmox VE's quorum, as a host reports it.</summary>
    public Func<MemberName, string?> ProxmoxQuorumOn { get; init; } = _ => null;

    /// <summary>Hosts and witnesses, by name.</summary>
    public IEnumerable<MemberDto> All => s.Config.Hosts.Keys.Concat(s.Config.Witnesses).Order().Select(Of);

    /// <summary>The API's name for a verdict.</summary>
    public static string Say(Verdict verdict) => verdict switch
    {
        Verdict.PoweredOff => "powered-off",
        Verdict.AgentSilent => "agent-silent",
        Verdict.Unheard or Verdict.Looking => "unknown",
        _ => verdict.ToString().ToLowerInvariant(),
    };

    /// <summary>No host checks its own fence devices, so this is what another member has found.</summary>
    public string? OwnFault { get; init; }

    private MemberDto Of(MemberName name)
    {
        var h = s.Host(name);
        var config = s.Config.Hosts.GetValueOrDefault(name);
        var isHost = config is not null;
        var peer = v.Peer(name);
        var self = name == v.Self;
        var heardConfig = peer.EverHeard ? peer.ConfigNumber : (long?)null;
        return new MemberDto(
            Name: name.Value,
            Role: isHost ? "host" : "witness",
            Verdict: self ? "alive" : Say(peer.Verdict),
            Incarnation: h.Joined.Number,
            Admitted: isHost && h.IsFit,
            Closed: h.IsClosed,
            Leaving: h.Leaving,
            Protection: isHost ? Protection(name, h) : null,
            ConfigNumber: self ? s.ConfigNumber : heardConfig,
            BeatAgeMs: self ? null : MonotonicClock.System.AgeMs(peer.HeardAt),
            MemoryUsedMb: isHost ? HostCapacity.MemoryUsed(Trial.Of(s), name) : 0,
            MemoryTotalMb: config?.MemoryMb ?? 0,
            Fences: h.Fences,
            Standby: h.Standby,
            SyncMs: stores.TryGetValue(name, out var store) ? Math.Round(store.Sync.TotalMilliseconds, 1) : null,
            Off: isHost && !h.IsLiving && h.Joined > Incarnation.None,
            FenceRequest: FenceRequest(h))
        {
            Excluded = LostMembers.Of(s).Contains(name),
            Unmanaged = Unmanaged(name) is { Count: > 0 } guests ? guests : null,
            ProxmoxQuorum = self || peer.IsHeard ? ProxmoxQuorumOn(name) : null,
        };
    }

    private FenceRequestDto? FenceRequest(HostState h)
    {
        var request = FenceRequestStatusMapper.Of(h, readModel.When);
        if (request is null || v.Quorate) return request;
        return request with { Detail = $"its fence is open, and {v.Self} takes no part in it without a majority" };
    }

    private List<UnmanagedGuestDto> Unmanaged(MemberName host) =>
    [
        .. HostInventory.Unmanaged(s, host)
            .Select(g => new UnmanagedGuestDto(g.Driver, g.Id, g.Name, g.IsRunning) { Ignored = NewGuests.IsIgnored(s.Config, g) }),
    ];

    private ProtectionDto Protection(MemberName host, HostState h)
    {
        var watchdog = WatchdogStatusMapper.Of(s, host, readModel.When);
        var levels = FenceLevelMapper.Of(s, host);
        var proof = FenceLevelMapper.ProvenOffBy(s, host, levels, readModel);
        if (watchdog is { IsOnlyFence: true })
            return WatchdogStatusMapper.Alone(s, v, host, watchdog) with { Levels = levels, ProvenOffBy = proof };
        var check = v.Protections.GetValueOrDefault(host);
        var failed = FenceRequestStatusMapper.FailureOf(h, readModel) is { } failure ? $"it could not be powered off: {failure}" : null;
        var fault = FenceReadiness.WhyNot(s, v, host, host == v.Self ? failed ?? OwnFault : failed) ?? "";
        // A check from before the fence has read the power as on.
        var isOutdated = !h.IsLiving && v.Now - check?.At > v.SinceLearned(h.LastFenced);
        var checkedAs = isOutdated ? "the host is proven off" : check?.Detail ?? "armed";
        var detail = fault.Length > 0 ? fault : checkedAs;
        return new ProtectionDto(
            Ready: fault.Length == 0,
            Detail: detail + Watchdog(host, h),
            AgeMs: MonotonicClock.System.AgeMs(check?.At),
            ProvenAgeMs: MonotonicClock.System.AgeMs(check?.ReadyAt),
            RoundTripMs: (long?)check?.RoundTrip?.TotalMilliseconds,
            Switched: h.LastFenced > 0 ? readModel.When(h.LastFenced) : null,
            Drill: h.Drilled is { } drill ? Say(drill) : null)
        {
            Watchdog = watchdog,
            IsDrilled = levels.Count > 0 && levels.TrueForAll(level => level.IsDrilled),
            Levels = levels,
            ProvenOffBy = proof,
        };
    }

    private string Say(DrillResult drill)
    {
        var when = readModel.When(drill.Index) is { } at ? $", {at.UtcDateTime:yyyy-MM-dd HH:mm}Z" : "";
        return drill.Grade.ToString().ToLowerInvariant() + when;
    }

    private string Watchdog(MemberName host, HostState h)
    {
        if (s.Config.Hosts[host].Watchdog is null) return "";
        if (WatchdogProtection.WhyNot(s, host) is { } why) return $"; {why}";
        return h.Watchdog is { } armed ? $"; watchdog armed, {armed.Timeout.TotalSeconds:0} s" : "; watchdog not armed: no VM is there";
    }
}
