namespace ActorHa.Core;

/// <summary>
/// Reads the journal from the store, passes its entries to the <see cref="AppliedJournal"/>, and checks that the stored journal extends
/// what this member has seen. At most one read is in flight.
/// </summary>
internal sealed class JournalReader(DecisionContext context, AppliedJournal journal)
{
    private readonly SnapshotRestorer _snapshots = new(context, journal);

    private bool _isInFlight;

    /// <summary>The last tail was requested with <see cref="ReadTail.FromAnyMember"/>.</summary>
    private bool _hasAskedAnyMember;

    /// <summary>Another read was requested while one was in flight.</summary>
    private bool _mustReadAgain;

    /// <summary>When the next periodic read is due, regardless of etcd's watch.</summary>
    private Instant _nextDue = context.View.Started;

    /// <summary>The newest checkpoint that was tried in this search for a usable one; 0 = none.</summary>
    private long _triedCheckpoint;

    /// <summary>Since when the stored journal has ended before what this process has read.</summary>
    private Instant? _entriesLostSince;

    /// <summary>The journal was read to its end once. Nothing is decided before that, and it never becomes false again.</summary>
    public bool IsLoaded { get; private set; }

    /// <summary>The last read ended exactly at the stored head.</summary>
    public bool IsAtEnd { get; private set; }

    public bool HasLostEntries => _entriesLostSince is not null;

    /// <summary>Why nothing is decided while the journal ends before what this member has seen, or its beginning is missing.</summary>
    public string? WhyTooShort { get; private set; }

    /// <summary>Set if the whole journal has no trusted signature. See <see cref="AppliedJournal.IsHidden"/>.</summary>
    public string? WhyUnsigned => journal.IsHidden && HasReachedEnd
        ? "no host has signed this journal with the present key: it is forged, or a backup from before a rotation"
        : null;

    private bool HasReachedEnd => IsAtEnd || IsLoaded;

    /// <summary>The index of the newest entry that has been applied.</summary>
    private long Applied => journal.State.Index;

    public void ReadIfDue()
    {
        if (context.Now >= _nextDue || _mustReadAgain) RequestRead();
    }

    public void RequestRead()
    {
        _mustReadAgain = _isInFlight;
        if (_isInFlight) return;

        _isInFlight = true;
        _hasAskedAnyMember = false;
        _nextDue = context.View.Now + journal.Timers.Reread;
        context.Emit(new ReadTail(_snapshots.BeginRead(IsLoaded)));
    }

    /// <summary>A failed read is retried at the next periodic read; for an append with unknown outcome, at the next tick.</summary>
    /// <param name="newestOfPeers">The position of the newest entry that a member which is heard has seen.</param>
    public void OnTailFailed(long newestOfPeers)
    {
        // 1. One host reads an entry.
        // 2. etcd loses its majority before the other host has read that entry.
        // 3. The hosts' positions differ, so their echoes feed no watchdog until the other host gets the entry.
        var isBehind = IsLoaded && newestOfPeers > journal.Head.Position;
        _isInFlight = isBehind && !_hasAskedAnyMember;
        if (!_isInFlight) return;

        _hasAskedAnyMember = true;
        context.Emit(new ReadTail(Applied) { FromAnyMember = true });
    }

    /// <summary>Applies the entries of a read. <paramref name="afterApplying"/> runs then, before any further read is requested.</summary>
    public void OnTailRead(TailRead tail, Action afterApplying)
    {
        _isInFlight = false;
        var appliedBefore = Applied;
        if (_snapshots.IsBeingChecked && !_snapshots.TryRestore(tail))
        {
            RequestRead();
            return;
        }

        var hasGap = tail.Entries is [var first, ..] && first.Index > Applied + 1;
        if (journal.IsTrusted && hasGap)
        {
            RequestCheckpoint(tail.Entries[0].Index);
            return;
        }

        if (journal.IsTrusted) Apply(new EntryBatch(journal.State, journal.Head, context.View, tail.Entries));
        CompareHeads(tail.Head);
        NoteProgress(tail.Head?.Index ?? 0);
        afterApplying();

        // A long tail comes in batches, and a starting agent decides nothing until it has read them all.
        var hasNextBatch = Applied > appliedBefore && tail.Head?.Index > Applied;
        if (journal.IsTrusted && hasNextBatch) RequestRead();
    }

    /// <summary>The history database offers a snapshot, with which a starting agent can skip most of the replay.</summary>
    public void OnSnapshot(SnapshotOffered snapshot, bool isAppending)
    {
        var isTooLate = IsLoaded || !journal.IsTrusted || isAppending;
        if (isTooLate) context.Emit(new SnapshotJudged(false, "the journal was read before the snapshot arrived"));
        else if (_snapshots.TryOffer(snapshot)) RequestRead();
    }

