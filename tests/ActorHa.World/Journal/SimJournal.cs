using System.Collections.Immutable;
using System.Text;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// etcd as its clients see it: appends that commit, conflict, or whose outcome is unknown and which may still land until
/// head moves on; reads that may be stale; a majority with a leader that must be up and connected; disks that take time.
/// </summary>
public sealed class SimJournal(WorldModel world)
{
    /// <summary>Time without a leader after its loss (measured with real etcd at 100/1000 ms: 1.2–1.5 s).</summary>
    public static readonly TimeSpan Election = TimeSpan.FromMilliseconds(1300);

    private static readonly TimeSpan NoAnswer = TimeSpan.FromMilliseconds(600);

    /// <summary>For so long the agent waits for a slow disk.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>What one reading brings at most: fewer than the 1,024 of the real store, so that a starting agent reads more than once.</summary>
    private const int MostEntries = 50;
    private readonly List<Committed> _entries = [];
    private readonly List<Committed> _aside = [];
    private readonly List<Pending> _late = [];
    private readonly TimeSpan[] _disks = new TimeSpan[world.Size];
    private readonly int[] _behind = new int[world.Size];

    /// <summary>The newest entry that was committed while each voter followed the leader.</summary>
    private readonly int[] _held = new int[world.Size];
    private readonly bool[] _losesWrites = new bool[world.Size];
    private readonly int?[] _strange = new int?[world.Size];
    private ImmutableDictionary<MemberName, string> _pulses = ImmutableDictionary<MemberName, string>.Empty;

    private SimJournalLeader Leader => field ??= new(world, this);

    /// <summary>The room that is left for it.</summary>
    public SimJournalSpace Room { get; } = new(world);

    /// <summary>Its checkpoints.</summary>
    public SimCheckpoints Checkpoints { get; } = new();

    /// <summary>What the next append of a member meets.</summary>
    public Dictionary<MemberName, AppendFault> Faults { get; } = [];

    /// <summary>Chance that an append's outcome stays unknown: it was committed, was lost, or lands later.</summary>
    public double UnknownRate { get; set; }

    /// <summary>The answer to each append that writes its entry comes too late; one that finds it written is answered.</summary>
    public bool WritesUnanswered { get; set; }

    /// <summary>The state that the committed entries lead to: the world's own copy, for the checks.</summary>
    public ClusterState State { get; private set; } = ClusterState.Empty;

    /// <summary>Entries committed.</summary>
    public int Count => _entries.Count;

    /// <summary>All entries, for stories and checks.</summary>
    public IReadOnlyList<JournalEntry> Entries => [.. _entries.Select(e => e.Entry)];

    /// <summary>The hash of each entry's bytes.</summary>
    public IEnumerable<string> Hashes => _entries.Select(e => e.Head.Hash);

    private JournalHead? Head => _entries.Count == 0 ? null : _entries[^1].Head;

    /// <summary>The line that its newest entry is of.</summary>
    public long Line => Head?.Lineage ?? 0;

    /// <summary>How long the member's disk needs for a sync.</summary>
    public void SlowDisk(SimMember member, TimeSpan sync) => _disks[member.Number] = sync;

    /// <summary>What a sync needs on a member's disk.</summary>
    public TimeSpan SyncTimeOf(SimMember member) => _disks[member.Number];

    /// <summary>The member that this client asks answers from a past so many entries ago; 0 = the truth.</summary>
    public void Behind(SimMember client, int entries) => _behind[client.Number] = entries;

    /// <summary>What this client writes is lost on its way; it reads as before.</summary>
    public void LoseWrites(SimMember client) => _losesWrites[client.Number] = true;

    /// <summary>This client is of an older version: what others write from now on holds events that it does not know.</summary>
    public void Outdate(SimMember client) => _strange[client.Number] = _entries.Count;

    /// <summary>It knows all events again, once its agent has been started anew; false where it knew them.</summary>
    public bool Upgrade(SimMember client)
    {
        if (_strange[client.Number] is null) return false;
        _strange[client.Number] = null;
        return true;
    }

    /// <summary>The leader is lost or gives up; another election.</summary>
    public void LoseLeader() => Leader.Lose();

    /// <summary>An entry as a wrong member would write it, past every rule: for those who check the checks.</summary>
    public void Plant(SimMember by, string because, params Event[] events) => Plant(by, because, isSigned: false, events);

