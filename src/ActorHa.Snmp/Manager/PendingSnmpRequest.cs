using System.Security.Cryptography;
using ActorHa.Snmp.Security;

namespace ActorHa.Snmp.Manager;

/// <summary>One request with all its attempts. Its ids are random, so a response to an earlier request cannot match.</summary>
/// <param name="type">The request's kind.</param>
/// <param name="binds">Names, with values where it writes.</param>
/// <param name="at">The moment that the message must carry.</param>
/// <param name="once">Of a GetBulk: how many names from the first are asked for one row (non-repeaters).</param>
/// <param name="rounds">Of a GetBulk: how many rows of each other name (max-repetitions).</param>
internal sealed class PendingSnmpRequest(PduType type, IReadOnlyList<VarBind> binds, EngineMoment? at, int once = 0, int rounds = 0)
{
    // Limits the restarts that a faulty or forged device can cause by reporting one new engine or time after another.
    private const int MaxSteps = 4;

    private readonly Dictionary<int, Attempt> _outstanding = [];

    public PduType Type => Pdu.Type;

    public IReadOnlyList<VarBind> Binds => Pdu.Binds;

    /// <summary>The request's PDU, with its own request id.</summary>
    public Pdu Pdu { get; } = new(type, RandomId(), once, rounds, binds);

    /// <summary>The moment that the message must carry, however late it is sent; null = the device's time by now.</summary>
    public EngineMoment? At { get; } = at;

    /// <summary>Asked before each datagram is sent: a text holds it back and ends the request.</summary>
    public Func<string?>? WhyNot { get; init; }

    public int RequestId => Pdu.RequestId;

    /// <summary>
    /// The engine that an unsigned report named. It steers this request and nothing else, until that engine has signed.
    /// </summary>
    public EngineClock? Candidate { get; set; }

    /// <summary>How often it was begun again, because engine or time were learnt.</summary>
    public int Steps { get; private set; }

    /// <summary>Whether the request itself (not only a discovery) was sent.</summary>
    public bool Sent { get; set; }

    /// <summary>Tries that may still be answered.</summary>
    public int Outstanding => _outstanding.Count;

    /// <summary>When the try was built that the last datagram answered; null where tries cannot be told apart (SNMPv1 and v2c).</summary>
    public long? AnsweredTryAt { get; set; }

    /// <summary>Draws a message id for a try.</summary>
    /// <param name="step">The step that this attempt performs.</param>
    /// <param name="at">When it is built, on the session's clock.</param>
    /// <param name="earliest">The least time that an answer to this very try can tell; null where nothing is known of it.</param>
    public int Try(Step step, long at, EngineMoment? earliest = null)
    {
        int id;
        do { id = RandomId(); } while (!_outstanding.TryAdd(id, new Attempt(step, at, earliest)));
        return id;
    }

    public Attempt? Asked(int messageId) => _outstanding.GetValueOrDefault(messageId);

    /// <summary>Discards the rejected attempts so that the request can start again. False if it has restarted too often.</summary>
    public bool MayStepOn()
    {
        _outstanding.Clear();
        return ++Steps <= MaxSteps;
    }

    /// <summary>Why a PDU is no answer to this request; null when it is one.</summary>
    public string? Mismatch(Pdu pdu)
    {
        if (pdu.Type != PduType.Response) return $"{pdu.Type} is no answer";
        if (pdu.RequestId != RequestId) return "answers another request";
        if (pdu.Error != SnmpError.None) return null;
        var (most, single) = ((long)Binds.Count, Math.Clamp(Pdu.Status, 0, Binds.Count));
        if (Type == PduType.GetBulk) most = single + ((long)Pdu.Index * (Binds.Count - single));
        if (pdu.Binds.Count > most || (Type != PduType.GetBulk && pdu.Binds.Count < most)) return "answers another number of names";
        if (Type is PduType.GetNext or PduType.GetBulk) return null;
        return pdu.Binds.Zip(Binds).All(pair => pair.First.Name.Equals(pair.Second.Name)) ? null : "answers other names";
    }

    public static int RandomId() => RandomNumberGenerator.GetInt32(1, int.MaxValue);

    internal enum Step { Discovery, Request }

    internal sealed record Attempt(Step Step, long At, EngineMoment? Earliest);
}
