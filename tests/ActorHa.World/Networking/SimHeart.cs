using ActorHa.Core;
using ActorHa.Core.Wire;

namespace ActorHa.World;

/// <summary>
/// The heartbeat of a member: its beats are written by the real codec, what it hears is read by it, judged by the real
/// receiver, and told to the real watchers, as the agent's thread and hub do it.
/// </summary>
internal sealed class SimHeart(WorldModel world, SimMember member)
{
    private const int RingOfHungMachine = 64;
    private const int QueueOfStoppedProcess = 4096;

    private readonly List<(Datagram Datagram, string Link, Instant At)> _held = [];
    private BeatReceiver? _receiver;
    private Heard[] _heard = [];
    private WatchBox[] _watches = [];
    private SimMember[] _peers = [];
    private long _sequence;
    private SentBeats _sentBeats = new();
    private Beat _beat;
    private Datagram? _sent;

    /// <summary>The peers whose heartbeats have arrived within ten seconds, as the agent's thread says it.</summary>
    public IEnumerable<MemberName> Senders => _peers
        .Where((_, i) => _heard[i].Sequence > 0 && member.Machine.Now - _heard[i].At < TimeSpan.FromSeconds(10))
        .Select(peer => peer.Name);

    /// <summary>The agent begins to beat.</summary>
    public void Begin()
    {
        _peers = [.. world.Members.Where(m => m != member)];
        _receiver = new BeatReceiver(member.Name, [.. _peers.Select(p => p.Name)]);
        _heard = [.. _peers.Select(p => new Heard(WireName.Of(p.Name)))];
        _watches = [];
        _held.Clear();
        _sentBeats = new();
        var boot = member.Machine.ClockRate == 1 ? member.Machine.PoweredAt : new Instant((long)(member.Machine.PoweredAt.Ticks * member.Machine.ClockRate));
        _sequence = Math.Max(1, (member.Machine.Now - boot).Ticks / TimeSpan.TicksPerMillisecond);
    }

    /// <summary>The agent is gone.</summary>
    public void End()
    {
        _receiver = null;
        _watches = [];
        _held.Clear();
    }

    /// <summary>The verdict about a peer.</summary>
    public PeerView View(SimMember peer)
    {
        foreach (var watch in _watches)
            if (watch.Peer == peer) return watch.Watch.View;
        return PeerView.Unheard;
    }

    /// <summary>The state has changed.</summary>
    public void Know(ClusterState s)
    {
        if (_watches.Length == 0 && s.ConfigNumber > 0)
        {
            _watches = [.. _peers.Select(p => new WatchBox(world, member, p, new(p.Name, p.IsHost, s.Config.Timers, member.Machine.Now)))];
            foreach (var watch in _watches) watch.Rest();
        }
        foreach (var watch in _watches) member.Post(watch, BootKnown.Of(s, watch.Peer.Name));
        for (var i = 0; i < _peers.Length; i++) _heard[i].Newest = s.Host(_peers[i].Name).Joined;
    }

    /// <summary>Watchers look at their clocks.</summary>
    public void Tick()
    {
        foreach (var watch in _watches) member.Post(watch, WatchBox.Tick);
    }

    /// <summary>Says how we are and whom we hear, to everybody.</summary>
    public void Beat()
    {
        if (member.Mind is not { } mind) return;
        var now = member.Machine.Now;
        _beat.Sender = world.Wire(member);
        _beat.Boot = member.Machine.WireBoot;
        _beat.AgentRun = (ulong)member.Life;
        _beat.Sequence = ++_sequence;
        _sentBeats.Note(_sequence, now);
        _beat.DecisionLoopAgeMs = member.Turned is { } at ? WireIds.Milliseconds(now - at) : uint.MaxValue;
        _beat.Say(mind.State, mind.View, mind.Newest);
        _beat.ClearSightings();
        foreach (var heard in _heard)
            if (heard.Sequence > 0) _beat.TryAddSighting(new Sighting(heard.Name, heard.Boot, new Incarnation(heard.Incarnation), heard.Sequence, WireIds.Milliseconds(now - heard.At)));
        if (member.Links.Send(_beat, _peers)) return;
        if (_sent is { IsOver: true }) _sent.Fill(_beat);
        else _sent = new Datagram(_beat, world.Codec);
        foreach (var peer in _peers) world.Network.Send(member, peer, _sent);
    }

    /// <summary>A datagram reaches the machine.</summary>
    public void Arrives(Datagram datagram, string link)
    {
        if (!member.Machine.Powered || member.Deaf || _receiver is null) return;
        if (!member.Machine.Frozen) { Take(datagram, link, member.Machine.Now); return; }
        // A stopped process finds its queue filled, with the kernel's stamps; a hung machine's ring is read when it wakes.
        if (_held.Count >= (member.Machine.KernelLives ? QueueOfStoppedProcess : RingOfHungMachine)) return;
        datagram.Leaves();
        _held.Add((datagram, link, member.Machine.Now));
    }

