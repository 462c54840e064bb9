using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// The one definition of "down". The status, the headline, the dashboard, the metrics and the notifications print its answers; no rule
/// asks it. Without a majority the journal stands still, so the answers then rest on the heartbeats and on this host's own processes.
/// </summary>
public sealed class GuestAnswers
{
    private readonly ClusterState _s;
    private readonly View _v;
    private readonly ILookup<string, Refusal> _refusals;
    private readonly Dictionary<MemberName, string?> _whyHostIsStuck;
    private readonly bool _mayGetAHost;

    private GuestAnswers(ClusterState s, View v, IReadOnlyList<Refusal> refusals)
    {
        (_s, _v, _refusals) = (s, v, refusals.ToLookup(refusal => refusal.Subject));
        _whyHostIsStuck = s.Config.Hosts.Keys.ToDictionary(host => host, host => DownGuests.WhyStuck(s, v, refusals, host));
        _mayGetAHost = DownGuests.MayGetAHost(s, v, refusals);
    }

    /// <summary>The answer for each configured guest.</summary>
    /// <param name="s">The last state that this member has read.</param>
    /// <param name="v">Its view.</param>
    /// <param name="refusals">What the rules say for these two.</param>
    public static ImmutableArray<GuestAnswer> Of(ClusterState s, View v, IReadOnlyList<Refusal> refusals) =>
        [.. s.Config.Vms.Keys.Select(new GuestAnswers(s, v, refusals).Of)];

    private GuestAnswer Of(VmName vm)
    {
        if (_s.IsObserving) return Observed(vm);
        if (Outage(vm) is not var (answer, lasts)) return new(vm, GuestCondition.Runs);
        if (!_s.Vm(vm).Wanted || _s.IsStopped) return new(vm, GuestCondition.Stopped);
        if (!_v.Quorate) return WithoutMajority(answer, lasts);
        if (WhyStuck(answer, lasts) is not { } why) return answer;
        return answer with { Condition = GuestCondition.NeedsPerson, Because = why };
    }

    private GuestAnswer Observed(VmName vm)
    {
        if (Trial.HostOf(_s, vm) is not { } host) return new(vm, GuestCondition.Stopped);
        if (!DownGuests.IsMissing(_v, host)) return new(vm, GuestCondition.Runs);
        return OnMissingHost(vm, host) with { Condition = GuestCondition.NeedsPerson };
    }

    /// <summary>Why the guest does not serve its users, and for how long this member has known that; null = it serves them.</summary>
    private (GuestAnswer Answer, TimeSpan Lasts)? Outage(VmName vm)
    {
        var state = _s.Vm(vm);
        if (!_s.IsOwned(vm)) return Recorded(vm, state.Since);

        var host = state.Owner!.Host;
        if (DownGuests.IsMissing(_v, host)) return (OnMissingHost(vm, host), DownGuests.SilenceOf(_v, host));
        if (IsArriving(vm)) return null;
        if (state.Phase != VmPhase.Active) return Recorded(vm, state.Since);
        if (host == _v.Self && EndedAt(vm) is { } ended) return (Down(vm, $"{vm} has no process on {host}"), _v.Now - ended);
        if (WithoutNetworkFor(host) is { } time && time >= DownGuests.MissingAfter)
            return (Down(vm, $"{host} has lost its guests' network") with { IsUncertain = true }, time);
        return state.Health?.Failure is { } failure ? Recorded(vm, failure.Index) : null;
    }

    private (GuestAnswer Answer, TimeSpan Lasts) Recorded(VmName vm, long entry)
    {
        var alarm = _refusals[vm.Value].FirstOrDefault(refusal => refusal.Kind is AlarmKind.VmWaits or AlarmKind.StorageLost);
        return (Down(vm, alarm?.Because ?? ""), _v.SinceLearned(entry));
    }

    private GuestAnswer OnMissingHost(VmName vm, MemberName host) =>
        Down(vm, $"{host} does not respond") with { LostHost = host, IsUncertain = !DownGuests.HasStopped(_v, host) };

    /// <summary>Between the end of the source's process and the adoption of the target's, nothing is wrong.</summary>
    private bool IsArriving(VmName vm) =>
        _s.OperationOf(vm) is { Migration: { Failure: null, Target: var target } } && (target == _v.Self || _v.Peer(target).IsHeard);

