using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// A member's own copy of the journal, on its disk: a state now and then, in its stored form, offered to each agent that starts there,
/// sooner or later. One of four is wrong: it lacks the newest entries, and says that it does not.
/// </summary>
public sealed class SimCopy(WorldModel world, SimMember member)
{
    private const int Every = 7;
    private static readonly TimeSpan Latest = TimeSpan.FromSeconds(2);
    private (JournalHead Head, byte[] State)? _newest, _before;
    private bool _isWrong;
    private long _archived;

    /// <summary>It cannot be written.</summary>
    public bool Fails { get; set; }

    /// <summary>Agents that began from it.</summary>
    public int Believed { get; private set; }

    /// <summary>Offers that were refused.</summary>
    public int Refused { get; private set; }

    internal void Keep(JournalHead head, ClusterState state)
    {
        Archive(head);
        if (world.Copies is null || head.Index % Every != 0) return;
        // An agent that starts reads the same entries once more.
        if (_newest?.Head == head) return;
        (_before, _newest) = (_newest, (head, JournalCodec.Encode(state)));
    }

    /// <summary>A host deletes only entries that its own history holds.</summary>
    internal void CheckDeletion(long keepFrom)
    {
        if (keepFrom > _archived) world.Audit.Breach("I6", $"{member.Name} deletes the entries before {keepFrom}, which no history holds");
    }

    private void Archive(JournalHead head)
    {
        if (world.CheckpointEvery is null || !member.IsHost || Fails) return;
        _archived = Math.Max(_archived, head.Index);
        member.PostLater(TimeSpan.FromSeconds(1), member, new HistoryArchived(head.Position));
    }

    /// <summary>An agent has started.</summary>
    internal void Offer()
    {
        if (world.Copies is not { } dice || _newest is not { } newest) return;
        _isWrong = _before is not null && dice.Next(4) == 0;
        var state = JournalCodec.DecodeState((_isWrong ? _before!.Value : newest).State);
        state = state with { Index = newest.Head.Index };
        // The entries in between may have cancelled each other out.
        _isWrong = _isWrong && !JournalCodec.Encode(state).AsSpan().SequenceEqual(newest.State);
        member.PostLater(Latest * dice.NextDouble(), member, new SnapshotOffered(newest.Head, state));
    }

    internal void Judged(SnapshotJudged judged)
    {
        if (judged.Believed) Believed++;
        else Refused++;
        if (judged.Believed && _isWrong) world.Audit.Breach("replay", $"{member.Name} starts from a wrong history database");
    }
}
