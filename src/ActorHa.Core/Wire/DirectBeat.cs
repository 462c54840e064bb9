namespace ActorHa.Core.Wire;

/// <summary>
/// The newest heartbeat that came directly from a peer whose decision loop was running. Other members' sightings of it or of older ones add
/// nothing, and in an idle cluster that is all of them. Not thread-safe.
/// </summary>
public sealed class DirectBeat
{
    private ulong _boot;
    private long _sequence;

    /// <summary>Notes a heartbeat from the peer itself.</summary>
    /// <param name="beat">The heartbeat.</param>
    /// <param name="stuckMs">The age of the decision loop's last run, in milliseconds, above which the heartbeat counts as missing.</param>
    public void Heard(in Beat beat, uint stuckMs)
    {
        if (beat.DecisionLoopAgeMs <= stuckMs) (_boot, _sequence) = (WireIds.PrefixOf(beat.Boot), beat.Sequence);
    }

    /// <summary>Whether another member has heard something newer of the peer, or of another boot.</summary>
    public bool IsNews(in Sighting seen) => seen.BootPrefix != _boot || seen.Sequence > _sequence;
}
