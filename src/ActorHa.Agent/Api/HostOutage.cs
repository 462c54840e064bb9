using ActorHa.Agent.Quorum;
using ActorHa.Core;

namespace ActorHa.Agent.Api;

/// <summary>Why a host is away, from the state and the newest entries of the journal.</summary>
internal sealed class HostOutage(ClusterState s, View v, ClusterReadModel readModel, MemberName host)
{
    /// <summary>After this time, a host that was taken away on purpose is missed like any other.</summary>
    public static readonly TimeSpan PlannedFor = TimeSpan.FromMinutes(20);

    private readonly HostState _state = s.Host(host);

    /// <summary>Whether a person has taken the host away a short while ago: by a drill, a power-off, or a shutdown in standby.</summary>
    public bool IsPlanned
    {
        get
        {
            if (_state is { Drill: not null } or { WatchdogDrill: not null }) return true;
            if (_state is { Leaving: true, Standby: not null }) return v.Now - v.Peer(host).HeardAt < PlannedFor;
            var isOffOrJoining = _state is { LastFenced: > 0, IsFit: false, IsClosed: false };
            return isOffOrJoining && v.SinceLearned(_state.LastFenced) < PlannedFor && LastRequest()?.Event.Reason.IsByPerson() == true;
        }
    }

    /// <summary>Why the host was fenced, as in "pve1 lost power".</summary>
    public string Cause => LastRequest() is var (entry, request)
        ? Describe(host, request.Reason, wasOff: entry.Events.Any(e => e is FenceSwitching))
        : $"{host} was fenced";

    /// <summary>The failover that its last fence began; null if that is no longer among the newest entries.</summary>
    public PastFailover? Failover =>
        Newest.LastOrDefault(ProvesHostOff) is { } proof ? PastFailover.Read(proof, Newest, s.Config.Timers) : null;

    private IReadOnlyList<JournalEntry> Newest => readModel.NewestEntries();

    public static string Describe(MemberName host, FenceReason reason, bool wasOff) => reason switch
    {
        FenceReason.Operator or FenceReason.Drill => $"{host} was powered off by an operator",
        FenceReason.LostStorage => $"{host} lost its storage and was fenced",
        FenceReason.Isolation => $"{host} lost its guests' link and was fenced",
        _ when wasOff => $"{host} lost power",
        _ => $"{host} stopped responding and was fenced",
    };

    private (JournalEntry Entry, FenceRequested Event)? LastRequest()
    {
        foreach (var entry in Newest.Reverse())
            if (entry.Events.OfType<FenceRequested>().FirstOrDefault(e => e.Host == host) is { } request) return (entry, request);
        return null;
    }

    private bool ProvesHostOff(JournalEntry entry) => entry.Events.OfType<HostFenced>().Any(fenced => fenced.Host == host);
}
