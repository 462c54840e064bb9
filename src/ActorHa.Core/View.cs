using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// What one member currently knows besides the journal: verdicts about peers, its running VMs, its fencers' reports, and the outcomes of
/// its own appends. It is never stored, and is rebuilt after a restart.
/// </summary>
public sealed record View
{
    /// <summary>A message that waits longer than this means that the machine was paused or the agent is stalled, not merely busy.</summary>
    public static readonly TimeSpan TooLate = TimeSpan.FromSeconds(1);

    /// <summary>This member.</summary>
    public required MemberName Self { get; init; }

    /// <summary>This agent process.</summary>
    public required AgentRun Run { get; init; }

    /// <summary>The agent's version, for the record.</summary>
    public string Version { get; init; } = "";

    /// <summary>The oldest version that any member has ever run. Where that is not known, it is the first of all.</summary>
    public Version OldestVersion { get; init; } = Readers.Today;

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

    /// <summary>Its wall clock. Only the age of a replica depends on it.</summary>
    public DateTimeOffset Wall { get; init; }

    /// <summary>A majority recently accepted a write of this member, and it has read the journal up to that point.</summary>
    public bool Quorate { get; init; }

    /// <summary>Why etcd is nearly full, for the operator; empty = it has enough space, or that is unknown.</summary>
    public string NearlyFull { get; init; } = "";

    /// <summary>How far the journal has grown since its newest checkpoint, and how far it is archived.</summary>
    public JournalGrowth Growth { get; init; } = new();

    /// <summary>etcd is full, and rejects all writes.</summary>
    public bool Full { get; init; }

    /// <summary>Each voter's response to the newest write, if no majority accepted it; otherwise empty.</summary>
    public string VotersSay { get; init; } = "";

    /// <summary>Hosts to be powered on without quorum; kept until that is recorded.</summary>
    public ImmutableSortedDictionary<MemberName, UnrecordedOn> OnWithoutQuorum { get; init; } =
        ImmutableSortedDictionary<MemberName, UnrecordedOn>.Empty;

    /// <summary>The view of each other member.</summary>
    public ImmutableSortedDictionary<MemberName, PeerView> Peers { get; init; } = ImmutableSortedDictionary<MemberName, PeerView>.Empty;

    /// <summary>On which links each of them is heard.</summary>
    public LinkView Links { get; init; } = LinkView.Empty;

    /// <summary>The voters whose etcd does not answer this member, and since when.</summary>
    public ImmutableSortedDictionary<MemberName, Instant> SilentVoters { get; init; } =
        ImmutableSortedDictionary<MemberName, Instant>.Empty;

    /// <summary>What this host has seen of each voter's etcd. Read it with <see cref="EvidenceOf"/>.</summary>
    public ImmutableSortedDictionary<MemberName, VoterEvidence> VoterEvidence { get; init; } =
        ImmutableSortedDictionary<MemberName, VoterEvidence>.Empty;

    /// <summary>What runs here; empty until the hypervisor was searched once.</summary>
    public ImmutableSortedDictionary<VmName, VmObservation> Vms { get; init; } = ImmutableSortedDictionary<VmName, VmObservation>.Empty;

    /// <summary>What the hypervisors' own configurations say of the VMs.</summary>
    public ImmutableSortedDictionary<VmName, VmDescription> Described { get; init; } =
        ImmutableSortedDictionary<VmName, VmDescription>.Empty;

    /// <summary>What this host's driver says of the hypervisor's quorum device; null = it has not looked yet.</summary>
    public DeviceVote? DeviceVote { get; init; }

    /// <summary>Reads the disks out of a VM's definition.</summary>
    public DiskReader DisksOf { get; init; } = static (_, _) => DiskSet.Empty;

    /// <summary>Says for the history how a configuration differs from the one before it.</summary>
    public Func<ClusterConfig, ClusterConfig, IEnumerable<ConfigurationChanged>> ChangesBetween { get; init; } = static (_, _) => [];

    /// <summary>Signs entries and checks those of others; null = this member can do neither.</summary>
    public IJournalKeys? Keys { get; init; }

    /// <summary>This host's guests at the newest scan; null = none was made yet.</summary>
    public GuestsListed? Listed { get; init; }

    /// <summary>Hosts that are known not to run a VM, by the entries that this process has read.</summary>
    public ClearHosts ClearHosts { get; init; } = ClearHosts.None;

    /// <summary>What VMs that failed here lack.</summary>
    public VmLacks Lacks { get; init; } = VmLacks.Unlooked;

    /// <summary>
    /// What this host lacks for the VMs of other hosts. A failover is tried all the same, but no policy fences for such a VM.
    /// </summary>
    public VmLacks FailoverLacks { get; init; } = VmLacks.Unlooked;

