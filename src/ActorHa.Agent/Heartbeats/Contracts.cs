using System.Net;
using ActorHa.Core;
using ActorHa.Core.Wire;

namespace ActorHa.Agent.Heartbeats;

/// <summary>Supplies the content of this member's heartbeats.</summary>
public interface IHeartbeatSource
{
    /// <summary>
    /// Fills in the incarnation, health, decision loop's age, configuration number and journal index. It is called on the sending thread
    /// before each heartbeat, and must not lock, wait or allocate. The sequence and the sightings are set already.
    /// </summary>
    void Fill(ref Beat beat);
}

/// <summary>Receives incoming heartbeats. Its methods run on the receiving thread, and must not block.</summary>
public interface IHeartbeatSink
{
    /// <summary>Called for each new, authentic heartbeat.</summary>
    /// <param name="beat">The heartbeat, valid only during the call.</param>
    /// <param name="receivedAt">When the kernel received it, on this process's monotonic clock. Per peer it never goes back.</param>
    void Heard(in Beat beat, Instant receivedAt);

    /// <summary>Called after a datagram was dropped and counted.</summary>
    void Refused(BeatRefusal why);
}

/// <summary>The settings of a <see cref="HeartbeatThread"/>.</summary>
/// <param name="Self">Our name.</param>
/// <param name="Boot">Our kernel's boot id.</param>
/// <param name="Run">Our agent run.</param>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Key">The members' common secret.</param>
/// <param name="Bind">Where we listen and send from; port 0 = a free one.</param>
/// <param name="Interval">Time between two beats before the journal is read, at least 10 ms.</param>
/// <param name="RaisePriority">Whether to ask the system for a higher priority.</param>
public sealed record HeartbeatOptions(
    MemberName Self, BootId Boot, AgentRun Run, string Cluster, ReadOnlyMemory<byte> Key, IPEndPoint Bind, TimeSpan Interval,
        bool RaisePriority = true);

/// <summary>Where a peer listens.</summary>
public sealed record HeartbeatPeer(MemberName Name, IPEndPoint Address);

/// <summary>The counts of sent and received heartbeats, for the status.</summary>
/// <param name="Sent">Beats sent (each to all peers).</param>
/// <param name="Late">Beats sent more than an interval after their time: the thread was held up.</param>
/// <param name="SendFailures">Datagrams that the system did not take.</param>
/// <param name="Heard">Beats accepted.</param>
/// <param name="Refused">Datagrams refused, by reason; reasons that never occurred are absent.</param>
public sealed record HeartbeatCounters(long Sent, long Late, long SendFailures, long Heard, IReadOnlyDictionary<BeatRefusal, long> Refused);