    /// <summary>The same, with the member's signature if that is asked for.</summary>
    public void Plant(SimMember by, string because, bool isSigned, Event[] events)
    {
        var head = Head ?? JournalHead.Empty;
        var entry = new JournalEntry(head.Lineage, head.Index + 1, $"planted/{head.Index}", by.Name, world.Wall, "planted", because, [], head.Hash, JournalCodec.Hash(State.Evolve(events, head.Index + 1)), [.. events]);
        var bytes = isSigned ? Signatures.Sign(State, entry, by.Secrets).Bytes : JournalCodec.Encode(entry);
        Commit(new Pending(by, by.Life, head, new JournalHead(head.Lineage, head.Index + 1, JournalCodec.Hash(bytes)), bytes));
    }

    /// <summary>An operator puts an older snapshot back: the newest entries never were.</summary>
    public void Restore(int keep)
    {
        _entries.RemoveRange(keep, _entries.Count - keep);
        State = Entries.Aggregate(ClusterState.Empty, (s, e) => s.Evolve(e));
        LoseLeader();
    }

    /// <summary>
    /// An operator puts an older snapshot back by mistake, and the newest again by the action that is returned. All members
    /// have seen more, or hear one that has: whatever is written meanwhile is a finding, for it is built on a past that was not the last.
    /// </summary>
    public Action StandIn(int lost)
    {
        if (lost <= 0 || _aside.Count > 0) return static () => { };
        _aside.AddRange(_entries.GetRange(_entries.Count - lost, lost));
        _entries.RemoveRange(_entries.Count - lost, lost);
        // Other processes serve it: what was on its way to those before is lost.
        _late.Clear();
        LoseLeader();
        return PutForward;
    }

    /// <summary>Whether an older snapshot stands in the place of the newest entries.</summary>
    public bool IsPutBack => _aside.Count > 0;

    private void PutForward()
    {
        if (_aside.Count == 0) return;
        _entries.AddRange(_aside);
        _aside.Clear();
        LoseLeader();
    }

    /// <summary>Whether this client finds the journal quick, true, and written in words that it knows.</summary>
    public bool IsSound(SimMember client) =>
        _aside.Count == 0
        && !Room.IsFull
        && _strange[client.Number] is null
        && UnknownRate == 0
        && !WritesUnanswered
        && _behind[client.Number] == 0
        && !_losesWrites[client.Number]
        && Array.TrueForAll(_disks, d => d == TimeSpan.Zero)
        && Serves(client);

    /// <summary>All faults of the journal end.</summary>
    public void Heal()
    {
        PutForward();
        Room.Heal();
        UnknownRate = 0;
        WritesUnanswered = false;
        Array.Clear(_disks);
        Array.Clear(_behind);
        Array.Clear(_losesWrites);
        Faults.Clear();
    }

    /// <summary>Appends; the outcome is told later.</summary>
    internal void Append(SimMember member, SendAppend a)
    {
        var fault = Faults.Remove(member.Name, out var f) ? f : UnknownRate > 0 && world.Chance(UnknownRate) ? world.Pick(AppendFault.Unknown, AppendFault.Lost, AppendFault.Late) : AppendFault.None;
        if (_losesWrites[member.Number]) fault = AppendFault.Lost;
        world.Audit.AppendSent(member, a.Next.Index);
        var sent = new Pending(member, member.Life, a.Expected, a.Next, a.Bytes.ToArray());
        Call(member, life =>
        {
            if (Serves(member) && Room.IsFull)
            {
                Room.Refuse(member);
                var full = new AppendSettled(AppendFate.Unknown, "etcd is out of space") { Full = true };
                member.PostLater(life, world.Latency(), member, full);
                return;
            }
            if (!Serves(member) || fault == AppendFault.Lost) { member.PostLater(life, NoAnswer, member, new AppendSettled(AppendFate.Unknown, "no answer")); return; }
            if (fault == AppendFault.Late)
            {
                _late.Add(sent);
                if (UnknownRate > 0) world.Time.After(world.UpTo(TimeSpan.FromSeconds(15)), () => { if (_late.Remove(sent)) Commit(sent); });
                member.PostLater(life, NoAnswer, member, new AppendSettled(AppendFate.Unknown, "no answer"));
                return;
            }
            var sync = Sync();
            if (sync == TimeSpan.Zero) Finish(sent, fault);
            else world.Time.After(sync, () =>
            {
                if (Serves(member)) Finish(sent, sync > Patience ? AppendFault.Unknown : fault);
                else member.PostLater(life, NoAnswer, member, new AppendSettled(AppendFate.Unknown, "the leader was lost"));
            });
        });
    }

    /// <summary>Appends whose outcome was unknown reach the leader now.</summary>
    public void LandLate()
    {
        foreach (var sent in _late.ToArray()) Commit(sent);
        _late.Clear();
    }