    public void OnCheckpointRead(CheckpointRead checkpoint)
    {
        _isInFlight = false;
        _triedCheckpoint = checkpoint.Head?.Index ?? 0;
        if (checkpoint.Head is not { } head)
        {
            WhyTooShort = $"entry {Applied + 1} is missing, and no valid checkpoint replaces it";
            if (IsLoaded) journal.Distrust(WhyTooShort);
            return;
        }

        // The deleted entries may have ended this agent's permissions, and its view was built entry by entry.
        if (IsLoaded)
        {
            RestartAgent($"the entries after {Applied} were deleted while this member was away: its agent restarts from a checkpoint");
            return;
        }

        _snapshots.OfferCheckpoint(head, checkpoint.State.Span);
        RequestRead();
    }

    /// <summary>The alarm if entries stay lost. This member cannot append then, and will be read-only after a restart.</summary>
    public Refusal? LostEntriesAlarm()
    {
        var isLasting = context.Now - _entriesLostSince > journal.Timers.Reread * 2;
        if (!isLasting) return null;

        var self = context.View.Self;
        var why = $"the journal as {self} reads it ends before entry {JournalHead.Name(journal.Head.Position)}, which it has seen: "
            + "it was restored from a backup, or the read is stale";
        return new(self.Value, why, AlarmKind.ReadOnly);
    }

    /// <summary>The entries before <paramref name="firstStored"/> were deleted, and this member has not read them all.</summary>
    private void RequestCheckpoint(long firstStored)
    {
        _isInFlight = true;
        context.Emit(new ReadCheckpoint(Math.Max(firstStored, _triedCheckpoint + 1)));
    }

    private void Apply(EntryBatch batch)
    {
        foreach (var (entry, bytes, knownResult) in batch.Entries())
        {
            journal.Apply(entry, bytes, knownResult);
            if (!journal.IsTrusted) return;
        }

        if (batch.NewerGeneration is { } generation) OnNewerGeneration(generation);
        else if (batch.WhyInvalid is { } why) journal.Distrust(batch.MayBeOfNewerVersion ? why + UpgradeAdvice() : why);
    }

    private void CompareHeads(JournalHead? stored)
    {
        // This member's newest entries are not in the generation that an operator has begun since.
        if (stored?.Lineage > journal.Head.Lineage && stored.Index <= Applied) OnNewerGeneration(stored.Lineage);

        // A restored journal may be as long as the one read here. Head and tail are read together, and must agree.
        var isAsLong = Applied > 0 && stored?.Index == Applied;
        if (isAsLong && stored != journal.Head)
            journal.Distrust($"the journal's head at entry {Applied} differs from the one this member has read");

        WhyTooShort = WhyShorterThanSeen(stored);
    }

    /// <summary>
    /// A journal that is shorter than what was seen was restored, or the read is stale (both Debian versions of etcd give stale reads). A
    /// stale journal is longer at the next read. A different journal is detected at the entry that was seen.
    /// </summary>
    private string? WhyShorterThanSeen(JournalHead? stored)
    {
        if (journal.HighestSeen is not { Position: var seen }) return null;
        var read = journal.Head.Position;
        if (stored?.Position >= seen || read >= seen) return null;
        return $"this member has seen entry {JournalHead.Name(seen)}, the journal ends at {JournalHead.Name(read)}: "
            + "it does not extend what was seen";
    }

    private void NoteProgress(long storedIndex)
    {
        var isUsable = WhyTooShort is null && !journal.IsHidden;
        if (isUsable && storedIndex <= Applied) IsLoaded = true;
        IsAtEnd = storedIndex == Applied;
        if (storedIndex < Applied) _entriesLostSince ??= context.Now;
        else _entriesLostSince = null;
    }

    /// <summary>Names a member with a newer version, which explains an unreadable entry, and says what to do.</summary>
    private string UpgradeAdvice()
    {
        if (journal.State.Agents.IsEmpty) return "";
        var (member, run) = journal.State.Agents.MaxBy(agent => agent.Value.Version);
        var own = context.View.Run.Version;
        return run.Version > own ? $"; {member} runs version {run.Version}, {context.View.Self} runs {own}: upgrade it" : "";
    }

    /// <summary>Restarts the agent, because its permissions are from a lost generation and must all end (rule 18).</summary>
    private void OnNewerGeneration(long generation)
    {
        if (!journal.IsTrusted) return;
        var why = $"the journal was restored from a backup and generation {generation} has begun: this agent restarts";
        RestartAgent(why, AlarmKind.JournalPutBack);
    }

    private void RestartAgent(string why, AlarmKind alarm = AlarmKind.ReadOnly)
    {
        journal.Distrust(why, alarm);
        context.Emit(new StartAgentAnew(journal.WhyDistrusted!));
    }
}
