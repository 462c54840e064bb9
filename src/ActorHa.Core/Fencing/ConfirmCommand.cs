using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Decides <c>actorha fence confirm</c>.</summary>
public static class ConfirmCommand
{
    /// <summary>
    /// An operator's confirmation is refused within this time of a sign of life (docs/internals/safety.md, "What counts as proof").
    /// </summary>
    public static readonly TimeSpan ConfirmSilence = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Whether a confirmation would change anything. A host that alone has a VM's data gets no fence request, but an operator can choose
    /// an older copy only after its proof.
    /// </summary>
    public static bool IsAwaited(ClusterState s, View v, MemberName host)
    {
        if (s.Host(host).IsClosed) return true;
        var isLost = s.Host(host).IsLiving && v.Peer(host).Verdict is Verdict.Silent or Verdict.PoweredOff;
        return isLost && s.Config.Vms.Keys.Any(vm => SilentHostNeed.HasOnlyData(s, vm, host));
    }

    /// <summary>An operator's confirmation counts as proof, so it is refused while any evidence contradicts it.</summary>
    internal static Decision Confirm(ClusterState s, View v, ConfirmFence c)
    {
        if (!s.Config.Hosts.ContainsKey(c.Host)) return Decision.Refused($"there is no host {c.Host}");
        if (!IsAwaited(s, v, c.Host)) return Decision.Refused($"there is no open fence request against {c.Host}: nothing to confirm");
        if (s.Host(c.Host).Request is not { } request) return RequestAndConfirm(s, v, c);
        if (c.TypedName != c.Host.Value)
            return Decision.Refused($"you typed \"{c.TypedName}\", the host is {c.Host}: nothing is confirmed");
        // A host cannot be confirmed off from itself: its agent is running, and its VMs may be too.
        if (c.Host == v.Self) return Decision.Refused($"{c.Host} is this host, and its agent is running: nothing is confirmed here");
        var peer = v.Peer(c.Host);
        if (peer.Power == Power.On) return Decision.Refused($"the fence device reports that {c.Host} is on: remove its power first");
        if (ReaderBeside(s, v, c.Host) is { } reader)
            return Decision.Refused($"{v.Self} does not read the fence device, {reader} does: confirm it there");
        if (WhyItMayLive(s, v, c.Host, request) is { } sign)
            return Decision.Refused(sign, isTemporary: peer.Verdict is Verdict.Silent or Verdict.PoweredOff);

        var stated = new Proof(Proof.Person, [$"{c.Operator} states that the power of {c.Host} is physically removed", peer.Evidence]);
        var fenced = ImmutableArray.Create<Event>(HostFenced.Of(s, c.Host, stated));
        var takes = Takeover.Takes(s.Evolve(fenced, s.Index + 1), v);
        return new Decision(
            "fence confirm",
            $"{c.Operator} confirms that {c.Host} is without power{takes.Behind}",
            fenced.AddRange(takes.Events),
            [peer.Evidence]);
    }

    private static Decision RequestAndConfirm(ClusterState s, View v, ConfirmFence c)
    {
        if (PowerCommands.RefuseRequest(s, v, c.Host) is { } refusal) return refusal;
        var requested = FenceBrake.Requested(s, c.Host, v.Self, FenceReason.Operator, c.Operator);
        var confirmed = Confirm(requested.Apply(s, s.Index + 1), v, c);
        return confirmed.Acts ? confirmed with { Events = [requested, .. confirmed.Events] } : confirmed;
    }

    /// <summary>Another running host that may know the power state, which a witness does not read; null = none.</summary>
    private static MemberName? ReaderBeside(ClusterState s, View v, MemberName target)
    {
        if (v.IsHost) return null;
        foreach (var (reader, _) in s.Config.Hosts)
            if (reader != target && v.Peer(reader).IsHeard) return reader;
        return null;
    }

    /// <summary>A sign of life that is too recent for an operator to confirm the host off; null = none.</summary>
    private static string? WhyItMayLive(ClusterState s, View v, MemberName host, FenceRequest request)
    {
        static string Seconds(TimeSpan time) => $"{time.TotalSeconds:0} s";
        var peer = v.Peer(host);
        if (peer.HeardAt is { } at && v.Now - at < ConfirmSilence)
            return $"{host} was heard {Seconds(v.Now - at)} ago: refused within {Seconds(ConfirmSilence)} of a sign of life"
                + $" ({Math.Ceiling((ConfirmSilence - (v.Now - at)).TotalSeconds):0} s are left)";
        // A running host withdraws the request once no power-off command can take effect. If it has disputed the request, it is challenged
        // again first.
        var spoke = v.SinceLearned(s.Host(host).Spoke);
        var lifetime = s.Config.Timers.SetLifetime;
        if (request.Phase(s.Host(host)) == FencePhase.Disputed && spoke < lifetime)
            return $"{host} reported in the journal {Seconds(spoke)} ago that it is alive: refused within {Seconds(lifetime)} of that, "
                + "unless it is asked again and does not answer";
        if (peer.HeardAt is null)
        {
            // A join is a sign of life too, even if no heartbeat has arrived yet.
            var joined = v.Now - v.HeardOf(peer);
            if (peer.BootLearnedAt > v.Started && joined < ConfirmSilence)
                return $"{host} joined {Seconds(joined)} ago: refused within {Seconds(ConfirmSilence)} of a sign of life";
            // An agent that has just started has not listened for long enough to judge a silence.
            var listened = v.Now - v.Started;
            if (listened < ConfirmSilence)
                return $"{v.Self} has listened for only {Seconds(listened)} since it could first read the journal: "
                    + $"{Seconds(ConfirmSilence)} are needed";
        }
        var answers = peer.Verdict is Verdict.Alive or Verdict.Degraded or Verdict.AgentSilent or Verdict.Contradiction;
        return answers ? $"{host} still answers ({peer.Verdict})" : null;
    }
}
