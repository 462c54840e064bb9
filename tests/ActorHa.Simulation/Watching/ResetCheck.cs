using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>
/// A watchdog resets a host only for the manual's reasons: the host stands still, is being fenced, or has had neither a majority nor the
/// other host's answers for its whole time. A voter that has long been damaged is no excuse.
/// </summary>
internal sealed class ResetCheck(WorldModel world, SimMember host) : ISiteCheck
{
    /// <summary>Seconds: for an election and a write; for a host's disarming; and after which damage is old.</summary>
    private const double FeedsWithin = 8, DisarmsWithin = 20, OldAfter = 120;

    /// <summary>A voter flaps if it has failed so often, and never worked for <see cref="RepairedAfter"/> seconds in between.</summary>
    private const int Flaps = 3, RepairedAfter = 60;

    private readonly SimMember _other = world.OtherHost(host, salt: 0);
    private readonly VoterDamage[] _voters = [.. world.Members.Select(_ => new VoterDamage())];
    private int _resets = host.Watchdog.Resets;
    private ArmedWatchdog? _armed;

    /// <summary>The seconds since the host last stood still, and since it could last feed for <see cref="FeedsWithin"/>.</summary>
    private double _sinceStall, _sinceSupport;

    /// <summary>The seconds for which it has been able to feed, and to disarm beside an old damage.</summary>
    private double _supportedFor, _couldDisarmFor;

    /// <summary>The hosts' agents when they last had a majority. Only those can feed on each other's answers.</summary>
    private (DecisionEngine? Own, DecisionEngine? Other) _agents;

    private DecisionEngine? _watcher;
    private bool _wasIsolated;

    public void Look()
    {
        if (host.Watchdog.Resets > _resets) Judge();
        _resets = host.Watchdog.Resets;

        var state = world.Journal.State.Host(host.Name);
        _armed = state.Watchdog;
        var works = host is { HasWorkingAgent: true, Watchdog.Refuses: false }
            && state is { IsLiving: true, IsClosed: false, WatchdogDrill: null }
            && state.Boot == host.Machine.Boot;
        _sinceStall = works ? _sinceStall + SiteWatch.Step : 0;
        _supportedFor = works && HasSupport() ? _supportedFor + SiteWatch.Step : 0;
        _sinceSupport = _supportedFor >= FeedsWithin ? 0 : _sinceSupport + SiteWatch.Step;
        _wasIsolated = !world.HasLink(host);
        FollowVoters(works);
    }

    private void Judge()
    {
        if (_armed is not { } armed || _sinceStall < (armed.FeedFor + armed.Timeout).TotalSeconds + FeedsWithin) return;
        if (_sinceSupport < armed.FeedFor.TotalSeconds)
            Breach($"only {_sinceSupport} s after it had a majority, or the other host's answers");
        if (_couldDisarmFor > DisarmsWithin && !_wasIsolated) Breach("because a voter has been damaged for over two minutes");
    }

    private bool HasSupport()
    {
        var agents = (host.Mind, _other.Mind);
        if (world.CanRecord(host))
        {
            _agents = agents;
            return true;
        }

        var hearEachOther = world.Carries(host, _other) && world.Carries(_other, host) && !world.Network.AnyTrouble;
        var isEchoAccepted = _armed is { OtherHosts.IsEmpty: false } && agents == _agents && _other.HasWorkingAgent;
        return hearEachOther && isEchoAccepted && host.Mind!.Newest == _other.Mind!.Newest;
    }

    private void FollowVoters(bool works)
    {
        // A new agent has not seen the earlier failures.
        if (_watcher != host.Mind) Array.ForEach(_voters, voter => voter.Forget());
        _watcher = host.Mind;
        foreach (var voter in world.Members) _voters[voter.Number].Note(WatchdogTermsCheck.IsSoundVoter(world, host, voter));

        var sound = _voters.Count(voter => voter.IsSound);
        var couldWrite = works && sound > 1 && world.Journal.UnknownRate == 0 && host.Mind!.View.Quorate;
        if (!_voters.Any(voter => voter.IsOld) || _wasIsolated) _couldDisarmFor = 0;
        else if (couldWrite) _couldDisarmFor += SiteWatch.Step;
    }

    private void Breach(string when) => world.Audit.Breach("I3", $"the watchdog of {host.Name} resets it {when}");

    private sealed class VoterDamage
    {
        private double _age, _soundFor = RepairedAfter, _downFor;
        private int _failures;

        public bool IsSound => _downFor == 0;

        public bool IsOld => _downFor > OldAfter || (_failures >= Flaps && _age > OldAfter);

        public void Forget() => (_age, _failures, _downFor) = (0, 0, 0);

        public void Note(bool isSound)
        {
            // A failure counts once it has outlasted a round of probes.
            (_soundFor, _downFor) = isSound ? (_soundFor + SiteWatch.Step, 0.0) : (0.0, _downFor + SiteWatch.Step);
            if (_downFor == FeedsWithin) _failures++;
            _age += SiteWatch.Step;
            if (_soundFor >= RepairedAfter) Forget();
        }
    }
}
