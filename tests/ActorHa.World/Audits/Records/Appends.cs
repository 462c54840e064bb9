using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What each agent has written to the journal, and what those entries permit it to do.</summary>
internal sealed class Appends(WorldModel world) : AuditPart(world)
{
    /// <summary>Each member's newest append, and when it was last sent by that member's clock.</summary>
    private readonly Dictionary<SimMember, (long Index, Instant At)> _sent = [];
    private readonly Dictionary<SimMember, Instant> _decidedAt = [];
    private readonly Dictionary<SimMember, Instant> _acceptedAt = [];
    private readonly HashSet<(SimMember Member, int Agent, long Index)> _acknowledged = [];
    private Dictionary<(long Index, string Subject), (MemberName Who, Epoch Epoch)> _permissions = [], _lostPermissions = [];

    /// <summary>When the journal last lost entries; null = never.</summary>
    public Instant? LostAt { get; private set; }

    /// <summary>When its newest append was first sent. One that nobody answers is sent again as it was.</summary>
    public Instant DecidedAt(SimMember by) => _decidedAt.GetValueOrDefault(by);

    /// <summary>How long ago, by its own clock, it sent the newest write that it knows a majority to have accepted.</summary>
    public TimeSpan SinceAccepted(SimMember by) => by.Machine.Now - _acceptedAt.GetValueOrDefault(by);

    public bool IsRepeated(SimMember by, long index) => _sent.GetValueOrDefault(by).Index == index;

    /// <summary>Whether this very agent process has written that entry, and has heard that it was committed.</summary>
    public bool IsAcknowledged(SimMember by, long index) => _acknowledged.Contains((by, by.Life, index));

    /// <summary>Whether that entry permits this member to start that VM, or to switch that host.</summary>
    public bool Permits(SimMember by, long index, string subject, Epoch? epoch = null)
    {
        if (_permissions.TryGetValue((index, subject), out var permission)) return Matches(permission);
        if (!_lostPermissions.TryGetValue((index, subject), out var lost) || !Matches(lost)) return false;
        // An agent that was only paused can find out, and must (decision 0034).
        var cannotKnow = by.MindStuck && by.SeenIn(World.Journal.Line) == 0;
        return Exempt(Exemption.StalledSinceRestore, cannotKnow && Now - LostAt < State.Config.Timers.SetLifetime);

        bool Matches((MemberName Who, Epoch Epoch) given) => given.Who == by.Name && (epoch is null || given.Epoch == epoch);
    }

    public void Sent(SimMember by, long index)
    {
        if (!IsRepeated(by, index)) _decidedAt[by] = Now;
        _sent[by] = (index, by.Machine.Now);
    }

    /// <summary>This agent has heard that its append was committed.</summary>
    public void Acknowledged(SimMember by)
    {
        var (index, at) = _sent.GetValueOrDefault(by);
        _acknowledged.Add((by, by.Life, index));
        Accepted(by, at);
    }

    /// <summary>A majority has accepted a write that was sent at that time, and the member knows it.</summary>
    public void Accepted(SimMember by, Instant sent)
    {
        if (sent > _acceptedAt.GetValueOrDefault(by)) _acceptedAt[by] = sent;
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case VmStarting start: _permissions[(entry.Index, start.Vm.Value)] = (entry.Who, start.Epoch); break;
            case FenceSwitching off: _permissions[(entry.Index, off.Host.Value)] = (entry.Who, off.Request); break;
            case PowerOnOrdered on: _permissions[(entry.Index, on.Host.Value)] = (entry.Who, Epoch.None); break;
        }
    }

    internal override void OnEntriesLost() => (_lostPermissions, _permissions, LostAt) = (_permissions, [], Now);
}