    /// <summary>When an own process ended, if the journal does not say so yet. In maintenance, guests are people's to stop.</summary>
    private Instant? EndedAt(VmName vm)
    {
        if (_s.Host(_v.Self).Boot != _v.Boot) return _v.Started;
        if (_s.Maintenance is not null || _s.OperationOf(vm) is { IsMigration: true }) return null;
        return _v.Vms.GetValueOrDefault(vm) is { IsGone: true } seen ? seen.Since : null;
    }

    private TimeSpan? WithoutNetworkFor(MemberName host)
    {
        if (_s.Host(host).Isolation is { } isolation) return DownGuests.MissingAfter + _v.SinceLearned(isolation.Index);
        if (IsLeavingMainLink(host)) return DownGuests.MissingAfter;
        if (_v.Links.WithoutGuestLink.TryGetValue(host, out var since)) return _v.Now - since;

        var silent = _v.Links.Paths.Where(path => path.Link == _s.Config.Policies.GuestLink && !path.IsHeard);
        // A path that is still heard works in only one direction, which does not show since when.
        if (host == _v.Self) return _v.Links.HasLostGuestLink ? Shortest(silent) ?? DownGuests.MissingAfter : null;

        // A host that has just fallen silent may have lost that link earlier.
        return LostMajority.Answers(_v, host) ? null : Shortest(silent.Where(path => path.Peer == host));

        TimeSpan? Shortest(IEnumerable<LinkPath> paths) => paths.Min(path => (TimeSpan?)(_v.Now - path.Since));
    }

    /// <summary>A witness is not on the link on which a host says that it has lost the main one.</summary>
    private bool IsLeavingMainLink(MemberName host) =>
        !_v.IsHost && !_s.Config.Links.IsEmpty && _s.Config.Policies.GuestLink == LinkConfig.Main && _v.Peer(host).IsNewlyRelayed;

    /// <summary>The others may have a majority without this member, and may run every guest that this boot does not have.</summary>
    private GuestAnswer WithoutMajority(GuestAnswer answer, TimeSpan lasts)
    {
        var isOfThisBoot = _s.Owns(_v.Self, answer.Vm) && _s.Host(_v.Self).Boot == _v.Boot;
        var isUncertain = answer.IsUncertain || !(isOfThisBoot || LostMajority.AreOtherHostsOff(_s, _v));
        var limit = isUncertain ? DownGuests.OverdueAfter : DownGuests.MinAge;
        var isStuck = lasts >= limit && _v.Now - _v.NotQuorateSince >= limit;
        return answer with { Condition = isStuck ? GuestCondition.NeedsPerson : GuestCondition.ComingBack, IsUncertain = isUncertain };
    }

    /// <summary>Why a guest that is down needs a person; null while waiting may help.</summary>
    private string? WhyStuck(GuestAnswer answer, TimeSpan lasts)
    {
        var vm = answer.Vm;
        if (answer.LostHost is { } host) return _whyHostIsStuck.GetValueOrDefault(host);

        // Its host has no network. That is left to the isolation policy first.
        if (answer.IsUncertain) return lasts >= _s.Config.Policies.IsolationLimit + DownGuests.OverdueAfter ? answer.Because : null;
        if (AwaitsItsWrites(vm)) return null;
        if (_refusals[vm.Value].FirstOrDefault(refusal => DownGuests.KeepsDown(_s, _v, refusal, _mayGetAHost)) is { } alarm)
            return alarm.Because;
        if (_s.Maintenance is not null) return lasts >= DownGuests.OverdueAfter ? $"{vm} is not started during maintenance" : null;
        return _s.Vm(vm) is { Active: false, Tries: > 0 } ? $"{vm} has failed on every host, and is being tried again" : null;
    }

    private bool AwaitsItsWrites(VmName vm)
    {
        if (!_s.IsOwned(vm) || _s.Vm(vm).Replication is not { } replication) return false;
        var isElsewhere = !_s.Owns(replication.Source, vm);
        return SourceWait.Lasts(_s, _v, vm) || (isElsewhere && SourceWait.HasJustReturned(_s, _v, replication.Source));
    }

    private static GuestAnswer Down(VmName vm, string because) => new(vm, GuestCondition.ComingBack, because);
}
