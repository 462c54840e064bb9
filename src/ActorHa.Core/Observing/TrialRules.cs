using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Asks the fencing rules about the <see cref="Trial"/> state, and records what they would have done.</summary>
internal static class TrialRules
{
    /// <summary>The power-off command, and the two readings that prove it.</summary>
    private const int RequestsOfAProof = 3;

    private static readonly ImmutableArray<Rule> Rules =
        [FenceRules.WithdrawOwn, FenceRules.WithdrawSeen, UnneededFences.End, FenceRules.AuthorisePowerOff, FenceRules.Request];

    /// <summary>The next step of a fence that would happen, or an outage in which none would.</summary>
    public static Decision? Step(ClusterState s, View v, Refusals no)
    {
        var (trial, waits) = (Trial.Of(s), new Refusals());
        foreach (var rule in Rules)
        {
            if (rule(trial, v, waits) is not { Acts: true } would) continue;
            var events = would.Events.SelectMany(e => Translate(s, v, e));
            return new("observe", $"observe mode, nothing is done. Otherwise: {would.Because}", [.. events], would.Evidence);
        }
        foreach (var refusal in waits.All)
            if (IsAFact(refusal.Kind)) no.Add(refusal);
        return Unfenced(s, v, waits.All);
    }

    /// <summary>Alarms that are true in either mode. The others speak of a fence that is not happening.</summary>
    private static bool IsAFact(AlarmKind? kind) =>
        kind is AlarmKind.AgentSilent or AlarmKind.LinkBroken or AlarmKind.Degraded or AlarmKind.DeviceNotBelieved;

    private static Event[] Translate(ClusterState s, View v, Event real) => real switch
    {
        FenceRequested e => [new WouldRequestFence(e.Host, e.Incarnation, e.Asker)],
        FenceWithdrawn e => [new WouldWithdrawFence(e.Request, e.Host, e.By, e.ByAnswer)],
        FenceSwitching e => [new OutageBegan(e.Host, SilenceOf(v, e.Host), ""), new WouldPowerOff(e.Host, FailoverOf(s, v, e.Host))],
        PowerFound => [],
        // The others follow a power-off, with which a trial request ends.
        _ => throw new InvariantException($"observe mode has nothing that stands for {real.GetType().Name}"),
    };

    private static TrialFailover FailoverOf(ClusterState s, View v, MemberName host)
    {
        var trial = Trial.Of(s);
        var usable = Eligibility.UsableHosts(trial, v);
        usable.Remove(host);
        var targets = PlanBuilder.Build(trial.With(host, h => h with { Over = h.Joined }), usable).Placed
            .Where(p => p.Host is not null && trial.Owns(host, p.Vm))
            .ToImmutableSortedDictionary(p => p.Vm, p => p.Host!.Value);
        var roundTrip = v.Protections.GetValueOrDefault(host)?.RoundTrip ?? TimeSpan.Zero;
        var proof = s.Config.Timers.Settle + (roundTrip * RequestsOfAProof);
        return new(SilenceOf(v, host), proof, v.Peer(host).Verdict == Verdict.PoweredOff, targets);
    }

    private static TimeSpan SilenceOf(View v, MemberName host) => v.Now - v.HeardOf(v.Peer(host));

    /// <summary>A host has been gone for longer than any member would have needed to fence it.</summary>
    private static Decision? Unfenced(ClusterState s, View v, ImmutableArray<Refusal> waits)
    {
        var timers = s.Config.Timers;
        if (v.IsLate(timers) || !v.HearsAnyone) return null;
        // A host reads the fence device, and so knows the better reason.
        var due = timers.SuspectAfter + (timers.TakeoverAfter * (v.IsHost ? 1 : 2));
        foreach (var (host, h) in s.Derived.Others(v.Self))
        {
            var peer = v.Peer(host);
            if (!h.IsLiving || peer.Verdict is not (Verdict.Silent or Verdict.PoweredOff)) continue;
            if (SilenceOf(v, host) < due || v.Now - peer.LivedAt < due || s.Observation!.OpenOutage(host) is not null) continue;
            var why = h.Leaving ? $"{host} was shut down" : waits.LastOrDefault(w => w.Subject == host.Value)?.Because;
            if (why is null) continue;
            var began = new OutageBegan(host, SilenceOf(v, host), PlainText.Short(why));
            return Decision.Record("observe", $"{host} is gone, and would not have been fenced so far: {why}", began).On(peer.Evidence);
        }
        return null;
    }
}