    /// <summary>The VMs of isolated hosts that another host could run, and since when.</summary>
    public ImmutableSortedDictionary<VmName, Instant> Stranded { get; init; } = ImmutableSortedDictionary<VmName, Instant>.Empty;

    /// <summary>What this host has last found out about the VMs' disks.</summary>
    public ImmutableSortedDictionary<VmName, DiskFacts> Storage { get; init; } = ImmutableSortedDictionary<VmName, DiskFacts>.Empty;

    /// <summary>See <see cref="StorageReported.UnmanagedReplicas"/>.</summary>
    public DiskFacts UnmanagedReplicas { get; init; } = DiskFacts.None;

    /// <summary>What this member's health monitor has found.</summary>
    public GuestHealthReported Guests { get; init; } = GuestHealthReported.Nothing;

    /// <summary>Whether this host's driver can migrate VMs live.</summary>
    public bool CanMigrate { get; init; }

    /// <summary>When this process learned that its host is being shut down; null = it is not.</summary>
    public Instant? LeavingSince { get; init; }

    /// <summary>Whether a member has returned within this time, so that its other connections may not be back yet.</summary>
    public bool HasJustReturned(MemberName member, TimeSpan within) => RecoveredAt.TryGetValue(member, out var at) && Now - at < within;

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

    /// <summary>The reports of this member's fencers.</summary>
    public ImmutableSortedDictionary<MemberName, FencerReport> Fencers { get; init; } =
        ImmutableSortedDictionary<MemberName, FencerReport>.Empty;

    /// <summary>The results of this member's checks of each host's fencing.</summary>
    public ImmutableSortedDictionary<MemberName, Protection> Protections { get; init; } =
        ImmutableSortedDictionary<MemberName, Protection>.Empty;

    /// <summary>For each host, the newest finding that one of its fence levels has reported "off" while it was running.</summary>
    public ImmutableSortedDictionary<MemberName, FalseOff> FalseOffs { get; init; } = ImmutableSortedDictionary<MemberName, FalseOff>.Empty;

    /// <summary>Rule 2: the indices of entries that this agent process has appended and knows to be committed.</summary>
    public ImmutableSortedSet<long> OwnEntries { get; init; } = [];

    /// <summary>
    /// Own entries that were committed just after this member had heard nobody or was stalled. Their executor first waits for heartbeats.
    /// </summary>
    public ImmutableSortedSet<long> DeafEntries { get; init; } = [];

    /// <summary>When entries were learned by this process, by index.</summary>
    public LearnedAt Learned { get; init; } = LearnedAt.Nothing;

    /// <summary>From when this member's heartbeats have named each entry, or a later one. That is a moment after it was learned.</summary>
    public LearnedAt Published { get; init; } = LearnedAt.Nothing;

    /// <summary>
    /// For each host, the entry that ended the newest request against it in any way, among those that this process has read.
    /// </summary>
    public ImmutableSortedDictionary<MemberName, long> RequestEnded { get; init; } = ImmutableSortedDictionary<MemberName, long>.Empty;

    /// <summary>For each host, the entry that began its newest power-on, among those that this process has read.</summary>
    public ImmutableSortedDictionary<MemberName, long> PoweredOn { get; init; } = ImmutableSortedDictionary<MemberName, long>.Empty;

    /// <summary>The VMs that have failed over to this host's replica, and have not run on it.</summary>
    public ImmutableSortedDictionary<VmName, UnusedReplica> UnusedReplicas { get; init; } =
        ImmutableSortedDictionary<VmName, UnusedReplica>.Empty;

    /// <summary>The watchdog thread's report.</summary>
    public WatchdogReport Watchdog { get; init; } = WatchdogReport.Closed;

    /// <summary>Until when the previous agent of this boot was permitted to feed the armed watchdog; null = it was not.</summary>
    public Instant? InheritedFeedUntil { get; init; }

    /// <summary>Members whose name another machine also uses, and when that was last noticed.</summary>
    public ImmutableSortedDictionary<MemberName, Instant> Namesakes { get; init; } = ImmutableSortedDictionary<MemberName, Instant>.Empty;

    /// <summary>The hosts' silences, as this process has measured them.</summary>
    public Silences Silences { get; init; } = Silences.None;

    /// <summary>How far this host is with giving its VMs back; null = it has not begun.</summary>
    public GiveBackReported? GiveBack { get; init; }

    /// <summary>The hosts that have shown another CA, to this agent or an earlier one. See <see cref="OtherAuthorities"/>.</summary>
    public ImmutableArray<MemberName> OtherAuthority { get; init; } = [];

