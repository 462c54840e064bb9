using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace ActorHa.Core.Wire;

/// <summary>
/// One heartbeat: a member's own status, and the peers that it has heard directly. It is a plain struct of about 600 bytes without
/// references, which is passed by reference and reused.
/// </summary>
/// <remarks>
/// <see cref="Sequence"/> starts at the milliseconds since the host's boot when the agent starts, and increases by one per heartbeat.
/// Heartbeats are more than a millisecond apart, so it never overtakes that clock. An agent that restarts in the same boot therefore
/// continues above its predecessor, without storing anything.
/// </remarks>
public struct Beat
{
    /// <summary>The maximum number of peers that one heartbeat can report on.</summary>
    public const int MaxSightings = 8;

    private const BeatHealth Well = BeatHealth.HypervisorOk | BeatHealth.StorageOk;

    private Rows _rows;
    private int _count;

    /// <summary>The sending member.</summary>
    public WireName Sender { get; set; }

    /// <summary>The sender's kernel's boot id.</summary>
    public Guid Boot { get; set; }

    /// <summary>The sender's incarnation; <see cref="Core.Incarnation.None"/> = not joined (yet).</summary>
    public Incarnation Incarnation { get; set; }

    /// <summary>Increases with each heartbeat of one boot; more than 0.</summary>
    public long Sequence { get; set; }

    /// <summary>Short form of the sender's agent run, see <see cref="WireIds.Of(AgentRun)"/>.</summary>
    public ulong AgentRun { get; set; }

    /// <summary>Milliseconds since the decision loop last ran; <see cref="uint.MaxValue"/> = longer, or never.</summary>
    public uint DecisionLoopAgeMs { get; set; }

    /// <summary>The sender's health.</summary>
    public BeatHealth Health { get; set; }

    /// <summary>Number of the configuration that the sender decides by.</summary>
    public long ConfigNumber { get; set; }

    /// <summary>
    /// The newest journal entry that the sender has ever applied, also before a restart; see <see cref="JournalHead.Position"/>.
    /// </summary>
    public long JournalPosition { get; set; }

    /// <summary>Whether the sender's hypervisor answers, and its storage takes writes.</summary>
    public readonly bool IsWell => (Health & Well) == Well;

    /// <summary>Whom the sender has heard itself, each peer at most once; peers never heard are absent.</summary>
    [UnscopedRef]
    public readonly ReadOnlySpan<Sighting> Sightings => ((ReadOnlySpan<Sighting>)_rows)[.._count];

    /// <summary>Fills in the sender's state and health.</summary>
    /// <param name="state">The state that it decides by.</param>
    /// <param name="view">What it sees.</param>
    /// <param name="newest">Position of the newest entry that it has ever seen.</param>
    public void Say(ClusterState state, View view, long newest)
    {
        var host = state.Host(view.Self);
        // Another boot than the one that has joined has no incarnation yet.
        Incarnation = host.Boot == view.Boot ? host.Joined : Incarnation.None;
        Health = view.Well ? Well : BeatHealth.StorageOk;
        ConfigNumber = state.ConfigNumber;
        JournalPosition = newest;
    }

    /// <summary>The same before the journal is read: the host is reported as healthy.</summary>
    public void SayNothingYet() => Health = Well;

    /// <summary>Forgets all sightings.</summary>
    public void ClearSightings() => _count = 0;

    /// <summary>Adds a sighting; the ninth is refused (false).</summary>
    public bool TryAddSighting(in Sighting sighting)
    {
        if (_count == MaxSightings) return false;
        _rows[_count++] = sighting;
        return true;
    }

    /// <summary>The sender's sighting of <paramref name="peer"/>. A member's own is the echo of its heartbeats.</summary>
    public readonly bool TryFind(WireName peer, out Sighting sighting)
    {
        foreach (ref readonly var row in Sightings)
        {
            if (row.Peer != peer) continue;
            sighting = row;
            return true;
        }
        sighting = default;
        return false;
    }

    [InlineArray(MaxSightings)]
    private struct Rows
    {
        private Sighting _first;
    }
}

/// <summary>
/// A peer that the sender has heard directly, timed by the kernel's receive timestamp. Sightings are never passed on, or one old heartbeat
/// could circulate forever.
/// </summary>
/// <param name="Peer">Who was heard.</param>
/// <param name="BootPrefix">First 8 bytes of the boot ID in that heartbeat, see <see cref="WireIds.PrefixOf"/>.</param>
/// <param name="Incarnation">The incarnation in that heartbeat.</param>
/// <param name="Sequence">The sequence of that heartbeat, the newest one received: the echo.</param>
/// <param name="AgeMs">Milliseconds between its reception and the sending of this; <see cref="uint.MaxValue"/> = longer.</param>
public readonly record struct Sighting(WireName Peer, ulong BootPrefix, Incarnation Incarnation, long Sequence, uint AgeMs);

/// <summary>A sender's health.</summary>
[Flags]
public enum BeatHealth : byte
{
    /// <summary>Neither the hypervisor nor the storage is healthy.</summary>
    None = 0,

    /// <summary>The hypervisor answers in time.</summary>
    HypervisorOk = 1,

    /// <summary>Shared storage takes a write in time.</summary>
    StorageOk = 2,

    /// <summary>The agent is stopping in an orderly way; the journal says until when.</summary>
    Leaving = 4,

    /// <summary>It hears nobody on its guests' link. Sent only with further links.</summary>
    GuestLinkLost = 8,

    /// <summary>It does not hear the receiver on the main link. Sent only with further links, too.</summary>
    MainUnheard = 16,
}

/// <summary>Short, irreversible forms of names for the wire.</summary>
public static class WireIds
{
    /// <summary>First 8 bytes of the SHA-256 of the cluster's name (UTF-8): keeps two clusters in one network apart.</summary>
    public static ulong OfCluster(string name) => Short(name);

    /// <summary>First 8 bytes of the SHA-256 of the agent run's text.</summary>
    public static ulong Of(AgentRun run) => Short(run.Value);

    /// <summary>The boot id as a GUID.</summary>
    /// <exception cref="FormatException">It is none.</exception>
    public static Guid Of(BootId boot) => Guid.Parse(boot.Value);

    /// <summary>First 8 bytes of a boot id as it is written.</summary>
    public static ulong PrefixOf(Guid boot)
    {
        Span<byte> bytes = stackalloc byte[16];
        boot.TryWriteBytes(bytes, bigEndian: true, out _);
        return BinaryPrimitives.ReadUInt64BigEndian(bytes);
    }

    /// <summary>A duration as whole milliseconds on the wire, held within its bounds.</summary>
    public static uint Milliseconds(TimeSpan age) =>
        age <= TimeSpan.Zero ? 0 : (uint)Math.Min(age.Ticks / TimeSpan.TicksPerMillisecond, uint.MaxValue);

    private static ulong Short(string text) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
