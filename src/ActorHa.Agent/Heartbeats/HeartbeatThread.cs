using System.Net;
using ActorHa.Agent.Os;
using ActorHa.Core;
using ActorHa.Core.Wire;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Heartbeats;

/// <summary>
/// Sends and receives heartbeats on two dedicated threads, which share no lock and allocate nothing per heartbeat. To change the
/// peers, dispose it and create another on the same address; the sequence numbers continue above the old ones.
/// </summary>
public sealed class HeartbeatThread : IDisposable
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan ReceiveTimeout = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(2);

    private readonly HeartbeatOptions _options;
    private readonly IHeartbeatSource _source;
    private readonly IHeartbeatSink _sink;
    private readonly ILogger _log;
    private readonly MonotonicClock _clock;
    private readonly HeartbeatSocket _socket;
    private readonly ManualResetEventSlim _stop = new(false, spinCount: 0);
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<HeartbeatPriority> _priority = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long[] _refused = new long[Enum.GetValues<BeatRefusal>().Length];
    private readonly Lock _receiveLock = new();
    private volatile BeatCodec _codec;
    private BeatReceiver? _receiver;
    private HeartbeatPeer[] _peers = [];
    private PeerHeartbeatSlot[] _slots = [];
    private Thread[] _threads = [];
    private long _sent, _late, _sendFailures, _heard;
    private long _intervalTicks;
    private uint _stallTimeoutMs = WireIds.Milliseconds(new Timers().MindTimeout);

    /// <summary>Binds the socket; <see cref="Start"/> begins.</summary>
    /// <exception cref="IOException">The address cannot be bound.</exception>
    /// <exception cref="ArgumentException">The interval, the key or this member's name is invalid.</exception>
    public HeartbeatThread(
        HeartbeatOptions options, IHeartbeatSource source, IHeartbeatSink sink, ILogger log, MonotonicClock? clock = null)
    {
        // The sequence number rises by one per heartbeat. The next agent starts from the milliseconds since boot, so the number must not
        // overtake those.
        if (options.Interval < MinInterval)
            throw new ArgumentException("the interval between heartbeats is at least 10 ms", nameof(options));
        _options = options;
        _source = source;
        _sink = sink;
        _log = log;
        _clock = clock ?? MonotonicClock.System;
        _intervalTicks = options.Interval.Ticks;
        _codec = new BeatCodec(options.Cluster, options.Key.Span);
        _socket = new HeartbeatSocket(options.Bind, _clock);
    }

    /// <summary>Signs with one key from now on, and also accepts the other unless that is empty.</summary>
    public void UseKeys(byte[] key, byte[] other) => _codec = new BeatCodec(_options.Cluster, key) { OtherKey = other };

    /// <summary>The local address of the socket.</summary>
    public IPEndPoint Local => _socket.Local;

    /// <summary>Called on a receiving thread when a heartbeat names a newer generation of the journal.</summary>
    public Action<GenerationHeard> OnNewGeneration { get; init; } = _ => { };

    /// <summary>Called on the sending thread before each heartbeat. It must neither block nor allocate.</summary>
    public Func<bool> MaySend { get; init; } = () => true;

    /// <summary>The number of processors that this process may use.</summary>
    public int Processors { get; init; } = Environment.ProcessorCount;

    /// <summary>Whether <see cref="Start"/> has been called.</summary>
    internal bool IsStarted => _threads.Length > 0;

    /// <summary>The further links; null = there are none.</summary>
    internal HeartbeatLinks? Links { get; set; }

    /// <summary>The priority that the sending thread got.</summary>
    public Task<HeartbeatPriority> Priority => _priority.Task;

    /// <summary>Completes on disposal, and faults if a thread throws. The agent must then exit, because it has gone silent.</summary>
    public Task Completion => _completion.Task;

    /// <summary>Counters so far.</summary>
    public HeartbeatCounters Counters => new(
        Interlocked.Read(ref _sent), Interlocked.Read(ref _late), Interlocked.Read(ref _sendFailures), Interlocked.Read(ref _heard),
        Enum.GetValues<BeatRefusal>().Where(why => RefusedFor(why) > 0).ToDictionary(why => why, RefusedFor));

    /// <summary>The peers whose heartbeats are signed with another key.</summary>
    public IReadOnlyList<MemberName> OtherKeys => [.. _peers.Where((_, i) => _slots[i].UsesOtherKey(_clock.Now)).Select(p => p.Name)];

    /// <summary>The peers whose heartbeats arrive, with whichever key.</summary>
    public IReadOnlyList<MemberName> Senders => [.. _peers.Where((_, i) => _slots[i].HasArrived(_clock.Now)).Select(p => p.Name)];

    /// <summary>Starts both threads. It may be called only once.</summary>
    /// <exception cref="ArgumentException">A peer's name cannot be encoded, or is our own.</exception>
    /// <exception cref="InvalidOperationException">The threads were started already.</exception>
    public void Start(IReadOnlyList<HeartbeatPeer> peers)
    {
        if (_threads.Length > 0) throw new InvalidOperationException("the heartbeat has been started already");
        if (peers.Any(p => p.Name == _options.Self)) throw new ArgumentException("a member cannot be its own peer", nameof(peers));
        _peers = [.. peers];
        _slots = [.. peers.Select(p => new PeerHeartbeatSlot(WireName.Of(p.Name)))];
        _receiver = new BeatReceiver(_options.Self, [.. peers.Select(p => p.Name)]);
        var addresses = peers.Select(p => InSocketFamily(p.Address).Serialize()).ToArray();
        var first = NewBeat();
        var sender = new Thread(() => RunGuarded(() => SendLoop(first, addresses))) { Name = "beat", IsBackground = true };
        _threads = [sender, Listen(_socket, LinkConfig.Main, () => false)];
        sender.Start();
    }

    /// <summary>Starts a thread that receives the heartbeats of one link. After <see cref="Start"/> has been called.</summary>
    internal Thread Listen(HeartbeatSocket socket, string link, Func<bool> isClosed)
    {
        var thread = new Thread(() => RunGuarded(() => ReceiveLoop(socket, link, isClosed))) { Name = "hear", IsBackground = true };
        thread.Start();
        return thread;
    }

    /// <summary>
    /// Applies the journal's heartbeat interval (10 ms or more), its stall timeout, and each peer's newest incarnation. Heartbeats of
    /// older incarnations are refused. An incarnation may decrease after a restore. Any thread may call this after the start.
    /// </summary>
    public void Update(Timers timers, Func<MemberName, Incarnation> newest)
    {
        Volatile.Write(ref _intervalTicks, Math.Max(timers.Beat.Ticks, MinInterval.Ticks));
        Volatile.Write(ref _stallTimeoutMs, WireIds.Milliseconds(timers.MindTimeout));
        for (var i = 0; i < _slots.Length; i++) _slots[i].Newest = newest(_peers[i].Name);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _stop.Set();
        foreach (var thread in _threads)
            if (thread != Thread.CurrentThread && !thread.Join(JoinTimeout)) HeartbeatLog.Stuck(_log, thread.Name!);
        _socket.Dispose();
        _priority.TrySetCanceled();
        _completion.TrySetResult();
    }

    // An IPv6 socket reaches IPv4 peers only at mapped addresses.
    private IPEndPoint InSocketFamily(IPEndPoint peer) =>
        peer.AddressFamily == Local.AddressFamily ? peer : new IPEndPoint(peer.Address.MapToIPv6(), peer.Port);

    private long RefusedFor(BeatRefusal why) => Interlocked.Read(ref _refused[(int)why]);

    private Beat NewBeat() => new()
    {
        Sender = WireName.Of(_options.Self),
        Boot = WireIds.Of(_options.Boot),
        AgentRun = WireIds.Of(_options.Run),
        // The clock counts from this host's boot, so the numbers keep rising across agent restarts: see Beat. Every release
        // must read the same clock here, because the raw one can be minutes behind.
        Sequence = MonotonicClock.Slewed.Now.Ticks / TimeSpan.TicksPerMillisecond,
    };

    private void SendLoop(in Beat first, SocketAddress[] addresses)
    {
        var priority = _options.RaisePriority
            ? ThreadPriority.RaiseSender(Processors)
            : new HeartbeatPriority(HeartbeatScheduling.Plain, "plain, as configured");
        _priority.TrySetResult(priority);
        HeartbeatLog.Started(_log, Local, priority);
        var buffer = new byte[BeatCodec.MaxLength];
        var lastErrors = new int[addresses.Length];
        var beat = first;
        var next = _clock.Now;
        while (!_stop.IsSet)
        {
            Fill(ref beat, first);
            if (MaySend()) Send(ref beat, buffer, addresses, lastErrors);

            next = NextAfter(next);
            _stop.Wait(MillisecondsUntil(next));
        }
    }

    private void Send(ref Beat beat, byte[] buffer, SocketAddress[] addresses, int[] lastErrors)
    {
        var links = Links;
        var health = beat.Health;
        var length = 0;
        for (var i = 0; i < addresses.Length; i++)
        {
            var flags = health | (links?.View.FlagsFor(_peers[i].Name) ?? BeatHealth.None);
            if (i == 0 || flags != beat.Health)
            {
                beat.Health = flags;
                length = _codec.Encode(beat, buffer);
            }
            var datagram = buffer.AsSpan(0, length);
            var error = _socket.Send(datagram, addresses[i]);
            NoteSendResult(i, error, lastErrors);
            links?.Send(i, datagram);
        }
        beat.Health = health;
        Interlocked.Increment(ref _sent);
    }

    // A peer feeds its watchdog on an echo that comes with its own journal position, so the position must be the newer of the two.
    // The sender's identity is set last, so that the source cannot change it.
    private void Fill(ref Beat beat, in Beat first)
    {
        var sequence = beat.Sequence + 1;
        beat.Sequence = sequence;
        AddSightings(ref beat);
        _source.Fill(ref beat);
        beat.Sender = first.Sender;
        beat.Boot = first.Boot;
        beat.AgentRun = first.AgentRun;
        beat.Sequence = sequence;
    }

    private void AddSightings(ref Beat beat)
    {
        beat.ClearSightings();
        var now = _clock.Now;
        // If a heartbeat has no room for all peers, they take turns.
        var start = _slots.Length > Beat.MaxSightings ? (int)(beat.Sequence * Beat.MaxSightings % _slots.Length) : 0;
        for (var i = 0; i < _slots.Length; i++)
        {
            var slot = _slots[(start + i) % _slots.Length];
            if (!slot.TryGetSighting(now, out var sighting)) continue;
            if (!beat.TryAddSighting(sighting)) break;
        }
    }

    // Deadlines are absolute, so lateness does not add up; beats that were missed are not made up for in a burst.
    private Instant NextAfter(Instant last)
    {
        var interval = new TimeSpan(Volatile.Read(ref _intervalTicks));
        var next = last + interval;
        var now = _clock.Now;
        if (next > now) return next;
        Interlocked.Increment(ref _late);
        return now + interval;
    }

    private int MillisecondsUntil(Instant deadline) =>
        (int)Math.Max(0, ((deadline - _clock.Now).Ticks + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond);

    // A failure is logged when it begins and when it ends, not ten times a second.
    private void NoteSendResult(int peer, int error, int[] lastErrors)
    {
        if (error != 0) Interlocked.Increment(ref _sendFailures);
        if (error == lastErrors[peer]) return;
        lastErrors[peer] = error;
        if (error == 0) HeartbeatLog.SendsAgain(_log, _peers[peer].Name, _peers[peer].Address);
        else HeartbeatLog.CannotSend(_log, _peers[peer].Name, _peers[peer].Address, error);
    }

    private void ReceiveLoop(HeartbeatSocket socket, string link, Func<bool> isClosed)
    {
        if (_options.RaisePriority) ThreadPriority.RaiseReceiver();
        var buffer = new byte[BeatCodec.MaxLength + 1]; // The extra byte reveals a datagram that is too long.
        while (!_stop.IsSet && !isClosed())
        {
            var length = socket.Receive(buffer, ReceiveTimeout, out var arrived, out var error);
            if (length >= 0)
            {
                // The lock serialises the receiving threads of several links. The sending thread never takes it.
                lock (_receiveLock) OnDatagram(buffer.AsSpan(0, length), link, arrived, _receiver!);
            }
            else if (error != 0) _stop.Wait(ReceiveTimeout); // A lasting error must not cause a busy loop.
        }
    }

    private void OnDatagram(ReadOnlySpan<byte> datagram, string link, Instant arrived, BeatReceiver receiver)
    {
        if (!_codec.TryDecode(datagram, out var beat, out var refusal))
        {
            if (refusal == BeatRefusal.BadMac) NoteBadSignature(datagram, arrived, receiver);
            Refuse(refusal);
            return;
        }
        if (receiver.NewGeneration(beat) is { } generation) OnNewGeneration(generation);
        var peer = receiver.IndexOf(beat.Sender);
        var newestIncarnation = peer < 0 ? Incarnation.None : _slots[peer].Newest;
        refusal = receiver.Accept(beat, newestIncarnation);
        var isValidOrDuplicate = refusal is BeatRefusal.None or BeatRefusal.Replay;
        var isNewOnLink = isValidOrDuplicate && Links?.Heard(link, beat, arrived) == true;
        if (refusal != BeatRefusal.None)
        {
            // A duplicate that is new on this link has merely arrived sooner on another one, and is not counted as refused.
            if (!isNewOnLink) Refuse(refusal);
            return;
        }
        Deliver(beat, _slots[peer], arrived);
    }

    private void Deliver(in Beat beat, PeerHeartbeatSlot slot, Instant arrived)
    {
        Interlocked.Increment(ref _heard);
        // A heartbeat from a stalled decision loop counts as missing, so it must not be relayed to others as a sighting.
        var isPeerStalled = beat.DecisionLoopAgeMs > Volatile.Read(ref _stallTimeoutMs);
        var receivedAt = isPeerStalled ? arrived : slot.Hear(beat, arrived);
        _sink.Heard(beat, receivedAt);
    }

    private void NoteBadSignature(ReadOnlySpan<byte> datagram, Instant arrived, BeatReceiver receiver)
    {
        if (!BeatCodec.TryReadClaim(datagram, out var sender)) return;
        var peer = receiver.IndexOf(sender);
        if (peer >= 0) _slots[peer].NoteBadSignature(arrived);
    }

    private void Refuse(BeatRefusal why)
    {
        Interlocked.Increment(ref _refused[(int)why]);
        _sink.Refused(why);
    }

    private void RunGuarded(Action work)
    {
        try
        {
            work();
        }
        catch (Exception e) // This is a bug: stop all threads, and let Completion end the agent.
        {
            HeartbeatLog.Failed(_log, e, Thread.CurrentThread.Name!);
            _stop.Set();
            _completion.TrySetException(e);
        }
    }
}