    /// <summary>Reads head and tail.</summary>
    internal void Read(SimMember member, ReadTail read) => Call(member, life =>
    {
        var known = Math.Max(0, _entries.Count - _behind[member.Number]);
        if (read.FromAnyMember) known = Math.Min(known, MostHeldWithinReach(member));
        var isAnswered = read.FromAnyMember ? known > read.After : Serves(member);
        if (!isAnswered) { member.PostLater(life, NoAnswer, member, new TailFailed("no answer")); return; }
        var after = Math.Max(read.After, Checkpoints.FirstEntry(head => head.Index <= known && Holds(head)) - 1);
        var tail = new RawEntry[Math.Clamp(known - after, 0, MostEntries)];
        for (var i = 0; i < tail.Length; i++) tail[i] = new RawEntry(after + i + 1, AsReadBy(member, (int)after + i));
        member.PostLater(life, world.Latency(), member, new TailRead(known == 0 ? null : _entries[known - 1].Head, tail));
    });

    /// <summary>Reads a checkpoint.</summary>
    internal void Read(SimMember member, ReadCheckpoint read) => Call(member, life =>
    {
        if (Serves(member)) member.PostLater(life, world.Latency(), member, Checkpoints.Read(read.From, Holds));
        else member.PostLater(life, NoAnswer, member, new TailFailed("no answer"));
    });

    /// <summary>Stores a checkpoint, and deletes older entries. The agent or the majority may be lost meanwhile.</summary>
    internal void Store(SimMember member, StoreCheckpoint checkpoint)
    {
        var life = member.Life;
        member.Copy.CheckDeletion(checkpoint.State.Checkpoint!.Previous);
        world.Time.After(world.UpTo(TimeSpan.FromSeconds(2)), () =>
        {
            var isWritten = life == member.Life && Serves(member) && !Room.IsFull;
            if (isWritten && Holds(checkpoint.Head)) Checkpoints.Add(checkpoint.Head, checkpoint.State);
        });
    }

    /// <summary>What a host's own etcd has that lacks the newest entries.</summary>
    internal (JournalHead Head, ClusterState State) CopyWithout(int lost) =>
        (_entries[^(lost + 1)].Head, Entries.SkipLast(lost).Aggregate(ClusterState.Empty, (s, e) => s.Evolve(e)));

    /// <summary>Becomes the recovered journal of one host. Returns the store that the other members still have.</summary>
    internal SimJournal Recover(SimMember host, RecoveryEntry first)
    {
        var former = new SimJournal(world) { State = State };
        former._entries.AddRange(_entries);
        former.Checkpoints.AddAll(Checkpoints);
        _late.Clear();
        Restore(keep: (int)first.Head.Index - 1);
        world.Audit.EntriesLost();
        Commit(new Pending(host, host.Life, Head!, first.Head, first.Bytes.ToArray()));
        Checkpoints.Add(first.Head, first.State);
        return former;
    }

    /// <summary>The most entries that a running voter has which this member reaches.</summary>
    private int MostHeldWithinReach(SimMember member) => world.Members
        .Where(voter => Leader.IsUp(voter) && (voter == member || world.Network.Linked(member, voter)))
        .Select(voter => _held[voter.Number])
        .DefaultIfEmpty()
        .Max();

    private bool Holds(JournalHead head) => head.Index <= _entries.Count && _entries[(int)head.Index - 1].Head == head;

    /// <summary>What a member asks reaches etcd; the answer is for the life that has asked, though another may have begun since.</summary>
    private void Call(SimMember member, Action<int> answer)
    {
        var life = member.Life;
        world.Time.After(world.Latency() + Leader.DistanceToMajority(member), () => answer(life));
    }

