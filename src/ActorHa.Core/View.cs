using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// What one member hears and sees at this moment, beside the journal: verdicts about peers, what runs here, what its own
/// fencers report, what it knows of its own appends. It is never stored; after a restart it is formed anew.
/// </summary>
public sealed record View
{
    /// <summary>A message that waits longer for us says that this machine slept, or its agent is behind: more than a busy machine's hiccup.</summary>
    public static readonly TimeSpan TooLate = TimeSpan.FromSeconds(1);

    /// <summary>This member.</summary>
    public required MemberName Self { get; init; }

    /// <summary>This agent process.</summary>
    public required AgentRun Run { get; init; }

    /// <summary>The agent's version, for the record.</summary>
    public string Version { get; init; } = "";

    /// <summary>Whether this member is a host (the witness runs no VMs).</summary>
    public bool IsHost { get; init; } = true;

    /// <summary>This boot.</summary>
    public BootId Boot { get; init; } = new("");

    /// <summary>Own network addresses.</summary>
    public ImmutableArray<string> Macs { get; init; } = [];

    /// <summary>This machine.</summary>
    public HostHardware Hardware { get; init; } = new("", "", HasBattery: false);

    /// <summary>Why this host could come back from sleep with old VMs; empty when it cannot.</summary>
    public string CanSleep { get; init; } = "";

    /// <summary>This member's clock.</summary>
    public Instant Now { get; init; }

    /// <summary>A majority accepted a write of ours lately, and we have read the journal up to where it stands.</summary>
    public bool Quorate { get; init; }

    /// <summary>Why the journal's store has little room left, for people; empty = it has enough, or nobody knows.</summary>
    public string NearlyFull { get; init; } = "";

    /// <summary>The store takes no writes at all: it is full.</summary>
    public bool Full { get; init; }

    /// <summary>What each voter answered to our newest write, where no majority took it; empty while one does.</summary>
    public string VotersSay { get; init; } = "";

    /// <summary>Hosts that are to be switched on without quorum; kept until it could be recorded.</summary>
    public ImmutableSortedDictionary<MemberName, UnrecordedOn> OnWithoutQuorum { get; init; } = ImmutableSortedDictionary<MemberName, UnrecordedOn>.Empty;

    /// <summary>What is heard of the others.</summary>
    public ImmutableSortedDictionary<MemberName, PeerView> Peers { get; init; } = ImmutableSortedDictionary<MemberName, PeerView>.Empty;

    /// <summary>What runs here; empty until the hypervisor was searched once.</summary>
    public ImmutableSortedDictionary<VmName, VmObservation> Vms { get; init; } = ImmutableSortedDictionary<VmName, VmObservation>.Empty;

    /// <summary>What the hypervisors' own configurations say of the VMs.</summary>
    public ImmutableSortedDictionary<VmName, VmDescription> Described { get; init; } =
        ImmutableSortedDictionary<VmName, VmDescription>.Empty;

    /// <summary>Reads the disks out of a VM's definition.</summary>
    public DiskReader DisksOf { get; init; } = static (_, _) => DiskSet.Empty;

    /// <summary>This host's guests at the newest scan; null = none was made yet.</summary>
    public GuestsListed? Listed { get; init; }

    /// <summary>Hosts that are known not to run a VM, by the entries that this process has read.</summary>
    public ClearHosts ClearHosts { get; init; } = ClearHosts.None;

    /// <summary>What VMs that failed here lack.</summary>
    public VmLacks Lacks { get; init; } = VmLacks.Unlooked;

    /// <summary>What this member's health monitor has found.</summary>
    public GuestsSaid Guests { get; init; } = GuestsSaid.Nothing;

    /// <summary>Whether this host's driver can migrate VMs live.</summary>
    public bool CanMigrate { get; init; }

    /// <summary>When this process learned that its host is being shut down; null = it is not.</summary>
    public Instant? LeavingSince { get; init; }

    /// <summary>When each host last became healthy again, by its heartbeats or by the journal.</summary>
    public ImmutableSortedDictionary<MemberName, Instant> RecoveredAt { get; init; } = ImmutableSortedDictionary<MemberName, Instant>.Empty;

    /// <summary>When a hook last asked this member for a start; null = never.</summary>
    public Instant? StartRequestedAt { get; init; }

    /// <summary>During a live migration: for each member, a moment on our clock after which a majority accepted a write of it.</summary>
    public ImmutableSortedDictionary<MemberName, Instant> WroteAfter { get; init; } = ImmutableSortedDictionary<MemberName, Instant>.Empty;

    /// <summary>Whether the hypervisor answers.</summary>
    public bool Well { get; init; } = true;

