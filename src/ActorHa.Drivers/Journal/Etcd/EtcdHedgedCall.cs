using System.Diagnostics;
using System.Text;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Sends one request to the etcd members in turn until one answers. The next member is tried when the last attempt has failed or exceeded
/// the attempt limit. Earlier attempts stay open, and may still answer.
/// </summary>
/// <remarks>
/// Waiting alone would not work, because a follower whose leader has just died silently loses the proposal. Giving up would not work
/// either, because with a disk that syncs in 0.3 s every answer exceeds the attempt limit. All attempts carry identical bytes, so for a
/// compare-and-append it does not matter which one takes effect.
/// </remarks>
internal sealed class EtcdHedgedCall<T>(EtcdConnections members, EtcdRequest<T> request)
    where T : class
{
    private static readonly TimeSpan MinRoundTime = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The pause before the next attempt is the elapsed time divided by this. That gives about twenty attempts in the longest timeout.
    /// </summary>
    private const int BackoffDivisor = 8;

    private readonly List<Task<Attempt>> _pending = [];
    private readonly EtcdCallException?[] _faults = new EtcdCallException?[members.Channels.Length];

    /// <summary>Returns the first answer. Null after the timeout or a cancellation, or if etcd rejects the request itself.</summary>
    public async Task<T?> AskAsync(TimeSpan timeout, CancellationToken cancel)
    {
        if (timeout <= TimeSpan.Zero) return null;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        stop.CancelAfter(timeout);
        var answer = await TryMembersAsync(Stopwatch.GetTimestamp(), timeout, stop.Token);
        // Cancel the open attempts. Their proposals may still take effect inside etcd.
        await stop.CancelAsync();
        if (_pending.Count > 0) await Task.WhenAll(_pending);
        return answer;
    }

    /// <summary>The member that answered; -1 when none.</summary>
    public int AnsweredBy { get; private set; } = -1;

    /// <summary>Some member refused the question because etcd's quota is used up.</summary>
    public bool MetNoSpace => _faults.Any(f => f is { NoSpace: true });

    /// <summary>Lists each member's last error, for the operator.</summary>
    public string Why()
    {
        var text = new StringBuilder();
        if (MetNoSpace)
            text.Append("etcd is out of space (alarm NOSPACE: compact, defragment, disarm): ");
        for (var i = 0; i < _faults.Length; i++)
        {
            if (i > 0) text.Append("; ");
            text.Append(members.Channels[i].Name.Value).Append(": ").Append(_faults[i]?.Message ?? "no answer in time");
        }

        return text.ToString();
    }

    private async Task<T?> TryMembersAsync(long began, TimeSpan timeout, CancellationToken stop)
    {
        var count = members.Channels.Length;
        var member = members.First;
        var attemptTimeout = members.Options.AttemptTimeout;
        while (true)
        {
            var roundBegan = Stopwatch.GetTimestamp();
            for (var i = 0; i < count; i++, member = (member + 1) % count)
            {
                if (stop.IsCancellationRequested || Stopwatch.GetElapsedTime(began) >= timeout) return null;
                var newest = AttemptAsync(member, attemptTimeout, stop);
                _pending.Add(newest);
                var pause = Pause(Stopwatch.GetElapsedTime(began));
                if (await FirstAnswerAsync(newest, pause) is { } answer) return answer;
                if (_faults[member] is { IsTooLarge: true }) return null;
                members.Failed(member);
            }

            if (_faults.All(f => f is { Refused: true })) return null;
            // Avoid a busy loop when all members fail at once, as with a lone member or closed ports.
            var rest = MinRoundTime - Stopwatch.GetElapsedTime(roundBegan);
            if (rest > TimeSpan.Zero && await FirstAnswerAsync(null, rest) is { } late) return late;
        }
    }

    /// <summary>
    /// The pause before the next member is tried. It grows, because a long wait means a slow disk, and each attempt adds a write.
    /// </summary>
    private TimeSpan Pause(TimeSpan waited)
    {
        var least = members.AttemptLimit;
        return waited / BackoffDivisor > least ? waited / BackoffDivisor : least;
    }

    /// <summary>Waits until some attempt answers, <paramref name="newest"/> fails, or <paramref name="limit"/> is over.</summary>
    private async Task<T?> FirstAnswerAsync(Task<Attempt>? newest, TimeSpan limit)
    {
        using var over = new CancellationTokenSource();
        var time = Task.Delay(limit, over.Token);
        try
        {
            while (true)
            {
                var done = await Task.WhenAny(_pending.Append(time));
                if (done is not Task<Attempt> attempt) return null;
                _pending.Remove(attempt);
                var (member, answer, fault) = await attempt;
                if (answer is not null)
                {
                    AnsweredBy = member;
                    members.Answered(member);
                    return answer;
                }

                _faults[member] = fault ?? _faults[member];
                if (attempt == newest) return null;
            }
        }
        finally
        {
            await over.CancelAsync();
        }
    }

    private async Task<Attempt> AttemptAsync(int member, TimeSpan attemptTimeout, CancellationToken stop)
    {
        try
        {
            var answer = await members.CallAsync(member, request, attemptTimeout, stop);
            return new Attempt(member, answer, null);
        }
        catch (EtcdCallException fault)
        {
            return new Attempt(member, null, fault);
        }
        catch (OperationCanceledException)
        {
            return new Attempt(member, null, null);
        }
    }

    private readonly record struct Attempt(int Member, T? Answer, EtcdCallException? Fault);
}
