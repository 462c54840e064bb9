using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd.Wire;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Keeps an open connection to each etcd member, and chooses the member to try first. <see cref="EtcdJournalStore"/>,
/// <see cref="EtcdPeerProbe"/> and <see cref="EtcdLeadership"/> share it, so dispose of it after them.
/// </summary>
/// <remarks>
/// Each member is asked for the member list every <see cref="EtcdOptions.KeepWarm"/>. So the first append waits neither for TLS nor for the
/// JIT compiler. After two misses the connection is reopened, which avoids TCP's long retransmission delay when a frozen or cut-off member
/// returns.
/// </remarks>
public sealed class EtcdConnections : IAsyncDisposable
{
    private readonly CancellationTokenSource _ending = new();
    private readonly Task[] _warming;
    private readonly ConcurrentDictionary<MemberName, TimeSpan> _roundTrips = new();
    private int _lastAnswered;
    private long _firstFailed;
    private ulong _clusterId;
    private long _refusedFull;

    /// <summary>Begins to connect to all members.</summary>
    /// <exception cref="ArgumentException">No members, or <c>https</c> without certificates.</exception>
    public EtcdConnections(EtcdOptions options)
    {
        if (options.Members.IsDefaultOrEmpty) throw new ArgumentException("a journal needs at least one etcd member", nameof(options));
        Options = options;
        _clusterId = options.ClusterId ?? 0;
        Channels = [.. options.Members.Select(m => new EtcdChannel(m, options.Tls, options.ConnectTimeout))];
        _warming = [.. Channels.Select(KeepWarmAsync)];
    }

    /// <summary>Checked before this machine reads or writes any key; null = it is not checked.</summary>
    public EtcdMembershipGuard? Membership { get; init; }

    /// <summary>The options that this instance was created with.</summary>
    public EtcdOptions Options { get; }

    /// <summary>
    /// The cluster's id: pinned by the options, or as first heard; null before any answer. The agent stores it and pins
    /// it at its next start; a restored cluster has another one.
    /// </summary>
    public ulong? ClusterId => Volatile.Read(ref _clusterId) is var id and not 0 ? id : null;

    /// <summary>The network's round trip to each member, as it was when that member last answered.</summary>
    public IReadOnlyDictionary<MemberName, TimeSpan> RoundTrips => _roundTrips;

    /// <summary>The attempt limit with the distance. A write through a distant leader takes two round trips.</summary>
    internal TimeSpan AttemptLimit => Options.AttemptLimit + (2 * _roundTrips.Values.DefaultIfEmpty().Max());

    internal ImmutableArray<EtcdChannel> Channels { get; }

    /// <summary>Waits until each member has answered once, or until <paramref name="timeout"/> is over. For start-up.</summary>
    /// <returns>How many members have answered.</returns>
    public async Task<int> ConnectAsync(TimeSpan timeout, CancellationToken cancel)
    {
        var answered = await Task.WhenAll(Channels.Select(async channel =>
        {
            try
            {
                await channel.CallAsync(EtcdMethods.MemberList, timeout, cancel);
                return true;
            }
            catch (EtcdCallException)
            {
                return false;
            }
        }));
        return answered.Count(yes => yes);
    }

    /// <summary>A write was refused within <paramref name="span"/> before now because etcd's quota is used up.</summary>
    internal bool WasFullWithin(TimeSpan span)
    {
        var at = Volatile.Read(ref _refusedFull);
        return at != 0 && Stopwatch.GetElapsedTime(at) <= span;
    }

    internal EtcdChannel? Find(MemberName name) => Channels.FirstOrDefault(c => c.Name == name);

    /// <summary>
    /// The index of the member to try first. That is the local member (0), which survives another host's death. For a while after it has
    /// failed, it is the member that answered last.
    /// </summary>
    internal int First
    {
        get
        {
            var failedAt = Volatile.Read(ref _firstFailed);
            var hasFailedRecently = failedAt != 0 && Stopwatch.GetElapsedTime(failedAt) < Options.LocalMemberBackoff;
            return hasFailedRecently ? Volatile.Read(ref _lastAnswered) : 0;
        }
    }

    /// <summary>One call to one member; its answer counts only if it belongs to our cluster.</summary>
    internal async Task<T> CallAsync<T>(int member, EtcdRequest<T> request, TimeSpan timeout, CancellationToken cancel)
        where T : class
    {
        if (Membership is not { } membership || request is not EtcdRequest<TxnResponse>)
            return await SendAsync(member, request, timeout, cancel);
        await membership.RequireAsync(
            read => SendAsync(member, read, timeout, cancel), () => SendAsync(member, EtcdMethods.MemberList, timeout, cancel));
        var answer = await SendAsync(member, request, timeout, cancel);
        membership.Heard();
        return answer;
    }

    /// <summary>A call that needs no majority. The membership cannot be checked without one, so its last verdict holds.</summary>
    internal Task<T> CallWithoutMajorityAsync<T>(int member, EtcdRequest<T> request, TimeSpan timeout, CancellationToken cancel)
        where T : class
    {
        Membership?.RequireLastVerdict();
        return SendAsync(member, request, timeout, cancel);
    }

    private async Task<T> SendAsync<T>(int member, EtcdRequest<T> request, TimeSpan timeout, CancellationToken cancel)
        where T : class
    {
        T answer;
        try
        {
            answer = await Channels[member].CallAsync(request, timeout, cancel);
        }
        catch (EtcdCallException full) when (full.NoSpace)
        {
            Volatile.Write(ref _refusedFull, Stopwatch.GetTimestamp());
            throw;
        }
        if (request.Header is { } header) VerifyClusterId(header(answer));
        return answer;
    }

    /// <summary>Notes the member that has answered. It is tried first while the local member is avoided.</summary>
    internal void Answered(int member) => Volatile.Write(ref _lastAnswered, member);

    /// <summary>Notes a slow or failed call. If the member is the local one, it is avoided for a while.</summary>
    internal void Failed(int member)
    {
        if (member == 0) Volatile.Write(ref _firstFailed, Stopwatch.GetTimestamp());
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_ending.IsCancellationRequested) return;
        await _ending.CancelAsync();
        await Task.WhenAll(_warming);
        foreach (var channel in Channels) channel.Dispose();
        _ending.Dispose();
    }

    private void VerifyClusterId(ResponseHeader? header)
    {
        var reported = header?.ClusterId ?? 0;
        if (reported == 0) throw new EtcdCallException(EtcdCallException.Internal, "an answer without a cluster id");
        var known = Interlocked.CompareExchange(ref _clusterId, reported, 0);
        if (known != 0 && known != reported)
            throw new EtcdCallException(EtcdCallException.Internal, $"it belongs to another cluster: id {reported:x}, ours is {known:x}");
    }

    private async Task KeepWarmAsync(EtcdChannel channel)
    {
        await Task.Yield();
        var misses = 0;
        try
        {
            while (true)
            {
                try
                {
                    await channel.CallAsync(EtcdMethods.MemberList, Options.KeepWarmLimit, _ending.Token);
                    misses = 0;
                    if (channel.RoundTrip is { } roundTrip) _roundTrips[channel.Name] = roundTrip;
                }
                catch (EtcdCallException)
                {
                    // One miss may be a busy disk or processor. After the second the member is taken for frozen.
                    if (++misses % 2 == 0) channel.HangUp();
                }

                await Task.Delay(misses == 0 ? Options.KeepWarm : Options.KeepWarm / 4, _ending.Token);
            }
        }
        catch (OperationCanceledException) when (_ending.IsCancellationRequested)
        {
        }
    }
}