    /// <summary>The machine wakes.</summary>
    public void Wake()
    {
        var held = _held.ToArray();
        _held.Clear();
        foreach (var (datagram, link, at) in held) Take(datagram, link, member.Machine.KernelLives ? at : member.Machine.Now);
    }

    private void Take(Datagram datagram, string link, Instant arrived)
    {
        if (!datagram.IsGood || _receiver is not { } receiver) return;
        ref readonly var beat = ref datagram.Beat;
        var peer = receiver.IndexOf(beat.Sender);
        if (peer >= 0 && world.Recovery.HaveOtherSecrets(member, _peers[peer])) return;
        if (receiver.NewGeneration(beat) is { } generation) member.Tell(generation);
        var refusal = receiver.Accept(beat, peer < 0 ? Incarnation.None : _heard[peer].Newest);
        if (refusal is BeatRefusal.None or BeatRefusal.Replay) member.Links.Heard(link, beat, arrived);
        if (refusal != BeatRefusal.None) return;
        // A beat whose mind is stuck counts as missing; relayed as a sighting it would count for others.
        var at = beat.DecisionLoopAgeMs <= world.StuckMs ? _heard[peer].Take(beat, arrived) : arrived;
        foreach (var watch in _watches)
        {
            if (world.Wire(watch.Peer) == beat.Sender)
            {
                watch.Newest.Heard(beat, world.StuckMs);
                member.Post(watch, BeatHeard.Of(beat, at, world.Wire(member), WireIds.PrefixOf(member.Machine.WireBoot), _sentBeats));
            }
            else if (beat.TryFind(world.Wire(watch.Peer), out var seen) && (world.Cadence.Watch is not null || watch.Newest.IsNews(seen)))
                member.Post(watch, new PeerSighted(_peers[peer].Name, seen.BootPrefix, seen.Sequence, at - TimeSpan.FromMilliseconds(seen.AgeMs)));
        }
    }

    /// <summary>What was heard last of a peer: what our beats say of it. The rule is that of the agent's heartbeat thread.</summary>
    private sealed class Heard(WireName name)
    {
        private static readonly TimeSpan Forgotten = TimeSpan.FromSeconds(10);

        public WireName Name => name;
        public Incarnation Newest { get; set; }
        public ulong Boot { get; private set; }
        public long Incarnation { get; private set; }
        public long Sequence { get; private set; }
        public Instant At { get; private set; }

        public Instant Take(in Beat beat, Instant at)
        {
            if (at < At) at = At;
            var boot = WireIds.PrefixOf(beat.Boot);
            var same = boot == Boot;
            if (!same && Sequence > 0 && beat.Incarnation.Number <= Incarnation && at - At < Forgotten) return at;
            if (!same || beat.Incarnation != Core.Incarnation.None) Incarnation = beat.Incarnation.Number;
            (Boot, Sequence, At) = (boot, beat.Sequence, at);
            return at;
        }
    }
}

/// <summary>The watcher of one peer: asks the world what its logic asks for, and tells the mind.</summary>
internal sealed class WatchBox(WorldModel world, SimMember member, SimMember peer, PeerFailureDetector watch) : ILetterBox
{
    /// <summary>Time has passed.</summary>
    public static readonly DetectorTick Tick = new();

    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(1);

    private SimTimer? _look;

    public SimMember Peer => peer;

    /// <summary>What was heard of the peer itself.</summary>
    public DirectBeat Newest { get; } = new();

    public PeerFailureDetector Watch => watch;

    /// <summary>Beats wake it by themselves: it looks by the clock only when they may be missing, as the agent's watcher does.</summary>
    public void Rest()
    {
        if (world.Cadence.Watch is not null) return;
        var pause = watch.NextLook(member.Machine.Now) - member.Machine.Now;
        (_look ??= member.Reminder(this, Tick)).Set(pause > Shortest ? pause : Shortest);
    }

    public void Take(object message)
    {
        var turn = watch.Receive((DetectorMessage)message, member.Machine.Now);
        if (message is DetectorTick) Rest();
        if (turn.Ask.HasFlag(DetectorQueries.Power) && member.IsHost) member.Fencers.PowerWanted(peer, this);
        if (turn.Ask.HasFlag(DetectorQueries.Probe))
        {
            // A status call to the peer's etcd member: a process, not only a kernel.
            var answers = peer.IsVoter && world.Network.Linked(member, peer) && peer.Machine is { Runs: true, Booted: true } && peer.EtcdUp;
            answers &= peer.Journal == member.Journal;
            if (answers) peer.LastSignAt = world.Time.Now;
            var delay = answers ? TimeSpan.FromMilliseconds(3) + world.Network.Distance(member, peer) : PeerFailureDetector.ProbeTimeout;
            member.PostLater(delay, this, new ProbeAnswered(member.Machine.Now, answers));
        }
        if (turn.Seen is { } seen) member.Fencers.Seen(peer, seen);
        if (turn.News is { } news) member.Tell(new PeerVerdictReported(peer.Name, news));
    }
}
