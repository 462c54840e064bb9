using System.Globalization;
using System.IO.Compression;
using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd.Wire;
using ActorHa.Ports;
using Google.Protobuf;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Checkpoints in etcd. Under <c>/actorha/&lt;cluster&gt;/</c>, the keys <c>state/&lt;index&gt;/&lt;part&gt;</c> hold the state, compressed
/// with gzip. The key <c>checkpoint/&lt;index&gt;</c> is written last, and holds the head of its entry.
/// </summary>
/// <remarks>Every write is small, so that an entry of a failover never waits long behind one.</remarks>
/// <param name="members">Connections to etcd.</param>
/// <param name="cluster">The cluster's name.</param>
public sealed class EtcdCheckpointStore(EtcdConnections members, string cluster) : ICheckpointStore
{
    private const int PartBytes = 64 << 10;
    private const int MaxStateBytes = 16 << 20;
    private const int DeletedAtOnce = 500;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private readonly EtcdTransactions _journal = new(cluster);

    /// <inheritdoc/>
    public async Task StoreAsync(JournalHead head, ReadOnlyMemory<byte> state, long keepFrom, CancellationToken cancel)
    {
        if (state.Length > MaxStateBytes)
            throw new JournalUnavailableException($"the state has {state.Length} bytes, and a checkpoint's limit is {MaxStateBytes}");
        var holdsEntry = await HoldsEntryAsync(head, cancel);
        foreach (var (number, part) in Compress(state.Span).Chunk(PartBytes).Index())
            await WriteAsync(holdsEntry, [Put(PartKey(head.Index, number), UnsafeByteOperations.UnsafeWrap(part))], cancel);

        var complete = ByteString.CopyFromUtf8(head.ToString());
        await WriteAsync(holdsEntry, [Put(HeadKey(head.Index), complete)], cancel);
        await DeleteBeforeAsync(keepFrom, Holds(HeadKey(head.Index), complete), cancel);
    }

    /// <summary>Begins the journal of an empty store with the entry of a recovery.</summary>
    /// <exception cref="JournalUnavailableException">The journal was not written completely.</exception>
    public async Task BeginAsync(RecoveryEntry first, CancellationToken cancel)
    {
        await SendAsync(_journal.Append(JournalHead.Empty, first.Head, first.Bytes), cancel);

        // A lone etcd may acknowledge its last write before that is on the disk (etcd issue 14370). Here the last one deletes nothing.
        await StoreAsync(first.Head, JournalCodec.Encode(first.State), keepFrom: first.Head.Index, cancel);
    }

    /// <inheritdoc/>
    public async Task<CheckpointRead> ReadAsync(long first, CancellationToken cancel)
    {
        if (await FirstAsync(HeadKey(first), HeadKey(long.MaxValue), cancel) is not { } found) return new(null, default);
        var index = EtcdTransactions.Entry(found).Index;
        using var compressed = new MemoryStream();
        for (var number = 0; compressed.Length <= MaxStateBytes; number++)
        {
            if (await FirstAsync(PartKey(index, number), ByteString.Empty, cancel) is not { Value.IsEmpty: false } part) break;
            part.Value.WriteTo(compressed);
        }

        try
        {
            return new(JournalHead.Parse(found.Value.ToStringUtf8()) with { Index = index }, Decompress(compressed));
        }
        catch (Exception e) when (e is InvalidDataException or FormatException)
        {
            return new(JournalHead.Empty with { Index = index }, default);
        }
    }

    private async Task<Compare> HoldsEntryAsync(JournalHead head, CancellationToken cancel)
    {
        var entry = await FirstAsync(_journal.EntryKey(head.Index), ByteString.Empty, cancel);
        if (entry is null || JournalCodec.Hash(entry.Value.Span) != head.Hash) throw NotInJournal();
        return Holds(entry.Key, entry.Value);
    }

    private async Task DeleteBeforeAsync(long keepFrom, Compare holdsCheckpoint, CancellationToken cancel)
    {
        if (keepFrom == 0) return;
        var beginning = _journal.EntryKey(0);
        var oldest = await FirstAsync(beginning, _journal.EntryKey(keepFrom), cancel);
        for (var end = oldest is null ? keepFrom : EtcdTransactions.Entry(oldest).Index; end < keepFrom;)
        {
            var start = end;
            end = Math.Min(end + DeletedAtOnce, keepFrom);
            await WriteAsync(holdsCheckpoint, [Delete(_journal.EntryKey(start), _journal.EntryKey(end))], cancel);
        }

        await WriteAsync(holdsCheckpoint, [Delete(HeadKey(0), HeadKey(keepFrom)), Delete(PartKey(0, 0), PartKey(keepFrom, 0))], cancel);
    }

    /// <summary>The first key of a range. An empty end means that one key.</summary>
    private async Task<KeyValue?> FirstAsync(ByteString key, ByteString end, CancellationToken cancel)
    {
        var range = new RangeRequest { Key = key, RangeEnd = end, Limit = 1 };
        var answer = await SendAsync(new TxnRequest { Success = { new RequestOp { RequestRange = range } } }, cancel);
        return answer.Responses.FirstOrDefault()?.ResponseRange?.Kvs.FirstOrDefault();
    }

    private async Task WriteAsync(Compare condition, RequestOp[] writes, CancellationToken cancel)
    {
        var answer = await SendAsync(new TxnRequest { Compare = { condition }, Success = { writes } }, cancel);
        if (!answer.Succeeded) throw NotInJournal();
    }

    private async Task<TxnResponse> SendAsync(TxnRequest request, CancellationToken cancel)
    {
        var call = new EtcdHedgedCall<TxnResponse>(members, EtcdMethods.Txn(request));
        var answer = await call.AskAsync(Timeout, cancel);
        cancel.ThrowIfCancellationRequested();
        return answer ?? throw new JournalUnavailableException(call.Why());
    }

    private ByteString HeadKey(long index) =>
        ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"/actorha/{cluster}/checkpoint/{index:D20}"));

    private ByteString PartKey(long index, int part) =>
        ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"/actorha/{cluster}/state/{index:D20}/{part:D4}"));

    private static JournalUnavailableException NotInJournal() => new("the journal no longer holds the checkpoint's entry");

    private static RequestOp Put(ByteString key, ByteString value) => new() { RequestPut = new PutRequest { Key = key, Value = value } };

    private static RequestOp Delete(ByteString key, ByteString end) =>
        new() { RequestDeleteRange = new DeleteRangeRequest { Key = key, RangeEnd = end } };

    private static Compare Holds(ByteString key, ByteString value) =>
        new() { Result = Compare.Types.CompareResult.Equal, Target = Compare.Types.CompareTarget.Value, Key = key, Value = value };

    private static byte[] Compress(ReadOnlySpan<byte> state)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Optimal)) gzip.Write(state);
        return compressed.ToArray();
    }

    private static ReadOnlyMemory<byte> Decompress(MemoryStream compressed)
    {
        compressed.Position = 0;
        using var gzip = new GZipStream(compressed, CompressionMode.Decompress, leaveOpen: true);
        using var state = new MemoryStream();
        var buffer = new byte[PartBytes];
        while (gzip.Read(buffer) is > 0 and var length)
        {
            if (state.Length + length > MaxStateBytes) throw new InvalidDataException("the state is too large");
            state.Write(buffer, 0, length);
        }

        return state.GetBuffer().AsMemory(0, (int)state.Length);
    }
}