    /// <summary>What it answered instead; empty while it answers.</summary>
    public string WhyUnwell { get; init; } = "";

    /// <summary>What own fencers report.</summary>
    public ImmutableSortedDictionary<MemberName, FencerReport> Fencers { get; init; } = ImmutableSortedDictionary<MemberName, FencerReport>.Empty;

    /// <summary>What own checks say of the fencing of each host.</summary>
    public ImmutableSortedDictionary<MemberName, Protection> Protections { get; init; } = ImmutableSortedDictionary<MemberName, Protection>.Empty;

    /// <summary>Kernel rule 2: indices of entries that this very process appended and knows to be committed.</summary>
    public ImmutableSortedSet<long> OwnEntries { get; init; } = [];

    /// <summary>Own entries that became permissions when this member had heard nobody, or had slept, until just before: who carries them out listens first.</summary>
    public ImmutableSortedSet<long> DeafEntries { get; init; } = [];

    /// <summary>When entries were learned by this process, by index.</summary>
    public LearnedAt Learned { get; init; } = LearnedAt.Nothing;

    /// <summary>The entry that ended the newest request against a host, whichever way, of those that this process has read.</summary>
    public ImmutableSortedDictionary<MemberName, long> RequestEnded { get; init; } = ImmutableSortedDictionary<MemberName, long>.Empty;

    /// <summary>What the thread that holds this host's watchdog says of it.</summary>
    public WatchdogReport Watchdog { get; init; } = WatchdogReport.Closed;

    /// <summary>Members whose name another machine has, too, and when that was last heard of it.</summary>
    public ImmutableSortedDictionary<MemberName, Instant> Namesakes { get; init; } = ImmutableSortedDictionary<MemberName, Instant>.Empty;

    /// <summary>The hosts' silences, measured in observe mode only.</summary>
    public Silences Silences { get; init; } = Silences.None;

    /// <summary>How far this host is with giving its VMs back; null = it has not begun.</summary>
    public GiveBackSaid? GiveBack { get; init; }

    /// <summary>This boot had joined, and another one has joined in its place while it lived.</summary>
    public bool Replaced { get; init; }

    /// <summary>The agent is stopping: it decides nothing new but its own leave.</summary>
    public bool Stopping { get; init; }

    // Where a peer is silent, that may be our own doing. These moments say whether it is.

    /// <summary>We had not listened before: an agent listens when it has read a configuration, which names whom it listens to.</summary>
    public Instant Started { get; init; }

    /// <summary>Our host came up then, and joined, by an entry of this very process; null where the process found it joined.</summary>
    public Instant? CameUp { get; init; }

    /// <summary>We slept, or were behind: a message had waited too long. What is believed of others is old. Null = never.</summary>
    public Instant? LateAt { get; init; }

    /// <summary>We have been awake, and have heard somebody at all times, since then; null while we hear nobody, and may be deaf.</summary>
    public Instant? HearsSince { get; init; }

    /// <summary>
    /// Until then we had heard nobody at all, for <see cref="Timers.SuspectAfter"/> or longer: cut off, or deaf. Others may have been, too.
    /// Null = that never was.
    /// </summary>
    public Instant? CutOffUntil { get; init; }

    /// <summary>No majority has accepted a write of ours since then; null while it does.</summary>
    public Instant? NotQuorateSince { get; init; }

    /// <summary>What is heard of a peer.</summary>
    public PeerView Peer(MemberName peer) => Peers.GetValueOrDefault(peer) ?? PeerView.Unheard;

    /// <summary>Rule 2: whether this very agent process has committed the permission.</summary>
    internal bool Permits(StartPermission? permission) => permission?.Run == Run && OwnEntries.Contains(permission.Index);

    /// <summary>
    /// When a peer's agent was last known to live: heard; where it was not, its join, or when we began to listen. Of a life that has just
    /// joined nobody may say that it has been silent for as long as we have listened.
    /// </summary>
    public Instant HeardOf(PeerView peer) => peer.HeardAt ?? (peer.LifeLearned > Started ? peer.LifeLearned.Value : Started);

    /// <summary>This process learns at that moment of the entry that leads from one state to the other.</summary>
    public View Learn(ClusterState before, ClusterState after, Instant now)
    {
        var ended = RequestEnded;
        foreach (var (host, h) in before.Hosts)
            if (h.IsClosed && !after.Host(host).IsClosed) ended = ended.SetItem(host, after.Index);
        return this with
        {
            Learned = Learned.Add(after.Index, now),
            RequestEnded = ended,
            RecoveredAt = HostRecovery.Learn(RecoveredAt, before, after, now),
            ClearHosts = ClearHosts.Learn(before, after),
            LeavingSince = after.Host(Self).Leaving ? LeavingSince ?? now : null,
        };
    }

