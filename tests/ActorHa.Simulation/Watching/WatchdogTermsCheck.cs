using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>
/// Checks the promises of one host's watchdog themselves, so that a run need not meet the accident that a broken promise allows.
/// </summary>
internal sealed class WatchdogTermsCheck : ISiteCheck
{
    /// <summary>The seconds after which a host must have noticed that a voter is damaged, and that its cable is dead.</summary>
    private const int VoterNoticedWithin = 30, CableNoticedWithin = 70;

    /// <summary>The seconds that a host needs to record other terms, if it can write.</summary>
    private const int RecordsWithin = 20;

    /// <summary>The <c>feed-for</c> of a host with one link.</summary>
    public static readonly TimeSpan LongFeeding = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan SlowSync = TimeSpan.FromSeconds(5);

    private readonly WorldModel _world;
    private readonly SimMember _host;
    private readonly SimMember _other;
    private readonly bool _hasCable;

    /// <summary>Until when the host's last order let it feed, by the world's clock.</summary>
    private Instant? _mayFeedUntil;

    /// <summary>The seconds for which each of these has lasted without a break.</summary>
    private double _withoutCable, _ableToRecord, _inMaintenance;
    private readonly double[] _withoutVoter;

    private long? _arming;

    public WatchdogTermsCheck(WorldModel world, SimMember host, bool hasCable)
    {
        (_world, _host, _other, _hasCable) = (world, host, world.OtherHost(host, salt: 0), hasCable);
        _withoutVoter = new double[world.Size];
        _arming = world.Journal.State.Host(host.Name).Watchdog?.Index;
        host.Gate += NoteOrder;
        _other.Gate += CheckProof;
    }

    /// <summary>Whether a host reaches a voter's etcd, and that is quick enough to record a takeover.</summary>
    public static bool IsSoundVoter(WorldModel world, SimMember host, SimMember voter) =>
        voter is { EtcdUp: true, IsUp: true }
        && (voter == host || world.Network.Linked(host, voter))
        && world.Journal.SyncTimeOf(voter) < SlowSync;

    private bool NoteOrder(QuorumEffect effect)
    {
        if (effect is not HoldWatchdog { Order: var order }) return true;
        var now = _world.Time.Now;
        if (order.Mode == WatchdogMode.Feed && HasReadARequest()) Breach("feeds its watchdog although it has read a request against it");
        if (order.Mode == WatchdogMode.Feed) _mayFeedUntil = now + (order.Until - _host.Machine.Now);
        else if (order.Mode != WatchdogMode.Leave && !(_mayFeedUntil < now)) _mayFeedUntil = now;
        return true;
    }

    private bool HasReadARequest()
    {
        var state = _world.Journal.State.Host(_host.Name);
        var isUndisputed = state.Request is { } request && request.Phase(state) != FencePhase.Disputed;
        return isUndisputed && _host.Mind?.Head.Index == _world.Journal.State.Index;
    }

    /// <summary>A host may stall for one timeout before its last feeding, and its timer then runs for another.</summary>
    private bool CheckProof(QuorumEffect effect)
    {
        if (effect is not SendAppend append) return true;
        if (_other.Mind?.State.Host(_host.Name) is not { Request: not null, Watchdog: { } armed }) return true;
        var isProof = JournalCodec.Decode(append.Bytes.Span).Command == "watchdog-expired";
        if (isProof && _world.Time.Now - _mayFeedUntil < armed.Timeout * 2) Breach("is proven off while it could still run");
        return true;
    }

    public void Look()
    {
        var state = _world.Journal.State.Host(_host.Name);
        var armed = state.Boot == _host.Machine.Boot ? state.Watchdog : null;
        foreach (var voter in _world.Members)
        {
            var wasUpSinceLastLook = !voter.IsUp && (_world.Time.Now - voter.LastSignAt).TotalSeconds <= SiteWatch.Step;
            var isMissing = !IsSoundVoter(_world, _host, voter) && !IsIsolated() && !wasUpSinceLastLook;
            _withoutVoter[voter.Number] = isMissing ? _withoutVoter[voter.Number] + SiteWatch.Step : 0;
        }
        _withoutCable = _hasCable && IsCableSeenDead() ? _withoutCable + SiteWatch.Step : 0;
        _ableToRecord = state is { IsLiving: true, IsClosed: false } && CanRecord() ? _ableToRecord + SiteWatch.Step : 0;
        _inMaintenance = IsIdleInMaintenance() ? _inMaintenance + SiteWatch.Step : 0;
        var isNew = armed?.Index != _arming;
        _arming = armed?.Index;
        if (armed is null) return;

        if (_mayFeedUntil - _world.Time.Now > armed.FeedFor * 1.01) Breach("may feed for longer than its recorded feed-for");
        var couldHaveChosen = isNew || _ableToRecord > RecordsWithin;
        if (couldHaveChosen && _withoutVoter.Max() > VoterNoticedWithin) Breach("is armed without a spare voter");
        if (couldHaveChosen && _withoutCable > CableNoticedWithin && armed.FeedFor < LongFeeding)
            Breach("has the short times without its cable");
        if (Math.Min(_inMaintenance, _ableToRecord) > RecordsWithin) Breach("is armed in maintenance");
    }

    /// <summary>A start or a migration that has begun needs the watchdog until it is over.</summary>
    private bool IsIdleInMaintenance() =>
        _world.Journal.State is { Maintenance: not null } s
        && s.Vms.Keys.All(vm => s.OperationOf(vm) is null && s.PhaseOf(vm) != VmPhase.Starting);

    /// <summary>Its reset may be what frees its guests.</summary>
    private bool IsIsolated() => _world.Members.Remove(_host)
        .All(member => member.Mind is null || !_world.Network.Passes(member, _host) || !_world.Network.Passes(_host, member));

    /// <summary>A host that is not heard at all says nothing about the cable.</summary>
    private bool IsCableSeenDead() =>
        !_world.Network.Passes(_other, _host, Network.Second)
        && _world.Network.Passes(_other, _host)
        && !_host.Deaf
        && _world.Hosts.All(host => host is { Mind: not null, Machine.Runs: true });

    private bool CanRecord() =>
        _host is { Mind: { View.Quorate: true, ReadOnly: null }, Machine.Runs: true, MindStuck: false }
        && _world.Journal.UnknownRate == 0;

    private void Breach(string what) => _world.Audit.Breach("I3", $"{_host.Name} {what}");
}
