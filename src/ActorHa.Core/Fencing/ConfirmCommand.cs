using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Decides <c>actorha fence confirm</c>.</summary>
public static class ConfirmCommand
{
    /// <summary>A person's confirmation is refused within this time of a sign of life (docs/safety.md, "What counts as proof").</summary>
    public static readonly TimeSpan ConfirmSilence = TimeSpan.FromSeconds(60);

    /// <summary>A person's word is a proof (docs/safety.md): refused while anything says that he may be wrong.</summary>
    internal static Decision Confirm(ClusterState s, View v, ConfirmFence c)
    {
        if (!s.Config.Hosts.ContainsKey(c.Host)) return Decision.Refused($"there is no host {c.Host}");
        if (s.Host(c.Host).Request is not { } request)
            return Decision.Refused($"there is no open fence request against {c.Host}: nothing to confirm");
        if (c.TypedName != c.Host.Value)
            return Decision.Refused($"you typed \"{c.TypedName}\", the host is {c.Host}: nothing is confirmed");
        // Whoever confirms his own host's death at that host is wrong: an agent lives there, and so may VMs.
        if (c.Host == v.Self) return Decision.Refused($"{c.Host} is this host, and its agent is running: nothing is confirmed here");
        var peer = v.Peer(c.Host);
        if (peer.Power == Power.On) return Decision.Refused($"the fence device reports that {c.Host} is on: remove its power first");
        if (ReaderBeside(s, v, c.Host) is { } reader)
            return Decision.Refused($"{v.Self} does not read the fence device, {reader} does: confirm it there");
        if (WhyItMayLive(s, v, c.Host, request) is { } sign) return Decision.Refused(sign);

        var stated = new Proof(Proof.Person, [$"{c.Operator} states that the power of {c.Host} is physically removed", peer.Evidence]);
        var fenced = ImmutableArray.Create<Event>(new HostFenced(request.Number, c.Host, request.Incarnation, stated));
        var takes = Takeover.Takes(s.Evolve(fenced, s.Index + 1), v);
        return new Decision(
            "fence confirm",
            $"{c.Operator} confirms that {c.Host} is without power{takes.Behind}",
            fenced.AddRange(takes.Events),
            [peer.Evidence]);
    }

    /// <summary>Only hosts read the device: another one that lives may know what a witness cannot. Null = nobody knows more.</summary>
    private static MemberName? ReaderBeside(ClusterState s, View v, MemberName target)
    {
        if (v.IsHost) return null;
        foreach (var (reader, _) in s.Config.Hosts)
            if (reader != target && v.Peer(reader).IsHeard) return reader;
        return null;
    }

    /// <summary>What says that a host may live, and is too young for a person's word against it; null = nothing.</summary>
    private static string? WhyItMayLive(ClusterState s, View v, MemberName host, FenceRequest request)
    {
        static string Seconds(TimeSpan time) => $"{time.TotalSeconds:0} s";
        var peer = v.Peer(host);
        if (peer.HeardAt is { } at && v.Now - at < ConfirmSilence)
            return $"{host} was heard {Seconds(v.Now - at)} ago: refused within {Seconds(ConfirmSilence)} of a sign of life";
        // A living host takes its request back when no SET can take effect any more; where it said that it lives, it is asked again before.
        var spoke = v.SinceLearned(s.Host(host).Spoke);
        var lifetime = s.Config.Timers.SetLifetime;
        if (request.Phase(s.Host(host)) == FencePhase.Disputed && spoke < lifetime)
            return $"{host} reported in the journal {Seconds(spoke)} ago that it is alive: refused within {Seconds(lifetime)} of that, "
                + "unless it is challenged again and does not answer";
        if (peer.HeardAt is null)
        {
            // It has joined, and was not heard yet: that is a sign of life, too.
            var joined = v.Now - v.HeardOf(peer);
            if (peer.LifeLearned > v.Started && joined < ConfirmSilence)
                return $"{host} joined {Seconds(joined)} ago: refused within {Seconds(ConfirmSilence)} of a sign of life";
            // An agent that has just started has heard nothing because it was not there.
            var listened = v.Now - v.Started;
            if (listened < ConfirmSilence)
                return $"{v.Self} has listened for only {Seconds(listened)} since it could first read the journal: "
                    + $"{Seconds(ConfirmSilence)} are needed";
        }
        var answers = peer.Verdict is Verdict.Alive or Verdict.Degraded or Verdict.AgentSilent or Verdict.Contradiction;
        return answers ? $"{host} still answers ({peer.Verdict})" : null;
    }
}
