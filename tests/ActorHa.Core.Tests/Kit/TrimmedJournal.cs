namespace ActorHa.Core.Tests;

/// <summary>A store whose oldest entries may be deleted, and which answers an engine's reads at once.</summary>
internal sealed class TrimmedJournal(JournalLine line)
{
    /// <summary>The oldest entry that it still has.</summary>
    public long First { get; set; } = 1;

    public List<CheckpointRead> Checkpoints { get; } = [];

    /// <summary>The effects of each run of the engine.</summary>
    public List<IReadOnlyList<QuorumEffect>> Runs { get; } = [];

    public IEnumerable<QuorumEffect> Effects => Runs.SelectMany(run => run);

    /// <summary>Stores a checkpoint at the newest entry: the true state, or another.</summary>
    public void Store(ClusterState? state = null) => Checkpoints.Add(new(line.Head, JournalCodec.Encode(state ?? line.State)));

    public DecisionEngine Start(IJournalKeys? keys = null, JournalHead? seen = null) =>
        Tell(new DecisionEngine(new View { Self = Cast.B, Run = Cast.RunOf(Cast.B), Keys = keys }, seen, []), new JournalWoken());

    public DecisionEngine Tell(DecisionEngine engine, QuorumMessage message)
    {
        for (var next = message; next is not null;)
        {
            Runs.Add(engine.Receive(next, Cast.At(0), default));
            next = Runs[^1].FirstOrDefault(effect => effect is ReadTail or ReadCheckpoint) switch
            {
                ReadTail read => new TailRead(line.Head, [.. line.Raws.Where(raw => raw.Index > read.After && raw.Index >= First)]),
                ReadCheckpoint read => Checkpoints.Find(stored => stored.Head!.Index >= read.From) ?? new(null, default),
                _ => null,
            };
        }

        return engine;
    }
}
