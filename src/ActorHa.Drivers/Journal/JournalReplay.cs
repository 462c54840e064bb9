using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Journal;

/// <summary>Reads the journal outside an agent, with the same checks.</summary>
public static class JournalReplay
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Answers an engine's reads until it has no more. It gets no quorum, and so decides nothing.</summary>
    /// <exception cref="JournalUnavailableException">The store does not answer.</exception>
    public static async Task CatchUpAsync(
        DecisionEngine engine, IJournalStore journal, ICheckpointStore checkpoints, CancellationToken cancel)
    {
        for (QuorumMessage? next = new JournalWoken(); next is not null;)
        {
            var effects = engine.Receive(next, now: default, engine.View.Wall);
            next = effects.FirstOrDefault(effect => effect is ReadTail or ReadCheckpoint) switch
            {
                ReadTail read => TailOf(await journal.ReadAsync(read.After, ReadTimeout, cancel)),
                ReadCheckpoint read => await checkpoints.ReadAsync(read.From, cancel),
                _ => null,
            };
        }
    }

    private static TailRead TailOf(JournalTail tail) => new(tail.Head, [.. tail.Entries.Select(e => new RawEntry(e.Index, e.Bytes))]);
}
