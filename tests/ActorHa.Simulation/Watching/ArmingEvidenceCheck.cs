using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>A host arms only on what its agent can have seen: a cable that works, voters that do not flap, and room in etcd.</summary>
internal sealed class ArmingEvidenceCheck(WorldModel world, SimMember host, bool hasCable) : ISiteCheck
{
    /// <summary>Seconds: for two probes; after which a voter that has flapped is trusted; to notice that etcd is nearly full.</summary>
    private const double SeenWithin = 11, TrustedAfter = 110, NoticedWithin = 30;

    private readonly SimMember _other = world.OtherHost(host, salt: 0);
    private readonly Relapses[] _voters = [.. world.Members.Select(_ => new Relapses())];
    private DecisionEngine? _agent = host.Mind;
    private bool _hasHadCable = true;
    private double _nearlyFullFor;

    public void Read(JournalEntry entry)
    {
        if (entry.Events.OfType<WatchdogArmed>().FirstOrDefault(armed => armed.Host == host.Name) is not { } arming) return;
        if (_agent != host.Mind) return;

        if (hasCable && !_hasHadCable && arming.FeedFor < WatchdogTermsCheck.LongFeeding) Breach("relies on a cable that it has never had");
        if (_voters.Any(voter => voter.Count >= 2)) Breach("arms beside a voter that keeps failing");
    }

    public void Look()
    {
        if (_agent != host.Mind) (_agent, _hasHadCable) = (host.Mind, false);
        _hasHadCable |= world.Network.Passes(_other, host, Network.Second);
        foreach (var voter in world.Members)
        {
            if (host.HasWorkingAgent) _voters[voter.Number].Note(WatchdogTermsCheck.IsSoundVoter(world, host, voter), _agent);
            else _voters[voter.Number] = new();
        }

        var state = world.Journal.State.Host(host.Name);
        var isArmed = state is { Watchdog: not null, IsLiving: true, IsClosed: false } && state.Boot == host.Machine.Boot;
        var couldDisarm = isArmed && world.CanRecord(host) && world.Journal.Room.WhyScarce.Length > 0;
        _nearlyFullFor = couldDisarm ? _nearlyFullFor + SiteWatch.Step : 0;
        if (_nearlyFullFor > NoticedWithin) Breach("stays armed while etcd is nearly full");
    }

    private void Breach(string what) => world.Audit.Breach("I3", $"{host.Name} {what}");

    /// <summary>How often one agent must have seen a voter work and then fail.</summary>
    private sealed class Relapses
    {
        private DecisionEngine? _seenBy;
        private double _soundFor, _downFor, _sinceOutage;
        private bool _hasWorked;

        public int Count { get; private set; }

        public void Note(bool isSound, DecisionEngine? agent)
        {
            if (_seenBy != agent) (_seenBy, _soundFor, _downFor, _hasWorked, Count) = (agent, 0, 0, false, 0);
            (_soundFor, _downFor) = isSound ? (_soundFor + SiteWatch.Step, 0.0) : (0.0, _downFor + SiteWatch.Step);
            _hasWorked |= _soundFor >= SeenWithin;

            // A shorter outage may fall between two probes.
            _sinceOutage = _downFor < SeenWithin ? _sinceOutage + SiteWatch.Step : 0;
            if (_sinceOutage >= TrustedAfter) Count = 0;
            if (!_hasWorked || _downFor < SeenWithin) return;

            _hasWorked = false;
            Count++;
        }
    }
}
