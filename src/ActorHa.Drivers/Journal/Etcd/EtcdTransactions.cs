using System.Globalization;
using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd.Wire;
using ActorHa.Ports;
using Google.Protobuf;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>Builds the journal's etcd keys and transactions, and interprets their responses. It does no I/O.</summary>
/// <param name="cluster">The cluster's name. All keys are under <c>/actorha/&lt;cluster&gt;/</c>.</param>
internal sealed class EtcdTransactions(string cluster)
{
    /// <summary>Most entries of one page of a read.</summary>
    public const int PageSize = 128;

    /// <summary>
    /// Entries of the first page, while nothing is known of their size: most have a few kilobytes, a configuration up to a megabyte.
    /// </summary>
    public const int FirstPage = 4;

    private const int Digits = 20;

    private readonly string _prefix = $"/actorha/{cluster}/";

    private readonly ByteString _journalEnd = ByteString.CopyFromUtf8($"/actorha/{cluster}/journal0"); // '0' follows '/'

    private readonly ByteString _pulsesEnd = ByteString.CopyFromUtf8($"/actorha/{cluster}/pulse0");

    /// <summary>The key that every append compares and every watch watches.</summary>
    public ByteString HeadKey { get; } = ByteString.CopyFromUtf8($"/actorha/{cluster}/head");

    public ByteString PulseKey(MemberName member) => ByteString.CopyFromUtf8($"{_prefix}pulse/{member.Value}");

