using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd.Wire;
using ActorHa.Ports;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// The journal in etcd. Under <c>/actorha/&lt;cluster&gt;/</c>: <c>head</c>, <c>journal/&lt;index, 20 digits&gt;</c>,
/// <c>pulse/&lt;member&gt;</c>. Holds no connection itself: <see cref="EtcdConnections"/> is shared, and disposed after it.
/// </summary>
public sealed class EtcdJournalStore : IJournalStore
{
    /// <summary>The limit of entries for one <see cref="ReadAsync"/>. If the last one is below the head, read again after it.</summary>
    public const int MaxEntries = 1024;

    /// <summary>
    /// The size at which a read stops, and the target limit for one page. A slow network must deliver this much within the timeout.
    /// </summary>
    private const long MaxBytes = 2 * 1024 * 1024;

    private readonly EtcdConnections _members;
    private readonly EtcdTransactions _txns;

    /// <param name="members">Connections to etcd.</param>
    /// <param name="cluster">Name of the cluster; part of every key.</param>
    /// <exception cref="ArgumentException">The name is empty or has a slash, so its keys could overlap another cluster's.</exception>
    public EtcdJournalStore(EtcdConnections members, string cluster)
    {
        if (cluster.Length == 0 || cluster.Contains('/'))
            throw new ArgumentException($"not a name of a cluster: \"{cluster}\"", nameof(cluster));
        _members = members;
        _txns = new EtcdTransactions(cluster);
    }

    /// <inheritdoc cref="EtcdConnections.ClusterId"/>
    public ulong? ClusterId => _members.ClusterId;

    /// <inheritdoc/>
    public async Task<AppendOutcome> AppendAsync(
        JournalHead expected, JournalHead next, ReadOnlyMemory<byte> entry, TimeSpan patience, CancellationToken cancel)
    {
        AppendVerdict.CheckFollows(expected, next);
        // Build the transaction once, so that every attempt sends identical bytes.
        var transaction = _txns.Append(expected, next, entry);
        var call = new EtcdHedgedCall<TxnResponse>(_members, EtcdMethods.Txn(transaction));
        var answer = await call.AskAsync(patience, cancel);
        if (answer is null) return new AppendUnknown(call.Why()) { Full = call.MetNoSpace };
        return EtcdTransactions.Outcome(answer, expected, next, entry);
    }

    /// <inheritdoc/>
    /// <remarks>
    /// Returns about <see cref="MaxEntries"/> at most, and fewer if they are large or the timeout expires. All pages are read at the first
    /// page's revision. Gaps are not detected here. A damaged key or head also throws <see cref="JournalUnavailableException"/>.
    /// </remarks>
    public async Task<JournalTail> ReadAsync(long after, TimeSpan patience, CancellationToken cancel)
    {
        var began = Stopwatch.GetTimestamp();
        var entries = new List<StoredEntry>();
        var revision = 0L;
        var bytes = 0L;
        var pageSize = EtcdTransactions.FirstPage;
        JournalHead? head = null;
        while (true)
        {
            var first = (entries.Count > 0 ? entries[^1].Index : Math.Max(after, 0)) + 1;
            var call = new EtcdHedgedCall<TxnResponse>(_members, EtcdMethods.Txn(_txns.Read(first, pageSize, revision)));
            var answer = await call.AskAsync(patience - Stopwatch.GetElapsedTime(began), cancel);
            cancel.ThrowIfCancellationRequested();
            // Return the pages that have arrived, or a journal that takes longer than one timeout could never be read. A page that is too
            // large, because large entries follow small ones, ends the read in the same way.
            if (answer is null)
                return entries.Count > 0 ? new JournalTail(head, entries) : throw new JournalUnavailableException(call.Why());
            if (answer.Responses is not [{ ResponseRange: { } headRange }, { ResponseRange: { } page }])
                throw new JournalUnavailableException("etcd's answer to the read lacks its two ranges");
            if (revision == 0) revision = answer.Header.Revision;
            try
            {
                head = EtcdTransactions.Head(headRange);
                foreach (var kv in page.Kvs) entries.Add(EtcdTransactions.Entry(kv));
                bytes += page.CalculateSize();
                var isLastPage = !page.More || page.Kvs.Count == 0;
                var hasReachedLimit = entries.Count >= MaxEntries || bytes >= MaxBytes;
                if (isLastPage || hasReachedLimit) return new JournalTail(head, entries);
                pageSize = (int)Math.Clamp((MaxBytes - bytes) * page.Kvs.Count / page.CalculateSize(), 1, EtcdTransactions.PageSize);
            }
            catch (FormatException fault)
            {
                throw new JournalUnavailableException($"the journal is damaged: {fault.Message}", fault);
            }
        }
    }

    /// <inheritdoc/>
    public async Task<JournalTail> ReadFromAnyMemberAsync(long after, TimeSpan patience, CancellationToken cancel)
    {
        var request = EtcdMethods.Txn(_txns.ReadWithoutMajority(after + 1));
        var reads = Enumerable.Range(0, _members.Channels.Length).Select(ReadAsync);
        await foreach (var read in Task.WhenEach(reads))
            if (await read is { Entries.Count: > 0 } tail) return tail;
        throw new JournalUnavailableException("no etcd member that answers has a newer entry");

        async Task<JournalTail?> ReadAsync(int member)
        {
            try
            {
                var answer = await _members.CallWithoutMajorityAsync(member, request, patience, cancel);
                if (answer.Responses is not [{ ResponseRange: { } head }, { ResponseRange: { } page }]) return null;
                return new JournalTail(EtcdTransactions.Head(head), [.. page.Kvs.Select(EtcdTransactions.Entry)]);
            }
            catch (Exception fault) when (fault is EtcdCallException or FormatException)
            {
                return null;
            }
        }
    }

    /// <inheritdoc/>
    public async Task<PulseOutcome> PulseAsync(MemberName member, ReadOnlyMemory<byte> payload, TimeSpan patience, CancellationToken cancel)
    {
        var call = new EtcdHedgedCall<TxnResponse>(_members, EtcdMethods.Txn(_txns.Pulse(member, payload)));
        if (await call.AskAsync(patience, cancel) is not { } answer)
            return new PulseOutcome(false, call.Why()) { Full = call.MetNoSpace };
        var answeredBy = _members.Channels[call.AnsweredBy].Name.Value;
        return new PulseOutcome(true, answeredBy, EtcdTransactions.PulseHead(answer)) { Pulses = _txns.Pulses(answer) };
    }

    /// <inheritdoc/>
    /// <remarks>
    /// Also wakes once at each (new) connection: what happened in between was missed. Ends without an exception when
    /// cancelled.
    /// </remarks>
    public Task WatchAsync(Action wake, CancellationToken cancel) => new EtcdWatch(_members, _txns.HeadKey, wake).RunAsync(cancel);

    /// <summary>Nothing to free: see <see cref="EtcdConnections"/>.</summary>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