    /// <summary>Another boot has joined under this host's name while this one was running, or a recovery has left it behind.</summary>
    public bool Replaced { get; init; }

    /// <summary>The agent is stopping, and decides nothing new except its own departure.</summary>
    public bool Stopping { get; init; }

    // A peer's silence may be this member's own fault. The following times help to tell.

    /// <summary>When this agent began to listen: after it had read a configuration, which names its peers.</summary>
    public Instant Started { get; init; }

    /// <summary>When this process recorded its host's join; null if the host had already joined.</summary>
    public Instant? CameUp { get; init; }

    /// <summary>When this member was last stalled, so that a message waited too long and its view was stale; null = never.</summary>
    public Instant? LateAt { get; init; }

    /// <summary>Since when this member has run without a stall and always heard some member; null while it hears nobody.</summary>
    public Instant? HearsSince { get; init; }

    /// <summary>
    /// When this member last got a heartbeat or its quorum back, after it had heard nobody for at least <see cref="Timers.ClearSilence"/>;
    /// null = never. Others may have been cut off too.
    /// </summary>
    public Instant? CutOffUntil { get; init; }

    /// <summary>No majority has accepted a write of ours since then; null while it does.</summary>
    public Instant? NotQuorateSince { get; init; }

    /// <summary>The view of a peer.</summary>
    public PeerView Peer(MemberName peer) => Peers.GetValueOrDefault(peer) ?? PeerView.Unheard;

    /// <summary>What this host has seen of a voter's etcd.</summary>
    public VoterEvidence EvidenceOf(MemberName voter) => VoterEvidence.GetValueOrDefault(voter, Core.VoterEvidence.None);

    /// <summary>Whether this member uses the fence devices.</summary>
    internal bool MayFence(ClusterState s) => s.Config.MayFence(Self);

    /// <summary>Rule 2: whether this agent process has itself committed the permission.</summary>
    internal bool Permits(StartPermission? permission) => permission?.Run == Run && OwnEntries.Contains(permission.Index);

    /// <summary>
    /// When a peer's agent was last known to be running: its last heartbeat, or else its join, or when this member began to listen. A boot
    /// that has just joined must not count as silent since before its join.
    /// </summary>
    public Instant HeardOf(PeerView peer) => peer.HeardAt ?? (peer.BootLearnedAt > Started ? peer.BootLearnedAt.Value : Started);

    /// <summary>The view after this process has learned of the entry that leads from one state to the other.</summary>
    public View Learn(ClusterState before, ClusterState after, Instant now)
    {
        var ended = RequestEnded;
        foreach (var (host, h) in before.Hosts)
            if (h.IsClosed && !after.Host(host).IsClosed) ended = ended.SetItem(host, after.Index);
        return this with
        {
            Learned = Learned.Add(after.Index, now),
            RequestEnded = ended,
            PoweredOn = SourceWait.Learn(PoweredOn, before, after),
            UnusedReplicas = FailoverUndo.Learn(this, before, after),
            Protections = MayFence(after) ? Protections : Protections.Clear(),
            RecoveredAt = HostRecovery.Learn(RecoveredAt, before, after, now),
            ClearHosts = ClearHosts.Learn(before, after),
            Stranded = StrandedVms.Learn(this, before, after, now),
            LeavingSince = after.Host(Self).Leaving ? LeavingSince ?? now : null,
        };
    }

    /// <summary>
    /// The time since this process learned of the entry. It is a lower bound on the entry's age, and starts again at a restart.
    /// </summary>
    public TimeSpan SinceLearned(long index) => Now - Learned.Of(index, Now);

    /// <summary>Whether a peer has given a sign of life since this process learned of the entry.</summary>
    public bool HasSignOf(PeerView peer, long since) => peer.LivedAt > Learned.Of(since, Now);

    /// <summary>Whether this member was stalled so recently that it may have missed signs of life.</summary>
    public bool IsLate(Timers timers) => IsLate(timers, Now);

    /// <summary>The same at that time.</summary>
    public bool IsLate(Timers timers, Instant now) => now - LateAt < timers.SuspectAfter;

    /// <summary>The same for signs of life of this host.</summary>
    internal bool IsLateFor(Timers timers, MemberName host) => Now - LateAt < timers.ListenFor(Peer(host).Verdict);

    /// <summary>Whether any other member is heard.</summary>
    public bool HearsAnyone => Peers.Values.Any(p => p.IsHeard);

    /// <summary>Whether this member has heard some member without interruption for that long.</summary>
    public bool HasHeardFor(TimeSpan time, Instant now) => now - HearsSince > time;
}

/// <summary>
/// When entries were learned. Entries that are read together share one time. Those that existed at the agent's start count from that start,
/// so a restarted agent waits the whole time again.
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