    private byte[] AsReadBy(SimMember member, int entry)
    {
        var bytes = _entries[entry].Bytes;
        return entry < (_strange[member.Number] ?? int.MaxValue) || _entries[entry].Entry.Who == member.Name ? bytes : Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(bytes).Replace("\"event\":\"", "\"event\":\"newer-", StringComparison.Ordinal));
    }

    /// <summary>Writes the pulse key. A probe that only reads needs neither room nor a disk.</summary>
    internal void Pulse(SimMember member, SendQuorumProbe pulse) => Call(member, life =>
    {
        var writes = !pulse.MayOnlyRead;
        var (sync, serves) = (writes ? Sync() : TimeSpan.Zero, Serves(member) && !(writes && _losesWrites[member.Number]));
        var isRefused = serves && writes && Room.IsFull;
        var ok = serves && !isRefused && sync <= Patience;
        if (ok && writes) _pulses = _pulses.SetItem(pulse.As, $"{pulse.Sent.Ticks}");
        var answered = ok ? world.Latency() + sync : NoAnswer;
        member.PostLater(life, isRefused ? world.Latency() : answered, member, new QuorumProbeSettled(pulse.Sent, ok, "", Head)
        {
            Pulses = _pulses,
            Full = isRefused,
            NearlyFull = Room.WhyScarce,
        });
    });

    private void Finish(Pending sent, AppendFault fault)
    {
        var before = Count;
        var fate = Commit(sent);
        if (fault == AppendFault.Unknown) fate = AppendFate.Unknown;
        if (WritesUnanswered && Count > before) fate = AppendFate.Unknown;
        var life = sent.Life;
        world.Time.After(fate == AppendFate.Unknown ? NoAnswer : world.Latency(), () =>
        {
            if (life != sent.Member.Life) return;
            sent.Member.Post(sent.Member, new AppendSettled(fate, ""));
            if (life == sent.Member.Life && world.OnStep is not null) world.Stepped(sent.Member, StepKind.Append, JournalCodec.Decode(sent.Bytes).Command);
        });
    }

    private AppendFate Commit(Pending sent)
    {
        if ((Head ?? JournalHead.Empty) != sent.Expected)
            return _entries.Count >= sent.Next.Index && _entries[(int)sent.Next.Index - 1].Bytes.AsSpan().SequenceEqual(sent.Bytes) ? AppendFate.Committed : AppendFate.Conflict;
        // Members check a signature against the journal that they read. An older snapshot may name an older key.
        var stored = IsPutBack ? Entries.Aggregate(ClusterState.Empty, (s, e) => s.Evolve(e)) : State;
        var entry = Signatures.Checked(stored, JournalCodec.Decode(sent.Bytes), sent.Bytes, sent.Member.Secrets);
        // A person means it: what was lost stays lost.
        if (_aside.Count > 0 && entry.Events.Any(e => e is JournalRestored))
        {
            _aside.Clear();
            State = stored;
            world.Audit.EntriesLost();
        }
        if (_aside.Count > 0)
        {
            // The very entry that was lost, by an attempt that nobody answered, is no new past.
            if (_aside[0].Bytes.AsSpan().SequenceEqual(sent.Bytes)) return AppendFate.Conflict;
            world.Audit.Breach("I6", $"{sent.Member.Name} writes ({entry.Because}) into a restored journal, of which it has seen more");
            return AppendFate.Conflict;
        }
        entry = entry with { Events = [.. entry.Events.Select(e => e is ConfigurationApplied c ? Whole(c) : e)] };
        _entries.Add(new(sent.Bytes, sent.Next, entry, world.Time.Now));
        foreach (var voter in world.Members.Where(Leader.IsInTouch)) _held[voter.Number] = _entries.Count;
        var before = State;
        State = State.Evolve(entry);
        if (this == world.Journal) world.Committed(sent.Member, before, entry);
        else world.Say(entry.Who.Value, $"(former journal) {entry.Because}");
        return AppendFate.Committed;
    }

    /// <summary>When a majority took the entry that is the head there; null where the journal does not hold it.</summary>
    internal Instant? TakenAt(JournalHead head) => _entries.Find(e => e.Head == head)?.At;

    /// <summary>A majority has it on disk: the second fastest of three voters, or the third of five.</summary>
    private TimeSpan Sync()
    {
        var slow = false;
        foreach (var disk in _disks) slow |= disk > TimeSpan.Zero;
        if (!slow) return TimeSpan.Zero;
        var up = world.Members.Where(Leader.IsUp).Select(m => _disks[m.Number]).Order().ToList();
        return up.Count > Leader.Voters / 2 ? up[Leader.Voters / 2] : TimeSpan.Zero;
    }

    /// <summary>Whether a linearizable read on this voter ends in time. It waits for a leader, and for that voter's disk.</summary>
    internal bool KeepsUp(SimMember voter) => _disks[voter.Number] <= VoterEvidence.KeepsUpWithin && Leader.IsFollowedBy(voter);

    /// <inheritdoc cref="SimJournalLeader.Serves"/>
    internal bool Serves(SimMember client) => Leader.Serves(client);

    /// <summary>The checks look at whole configurations. The patch stays, because it enters <see cref="ClusterState.Needs"/>.</summary>
    private ConfigurationApplied Whole(ConfigurationApplied applied) => ConfigPatch.Expand(State, applied)! with { Patch = applied.Patch };

    /// <summary>An entry as it is stored, and what its bytes say.</summary>
    private sealed record Committed(byte[] Bytes, JournalHead Head, JournalEntry Entry, Instant At);

    private sealed record Pending(SimMember Member, int Life, JournalHead Expected, JournalHead Next, byte[] Bytes);
}

/// <summary>What an append meets.</summary>
public enum AppendFault
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>It commits, the answer is lost.</summary>
    Unknown,

    /// <summary>It is lost, and nobody says so.</summary>
    Lost,

    /// <summary>No answer now; it lands later, if head has not moved on.</summary>
    Late,
}
