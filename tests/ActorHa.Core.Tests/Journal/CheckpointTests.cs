using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>When a checkpoint is taken, and how a member starts from one.</summary>
public sealed class CheckpointTests
{
    private static readonly TestKeys Hosts = new("hosts");
    private readonly JournalLine _line = new();
    private readonly TrimmedJournal _store;

    public CheckpointTests() => _store = new(_line);

    [Fact]
    public void A_host_takes_a_checkpoint_when_enough_entries_or_bytes_have_come()
    {
        Assert.NotNull(Taken(Due()));
        Assert.Null(Taken(Due().Sees(v => v with { Growth = v.Growth with { MaxEntries = 100 } })));
        Assert.NotNull(Taken(Due().Sees(v => v with { Growth = v.Growth with { MaxEntries = 100, Bytes = 16 << 20 } })));
    }

    [Fact]
    public void Nothing_is_deleted_that_the_history_lacks() =>
        Assert.Null(Taken(Due().Sees(v => v with { Growth = v.Growth with { Archived = 3 } })));

    [Fact]
    public void Nothing_is_deleted_that_a_majority_has_not_read() =>
        Assert.Null(Taken(Due().Sees(v => v with { Peers = v.Peers.Clear() })));

    [Fact]
    public void A_checkpoint_waits_for_a_failover_but_not_for_a_fence_that_cannot_be_proven()
    {
        var c = Due().And(Asks(B, A));
        Assert.Null(Taken(c));
        Assert.NotNull(Taken(c.Later(31)));
    }

    [Fact]
    public void A_starting_member_skips_a_damaged_checkpoint_and_comes_to_the_state_of_a_full_replay()
    {
        _line.Add(A, Configures()).Add(A, new CheckpointTaken());
        _store.Store(_line.State with { ConfigNumber = 7 });
        _store.First = 2;
        Assert.Equal("entry 1 is missing, and no valid checkpoint replaces it", _store.Start().ReadOnly);

        _line.Add(A, new CheckpointTaken());
        _store.Store();
        _line.Add(A, Joins(A));
        var engine = _store.Start();
        Assert.Equal((null, JournalCodec.Hash(_line.State)), (engine.ReadOnly, JournalCodec.Hash(engine.State)));
    }

    [Fact]
    public void A_running_member_that_has_missed_deleted_entries_restarts()
    {
        _line.Add(A, Configures());
        var engine = _store.Start();
        _line.Add(A, Joins(A)).Add(A, new CheckpointTaken());
        _store.Store();
        _store.First = 3;
        _store.Tell(engine, new JournalWoken());
        Assert.Single(_store.Effects.OfType<StartAgentAnew>());
        Assert.Equal(1, engine.State.Index);
    }

    [Fact]
    public void A_checkpoint_without_a_trusted_signature_is_hidden_until_a_later_entry_has_one()
    {
        _line.Add(A, Configures()).Add(A, new CheckpointTaken());
        _store.Store();
        _store.First = 2;
        Assert.False(_store.Start(Hosts).HasRead);
        Assert.Empty(_store.Effects.OfType<StateChanged>());

        Sign(new SigningBegan(Hosts.Key));
        Assert.True(_store.Start(Hosts).HasRead);
    }

    [Fact]
    public void A_signed_entry_between_two_forged_ones_does_not_vouch_for_a_forged_checkpoint()
    {
        Sign(Configures(), new SigningBegan(Hosts.Key));
        var forged = _line.State with { Index = 2, ConfigText = "forged" };
        _line.Add(_line.Entry(W, new EntryRejected()) with { StateAfter = JournalCodec.Hash(forged) });
        _store.Store(forged);
        _store.First = 2;
        Sign(Joins(A));
        var last = _line.Entry(W, new StandbyBegan(A, "thief"));
        _line.Add(last with { StateAfter = JournalCodec.Hash(forged.Evolve([Joins(A)], 3).Evolve(last)) });

        Assert.Equal("", _store.Start(Hosts).State.ConfigText);
        Assert.Empty(_store.Effects.OfType<StateChanged>());
    }

    [Fact]
    public void Few_states_of_a_large_configuration_are_in_memory_at_once()
    {
        for (var number = 1; number <= 30; number++) _line.Add(A, Configures(number: number) with { Text = new string('x', 400_000) });
        Assert.Equal(30, _store.Start().State.ConfigNumber);
        Assert.All(_store.Runs, run => Assert.InRange(run.OfType<StateChanged>().Count(), 0, 6));
    }

    private static Decision? Taken(Case c) => CheckpointRules.Take(c.State, c.View, new Refusals());

    /// <summary>The witness and this host's history have all entries, of which two follow the last checkpoint.</summary>
    private static Case Due()
    {
        var c = Case.TheSite().And(new CheckpointTaken()).And(new HostReleased(A, "")).And(new HostReleased(B, "")).As(A).Later(11);
        return c.Sees(v => v with
        {
            Growth = new() { MaxEntries = 2, Archived = c.Index },
            Peers = v.Peers.SetItem(W, v.Peer(W) with { JournalPosition = c.Index }),
        });
    }

    private void Sign(params Event[] events) => _line.Add(Signatures.Sign(_line.State, _line.Entry(A, events), Hosts).Bytes);
}
