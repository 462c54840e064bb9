namespace ActorHa.Core.Wire;

/// <summary>
/// Decides whether an authentic heartbeat is new. It keeps the newest sequence of each peer's last boots, and uses no clock. Not
/// thread-safe.
/// </summary>
/// <remarks>
/// Boot IDs have no order, so a heartbeat of an unknown boot is always accepted: it prompts a check, but is never proof. An older boot's
/// record is kept beside the new one. Otherwise replayed heartbeats of an earlier boot could get those of the running one refused. After
/// this agent restarts, the echo reveals a replay: it echoes no sequence of the current run.
/// </remarks>
public sealed class BeatReceiver
{
    /// <summary>Boots remembered per peer.</summary>
    public const int BootsPerPeer = 4;

    private readonly WireName _self;
    private readonly WireName[] _peers;
    private readonly Track[] _tracks;
    private long _turn;
    private long _generation = 1;

    /// <param name="self">Our own name.</param>
    /// <param name="peers">All other members.</param>
    public BeatReceiver(MemberName self, IReadOnlyList<MemberName> peers)
    {
        _self = WireName.Of(self);
        _peers = [.. peers.Select(WireName.Of)];
        _tracks = new Track[_peers.Length * BootsPerPeer];
    }

    /// <summary>Position of a peer in the list given at the start; -1 when unknown.</summary>
    public int IndexOf(WireName peer) => Array.IndexOf(_peers, peer);

    /// <summary>
    /// The message for an authentic heartbeat that names a newer generation than any before it; otherwise null. Ask this before
    /// <see cref="Accept"/>, whose incarnations may be those of a journal that was left behind.
    /// </summary>
    public GenerationHeard? NewGeneration(in Beat beat)
    {
        var generation = JournalHead.GenerationOf(beat.JournalPosition);
        return generation > _generation ? new(_generation = generation) : null;
    }

    /// <summary>Checks a heartbeat, and remembers it if it is accepted.</summary>
    /// <param name="beat">An authentic heartbeat.</param>
    /// <param name="newest">
    /// The sender's newest incarnation according to the journal. A heartbeat with none (0) is accepted: its agent has not joined yet, or
    /// has restarted and not read the journal yet.
    /// </param>
    /// <returns><see cref="BeatRefusal.None"/> when it is new.</returns>
    public BeatRefusal Accept(in Beat beat, Incarnation newest)
    {
        if (beat.Sender == _self) return BeatRefusal.OwnEcho;
        var peer = IndexOf(beat.Sender);
        if (peer < 0) return BeatRefusal.UnknownSender;
        if (beat.Incarnation != Incarnation.None && beat.Incarnation < newest) return BeatRefusal.OldIncarnation;
        var tracks = _tracks.AsSpan(peer * BootsPerPeer, BootsPerPeer);
        ref var track = ref TrackOf(tracks, beat.Boot);
        if (track.Boot == beat.Boot && beat.Sequence <= track.Sequence) return BeatRefusal.Replay;
        // Never decreases: a restarted agent sends 0 for a while, and its boot's record must not be the one that is evicted.
        var incarnation = track.Boot == beat.Boot ? Math.Max(track.Incarnation, beat.Incarnation.Number) : beat.Incarnation.Number;
        track = new Track(beat.Boot, beat.Sequence, incarnation, ++_turn);
        return BeatRefusal.None;
    }

    // The boot's own record, or the one to evict for it: the lowest incarnation, then the least recently heard. A flood of replays
    // therefore cannot evict the running boot.
    private static ref Track TrackOf(Span<Track> tracks, Guid boot)
    {
        var giveUp = 0;
        for (var i = 0; i < tracks.Length; i++)
        {
            if (tracks[i].Boot == boot) return ref tracks[i];
            if ((tracks[i].Incarnation, tracks[i].Turn).CompareTo((tracks[giveUp].Incarnation, tracks[giveUp].Turn)) < 0) giveUp = i;
        }
        return ref tracks[giveUp];
    }

    private readonly record struct Track(Guid Boot, long Sequence, long Incarnation, long Turn);
}