    /// <summary>Time since this process learned of the entry (at least; a restart begins anew).</summary>
    public TimeSpan SinceLearned(long index) => Now - Learned.Of(index, Now);

    /// <summary>Whether a peer has given a sign of life since this process learned of the entry.</summary>
    public bool HasSignOf(PeerView peer, long since) => peer.LivedAt > Learned.Of(since, Now);

    /// <summary>It slept, or is behind, and has not listened for long enough since: others may live without its having heard.</summary>
    public bool IsLate(Timers timers) => IsLate(timers, Now);

    /// <summary>The same at that time.</summary>
    public bool IsLate(Timers timers, Instant now) => now - LateAt < timers.SuspectAfter;

    /// <summary>Whether any other member is heard.</summary>
    public bool HearsAnyone => Peers.Values.Any(p => p.IsHeard);

    /// <summary>Whether somebody has been heard at all times for so long: then it was not deaf.</summary>
    public bool HasHeardFor(TimeSpan time, Instant now) => now - HearsSince > time;
}

/// <summary>
/// What a peer seems to be, with the evidence. A host gives signs of life in several ways, and each says something else: see its moments.
/// </summary>
public sealed record PeerView
{
    /// <summary>Nothing was heard yet.</summary>
    public static readonly PeerView Unheard = new() { Verdict = Verdict.Unheard, Evidence = "never heard" };

    /// <summary>The verdict.</summary>
    public required Verdict Verdict { get; init; }

    /// <summary>For the record: last beat, answers, readings.</summary>
    public required string Evidence { get; init; }

    /// <summary>Key of the boot that all this is about, see <see cref="BootKeys"/>; null = of any (a witness joins nothing).</summary>
    public ulong? Life { get; init; }

    /// <summary>A valid beat of that life was heard in this agent's run, direct or by another's sighting.</summary>
    public bool EverHeard { get; init; }

    /// <summary>Its own beats reach us, or it has begun to be heard just now; false = only others hear it.</summary>
    public bool Direct { get; init; }

    /// <summary>Newest reading of its power, asked since the gap began; Unknown when not asked.</summary>
    public Power Power { get; init; }

    /// <summary>Configuration that it decides by.</summary>
    public long ConfigNumber { get; init; }

    /// <summary>The newest journal entry that it has seen, see <see cref="JournalHead.Position"/>.</summary>
    public long JournalPosition { get; init; }

    // Moments, all on our clock.

    /// <summary>We learned of its life by its join, which is the first sign of it.</summary>
    public Instant? LifeLearned { get; init; }

    /// <summary>Its agent lived: its newest beat, heard by us, or at first hand by another.</summary>
    public Instant? HeardAt { get; init; }

    /// <summary>It heard us: it (or anybody) echoed a fresh beat of ours.</summary>
    public Instant? HearsUs { get; init; }

    /// <summary>Its host lived, whatever its agent did: another process of it answered a question that was asked then.</summary>
    public Instant? AnsweredAt { get; init; }

    /// <summary>It was in reach again: for <see cref="Timers.SuspectAfter"/> such questions had been asked in vain. Null = never.</summary>
    public Instant? ReachedAt { get; init; }

    /// <summary>
    /// Since when its agent is known to be away, where it is: not heard since, and the host in reach. While that was cut off its agent may
    /// have lived. Null = neither was.
    /// </summary>
    public Instant? AgentAwaySince => ReachedAt > HeardAt || HeardAt is null ? ReachedAt : HeardAt;

    /// <summary>The newest sign that its kernel and a process of it live: a beat, or an answer; null = none yet.</summary>
    public Instant? LivedAt => AnsweredAt > HeardAt || HeardAt is null ? AnsweredAt : HeardAt;

    /// <summary>Whether its beats come, well or not.</summary>
    public bool IsHeard => Verdict is Verdict.Alive or Verdict.Degraded;

    /// <summary>
    /// Whether the two say the same, but for when the peer was heard, heard us, or answered last; that it ever did is more than that.
    /// </summary>
    public bool IsButLater(PeerView other) =>
        HeardAt.HasValue == other.HeardAt.HasValue
        && HearsUs.HasValue == other.HearsUs.HasValue
        && AnsweredAt.HasValue == other.AnsweredAt.HasValue
        && Verdict == other.Verdict
        && Direct == other.Direct
        && EverHeard == other.EverHeard
        && Power == other.Power
        && ConfigNumber == other.ConfigNumber
        && JournalPosition == other.JournalPosition
        && Life == other.Life
        && LifeLearned == other.LifeLearned
        && ReachedAt == other.ReachedAt
        && Evidence == other.Evidence;
}

