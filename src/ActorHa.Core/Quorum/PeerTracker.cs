using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Keeps the failure detectors' verdicts in the view, and notices when this member was cut off from all others.</summary>
internal sealed class PeerTracker(DecisionContext context)
{
    /// <summary>When the last member that was heard fell silent.</summary>
    private Instant? _hearsNobodySince;

    /// <summary>Position of the newest entry seen by any member that is currently heard; 0 if none is heard.</summary>
    public long NewestPosition { get; private set; }

    public MemberName MemberWithNewestPosition =>
        context.View.Peers.First(peer => peer.Value.IsHeard && peer.Value.JournalPosition == NewestPosition).Key;

    public void Update(MemberName peer, PeerView seen, ClusterState s)
    {
        if (s.Config.Hosts.ContainsKey(peer))
        {
            var silences = context.View.Silences.Note(s, context.View, peer, seen);
            if (!ReferenceEquals(silences, context.View.Silences)) context.View = context.View with { Silences = silences };
        }

        context.View = HostRecovery.Hear(context.View, peer, seen.Verdict, context.Now);
        Replace(context.View.Peers.SetItem(peer, seen), s.Config.Timers);
    }

    /// <summary>Drops the verdicts on hosts that have rejoined, because those verdicts are about their previous boots.</summary>
    public void Forget(IEnumerable<MemberName> rejoined, Timers timers) => Replace(context.View.Peers.RemoveRange(rejoined), timers);

    /// <summary>
    /// Quorum can return before the first heartbeat. That ends a cut-off only once: a member that receives no heartbeats, and whose quorum
    /// comes and goes, would otherwise wait for ever.
    /// </summary>
    public void OnQuorumReturned(Timers timers)
    {
        var hasEndedBefore = context.View.CutOffUntil > _hearsNobodySince;
        if (!hasEndedBefore) EndCutOff(timers);
    }

    private void Replace(ImmutableSortedDictionary<MemberName, PeerView> peers, Timers timers)
    {
        var hearsAnyone = false;
        NewestPosition = 0;
        foreach (var (_, peer) in peers)
        {
            if (!peer.IsHeard) continue;
            hearsAnyone = true;
            NewestPosition = Math.Max(NewestPosition, peer.JournalPosition);
        }

        if (hearsAnyone) EndCutOff(timers);
        else if (context.View.HearsSince is not null) _hearsNobodySince = context.Now;

        var hearsSince = context.View.HearsSince ?? context.Now;
        context.View = context.View with { Peers = peers, HearsSince = hearsAnyone ? hearsSince : null };
    }

    /// <summary>The network works. If nobody has been heard for long enough, this member was cut off until now.</summary>
    private void EndCutOff(Timers timers)
    {
        var wasCutOff = context.View.HearsSince is null && context.Now - _hearsNobodySince >= timers.ClearSilence();
        if (wasCutOff) context.View = context.View with { CutOffUntil = context.Now };
    }
}