    /// <summary>Twenty digits: the order of the keys' bytes is the order of the indices, up to the largest.</summary>
    public ByteString EntryKey(long index) =>
        ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"{_prefix}journal/{index:D20}"));

    /// <summary>
    /// The transaction that writes the entry and the new head, if the head is <paramref name="expected"/> and the entry's key is free.
    /// Otherwise it reads both keys. Because it contains writes, etcd orders it through Raft even if the comparison fails, so a failure is
    /// never stale.
    /// </summary>
    public TxnRequest Append(JournalHead expected, JournalHead next, ReadOnlyMemory<byte> entry)
    {
        var entryKey = EntryKey(next.Index);
        return new TxnRequest
        {
            Compare =
            {
                expected == JournalHead.Empty
                    ? Absent(HeadKey)
                    : new Compare
                    {
                        Result = Compare.Types.CompareResult.Equal,
                        Target = Compare.Types.CompareTarget.Value,
                        Key = HeadKey,
                        Value = ByteString.CopyFromUtf8(expected.ToString()),
                    },
                Absent(entryKey),
            },
            Success =
            {
                new RequestOp { RequestPut = new PutRequest { Key = entryKey, Value = UnsafeByteOperations.UnsafeWrap(entry) } },
                new RequestOp { RequestPut = new PutRequest { Key = HeadKey, Value = ByteString.CopyFromUtf8(next.ToString()) } },
            },
            Failure =
            {
                new RequestOp { RequestRange = new RangeRequest { Key = HeadKey } },
                new RequestOp { RequestRange = new RangeRequest { Key = entryKey } },
            },
        };
    }

    /// <summary>Interprets the response to <see cref="Append"/>.</summary>
    public static AppendOutcome Outcome(TxnResponse answer, JournalHead expected, JournalHead next, ReadOnlyMemory<byte> entry)
    {
        if (answer.Succeeded) return new AppendCommitted();
        if (answer.Responses is not [{ ResponseRange: { } headRange }, { ResponseRange: { } entryRange }])
            return new AppendUnknown("etcd's answer to the append lacks its two ranges");
        try
        {
            // A bare null would become an empty memory here, and an absent entry an empty one.
            var stored = entryRange.Kvs is [var kv, ..] ? kv.Value.Memory : default(ReadOnlyMemory<byte>?);
            return AppendVerdict.OfFailure(expected, next, entry.Span, Head(headRange), stored);
        }
        catch (FormatException fault)
        {
            return new AppendUnknown($"the journal is damaged: {fault.Message}");
        }
    }

    /// <summary>
    /// The transaction of a quorum probe: it writes the member's key, and reads the head and all members' keys. Because of the write, etcd
    /// orders it through Raft, so the head is never stale. Without a payload, it is a linearizable read.
    /// </summary>
    public TxnRequest Pulse(MemberName member, ReadOnlyMemory<byte> payload)
    {
        var probe = new TxnRequest();
        var put = new PutRequest { Key = PulseKey(member), Value = UnsafeByteOperations.UnsafeWrap(payload) };
        if (!payload.IsEmpty) probe.Success.Add(new RequestOp { RequestPut = put });
        probe.Success.Add(new RequestOp { RequestRange = new RangeRequest { Key = HeadKey } });
        probe.Success.Add(new RequestOp { RequestRange = new RangeRequest { Key = PulseKey(new("")), RangeEnd = _pulsesEnd } });
        return probe;
    }

    /// <summary>Head in the answer to <see cref="Pulse"/>; null = absent, or it cannot be read: the write counts all the same.</summary>
    public static JournalHead? PulseHead(TxnResponse answer)
    {
        try
        {
            return answer.Responses is [.., { ResponseRange: { } range }, _] ? Head(range) : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>Each member's last quorum probe, from the response to <see cref="Pulse"/>.</summary>
    public IReadOnlyDictionary<MemberName, ReadOnlyMemory<byte>> Pulses(TxnResponse answer)
    {
        var before = PulseKey(new("")).Length;
        var keys = answer.Responses is [.., { ResponseRange: { } range }] ? range.Kvs : [];
        return keys.ToDictionary(kv => new MemberName(kv.Key.ToStringUtf8()[before..]), kv => kv.Value.Memory);
    }

    /// <summary>Head, and a page of entries from <paramref name="first"/> on.</summary>
    /// <param name="first">Index of the first entry wanted.</param>
    /// <param name="maxEntries">Entries of the page.</param>
    /// <param name="revision">The store's revision to read, so that several pages are consistent; 0 = the newest.</param>
    public TxnRequest Read(long first, int maxEntries, long revision) => new()
    {
        Success =
        {
            new RequestOp { RequestRange = new RangeRequest { Key = HeadKey, Revision = revision } },
            new RequestOp
            {
                RequestRange = new RangeRequest { Key = EntryKey(first), RangeEnd = _journalEnd, Limit = maxEntries, Revision = revision },
            },
        },
    };

    /// <summary>The first page of <see cref="Read"/> from what one member has applied. It needs no leader.</summary>
    public TxnRequest ReadWithoutMajority(long first)
    {
        var read = Read(first, FirstPage, revision: 0);
        foreach (var operation in read.Success) operation.RequestRange.Serializable = true;
        return read;
    }

    /// <summary>Head in the answer to a range; null = absent.</summary>
    /// <exception cref="FormatException">The value is not a valid head.</exception>
    public static JournalHead? Head(RangeResponse range) =>
        range.Kvs is [var kv, ..] ? JournalHead.Parse(kv.Value.ToStringUtf8()) : null;

    /// <summary>An entry with its index.</summary>
    /// <exception cref="FormatException">The key is not one of ours.</exception>
    public static StoredEntry Entry(KeyValue kv)
    {
        var key = kv.Key.ToStringUtf8();
        var digits = key.AsSpan(key.LastIndexOf('/') + 1);
        return digits.Length == Digits && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? new StoredEntry(index, kv.Value.Memory)
            : throw new FormatException($"not a key of the journal: {key}");
    }

    private static Compare Absent(ByteString key) => new()
    {
        Result = Compare.Types.CompareResult.Equal,
        Target = Compare.Types.CompareTarget.Create,
        Key = key,
        // Set explicitly although it is 0: a oneof field is serialised even with its default value.
        CreateRevision = 0,
    };
}