/// <summary>What we hear of a peer; never what it is.</summary>
public enum Verdict
{
    /// <summary>Never heard in this run, and no reason yet to judge.</summary>
    Unheard,

    /// <summary>Beats come, directly or seen by another.</summary>
    Alive,

    /// <summary>Beats come and say that the host is sick.</summary>
    Degraded,

    /// <summary>A gap: its power and its other processes are being asked.</summary>
    Looking,

    /// <summary>No beats, nothing answers, and its power reads off.</summary>
    PoweredOff,

    /// <summary>No beats for the suspicion time and nothing answers; the power is on or unknown.</summary>
    Silent,

    /// <summary>No beats, but another process of the host answers.</summary>
    AgentSilent,

    /// <summary>Another process of the host answers while its power reads off: the device is not believed.</summary>
    Contradiction,
}

/// <summary>What the own fencer of a host reports about the switching it was ordered to carry out.</summary>
/// <param name="Switch">The entry that ordered it.</param>
/// <param name="Level">The fencing level it reports on.</param>
/// <param name="Outcome">How far it is.</param>
/// <param name="Sent">SETs sent so far.</param>
/// <param name="AllAnswered">Every SET sent was answered (or refused): none can take effect later.</param>
/// <param name="Proof">The proof, when proven.</param>
/// <param name="Detail">For people.</param>
public sealed record FencerReport(long Switch, int Level, FencerOutcome Outcome, int Sent, bool AllAnswered, Proof? Proof, string Detail)
{
    /// <summary>For so long after the proof an answered order may still cut the power: the device is slow, and got several.</summary>
    public TimeSpan StrikesFor { get; init; }
}

/// <summary>What the own check says of the fencing of a host.</summary>
/// <param name="Ready">Credentials, mapping and readable state are proven.</param>
/// <param name="Wrong">The mapping is positively wrong: the plug belongs to another host.</param>
/// <param name="Fingerprint">Of the mapping that was checked; see <see cref="Arming.Fingerprint"/>.</param>
/// <param name="Detail">For people.</param>
/// <param name="At">When it was checked.</param>
public sealed record Protection(bool Ready, bool Wrong, string Fingerprint, string Detail, Instant At)
{
    /// <summary>Duration of the power question.</summary>
    public TimeSpan? RoundTrip { get; init; }

    /// <summary>When the newest check that found all well was made.</summary>
    public Instant? ReadyAt { get; init; }
}

/// <summary>An order to switch a host on that no entry stands behind.</summary>
/// <param name="Operator">Who gave it.</param>
/// <param name="Number">Stands where an order has its entry's index: -1, and one less with each further try.</param>
public sealed record UnrecordedOn(string Operator, long Number);

/// <summary>How far a switching is.</summary>
public enum FencerOutcome
{
    /// <summary>At work.</summary>
    Working,

    /// <summary>Two readings off: proven.</summary>
    Proven,

    /// <summary>The level cannot prove it.</summary>
    LevelFailed,

    /// <summary>The target showed life before the first SET or after unanswered ones; nothing more is sent.</summary>
    StoodDown,
}

/// <summary>
/// When entries were learned. Several entries read at once share a moment; what was there at the start counts from the
/// start, so that a restarted agent waits the whole time again (never less).
/// </summary>
public sealed record LearnedAt(ImmutableArray<(long UpTo, Instant At)> Marks)
{
    private const int Kept = 4096;

    /// <summary>Nothing learned.</summary>
    public static readonly LearnedAt Nothing = new([]);

    /// <summary>Entries up to <paramref name="index"/> are known now.</summary>
    public LearnedAt Add(long index, Instant at)
    {
        if (Marks.Length == 0) return new([(index, at)]);
        if (Marks[^1].UpTo >= index) return this;
        if (Marks[^1].At == at) return new(Marks.SetItem(Marks.Length - 1, (index, at)));
        return new(Marks.Length >= Kept ? [.. Marks[(Kept / 2)..], (index, at)] : Marks.Add((index, at)));
    }

    /// <summary>When the entry was learned; <paramref name="never"/> when it is not known.</summary>
    public Instant Of(long index, Instant never)
    {
        int low = 0, high = Marks.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Marks[middle].UpTo >= index) high = middle;
            else low = middle + 1;
        }
        return low < Marks.Length ? Marks[low].At : never;
    }
}
