namespace ActorHa.Core;

/// <summary>
/// The journal as far as this member has applied it. <see cref="State"/> is always the result of all entries up to <see cref="Head"/>.
/// Once an entry has failed a check, this agent process never trusts the journal again.
/// </summary>
internal sealed class AppliedJournal(
    DecisionContext context, JournalHead? highestSeen, Majority majority, PeerTracker peers, WatchdogOrderPublisher watchdog)
{
    private string? _expectedId;

    public ClusterState State { get; private set; } = ClusterState.Empty;

    public JournalHead Head { get; private set; } = JournalHead.Empty;

    public Timers Timers => State.Config.Timers;

    /// <summary>The highest head that this member saw in any earlier run, or has heard of. The journal must contain it.</summary>
    public JournalHead? HighestSeen { get; private set; } = highestSeen;

    /// <summary>See <see cref="DecisionEngine.Newest"/>.</summary>
    public long Newest => Math.Max(Head.Position, HighestSeen?.Position ?? 0);

    /// <summary>The IDs of the entries that this agent process has made begin with this.</summary>
    public string OwnIdPrefix { get; } = $"{context.View.Self}/{context.View.Run}/";

    /// <summary>Whether the entry that was last passed to <see cref="Expect"/> has been applied since.</summary>
    public bool HasExpectedEntry { get; private set; }

    public bool IsTrusted => WhyDistrusted is null;

    public string? WhyDistrusted { get; private set; }

    public AlarmKind DistrustAlarm { get; private set; } = AlarmKind.ReadOnly;

    /// <summary>Set while this member has heard of a recovery, and does not read the recovered journal.</summary>
    public string? WhySuperseded =>
        Generations.IsOnlyHeardOf(HighestSeen) && Head.Lineage < HighestSeen!.Lineage ? LostMembers.Superseded(View.Self) : null;

    /// <summary>Another machine has started under this member's name, so this one decides nothing any more.</summary>
    public bool HasYielded { get; private set; }

    /// <summary>This member's files require a signed journal, and no applied entry has a signature that they trust.</summary>
    public bool NeedsSignature { get; private set; } = context.View.Keys?.AreRequired == true;

    /// <summary>
    /// Whoever can write to etcd can replace the whole journal by one that names no key, or their own. So the state is neither shown nor
    /// acted on before one entry has a trusted signature. The hashes tie all earlier entries to that one.
    /// </summary>
    public bool IsHidden => NeedsSignature && State.Index > 0;

    private View View => context.View;

    /// <summary>Makes this member read-only. The first reason stays.</summary>
    public void Distrust(string why, AlarmKind alarm = AlarmKind.ReadOnly)
    {
        if (!IsTrusted) return;
        WhyDistrusted = why;
        DistrustAlarm = alarm;
    }

    /// <summary>Watches for an entry that this member is appending.</summary>
    public void Expect(JournalEntry entry)
    {
        _expectedId = entry.Id;
        HasExpectedEntry = false;
    }

    /// <summary>Keeps on disk that this generation exists, so that an older journal is not used even after a reboot.</summary>
    public void RememberGeneration(long generation)
    {
        HighestSeen = new JournalHead(generation, 0, "");
        context.Emit(new KeepSeenHead(HighestSeen));
    }

    /// <summary>
    /// Checks and applies the next entry. <paramref name="knownResult"/> is the resulting state, if that was already computed from the
    /// current one and matches the writer's.
    /// </summary>
    public void Apply(JournalEntry entry, ReadOnlyMemory<byte> bytes, ClusterState? knownResult)
    {
        var before = State;
        var after = knownResult ?? before.Evolve(entry);
        if (WhyInvalid(entry, after, isHashChecked: knownResult is not null) is { } why)
        {
            Distrust(why);
            return;
        }

        if (!TryAcceptSignature(entry, after))
        {
            Distrust($"entry {entry.Index} names a key that is not the hosts'", AlarmKind.NotSigned);
            return;
        }

        var head = new JournalHead(entry.Lineage, entry.Index, JournalCodec.Hash(bytes.Span));
        if (!TryAdvance(after, head)) return;
        if (entry.Id == _expectedId) HasExpectedEntry = true;
        UpdateView(entry, before, bytes.Length);

        if (State.Checkpoint != before.Checkpoint && IsOwn(entry)) context.Emit(new StoreCheckpoint(Head, State));
        context.Emit(new EntryLearned(entry, entry.Who == View.Self) { Bytes = bytes.Length });
        PublishState();
    }

    /// <summary>Skips to a snapshot that the journal has confirmed.</summary>
    public void Restore(SnapshotOffered snapshot, bool isUnconfirmed)
    {
        NeedsSignature = isUnconfirmed && View.Keys?.AreRequired == true;
        var before = State;
        if (!TryAdvance(snapshot.State, snapshot.Head)) return;

        var versions = State.Agents.Values.Select(run => run.Version).Append(snapshot.FoundedWith ?? AgentRun.First);
        context.View = View with { OldestVersion = versions.Min()! };
        var rejoined = State.Hosts.Keys.Where(host => State.Host(host).Joined > before.Host(host).Joined);
        peers.Forget(rejoined, Timers);
        PublishState();
    }

    private string? WhyInvalid(JournalEntry entry, ClusterState after, bool isHashChecked)
    {
        if (!isHashChecked && JournalCodec.Hash(after) != entry.StateAfter)
            return $"entry {entry.Index} leads to a different state here than on {entry.Who}: "
                + "the members run different versions of the rules";
        return Invariants.Breach(State, entry, after) is { } breach ? $"entry {entry.Index} breaks an invariant: {breach}" : null;
    }

    /// <summary>Notes the signature of a checked entry; false = it begins a generation under a key that is not the hosts'.</summary>
    private bool TryAcceptSignature(JournalEntry entry, ClusterState after)
    {
        if (entry.Signature is null || Signatures.KeyFor(State, entry.Events) is not { } key) return true;
        var isTrustedKey = View.Keys?.Trusts(key) == true;
        if (!isTrustedKey) return key == State.Trust?.Key || NeedsSignature;

        // The replay may have begun at a forged checkpoint, so the host must have signed this very state.
        if (NeedsSignature && JournalCodec.Hash(after) == entry.StateAfter) NeedsSignature = false;
        return true;
    }

    /// <summary>Moves to the state after an entry; false = the journal is not the one that this member has seen.</summary>
    private bool TryAdvance(ClusterState after, JournalHead head)
    {
        // Failure detectors start with the first configuration, which names the peers. Nobody was listened to before.
        if (State.ConfigNumber == 0) context.View = View with { Started = context.Now };

        var before = State;
        State = after;
        Head = head;
        watchdog.OnEntryApplied(head);
        majority.HasRead(head);
        if (HighestSeen?.Position == head.Position && HighestSeen != head)
        {
            Distrust($"entry {head.Index} differs from the one this member has seen");
            return false;
        }

        context.View = View.Learn(before, after, context.Now);
        return true;
    }

    private void UpdateView(JournalEntry entry, ClusterState before, int bytes)
    {
        foreach (var joined in entry.Events.OfType<HostJoined>())
        {
            peers.Forget([joined.Host], Timers);
            if (joined.Host == View.Self && IsOwn(entry)) context.View = View with { CameUp = context.Now };
        }

        foreach (var ended in entry.Events.OfType<PowerOnEnded>())
            context.View = View with { OnWithoutQuorum = View.OnWithoutQuorum.Remove(ended.Host) };

        foreach (var started in entry.Events.OfType<AgentStarted>().Where(started => started.Run.Version < View.OldestVersion))
            context.View = View with { OldestVersion = started.Run.Version };

        if (NamesThisAgent(before) && !NamesThisAgent(State)) YieldToNamesake();

        var growth = View.Growth.After(before, State, bytes);
        context.View = View with { Growth = growth with { Generation = Head.Lineage } };
    }

    private bool NamesThisAgent(ClusterState s) => s.Agents.GetValueOrDefault(View.Self) == View.Run;

    /// <summary>
    /// Another agent has recorded its start under this member's name, which a copied member file can cause. After an ordinary restart, the
    /// older agent would be dead and could not read that. If both kept recording their starts, they would fill the journal. If the other is
    /// a different boot, the journal now shows this one as ended.
    /// </summary>
    private void YieldToNamesake()
    {
        Distrust($"another machine is called {View.Self}: its agent has started while this one is running", AlarmKind.TwoOfOneName);
        HasYielded = true;
        if (View.IsHost && State.Host(View.Self).Boot != View.Boot) context.View = View with { Replaced = true };
    }

    private bool IsOwn(JournalEntry entry) => entry.Id.StartsWith(OwnIdPrefix, StringComparison.Ordinal);

    private void PublishState()
    {
        if (!IsHidden) context.Emit(new StateChanged(State, Head));
    }
}
